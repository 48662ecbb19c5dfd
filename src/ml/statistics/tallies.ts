/**
 * Defines the *tallies* from which statistics across sites are computed: counts, sums and histograms. It also lays them
 * out in a vector of float32.
 *
 * Statistics reuse the rounds of a training: the vector takes the place of the weights, and a site's own tallies that
 * of its update. Each sum is a whole number, split into limbs of 24 bits. A float32 holds a limb exactly, and so does
 * the secure sum of all sites.
 */
import { assert } from '../../kernel/assert.ts';
import { TaskRefused } from '../../kernel/node/tasks.ts';
import type { StatisticsModel } from '../models/models.ts';

/** The sums of one column, or of the scores of the rows inside or outside one class. */
export interface Tally {
  /** How many sites have contributed. */
  readonly sites: bigint;
  readonly count: bigint;
  /** The count of missing values. */
  readonly gaps: bigint;
  readonly sum: bigint;
  readonly squares: bigint;
  /** The rows in each bin or category. */
  readonly cells: readonly bigint[];
}

export interface Sums {
  /** How many sites are in the first sum, and in the second, which builds on the result of the first. */
  readonly sites: readonly [first: bigint, second: bigint];
  /** The variance of the noise on each count, in persons squared, times `personUnit`. */
  readonly variance: bigint;
  readonly tallies: readonly Tally[];
}

export const emptyTally: Tally = { sites: 0n, count: 0n, gaps: 0n, sum: 0n, squares: 0n, cells: [] };

/** With noise, the rows of one person add up to at most this in any sum. */
export const personUnit = 1_048_576; // 2^20

/** The bins of a column and of scores. The first and the last have no outer edge. */
export const binCounts = {
  exact: { column: 50, scores: 2_048 },
  noised: { column: 16, scores: 10 },
} as const;

export const binsOf = ({ isNoised }: StatisticsModel): { column: number; scores: number } =>
  binCounts[isNoised ? 'noised' : 'exact'];

/** The classes that get a one-versus-rest AUC. With two classes both AUCs are equal, so only the second gets one. */
export const scoredClasses = (classes: number): number[] => (classes === 2 ? [1] : [...Array(classes).keys()]);

const limbBits = 24n;
const limbMask = (1n << limbBits) - 1n;
/** A merge multiplies an update by 2^30, and so gets the limbs back. */
const limbInUpdate = 1 / 1_073_741_824;

const limbsOfCount = 3;

/** Exact ones hold the sums of 2^53 values and of their squares, in units of the smallest binary64 and of its square. */
const widthsOfMoments = (areExact: boolean): number[] => (areExact ? [90, 178] : [limbsOfCount, limbsOfCount]);

interface TallyShape {
  readonly cells: number;
  readonly hasExactMoments: boolean;
}

/** A column of categories has one more cell, for all other values. Each scored class has two tallies. */
function shapesOf(model: StatisticsModel): TallyShape[] {
  const bins = binsOf(model);
  if (model.of === 'auc') {
    const shape = { cells: bins.scores, hasExactMoments: false };
    return scoredClasses(model.scored.classes).flatMap(() => [shape, shape]);
  }

  return model.columns.map(({ categories }) => ({
    cells: categories === undefined ? bins.column : categories.length + 1,
    hasExactMoments: categories === undefined && !model.isNoised,
  }));
}

/** The limbs of each sum, in the order of the vector. */
function widthsOf(model: StatisticsModel): number[] {
  const counts = (length: number): number[] => Array<number>(length).fill(limbsOfCount);
  const tallyWidths = shapesOf(model).flatMap(({ cells, hasExactMoments }) => [
    ...counts(3),
    ...widthsOfMoments(hasExactMoments),
    ...counts(cells),
  ]);
  return [...counts(3), ...tallyWidths];
}

const totalOf = (numbers: readonly number[]): number => numbers.reduce((sum, one) => sum + one, 0);

/** The length of the vector. The limit of every message asks for it, so it lists no cells. */
export function limbCount(model: StatisticsModel): number {
  const limbsByTally = shapesOf(model).map(
    ({ cells, hasExactMoments }) => (3 + cells) * limbsOfCount + totalOf(widthsOfMoments(hasExactMoments)),
  );
  return 3 * limbsOfCount + totalOf(limbsByTally);
}

function limbsOf(model: StatisticsModel, figures: readonly bigint[]): Float32Array {
  const widths = widthsOf(model);
  const limbs = new Float32Array(totalOf(widths));

  let first = 0;
  for (const [place, width] of widths.entries()) {
    const sign = figures[place]! < 0n ? -1 : 1;
    let rest = BigInt(sign) * figures[place]!;
    for (let at = first; at < first + width && rest > 0n; at += 1) {
      limbs[at] = sign * Number(rest & limbMask);
      rest >>= limbBits;
    }
    if (rest > 0n) throw new TaskRefused('a sum is larger than the rows of any sites can make it');
    first += width;
  }
  return limbs;
}

/** Joins limbs into whole numbers. A limb may be a sum of limbs, and so exceed 24 bits. */
function figuresOf(model: StatisticsModel, limbs: Float32Array | Float64Array): bigint[] {
  if (!limbs.every(Number.isSafeInteger)) throw new TaskRefused('the sums of statistics must be whole numbers');

  let end = 0;
  return widthsOf(model).map((width) => {
    end += width;
    let figure = 0n;
    for (let at = end - 1; at >= end - width; at -= 1) figure = (figure << limbBits) + BigInt(limbs[at]!);
    return figure;
  });
}

/** A site's sums as its update. Cells that a tally lacks count as 0. */
export function updateOf(model: StatisticsModel, { sites, variance, tallies }: Sums): Float32Array {
  const shapes = shapesOf(model);
  assert(tallies.length === shapes.length, 'a site has a tally for each column or side of a class');

  const figures = tallies.flatMap((tally, place) => {
    const cells = Array.from({ length: shapes[place]!.cells }, (_, at) => tally.cells[at] ?? 0n);
    return [tally.sites, tally.count, tally.gaps, tally.sum, tally.squares, ...cells];
  });
  return limbsOf(model, [...sites, variance, ...figures]).map((limb) => limb * limbInUpdate);
}

/** The vector after one more total of updates. Throws `TaskRefused`. */
export function addTotal(model: StatisticsModel, vector: Float32Array, total: Float64Array): Float32Array {
  const added = figuresOf(model, total);
  const figures = figuresOf(model, vector).map((figure, place) => figure + added[place]!);
  return limbsOf(model, figures);
}

/** Decodes a vector into the sums of a statistics model. Throws `TaskRefused`. */
export function sumsIn(model: StatisticsModel, vector: Float32Array): Sums {
  const figures = figuresOf(model, vector);
  let at = 0;
  const next = (): bigint => figures[at++]!;

  return {
    sites: [next(), next()],
    variance: next(),
    tallies: shapesOf(model).map(({ cells }) => ({
      sites: next(),
      count: next(),
      gaps: next(),
      sum: next(),
      squares: next(),
      cells: Array.from({ length: cells }, next),
    })),
  };
}
