/**
 * Meamed, the mean around the median.
 *
 * C. Xie, O. Koyejo, I. Gupta, "Generalized Byzantine-tolerant SGD", 2018.
 */
import { middleOf } from './coordinate-median.ts';
import { reduceColumns } from './sorted-columns.ts';

/**
 * For each coordinate, the mean of the `kept` values nearest to its median; of two that are equally near, the lower
 * stays.
 */
export function meanAroundMedian(updates: readonly Float32Array[], kept: number): Float32Array {
  return reduceColumns(updates, (ordered) => {
    const median = middleOf(ordered);
    let first = 0;
    while (first + kept < ordered.length && median - ordered[first]! > ordered[first + kept]! - median) first += 1;
    let sum = 0;
    for (let rank = first; rank < first + kept; rank += 1) sum += ordered[rank]!;
    return sum / kept;
  });
}
