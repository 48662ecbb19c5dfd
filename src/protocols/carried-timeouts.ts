/** How a section declares the time-outs that depend on a carrier. scenario/machines/carrier-timeouts.ts applies them. */
import type { ValueMap } from '../kernel/codec.ts';
import type { Micros } from '../kernel/time.ts';

/** Bytes that must pass a carrier one after another before a time-out. */
export interface TimedTransfer {
  /** As the plural subject of a sentence: `models of 9,000 bytes for 3 workers`. */
  readonly what: string;
  readonly bytes: number;
  /** The size of its largest message. */
  readonly largestBytes: number;
  /** What the protocol itself adds to the time-out for this transfer. */
  readonly allowanceUs?: Micros;
}

/** What the size of a transfer may depend on. */
export interface TransferInput {
  /** All prepared sections, by key. */
  readonly sections: Readonly<Record<string, ValueMap>>;
  /** The numbers of nodes, by role. */
  readonly counts: Readonly<Record<string, number>>;
  /** How many nodes of the roles `to` one node of the role `from` reaches over the carrier; at least 1. */
  readonly peers: number;
}

/** A time-out or period whose default is raised where messages between some roles are carried. */
export interface CarriedTimeout {
  /** Its path in the section, with dots. */
  readonly key: string;
  /** Its path in the prepared section, if that differs. */
  readonly preparedKey?: string;
  /** Set for an optional key in whole seconds: its value where it is left out. */
  readonly defaultSeconds?: number;
  /** The role that waits. */
  readonly from: string;
  /** The roles that it waits for; all that it may talk to, if left out. */
  readonly to?: readonly string[];
  /** How many round trips to all peers the default allows. */
  readonly roundTrips: number;
  /** Whether it may begin to run while the carrier still starts. */
  readonly includesStart?: boolean;
  /** Set where only some prepared sections use it. */
  readonly isUsed?: (section: ValueMap) => boolean;
  readonly transfer?: (input: TransferInput) => TimedTransfer;
  /** How many times the default allows that transfer; 3 if left out. */
  readonly transfers?: number;
  /** Another key of the section. Where a scenario states that one, this entry does not apply. */
  readonly unlessStated?: string;
  /** What a stated value gets that is shorter than one round trip and the transfer. A mere period gets nothing. */
  readonly ifTooShort?: 'refusal' | 'warning';
}
