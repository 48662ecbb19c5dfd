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

const aleaState = new Float64Array(4);

/** Fills `into` with the first numbers of `streamOf(key)`. Alea's state stays in registers, which is much faster. */
export function fillFromStream(key: DrawKey, into: Float64Array): void {
  const state = seedrandom.alea(seedOf(key), { state: true }).state();
  // Values from a typed array let V8 keep the loop's variables unboxed.
  aleaState.set([state.s0, state.s1, state.s2, state.c]);
  let oldest = aleaState[0]!;
  let middle = aleaState[1]!;
  let newest = aleaState[2]!;
  let carry = aleaState[3]!;
  for (let index = 0; index < into.length; index += 1) {
    const product = 2_091_639 * oldest + carry / 4_294_967_296;
    carry = Math.floor(product);
    oldest = middle;
    middle = newest;
    newest = product - carry;
    into[index] = newest;
  }
}

/** The next uniform in [low, high). */
export function between(stream: Stream, low: number, high: number): number {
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
