/**
 * Sobol's indices of a figure over a study's grid, where all values of an axis count alike. The first-order index is
 * the share of the variance that a factor explains alone, and the total index includes its interactions. The seed is a
 * factor too, so noise has its share.
 *
 * The grid is complete, so only the seeds are a sample. A bootstrap over them gives the bias, which is removed, and the
 * basic interval.
 */
import { drawUniform, numberedKey, purposes, seedKey } from '../../kernel/draws.ts';
import { meanOf } from './paired.ts';

export interface Index {
  readonly mean: number;
  /** Null with fewer than `intervalSeedsMin` seeds. */
  readonly low: number | null;
  readonly high: number | null;
}

export interface Indices {
  readonly first: Index;
  readonly total: Index;
}

const resamples = 400;
/** Fewer seeds have too few different resamples, and their intervals would be far too narrow. */
export const intervalSeedsMin = 5;

/** The variance of the means of `count` groups of equal size. `values` have the mean 0. */
function varianceBetween(values: readonly number[], count: number, groupOf: (index: number) => number): number {
  const sums = new Float64Array(count);
  values.forEach((value, index) => void (sums[groupOf(index)]! += value));
  const size = values.length / count;
  return sums.reduce((sum, group) => sum + (group / size) * (group / size), 0) / count;
}

/** The first-order and the total index of each factor in turn. The last factor moves fastest in `given`. */
function plainIndices(given: readonly number[], levels: readonly number[]): number[] {
  const mean = meanOf(given);
  const values = given.map((value) => value - mean);
  const variance = meanOf(values.map((value) => value * value));
  return levels.flatMap((count, factor) => {
    if (variance === 0) return [0, 0];
    const stride = levels.slice(factor + 1).reduce((product, one) => product * one, 1);
    const alone = varianceBetween(values, count, (index) => Math.floor(index / stride) % count);
    const withoutFactor = (index: number): number => Math.floor(index / stride / count) * stride + (index % stride);
    const others = varianceBetween(values, values.length / count, withoutFactor);
    return [alone / variance, 1 - others / variance];
  });
}

/** Rounding errors would otherwise show as tiny indices. */
const asShare = (value: number): number => Math.min(1, Math.max(0, Math.round(value * 1e9) / 1e9));

/**
 * The indices of each axis, and then those of the seed. `cells` are in the order of the grid, each with a value for
 * every seed.
 */
export function indicesOf(cells: readonly (readonly number[])[], axisLevels: readonly number[]): Indices[] {
  const { length: seeds } = cells[0]!;
  const levels = [...axisLevels, seeds];
  const plain = plainIndices(cells.flat(), levels);
  const resampled = Array.from({ length: seeds > 1 ? resamples : 0 }, (_, round) => {
    const key = numberedKey(seedKey(0, 0), round);
    const drawn = Array.from({ length: seeds }, (__, place) =>
      Math.floor(drawUniform(key, purposes.selection, place) * seeds),
    );
    return plainIndices(
      cells.flatMap((values) => drawn.map((seed) => values[seed]!)),
      levels,
    );
  });
  const indexAt = (place: number): Index => {
    if (seeds === 1) return { mean: asShare(plain[place]!), low: null, high: null };
    const mirrored = resampled.map((indices) => 2 * plain[place]! - indices[place]!).sort((a, b) => a - b);
    if (seeds < intervalSeedsMin) return { mean: asShare(meanOf(mirrored)), low: null, high: null };
    const tail = 0.025 * resamples;
    return {
      mean: asShare(meanOf(mirrored)),
      low: asShare(mirrored[tail - 1]!),
      high: asShare(mirrored[resamples - tail]!),
    };
  };
  return levels.map((_, factor) => ({ first: indexAt(2 * factor), total: indexAt(2 * factor + 1) }));
}
