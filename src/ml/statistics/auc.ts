/**
 * The area under the ROC curve of the held-out rows of all sites, for each class against all others.
 *
 * A first sum has histograms of the scores inside and outside the class. Groups of several persons blur them, so a
 * second sum corrects their AUC: each site adds up the placement values of its rows, which are their ranks in the other
 * histogram. What then remains of the error is the product of the errors of both histograms.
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
function logOddsOf(logits: Float32Array, chosen: number): number {
  const largest = logits.reduce((most, logit, at) => (at === chosen ? most : Math.max(most, logit)), -Infinity);
  const others = logits.reduce((sum, logit, at) => (at === chosen ? sum : sum + exp(logit - largest)), 0);
  return logits[chosen]! - largest - log(others) || 0;
}

function logOddsOfRows({ classes, outputs, persons }: ScoredRows, chosen: number): Float64Array {
  return Float64Array.from(persons, (_, row) =>
    logOddsOf(outputs.subarray(row * classes, (row + 1) * classes), chosen),
  );
}

const bins = binCounts.exact.scores;
const binsPerOctave = 64;
const smallestOctave = 1 / 256;
const logOddsMax = 127.9;

/** The place of log-odds on a fixed grid, from 0 to `bins`. Bins grow with the magnitude, as floats are spaced. */
function placeOnGrid(logOdds: number): number {
  const magnitude = Math.min(Math.abs(logOdds), logOddsMax) / smallestOctave;
  const octave = 32 - Math.clz32(magnitude);
  const octaves = octave === 0 ? magnitude : octave - 1 + magnitude / (1 << (octave - 1));
  return bins / 2 + Math.sign(logOdds) * binsPerOctave * octaves;
}

/** For each scored class, the places of the rows inside and outside it. Classes with too few persons are left out. */
function sidesOf(rows: ScoredRows, groupMin: number): PersonalValues[] {
  const { classes, labels, persons } = rows;
  const byClass = Map.groupBy(persons, (_, row) => labels[row]!);
  const common = new Set([...byClass.keys()].filter((label) => hasPersons(byClass.get(label)!, groupMin)));

  return scoredClasses(classes).flatMap((chosen) => {
    const all = { values: logOddsOfRows(rows, chosen).map(placeOnGrid), persons };
    const side = (isInside: boolean): PersonalValues =>
      rowsWhere(all, (row) => common.has(labels[row]!) && (labels[row] === chosen) === isInside);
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

/** Gives the share of a histogram that lies below a place. Rows are spread evenly over their bin. */
function distributionOf(cells: readonly bigint[]): (place: number) => number {
  let total = 0;
  const upTo = cells.map((cell) => (total += Number(cell)));
  return (place) => {
    const bin = Math.floor(place);
    return (upTo[bin]! - (bin + 1 - place) * Number(cells[bin])) / total || 0;
  };
}

/**
 * Placement values are rounded to this many steps. With finer ones, a forged histogram could read many bins in one sum.
 */
const placementSteps = 256;

/** A site's tallies in the second sum. `pooled` are those of the first. */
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
 * A site's histograms before noise, whose few bins have a width of 1 in log-odds. A row is in one bin of one side, so
 * the inside has the norm of both.
 */
export function boundedScoreTallies(rows: ScoredRows): BoundedTally[] {
  const shares = sharesOf(rows.persons);
  const length = binCounts.noised.scores;

  return scoredClasses(rows.classes).flatMap((chosen) => {
    const inside = Array<number>(length).fill(0);
    const outside = Array<number>(length).fill(0);
    for (const [row, logOdds] of logOddsOfRows(rows, chosen).entries()) {
      const bin = clamped(Math.floor(logOdds) + length / 2, 0, length - 1);
      (rows.labels[row] === chosen ? inside : outside)[bin]! += shares[row]!;
    }

    const unused = { count: 0, gaps: 0, sum: 0, squares: 0 };
    return [
      { ...unused, cells: inside, squaredNormMax: 1 },
      { ...unused, cells: outside, squaredNormMax: 0 },
    ];
  });
}

export const rowsIn = ({ cells }: Tally): number => Number(cells.reduce((sum, cell) => sum + cell, 0n));

/** Null if a side has no rows. The second sum corrects it only if that has the rows of the first. */
export function aucOf(inside: Tally, outside: Tally): { readonly auc: number | null; readonly isCorrected: boolean } {
  const positives = rowsIn(inside);
  const negatives = rowsIn(outside);
  if (positives <= 0 || negatives <= 0) return { auc: null, isCorrected: false };

  const shareBelow = distributionOf(outside.cells);
  const ofBins = inside.cells.reduce((sum, cell, bin) => sum + Number(cell) * shareBelow(bin + 0.5), 0) / positives;

  const isCorrected = Number(inside.count) === positives && Number(outside.count) === negatives;
  const placementOf = ({ sum, count }: Tally): number => Number(sum) / Number(count) / placementSteps;
  const auc = isCorrected ? placementOf(inside) + (1 - placementOf(outside)) - ofBins : ofBins;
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

/** How far noise with this deviation on each cell moves the AUC, to first order. Both sides have rows. */
export function noiseOnAuc(inside: Tally, outside: Tally, auc: number, deviation: number): number {
  const varianceBy = (side: Tally, other: Tally, meanPlacement: number): number => {
    const shareBelow = distributionOf(other.cells);
    const slopes = side.cells.map((_, bin) => (shareBelow(bin + 0.5) - meanPlacement) / rowsIn(side));
    return slopes.reduce((sum, slope) => sum + slope * slope, 0);
  };
  return deviation * Math.sqrt(varianceBy(inside, outside, auc) + varianceBy(outside, inside, 1 - auc));
}

export type RocPoint = readonly [falsePositiveRate: number, truePositiveRate: number];

/** From (0, 0) to (1, 1). Noise does not make it turn back. Both sides have rows. */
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
