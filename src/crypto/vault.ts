/**
 * One node's vault: its entries, and transactions of acts over them. All worlds use this class. They differ in its
 * ports: which primitives compute, where entropy comes from, and what a write to the disk is.
 */
import { assert, InvariantViolation } from '../kernel/assert.ts';
import { encode, type Value, type ValueMap } from '../kernel/codec.ts';
import { equalBytes } from '../kernel/encoding/bytes.ts';
import { compareText } from '../kernel/ids.ts';
import { limits } from '../kernel/limits.ts';
import type { TaskContext } from '../kernel/node/tasks.ts';
import { asyncMistake, isPromise } from '../kernel/user-code/user-calls.ts';
import { sessionPrefix, type Handle, type VaultCommand, type VaultEvent } from '../kernel/vault.ts';
import {
  ActRefused,
  forgetEntries,
  keepPrivate,
  type ActContext,
  type AnyAct,
  type Keep,
  type NodeSignatures,
  type SessionCipher,
  type SessionEntry,
} from './acts.ts';
import type { Primitives } from './primitives.ts';

export type VaultEntry = { readonly handle: Handle; readonly value: Value; readonly keep: Keep };

/** An entry as it was before a transaction changed it; null if there was none. */
export type Undo = { readonly handle: Handle; readonly before: VaultEntry | null };

/** What a role declares. */
export interface VaultCode {
  readonly name: string;
  readonly acts?: readonly AnyAct[];
  readonly ciphers?: readonly SessionCipher[];
  readonly needsVault?: (config: ValueMap) => boolean;
}

export interface VaultPorts {
  readonly primitives: Primitives;
  readonly blobs: TaskContext;
  /** Without them, the vault is of no node, and an act that signs as one is a bug. */
  readonly signatures?: NodeSignatures | undefined;
  random(bytes: number): Uint8Array;
  markSecret?(name: string, bytes: Uint8Array): void;
  /**
   * Called once for a command that changed entries on disk, which the vault already shows. Returns the reason if the
   * write fails, and the command is then undone. The world lets nothing that follows the command leave the node until
   * the write is durable.
   */
  write?(vault: Vault, undo: readonly Undo[]): string | undefined;
  /** Runs every command twice with the same entropy, and compares. */
  readonly pure?: boolean;
}

/** Whether a node needs a vault: its role has acts or ciphers, and `needsVault` does not rule that out. */
export const usesVault = ({ role, config }: { readonly role: VaultCode; readonly config: ValueMap }): boolean =>
  (role.acts !== undefined || role.ciphers !== undefined) && (role.needsVault?.(config) ?? true);

function withoutNode(): never {
  throw new InvariantViolation('an act used `signatures` in a vault that belongs to no node');
}

type Stored = VaultEntry & { readonly bytes: number };

/** Roughly the encoded size of a value, without encoding it. */
function bytesIn(value: Value): number {
  if (typeof value === 'string') return value.length + 1;
  if (typeof value !== 'object' || value === null) {
    assert(value !== undefined, 'an entry of the vault holds undefined: leave the field out, or use null');
    return 8;
  }
  if (ArrayBuffer.isView(value)) return value.length + 1;
  let sum = 1;
  if (Array.isArray(value)) for (const item of value) sum += bytesIn(item);
  else for (const key in value) sum += key.length + bytesIn((value as ValueMap)[key]!);
  return sum;
}

const stored = (handle: Handle, value: Value, keep: Keep): Stored => ({
  handle,
  value,
  keep,
  bytes: handle.length + bytesIn(value),
});

const actTables = new WeakMap<VaultCode, ReadonlyMap<string, AnyAct>>();

function actsOf(code: VaultCode): ReadonlyMap<string, AnyAct> {
  const known = actTables.get(code);
  if (known !== undefined) return known;
  const table = new Map<string, AnyAct>();
  for (const act of [forgetEntries, keepPrivate, ...(code.acts ?? [])]) {
    assert((table.get(act.name) ?? act) === act, `role ${code.name} has two acts named ${act.name}: rename one`);
    table.set(act.name, act);
  }
  actTables.set(code, table);
  return table;
}

export class Vault {
  readonly #code: VaultCode;
  readonly #acts: ReadonlyMap<string, AnyAct>;
  readonly #ports: VaultPorts;
  readonly #context: ActContext;
  readonly #entries = new Map<Handle, Stored>();
  #bytes = 0;
  /** What the open transaction has overwritten, oldest first, so that it can be undone. */
  #undo: { readonly handle: Handle; readonly before: Stored | null }[] = [];
  #changesDisk = false;

