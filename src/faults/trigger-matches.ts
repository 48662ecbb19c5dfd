/** Decides which observation begins a fault, alike for the fault engine and for reports. */
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { Micros } from '../kernel/time.ts';
import { readBigIntDigits } from '../kernel/values/rich-values.ts';
import type { Trigger } from './faults.ts';

type ObservationTrigger = Extract<Trigger, { kind: 'record' }>;
export type MatchCounts = readonly (readonly [fault: string, matches: number])[];

export class TriggerMatches {
  readonly #counts: Map<string, number>;

  constructor(saved: MatchCounts = []) {
    this.#counts = new Map(saved);
  }

  /** Takes an observation of the trigger's kind, and tells whether it is the one that the fault waits for. */
  fires(fault: string, trigger: ObservationTrigger, data: ValueMap, atUs: Micros): boolean {
    const { where, sinceUs = 0, beforeUs = Infinity, occurrence = 1 } = trigger;
    if (atUs < sinceUs || atUs > beforeUs) return false;
    if (!Object.entries(where).every(([field, value]) => isWritten(data[field], value))) return false;
    const matches = (this.#counts.get(fault) ?? 0) + 1;
    this.#counts.set(fault, matches);
    return matches === occurrence;
  }

  save(): MatchCounts {
    return [...this.#counts];
  }
}

/** A scenario writes a BigInt as a number or as its digits, with or without `n`. */
export const isWritten = (observed: Value | undefined, written: Value): boolean =>
  observed === written || readBigIntDigits(observed) === String(written).replace(/n$/u, '');
