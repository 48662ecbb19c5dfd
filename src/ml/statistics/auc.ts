/**
 * Computes the area under the ROC curve over the held-out rows of all sites, for each class against the rest.
 *
 * The sites' tallies are summed twice. The first sum gives histograms of the scores on two *sides*: inside the class
 * and outside it. The histograms are blurred, because sites report only groups of several persons. So a second sum
 * corrects their AUC: each site adds up the placement values of its rows, which are their ranks in the histogram of the
 * other side. The remaining error is the product of the errors of both histograms.
 */
import { exp, log } from '../../kernel/arithmetic.ts';
import { binned, clamped, groupsOf, hasPersons, rowsWhere, type PersonalValues } from './groups.ts';
import { sharesOf, type BoundedTally } from './noise.ts';
import { binCounts, emptyTally, scoredClasses, type Tally } from './tallies.ts';

/** A model's outputs for a site's held-out rows. */
export interface ScoredRows {
  readonly classes: number;
  /** Row after row, one logit for each class. */
  readonly outputs: Float32Array;
  readonly labels: ArrayLike<number>;
  readonly persons: Uint32Array;
}

/** log(p / (1 − p)) of a class under the softmax. Outputs that give no probability count as 0. */
function logOddsOf(logits: Float32Array, classIndex: number): number {
  const largest = logits.reduce((most, logit, at) => (at === classIndex ? most : Math.max(most, logit)), -Infinity);
  const sumOfOtherClasses = logits.reduce(
    (sum, logit, at) => (at === classIndex ? sum : sum + exp(logit - largest)),
    0,
  );
  return logits[classIndex]! - largest - log(sumOfOtherClasses) || 0;
}

function logOddsOfRows({ classes, outputs, persons }: ScoredRows, classIndex: number): Float64Array {
  return Float64Array.from(persons, (_, row) =>
    logOddsOf(outputs.subarray(row * classes, (row + 1) * classes), classIndex),
  );
}

const bins = binCounts.exact.scores;
const binsPerOctave = 64;
const smallestOctave = 1 / 256;
const logOddsMax = 127.9;

/**
 * Maps log-odds to a position from 0 to `bins` on a fixed grid. Bins widen with the magnitude, as floats are spaced.
 */
function placeOnGrid(logOdds: number): number {
  const magnitude = Math.min(Math.abs(logOdds), logOddsMax) / smallestOctave;
  const octave = 32 - Math.clz32(magnitude);
  const octaves = octave === 0 ? magnitude : octave - 1 + magnitude / (1 << (octave - 1));
  return bins / 2 + Math.sign(logOdds) * binsPerOctave * octaves;
}

/**
 * For each scored class, the grid positions of the rows inside and outside it. Rows of classes with too few persons are
 * left out.
 */
function sidesOf(rows: ScoredRows, groupMin: number): PersonalValues[] {
  const { classes, labels, persons } = rows;
  const byClass = Map.groupBy(persons, (_, row) => labels[row]!);
  const commonLabels = new Set([...byClass.keys()].filter((label) => hasPersons(byClass.get(label)!, groupMin)));

  return scoredClasses(classes).flatMap((classIndex) => {
    const all = { values: logOddsOfRows(rows, classIndex).map(placeOnGrid), persons };
    const side = (isInside: boolean): PersonalValues =>
      rowsWhere(all, (row) => commonLabels.has(labels[row]!) && (labels[row] === classIndex) === isInside);
    return [side(true), side(false)];
  });
}

/** A site's tallies in the first sum. */
export function scoreTallies(rows: ScoredRows, groupMin: number): Tally[] {
  return sidesOf(rows, groupMin).map((side) => {
    if (side.values.length === 0) return emptyTally;
    return { ...emptyTally, sites: 1n, cells: binned(groupsOf(side, groupMin, 1), bins, Math.floor) };
  });
}

/**
 * Returns a function that gives the share of a histogram below a grid position. Rows count as evenly spread over their
 * bin.
 */
function distributionOf(cells: readonly bigint[]): (place: number) => number {
  let total = 0;
  const cumulative = cells.map((cell) => (total += Number(cell)));
  return (place) => {
    const bin = Math.floor(place);
    return (cumulative[bin]! - (bin + 1 - place) * Number(cells[bin])) / total || 0;
  };
}

/**
 * Placement values are rounded to this many steps. With finer steps, a forged histogram could read many bins in one
 * sum.
 */
const placementSteps = 256;

