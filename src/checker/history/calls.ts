/** The types of a history's calls, and the interface of the sequential model by which they are judged. */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';

/** One call. A call precedes another if the `rank` of its end is below the other's `begun`. */
export type Call = {
  readonly client: string;
  readonly node: NodeId;
  readonly name: string;
  /** The part of the input that the model needs. */
  readonly input: ValueMap;
  readonly at: Micros;
  /** How many calls had ended when this call began. */
  readonly begun: number;
  /** Null while the call is open. A call with an unknown outcome stays open. */
  readonly end: CallEnd | null;
};

export type CallEnd = {
  /** How many calls had ended before this call did. */
  readonly rank: number;
  readonly at: Micros;
  readonly sequence: number;
  readonly isDeclined: boolean;
  /** The result as `tokenOf` writes it; null if any result is right. */
  readonly result: string | null;
  /** The result itself, if it may contain the items of a collection (items.ts). */
  readonly value?: Value;
};

/** What a call does to a state. States and results are texts that are equal exactly if the values are. */
export interface Behaviour {
  /** A call that `overwrites` leads to the same state and gives the same result, whatever the state before it. */
  readonly effect: 'reads' | 'overwrites' | 'changes';
  /** Open calls with the same `likeness` are interchangeable. */
  readonly likeness: string;
  /** For an overwrite whose state matters only to reads: the `begun` of the last read that can return that state. */
  readonly lastReadAt?: number | undefined;
  /** Applies the call to a state. `steps` is the cost of that in steps of the search, and is 1 by default. */
  readonly apply: (state: string) => { readonly state: string; readonly result: string; readonly steps?: number };
}

/** The model of one part of a history, such as one key. */
export interface Machine {
  readonly start: string;
  /** One behaviour for each call. */
  behavioursOf(calls: readonly Call[]): Behaviour[];
  /** Only for a user's model. Throws if the model now answers differently than before, or does so after these calls. */
  checkPurity?(calls: readonly Call[]): void;
}

export interface HistoryModel {
  /** The operations that the model judges. */
  readonly names: readonly string[];
  /** True for a user's model in which no operation can change the state, so that every answer is evidence. */
  readonly isReadOnly?: boolean;
  keptInput(name: string, input: ValueMap): ValueMap;
  /** As `CallEnd.result`; undefined if the answer leaves open whether the call took effect. */
  keptResult(name: string, result: Value): string | null | undefined;
  /**
   * The independent part of the history, such as a key, to which a call belongs. It is undefined for a declined call
   * without a part.
   */
  partOf(call: Call): string | undefined;
  newMachine(): Machine;
  /** Only for a user's model with a partition. Creates a machine that has one state for all keys. */
  readonly newUnpartitioned?: () => Machine;
  /** Only for a user's model. Creates a fresh state, as a function that applies a call to it and returns the result. */
  newCopy?(): (call: Call) => unknown;
  /** The arguments of a call, for people. */
  argumentWords(call: Call): string;
  /** What makes a history easier to judge with this model, as the end of a sentence. */
  readonly remedy: string;
}

/** A model that does not fit the operations of the roles. The message says what to write. */
export class ModelRefused extends Error {
  static override readonly name = 'ModelRefused';
  override readonly name = 'ModelRefused';
}

/** A history that can be neither accepted nor rejected. The message says why. */
export class HistoryRefused extends Error {
  static override readonly name = 'HistoryRefused';
  override readonly name = 'HistoryRefused';
}

/** The history as it was known just after the end with this rank. */
export const callsUpTo = (calls: readonly Call[], rank: number): Call[] =>
  calls
    .filter(({ begun }) => begun <= rank)
    .map((call) => (call.end !== null && call.end.rank > rank ? { ...call, end: null } : call));