  constructor(code: VaultCode, ports: VaultPorts) {
    this.#code = code;
    this.#acts = actsOf(code);
    this.#ports = ports;
    this.#context = {
      primitives: ports.primitives,
      signatures: ports.signatures ?? { sign: withoutNode, verify: withoutNode },
      blobs: ports.blobs,
      random: (bytes) => ports.random(bytes),
      markSecret: (name, bytes) => ports.markSecret?.(name, bytes),
      get: (handle) => this.get(handle),
      put: (handle, value, keep) => this.#put(handle, value, keep),
      forget: (handle) => this.#change(handle, null),
      list: (prefix) => [...this.#entries.keys()].filter((handle) => handle.startsWith(prefix)).sort(compareText),
    };
  }

  /** Runs all acts of a command, or none. */
  run(command: VaultCommand): VaultEvent {
    const { callsPerCommandMax } = limits;
    assert(
      command.calls.length <= callsPerCommandMax,
      () => `one vault command has more than ${callsPerCommandMax} calls`,
    );
    try {
      const event = this.#ports.pure === true ? this.#callTwice(command) : this.#call(command, this.#context);
      if (event.type === 'vaultRefused') return event;
      const reason = this.#changesDisk ? this.#ports.write?.(this, this.#undo) : undefined;
      if (reason !== undefined) return { type: 'vaultRefused', ticket: command.ticket, call: -1, reason };
      this.#undo = [];
      return event;
    } finally {
      this.#rollBack();
    }
  }

  /** Whether this answer to a command says that data was erased which tasks may hold. */
  clearsCompute({ calls }: VaultCommand, answer: VaultEvent): boolean {
    if (answer.type === 'vaultRefused') return false;
    return calls.some(
      ({ act, input }, index) => this.#acts.get(act)!.clearsCompute?.(answer.results[index]!, input) === true,
    );
  }

