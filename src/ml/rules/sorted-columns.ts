/**
 * Sorted columns, the input of every coordinate-wise rule.
 *
 * A column holds one coordinate of all updates, in ascending order. Sorting makes the rules independent of the
 * order of the updates: no permutation of them changes a bit. The bits of float32 numbers are sorted as
 * integers, which takes two thirds of the time that sorting the numbers takes.
 */
import { dimensionsOf } from '../vector-arithmetic.ts';

/**
 * Applies `reduce` to the sorted column of each coordinate. The column is valid during the call only. Updates: at least
 * one, of finite numbers, all of one length.
 */
export function reduceColumns(
  updates: readonly Float32Array[],
  reduce: (ordered: Float32Array) => number,
): Float32Array {
  const dimensions = dimensionsOf(updates);
  const rows = updates.map(({ buffer, byteOffset, length }) => new Int32Array(buffer, byteOffset, length));
  const reduced = new Float32Array(dimensions);
  const keys = new Int32Array(updates.length);
  const ordered = new Float32Array(keys.buffer);
  for (let index = 0; index < dimensions; index += 1) {
    for (let row = 0; row < rows.length; row += 1) keys[row] = orderedBits(rows[row]![index]!);
    keys.sort();
    for (let rank = 0; rank < keys.length; rank += 1) keys[rank] = orderedBits(keys[rank]!);
    reduced[index] = reduce(ordered);
  }
  return reduced;
}

/**
 * Maps float32 bits to a signed integer with the same sort order, and is its own inverse: a
 * negative number has all bits but its sign inverted, because a larger magnitude must sort lower (M. Herf,
 * "Radix Tricks", 2001). −0 comes before 0.
 */
function orderedBits(bits: number): number {
  return bits ^ ((bits >> 31) >>> 1);
}
