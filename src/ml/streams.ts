/**
 * Streams of uniform random numbers, for uses that need thousands of numbers under one key.
 *
 * A stream is Alea (Johannes Baagøe 2010, as kept in seedrandom), seeded with the text of a Philox
 * key, so the randomness of one image, tensor or worker depends on its own name only. Randomness for the
 * network or for faults never comes from here: that is kernel/draws, one keyed draw at a time.
 */
import seedrandom from 'seedrandom';
import type { DrawKey } from '../kernel/draws.ts';

/** Gives the next uniform in [0, 1), with 32 bits. */
export type Stream = () => number;

const seedOf = (key: DrawKey): string => `${(key.high >>> 0).toString(16)}:${(key.low >>> 0).toString(16)}`;

/** The stream of one key. */
export function streamOf(key: DrawKey): Stream {
  return seedrandom.alea(seedOf(key));
}

const aleaMultiplier = 2_091_639;
const wordRange = 4_294_967_296;

/**
 * Fills `into` with the first numbers of `streamOf(key)`, several times as fast.
 *
 * Alea multiplies with carry, on fractions of 32 bits. They are integers here, so that a step need not wait for the
 * rounding of the one before.
 */
export function fillFromStream(key: DrawKey, into: Float64Array): void {
  const state = seedrandom.alea(seedOf(key), { state: true }).state();
  let oldest = (state.s0 * wordRange) | 0;
  let middle = (state.s1 * wordRange) | 0;
  let newest = (state.s2 * wordRange) | 0;
  let carry = state.c | 0;
  for (let index = 0, count = into.length | 0; index < count; index += 1) {
    const lowWord = Math.imul(aleaMultiplier, oldest);
    const highWord = ((oldest >>> 0) * (aleaMultiplier / wordRange)) | 0;
    oldest = middle;
    middle = newest;
    newest = (lowWord + carry) | 0;
    // The carry is below 2^21, so the addition overflowed exactly if it cleared the top bit.
    carry = (highWord + ((lowWord & ~newest) >>> 31)) | 0;
    into[index] = (newest >>> 0) / wordRange;
  }
}

/** The next uniform in [low, high). */
export function drawBetween(stream: Stream, low: number, high: number): number {
  return low + (high - low) * stream();
}

/**
 * A permutation of 0 … count − 1, by the shuffle of R. Durstenfeld ("Algorithm 235: Random
 * permutation", Communications of the ACM 7, 1964).
 */
export function permutation(count: number, stream: Stream): Uint32Array {
  const order = new Uint32Array(count);
  for (let index = 0; index < count; index += 1) order[index] = index;
  for (let last = count - 1; last > 0; last -= 1) {
    const other = Math.floor(stream() * (last + 1));
    const moved = order[last]!;
    order[last] = order[other]!;
    order[other] = moved;
  }
  return order;
}
