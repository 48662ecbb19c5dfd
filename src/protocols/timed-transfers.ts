import type { ValueMap } from '../kernel/codec.ts';
import type { Micros } from '../kernel/time.ts';

/** Bytes that must pass a carrier one after another before a time-out of a section. */
export interface TimedTransfer {
  /** As the subject of a sentence: `a model of 9,000 bytes to 3 workers`. */
  readonly what: string;
  readonly bytes: number;
  /** The size of its largest message. */
  readonly largestBytes: number;
  /** Null if the time-out is off. */
  readonly withinUs: Micros | null;
  /** The key of the time-out in its section. */
  readonly key: string;
}

/** How many nodes of the role `to` the first node of the role `from` reaches over one carrier. */
export type CarriedCount = (from: string, to: string) => number;

/** `counts` are the numbers of nodes by role. */
export type TimedTransfers = (
  prepared: ValueMap,
  counts: Readonly<Record<string, number>>,
  carried: CarriedCount,
) => readonly TimedTransfer[];
