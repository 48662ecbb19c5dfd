/**
 * The cross-check: whether a result lies among the contributions, judged from short random projections of them.
 *
 * A count sketch (M. Charikar, K. Chen, M. Farach-Colton, "Finding frequent items in data streams", 2002) is linear and keeps distances
 * in expectation. As in BTARD (E. Gorbunov et al., "Secure Distributed Training at Scale", 2022), the projection is drawn after the
 * results are fixed. Here each member draws its own, which needs neither signatures nor a shared coin.
 */
import { numberedKey, seedKey } from '../../kernel/draws.ts';
import { coordinateMedian } from '../../ml/rules/coordinate-median.ts';
import { centeredClipping } from '../../ml/rules/centered-clipping.ts';
import { streamOf } from '../../ml/streams.ts';
import { squaredDistancesFrom } from '../../ml/vector-arithmetic.ts';
import { sketchBuckets } from './messages.ts';

/** Adds each coordinate to a random bucket with a random sign. */
export function sketchOf(values: Float32Array, seed: number, part: number): Float32Array {
  const stream = streamOf(numberedKey(seedKey(0, 0), seed, part));
  const signed = new Float64Array(2 * sketchBuckets);
  for (const value of values) signed[Math.floor(stream() * signed.length)]! += value;
  return Float32Array.from({ length: sketchBuckets }, (_, bucket) => signed[bucket]! - signed[sketchBuckets + bucket]!);
}

export const distanceOf = (a: Float32Array, b: Float32Array): number => Math.sqrt(squaredDistancesFrom(Float64Array.from(a), [b])[0]!);

export const normOf = (vector: Float32Array): number => distanceOf(vector, new Float32Array(vector.length));

/**
 * `spread` is the radius round the median that holds all sketches but `byzantine`, so it is at most that of the honest ones.
 * `centre` is the mean of the sketches after they are clipped to twice that radius. There must be more than 2 · `byzantine`.
 */
export function cloudOf(sketches: readonly Float32Array[], byzantine: number): { centre: Float32Array; spread: number } {
  const median = coordinateMedian(sketches);
  const spread = sketches.map((sketch) => distanceOf(median, sketch)).toSorted((a, b) => a - b)[sketches.length - byzantine - 1]!;
  return { centre: centeredClipping(sketches, { clippingRadius: 2 * spread, clippingIterations: 1 }, median), spread };
}
