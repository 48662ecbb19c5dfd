/**
 * How acts are defined. An act is the only code that sees secrets: a function of its input, the vault's entries and the
 * vault's entropy. Its result goes to the actor, and must be public.
 */
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { TaskContext } from '../kernel/node/tasks.ts';
import { privateHandle, type Handle, type PrivateRef, type VaultCall } from '../kernel/vault.ts';
import type { Primitives } from './primitives.ts';

/** An entry in `memory` ends with the incarnation; one on `disk` survives it. */
export type Keep = 'memory' | 'disk';

/** Signs with the key by which the network knows this node, and verifies what other nodes of the roster signed. */
export interface NodeSignatures {
  /** The public key of a deployed node. */
  readonly ownKey?: () => Uint8Array;
  sign(bytes: Uint8Array): Uint8Array;
  verify(node: NodeId, bytes: Uint8Array, signature: Uint8Array): boolean;
}

/** The vault as an act sees it: entries, secret randomness and cryptographic primitives. */
export interface ActContext {
  readonly primitives: Primitives;
  readonly signatures: NodeSignatures;
  /** A blob stays in the node's memory unless a record or a message names it. Journals hold its SHA-256. */
  readonly blobs: TaskContext;
  /** Secret random bytes. They never come from `dice`, because journals keep dice. */
  random(bytes: number): Uint8Array;
  /** Entries are immutable: `put` a new value to change one. */
  get(handle: Handle): Value | undefined;
  put(handle: Handle, value: Value, keep: Keep): void;
  /** Erases an entry, from the disk too. */
  forget(handle: Handle): void;
  /** The handles that begin with `prefix`, sorted. */
  list(prefix: string): readonly Handle[];
  /** Names bytes that an intruder must not learn, for the property `secret`. It has no effect on a live node. */
  markSecret(name: string, bytes: Uint8Array): void;
}

export interface ActDefinition<Input extends ValueMap = never, Result extends Value = Value> {
  /** `area/verb`. */
  readonly name: string;
  /** Throws `ActRefused` for bad input from outside; any other error is a bug. */
  readonly run: (input: Input, vault: ActContext) => Result;
  /** The call for a `vault` command. */
  readonly call: (input: Input) => VaultCall;
  /** @internal Whether this result erased data that tasks may hold. The host then calls `ComputePort.clear`. */
  readonly clearsCompute?: (result: Value, input: ValueMap) => boolean;
}

/** An act of any input and result. */
export type AnyAct = ActDefinition;

/**
 * Defines a function that runs inside the vault. Its input and its result are public; entries stay secret.
 *
 * @example
 * ```ts
 * import { defineAct } from 'orrery';
 *
 * export const makeKey = defineAct('keys/make', (_input, context) => {
 *   const key = context.random(32);
 *   context.put('ephemeral', key, 'memory');
 *   return context.primitives.publicKey(key);
 * });
 * ```
 */
export function defineAct<Input extends ValueMap, Result extends Value>(
  name: string,
  run: (input: Input, vault: ActContext) => Result,
): ActDefinition<Input, Result> {
  return { name, run, call: (input) => ({ act: name, input }) };
}

/**
 * An act throws this error for bad input. Its message is the `reason` of `vaultRefused`: one word in camel case, and
 * never a secret.
 *
 * @example
 * ```ts
 * import { ActRefused, defineAct } from 'orrery';
 *
 * export const checkKey = defineAct('keys/check', ({ key }: { key: Uint8Array }) => {
 *   if (key.length !== 32) throw new ActRefused('badKey');
 *   return null;
 * });
 * ```
 */
export class ActRefused extends Error {
  static override readonly name = 'ActRefused';
  override readonly name = 'ActRefused';
}

/** The entry under a `sessionHandle`. It is kept in memory only, so that no restart can reuse a nonce. */
export type SessionEntry = { readonly cipher: string; readonly state: Value };

/** How the host seals and opens the messages of a session. Both functions throw `ActRefused`. */
export interface SessionCipher<State extends Value = never> {
  readonly name: string;
  readonly seal: (
    state: State,
    plaintext: Uint8Array,
    vault: ActContext,
  ) => { readonly state: Value; readonly sealed: Uint8Array };
  readonly open: (
    state: State,
    sealed: Uint8Array,
    vault: ActContext,
  ) => { readonly state: Value; readonly plaintext: Uint8Array };
}

// The acts that every vault has.

/** The act that erases entries of the vault. */
export const forgetEntries = defineAct(
  'vault/forget',
  ({ handles }: { readonly handles: readonly Handle[] }, vault): null => {
    for (const handle of handles) vault.forget(handle);
    return null;
  },
);

/**
 * The act that stores private content which a simulated workload has made up. Its input is recorded, so real content
 * must come through an operation.
 */
export const keepPrivate = defineAct(
  'vault/keep',
  (input: { readonly name: string; readonly bytes: Uint8Array }, vault): PrivateRef => {
    vault.put(privateHandle(input.name), input.bytes, 'memory');
    return { private: privateHandle(input.name) };
  },
);
