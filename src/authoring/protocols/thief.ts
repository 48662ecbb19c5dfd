/**
 * How a protocol takes part in the fault `steal`: its thief tries stolen keys on overheard messages, and reports each
 * attempt.
 */
import type { Primitives } from '../../crypto/primitives.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { Message } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Handle } from '../../kernel/vault.ts';

/** A node at one moment: its vault, and the other values in its memory and on its disk. */
export type Loot = {
  readonly victim: NodeId;
  readonly entries: Readonly<Record<Handle, Value>>;
  readonly values: readonly Value[];
};

/**
 * A message is `earlier` if the victim was done with it before the theft, and `healed` if it was written after a round
 * trip. Both must stay secret. Nothing is promised for a message that was `underWay` at the theft, or that is `later`
 * than the theft but not healed.
 */
export type TheftPeriod = 'earlier' | 'underWay' | 'later' | 'healed';

export type TheftAttempt = {
  readonly victim: NodeId;
  readonly from: NodeId;
  /** The recipient's static key, in hexadecimal. */
  readonly toKey: string;
  /** Names the message among its author's messages. */
  readonly what: string;
  readonly period: TheftPeriod;
  readonly read: boolean;
};

/**
 * A protocol's model of an attacker who steals keys. The thief's state is a plain value, which its methods change in
 * place.
 */
export interface Thief<State = unknown> {
  start(): State;
  /**
   * Is called for every observation of a node. Observations tell the thief which messages must stay secret, and give it
   * no keys.
   */
  observed(state: State, node: NodeId, kind: string, data: ValueMap): void;
  /** Is called for every message of the run, without the encryption of the message's session. */
  heard(state: State, primitives: Primitives, from: NodeId, to: NodeId, message: Message): readonly TheftAttempt[];
  steal(state: State, primitives: Primitives, loot: Loot): readonly TheftAttempt[];
}
