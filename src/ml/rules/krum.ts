/**
 * Krum and Multi-Krum: the update, or the mean of the updates, that lie nearest to their neighbours.
 *
 * P. Blanchard, E. M. El Mhamdi, R. Guerraoui, J. Stainer, "Machine Learning with Adversaries: Byzantine
 * Tolerant Gradient Descent", NeurIPS 2017. The score of an update is the sum of its squared distances
 * from the n − f − 2 others that are nearest to it; low scores are chosen. Every update counts once,
 * independent of its samples: a Byzantine sender could state any number of them.
 */
import { assert } from '../../kernel/assert.ts';
import { pairwiseSquaredDistances } from '../vector-arithmetic.ts';
import { lowestScores, meanAt } from './geometry.ts';

/**
 * The score of each of n ≥ 2 · byzantine + 3 updates. The summands are added in ascending order, so a
 * score does not depend on the order of the updates.
 */
export function krumScores(updates: readonly Float32Array[], byzantine: number): Float64Array {
  const count = updates.length;
  const neighbours = count - byzantine - 2;
  assert(count >= 2 * byzantine + 3, () => `Krum with ${byzantine} Byzantine workers needs more than ${count} updates`);
  const distances = pairwiseSquaredDistances(updates);
  return Float64Array.from(updates, (_, row) => {
    const others = new Float64Array(count - 1);
    others.set(distances.subarray(row * count, row * count + row));
    others.set(distances.subarray(row * count + row + 1, (row + 1) * count), row);
    others.sort();
    let score = 0;
    for (let rank = 0; rank < neighbours; rank += 1) score += others[rank]!;
    return score;
  });
}

/** A copy of the update with the lowest score; on a tie the first, hence the lowest id in id order. */
export function krum(updates: readonly Float32Array[], byzantine: number): Float32Array {
  const [best] = lowestScores(krumScores(updates, byzantine), 1);
  return updates[best!]!.slice();
}

/**
 * The mean of the `chosen` updates with the lowest scores, n − byzantine by default, added in
 * the order given. 1 ≤ chosen ≤ n.
 */
export function multiKrum(
  updates: readonly Float32Array[],
  byzantine: number,
  chosen = updates.length - byzantine,
): Float32Array {
  assert(chosen >= 1 && chosen <= updates.length, () => `${chosen} of ${updates.length} updates cannot be chosen`);
  return meanAt(updates, lowestScores(krumScores(updates, byzantine), chosen));
}