/** A site's tallies in the second sum. `pooled` is the result of the first sum. */
export function placementTallies(rows: ScoredRows, groupMin: number, pooled: readonly Tally[]): Tally[] {
  return sidesOf(rows, groupMin).map(({ values }, side) => {
    const shareBelow = distributionOf(pooled[side % 2 === 0 ? side + 1 : side - 1]!.cells);
    const sum = values.reduce(
      (steps, place) => steps + Math.round(placementSteps * clamped(shareBelow(place), 0, 1)),
      0,
    );
    return { ...emptyTally, count: BigInt(values.length), sum: BigInt(sum) };
  });
}

/**
 * A site's histograms before noise is added. They have few bins, each of width 1 in log-odds. A row is in only one bin
 * of one side, so the bound on the inside's norm covers both sides.
 */
export function boundedScoreTallies(rows: ScoredRows): BoundedTally[] {
  const shares = sharesOf(rows.persons);
  const length = binCounts.noised.scores;

  return scoredClasses(rows.classes).flatMap((classIndex) => {
    const inside = Array<number>(length).fill(0);
    const outside = Array<number>(length).fill(0);
    for (const [row, logOdds] of logOddsOfRows(rows, classIndex).entries()) {
      const bin = clamped(Math.floor(logOdds) + length / 2, 0, length - 1);
      (rows.labels[row] === classIndex ? inside : outside)[bin]! += shares[row]!;
    }

    const unused = { count: 0, gaps: 0, sum: 0, squares: 0 };
    return [
      { ...unused, cells: inside, squaredNormMax: 1 },
      { ...unused, cells: outside, squaredNormMax: 0 },
    ];
  });
}

export const rowsIn = ({ cells }: Tally): number => Number(cells.reduce((sum, cell) => sum + cell, 0n));

/**
 * The AUC, which is null if a side has no rows. The second sum corrects it only if both sums cover the same number of
 * rows.
 */
export function aucOf(inside: Tally, outside: Tally): { readonly auc: number | null; readonly isCorrected: boolean } {
  const positives = rowsIn(inside);
  const negatives = rowsIn(outside);
  if (positives <= 0 || negatives <= 0) return { auc: null, isCorrected: false };

  const shareBelow = distributionOf(outside.cells);
  const binnedAuc = inside.cells.reduce((sum, cell, bin) => sum + Number(cell) * shareBelow(bin + 0.5), 0) / positives;

  const isCorrected = Number(inside.count) === positives && Number(outside.count) === negatives;
  const placementOf = ({ sum, count }: Tally): number => Number(sum) / Number(count) / placementSteps;
  const auc = isCorrected ? placementOf(inside) + (1 - placementOf(outside)) - binnedAuc : binnedAuc;
  return { auc: clamped(auc, 0, 1), isCorrected };
}

/**
 * The largest error of the AUC that ties cause: half of the share of pairs that lie in one bin, since those count as
 * ties.
 */
export function errorOfTies(inside: Tally, outside: Tally): number {
  const tied = inside.cells.reduce((sum, cell, bin) => sum + Number(cell) * Number(outside.cells[bin]), 0);
  return clamped(tied / rowsIn(inside) / rowsIn(outside), 0, 1) / 2;
}

/** How far noise with this deviation on each cell moves the AUC, to first order. Both sides must have rows. */
export function noiseOnAuc(inside: Tally, outside: Tally, auc: number, deviation: number): number {
  const varianceBy = (side: Tally, other: Tally, meanPlacement: number): number => {
    const shareBelow = distributionOf(other.cells);
    const slopes = side.cells.map((_, bin) => (shareBelow(bin + 0.5) - meanPlacement) / rowsIn(side));
    return slopes.reduce((sum, slope) => sum + slope * slope, 0);
  };
  return deviation * Math.sqrt(varianceBy(inside, outside, auc) + varianceBy(outside, inside, 1 - auc));
}

export type RocPoint = readonly [falsePositiveRate: number, truePositiveRate: number];

/** The ROC curve from (0, 0) to (1, 1), kept monotonic in spite of noise. Both sides must have rows. */
export function rocCurveOf(inside: Tally, outside: Tally): RocPoint[] {
  const insideBelow = distributionOf(inside.cells);
  const outsideBelow = distributionOf(outside.cells);
  const points: RocPoint[] = [[0, 0]];

  for (let bin = inside.cells.length - 1; bin >= 0; bin -= 1) {
    const [x, y] = points.at(-1)!;
    const next: RocPoint = [clamped(1 - outsideBelow(bin), x, 1), clamped(1 - insideBelow(bin), y, 1)];
    if (next[0] > x || next[1] > y) points.push(next);
  }
  return points;
}
