/**
 * The coordinate-wise median: an aggregation rule that a minority of outliers cannot move far.
 *
 * D. Yin, Y. Chen, K. Ramchandran, P. Bartlett, "Byzantine-Robust Distributed Learning: Towards Optimal
 * Statistical Rates", ICML 2018, definition 1. Every update counts once, independent of its samples. A
 * median is not a sum, so merging by it needs the updates themselves. merge.ts decides which updates are mergeable.
 */
import { reduceColumns } from './sorted-columns.ts';

/**
 * The median of each coordinate over at least one update of finite numbers, all of one length; of an
 * even number of updates the mean of the middle two. The order of the updates cannot matter. While
 * fewer than half of the updates are Byzantine, each coordinate stays between two honest ones.
 */
export function coordinateMedian(updates: readonly Float32Array[]): Float32Array {
  return reduceColumns(updates, middleOf);
}

/** The median of sorted numbers. Adding 0 turns −0 into 0. */
export function middleOf(ordered: Float32Array | Float64Array): number {
  const upper = ordered.length >>> 1;
  if (ordered.length % 2 === 1) return ordered[upper]! + 0;
  return (ordered[upper - 1]! + ordered[upper]!) / 2 + 0;
}