  #call({ ticket, calls }: VaultCommand, context: ActContext): VaultEvent {
    const results: Value[] = [];
    for (const { act: name, input } of calls) {
      const act = this.#acts.get(name);
      if (act === undefined) {
        throw new InvariantViolation(`role ${this.#code.name} called the act ${name}: add it to the role's \`acts\``);
      }
      try {
        const result = act.run(input as never, context) ?? null;
        if (isPromise(result)) throw asyncMistake(`the act ${name}`);
        results.push(result);
      } catch (error) {
        if (!(error instanceof ActRefused)) throw error;
        return { type: 'vaultRefused', ticket, call: results.length, reason: error.message };
      }
    }
    return { type: 'vaultDone', ticket, results };
  }

  #callTwice(command: VaultCommand): VaultEvent {
    const names = `${command.calls.map(({ act }) => act).join(', ')} (role ${this.#code.name})`;
    const outcomeOf = (event: VaultEvent): Uint8Array =>
      encode([event, this.#undo.map(({ handle }) => [handle, this.get(handle) ?? null])]);
    const drawn: Uint8Array[] = [];
    const read = new Map<Value, Uint8Array>();
    const first = outcomeOf(
      this.#call(command, {
        ...this.#context,
        markSecret: () => {},
        random: (bytes) => drawn[drawn.push(this.#ports.random(bytes)) - 1]!.slice(),
        get: (handle) => {
          const value = this.get(handle);
          if (value !== undefined && !read.has(value)) read.set(value, encode(value));
          return value;
        },
      }),
    );
    for (const [value, bytes] of read) {
      assert(equalBytes(encode(value), bytes), `${names} changed an entry in place: put a new value`);
    }
    this.#rollBack();
    const event = this.#call(command, { ...this.#context, random: (bytes) => drawn.shift() ?? new Uint8Array(bytes) });
    assert(
      equalBytes(first, outcomeOf(event)),
      `${names} gave two results for one input: an act may read only its input and its vault`,
    );
    return event;
  }

  /** A transaction of the host, on entries in memory. If `work` throws, nothing has changed. */
  transact<Result>(work: (vault: ActContext) => Result): Result {
    try {
      const result = work(this.#context);
      assert(!this.#changesDisk, 'only an act may change an entry on disk');
      this.#undo = [];
      return result;
    } finally {
      this.#rollBack();
    }
  }

  /** Encrypts under the session with this handle, and advances it. Throws `ActRefused`. */
  seal(handle: Handle, plaintext: Uint8Array): Uint8Array {
    return this.#advance(handle, (cipher, state) => cipher.seal(state, plaintext, this.#context)).sealed;
  }

  /** The reverse of `seal`. A refusal leaves the session as it was. */
  open(handle: Handle, sealed: Uint8Array): Uint8Array {
    return this.#advance(handle, (cipher, state) => cipher.open(state, sealed, this.#context)).plaintext;
  }

  #advance<Result extends { readonly state: Value }>(
    handle: Handle,
    use: (cipher: SessionCipher, state: never) => Result,
  ): Result {
    const session = this.get(handle) as SessionEntry | undefined;
    if (session === undefined) throw new ActRefused('unknownSession');
    const cipher = this.#code.ciphers?.find(({ name }) => name === session.cipher);
    assert(
      cipher !== undefined,
      () => `the entry ${handle} names a cipher that is not among the \`ciphers\` of role ${this.#code.name}`,
    );
    return this.transact(() => {
      const result = use(cipher, session.state as never);
      this.#put(handle, { cipher: session.cipher, state: result.state }, 'memory');
      return result;
    });
  }

  #put(handle: Handle, value: Value, keep: Keep): void {
    if (keep !== 'memory') {
      assert(keep === 'disk', () => `put("${handle}", …) needs 'memory' or 'disk' as its third argument`);
      assert(
        !handle.startsWith(sessionPrefix),
        () => `${handle} must be kept in memory: after a restart it would reuse nonces`,
      );
    }
    const entry = stored(handle, value, keep);
    if (handle.length > limits.handleLengthMax || entry.bytes > limits.vaultEntryBytesMax) {
      throw new ActRefused('entryTooLarge');
    }
    const before = this.#entries.get(handle);
    const hasPlace = before !== undefined || this.#entries.size < limits.vaultEntriesMax;
    if (!hasPlace || this.#bytes + entry.bytes - (before?.bytes ?? 0) > limits.vaultBytesMax) {
      throw new ActRefused('vaultFull');
    }
    this.#change(handle, entry, before ?? null);
  }

  #change(handle: Handle, entry: Stored | null, before = this.#entries.get(handle) ?? null): void {
    this.#set(handle, entry, before);
    this.#undo.push({ handle, before });
    this.#changesDisk ||= before?.keep === 'disk' || entry?.keep === 'disk';
  }

  #set(handle: Handle, entry: Stored | null, before = this.#entries.get(handle) ?? null): void {
    this.#bytes += (entry?.bytes ?? 0) - (before?.bytes ?? 0);
    if (entry === null) this.#entries.delete(handle);
    else this.#entries.set(handle, entry);
  }

  #rollBack(): void {
    for (let change = this.#undo.pop(); change !== undefined; change = this.#undo.pop()) {
      this.#set(change.handle, change.before);
    }
    this.#changesDisk = false;
  }

  // What follows reads secrets. It is for worlds, never for actors.

  get(handle: Handle): Value | undefined {
    return this.#entries.get(handle)?.value;
  }

  keepOf(handle: Handle): Keep | undefined {
    return this.#entries.get(handle)?.keep;
  }

  /** All entries, or those kept in one place, sorted by handle. */
  entries(wantedPlace?: Keep): readonly VaultEntry[] {
    const chosen = [...this.#entries.values()].filter(({ keep }) => wantedPlace === undefined || keep === wantedPlace);
    return chosen
      .map(({ handle, value, keep }) => ({ handle, value, keep }))
      .sort((a, b) => compareText(a.handle, b.handle));
  }

  /** Replaces all entries. */
  load(entries: readonly VaultEntry[]): void {
    this.#entries.clear();
    this.#bytes = 0;
    for (const { handle, value, keep } of entries) this.#set(handle, stored(handle, value, keep));
  }

  /**
   * Ends an incarnation: undoes the changes that never reached the disk, given oldest first, and drops the entries in
   * memory.
   */
  crash(lost: readonly Undo[] = []): void {
    for (const { handle, before } of lost.toReversed()) {
      this.#set(handle, before && stored(handle, before.value, before.keep));
    }
    this.load(this.entries('disk'));
  }
}
