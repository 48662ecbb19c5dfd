/**
 * The cross-check: whether a result lies among the contributions, judged from short random projections of them.
 *
 * A count sketch (M. Charikar, K. Chen, M. Farach-Colton, "Finding frequent items in data streams", 2002) is linear and
 * keeps distances in expectation. As in BTARD (E. Gorbunov et al., "Secure Distributed Training at Scale", 2022), the
 * projection is drawn after the results are fixed. Here each member draws its own, which needs neither signatures nor a
 * shared coin.
 */
import { numberedKey, seedKey } from '../../../kernel/draws.ts';
import { centeredClipping } from '../../../ml/rules/centered-clipping.ts';
import { coordinateMedian } from '../../../ml/rules/coordinate-median.ts';
import { streamOf } from '../../../ml/streams.ts';
import { squaredDistancesFrom } from '../../../ml/vector-arithmetic.ts';
import { sketchBuckets } from './messages.ts';

const rowBuckets = sketchBuckets / 2;
/** Two rows, and factors whose mean square is 13/12. */
const unbiased = Math.sqrt(6 / 13);

/** A sign, and a magnitude from 0.5 to 1.5, by 12 random bits. */
const factorOf = (bits: number): number => (1 - 2 * (bits & 1)) * (0.5 + ((bits >>> 1) & 0x7ff) / 0x800);

/**
 * Adds each coordinate, times a random factor, to one random bucket in each of two rows. With plain signs and one row,
 * two equal errors of any size would cancel under one seed in 64.
 */
export function sketchOf(values: Float32Array, seed: number, part: number): Float32Array {
  const stream = streamOf(numberedKey(seedKey(0, 0), seed, part));
  const sums = new Float64Array(sketchBuckets);
  for (const value of values) {
    const bits = (stream() * 0x1_0000_0000) >>> 0;
    sums[(bits >>> 12) % rowBuckets]! += factorOf(bits) * value;
    sums[rowBuckets + (bits >>> 28)]! += factorOf(bits >>> 16) * value;
  }
  return Float32Array.from(sums, (sum) => unbiased * sum);
}

export const distanceOf = (a: Float32Array, b: Float32Array): number =>
  Math.sqrt(squaredDistancesFrom(Float64Array.from(a), [b])[0]!);

export const normOf = (vector: Float32Array): number => distanceOf(vector, new Float32Array(vector.length));

/**
 * `spread` is the radius round the median that holds all sketches but `byzantine`, so it is at most that of the honest
 * ones. `centre` is the mean of the sketches after they are clipped to twice that radius. There must be more than 2 ·
 * `byzantine`.
 */
export function cloudOf(
  sketches: readonly Float32Array[],
  byzantine: number,
): { centre: Float32Array; spread: number } {
  const median = coordinateMedian(sketches);
  const spread = sketches.map((sketch) => distanceOf(median, sketch)).toSorted((a, b) => a - b)[
    sketches.length - byzantine - 1
  ]!;
  return { centre: centeredClipping(sketches, { clippingRadius: 2 * spread, clippingIterations: 1 }, median), spread };
}
