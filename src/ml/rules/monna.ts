/**
 * The aggregation of MoNNA: the mean of the n − f updates nearest to one that is trusted.
 *
 * S. Farhadkhani et al., "Robust Collaborative Learning with Linear Gradient Overhead", ICML 2023. There each peer
 * trusts its own vector. A committee has none, so without a trusted update it takes the one nearest to the
 * coordinate-wise median.
 */
import { squaredDistancesFrom } from '../vector-arithmetic.ts';
import { coordinateMedian } from './coordinate-median.ts';
import { lowestScores, meanAt } from './geometry.ts';

/** `trusted` is the index of the trusted update, if there is one. */
export function monna(updates: readonly Float32Array[], byzantine: number, trusted?: number): Float32Array {
  const nearest = (centre: Float32Array, count: number): number[] =>
    lowestScores(squaredDistancesFrom(new Float64Array(centre), updates), count);
  const pivot = trusted ?? nearest(coordinateMedian(updates), 1)[0]!;
  return meanAt(updates, nearest(updates[pivot]!, updates.length - byzantine));
}
