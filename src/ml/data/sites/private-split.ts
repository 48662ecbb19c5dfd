/**
 * The rows that a site holds out under DP-SGD.
 *
 * The guarantee compares training sets that differ in one row. If rows were drawn by their class or their place, one
 * changed row would exchange many others. Here a row's rank depends on that row alone.
 */
import { drawUniform, numberedKey, type DrawKey } from '../../../kernel/draws.ts';
import type { OwnSamples } from '../own-samples.ts';

function ranksOf({ shape, classes, labels, readRow, readTargets }: OwnSamples, key: DrawKey): Float64Array {
  const inputs = shape.channels * shape.height * shape.width;
  const values = new Float64Array(inputs + (readTargets === undefined ? 0 : classes));
  const [features, targets] = [values.subarray(0, inputs), values.subarray(inputs)];
  const words = new Uint32Array(values.buffer);
  // Equal rows get different ranks, or they would all be held out together.
  const copies = new Map<number, number>();
  return Float64Array.from(labels, (label, row) => {
    readRow(row, features);
    readTargets?.(row, targets);
    let ofRow = numberedKey(key, label);
    for (let at = 0; at < words.length; at += 2) ofRow = numberedKey(ofRow, words[at]!, words[at + 1]);
    const content = drawUniform(ofRow, 0);
    const copy = (copies.get(content) ?? 0) + 1;
    copies.set(content, copy);
    return drawUniform(ofRow, 0, copy);
  });
}

/** All rows, in the order in which they are held out. */
export function rowsByOwnRank(samples: OwnSamples, key: DrawKey): number[] {
  const ranks = ranksOf(samples, key);
  return [...ranks.keys()].sort((a, b) => ranks[a]! - ranks[b]!);
}
