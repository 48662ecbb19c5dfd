/**
 * The interface of a *part*: one use that a client makes of the chain, such as a workload or a training. The client
 * gives each part the newest final headers, proofs and a wallet.
 */
import type { OperationDefinition } from '../../../authoring/actors/define.ts';
import type { AnyAct } from '../../../crypto/acts.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { HostEvent, StartInput } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { VaultCall } from '../../../kernel/vault.ts';
import type { Order } from '../../../protocols/chain/light-client/wallet-acts.ts';
import type { ProofGiven } from '../../../protocols/chain/messages.ts';
import type { ChainStep } from './step.ts';

export type Happened<Type extends HostEvent['type']> = Extract<HostEvent, { type: Type }>;

/** The state of a part during a step. */
export interface Own<State> {
  readonly state: State;
  set(changes: Partial<State>): void;
}

type Hook<State, Given extends unknown[] = []> = (step: ChainStep, own: Own<State>, ...given: Given) => void;

/**
 * An operation with its handler, which ends `call` by `step.answer` or `step.decline`, in this step or a later step.
 */
export interface ServedOperation<State> {
  readonly definition: OperationDefinition;
  readonly serve: Hook<State, [call: string, input: never]>;
}

export type ServedOperations<State> = { readonly [name: string]: ServedOperation<State> };

/** Gives the handler the type of the operation's input. */
export const serving = <State, Definition extends OperationDefinition>(
  definition: Definition,
  serve: Hook<State, [call: string, input: Definition['input']['Type']]>,
): ServedOperation<State> => ({ definition, serve });

export interface Part<State extends ValueMap = ValueMap> {
  readonly name: string;
  readonly acts?: readonly AnyAct[];
  /** The part's first state. Null if the part has no work on this node, which then never calls the part. */
  readonly initial: (start: StartInput) => State | null;
  /** The names of the accounts for which the part signs (`own`), and of the accounts whose keys it needs (`others`). */
  readonly accounts?: (
    state: State,
    self: NodeId,
  ) => { readonly own: readonly string[]; readonly others: readonly string[] };
  /** `keys` are the keys of the accounts in `others`, in their order. */
  readonly start: Hook<State, [keys: readonly string[], records: ValueMap]>;
  /** Runs after a new head, and in each status period, so that the part can ask for what it lacks. */
  readonly poll?: Hook<State>;
  /** Runs at the end of every step, so that the part can do what has become possible. */
  readonly advance?: Hook<State>;
  readonly proved?: Hook<State, [key: string, value: Value, answer: ProofGiven]>;
  /** An order was confirmed, or refused for a reason. The same ending may be reported again after a restart. */
  readonly ended?: Hook<State, [account: string, order: Order, reason: string | null]>;
  readonly on?: { readonly [kind: string]: Hook<State, [from: NodeId, message: never]> };
  /** What the node's owner may ask. A node on which the part has no work declines them as `notOnThisChain`. */
  readonly operations?: ServedOperations<State>;
  readonly computed?: Hook<State, [event: Happened<'computed' | 'computeFailed'>]>;
  /** The vault's answer to `askVault`; null if it refused. */
  readonly answered?: Hook<State, [about: string, result: Value, refusal?: string]>;
  readonly saved?: Hook<State, [event: Happened<'saved' | 'saveFailed'>]>;
}

/** Forgets the type of the state, which only the part itself sees. */
export const definePart = <State extends ValueMap>(part: Part<State>): Part => part as unknown as Part;

export const askVault = (step: ChainStep, about: string, call: VaultCall): void => step.vault(['part', about], call);

/** A class, because an object literal with a getter keeps its whole step alive until a full garbage collection. */
class OwnState implements Own<ValueMap> {
  readonly #context: ChainStep['context'];
  readonly #name: string;

  constructor(context: ChainStep['context'], name: string) {
    this.#context = context;
    this.#name = name;
  }

  get state(): ValueMap {
    return this.#context.parts[this.#name]!;
  }

  readonly set = (changes: Partial<ValueMap>): void => {
    const parts = { ...this.#context.parts };
    parts[this.#name] = { ...this.state, ...changes } as ValueMap;
    this.#context.parts = parts;
  };
}

export const ownOf = ({ context }: ChainStep, { name }: Part): Own<ValueMap> => new OwnState(context, name);
