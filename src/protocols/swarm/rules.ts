/** Which state wins, how long a group waits, and how work is divided. */
import { compareText } from '../../kernel/ids.ts';
import { backOff, microsPerSecond, type Micros } from '../../kernel/time.ts';

export type Rank = { readonly samples: number; readonly digest: string };

/** The state of more samples wins. The digest breaks ties, so that of two different states exactly one gives way. */
export const compareRanks = (a: Rank, b: Rank): number => a.samples - b.samples || compareText(a.digest, b.digest);

export const missesMax = 5;

/**
 * Doubles a wait for each miss of the peer, up to `missesMax` times, so that a slow transfer of the state still ends in
 * a group.
 */
export const doubled = (durationUs: Micros, misses: number): Micros => backOff(durationUs, misses, missesMax);

export const speedMax = 1e15;

/** Samples per second, up to `speedMax`. */
export const speedOf = (samples: number, durationUs: Micros): number =>
  Math.min(speedMax, (samples * microsPerSecond) / Math.max(1, durationUs));

const dayUs = 86_400 * microsPerSecond;

/** Twice the time that a peer of the median speed needs for `samples`. Speeds of 0 are unknown, and do not count. */
export function patienceUs(samples: number, speeds: readonly number[]): Micros {
  const known = speeds.filter((speed) => speed > 0).sort((a, b) => a - b);
  return known.length === 0
    ? 0
    : Math.min(dayUs, Math.ceil((2 * samples * microsPerSecond) / known[known.length >> 1]!));
}

/** A peer takes at most this multiple of `localSteps`, since steps far from the shared weights help less. */
export const stepsFactorMax = 4;

/** A peer's part of the steps of its group, in proportion to its speed. `speeds` are those of all members. */
export function stepsBySpeed(localSteps: number, ownSpeed: number, speeds: readonly number[]): number {
  const known = speeds.filter((speed) => speed > 0);
  if (ownSpeed === 0 || known.length === 0) return localSteps;
  const mean = known.reduce((sum, speed) => sum + speed, 0) / known.length;
  return Math.max(1, Math.round(localSteps * Math.min(stepsFactorMax, ownSpeed / mean)));
}
