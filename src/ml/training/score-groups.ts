/**
 * The scores that a model of two classes gives to held-out rows, in groups, and the curves that follow from them.
 *
 * A *score* is the log-odds of the second class, whose rows are the *positives*. The AUC of several sites is no mean of
 * their own AUCs, because it also compares the positives of one site with the negatives of another. So each site sends
 * groups of its scores. Only those comparisons are approximate: each site counts its own pairs before it groups them.
 *
 * A group states the deviation of its scores beside their mean. Without it, the few positives of a small site would all
 * seem average, and the model would seem to separate the classes better than it does.
 */
import * as Schema from 'effect/Schema';
import { exp, log } from '../../kernel/arithmetic.ts';
import { clamped } from '../statistics/groups.ts';

/** Scores count in steps of 1 / 65,536 of the log-odds, so that a message holds them as small integers. */
const stepsPerLogOdds = 65_536;
/** Up to this magnitude, neither class has a probability of 0. */
const logOddsMax = 700;
const scoreMax = logOddsMax * stepsPerLogOdds;
/** The most groups of one class. A frame must hold the groups of several rounds. */
export const groupsMax = 100;
/** The calibration curve has this many bins of equal width. */
const calibrationBins = 10;
/** The rows of a group count as if they had up to this many different scores. */
const pointsOfGroupMax = 5;
/** A ROC curve skips points until its two rates have grown by this much together, so it has at most about 200. */
const rocStepMin = 0.01;

const Count = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER }));
const Score = Schema.Int.check(Schema.isBetween({ minimum: -scoreMax, maximum: scoreMax }));
const Deviation = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: scoreMax }));
const Groups = Schema.Array(Schema.Tuple([Score, Count, Deviation])).check(Schema.isMaxLength(groupsMax));

/** So many rows of one class, with the mean and the standard deviation of their scores. */
export type ScoreGroup = readonly [score: number, rows: number, deviation: number];

/** The groups of both classes. */
export type GroupsByClass = { readonly negatives: readonly ScoreGroup[]; readonly positives: readonly ScoreGroup[] };

/**
 * The groups of so many `sites`. `wins` counts the pairs in which the positive row has the higher score, and half of
 * the ties.
 */
export type ScoreGroups = typeof ScoreGroups.Type;
export const ScoreGroups = Schema.Struct({
  sites: Count,
  wins: Schema.Finite.check(Schema.isGreaterThanOrEqualTo(0)),
  negatives: Groups,
  positives: Groups,
});

/** The score of these log-odds, before any rounding. */
export const scoreOfLogOdds = (logOdds: number): number => clamped(logOdds, -logOddsMax, logOddsMax) * stepsPerLogOdds;

/** The probability of the second class. That of the first follows from the negated score, without cancellation. */
export const probabilityOf = (score: number): number => 1 / (1 + exp(-score / stepsPerLogOdds));

/** The rows of all these groups. */
export const countGroupedRows = (groups: readonly ScoreGroup[]): number =>
  groups.reduce((sum, [, rows]) => sum + rows, 0);

/**
 * One group in place of several neighbours, with whole numbers. It has their mean probability, so that the calibration
 * stays. The distances between the neighbours do not add to its deviation, or exact scores would leave their bin.
 */
function mergeGroups(groups: readonly ScoreGroup[]): ScoreGroup {
  const rows = countGroupedRows(groups);
  const sumOverRows = (figure: (group: ScoreGroup) => number): number =>
    groups.reduce((sum, group) => sum + group[1] * figure(group), 0);
  const deviation = Math.round(Math.sqrt(sumOverRows(([, , own]) => own * own) / rows));
  const [firstScore] = groups[0]!;
  if (groups.every(([score]) => score === firstScore)) return [roundScore(firstScore), rows, deviation];

  const ofSecond = sumOverRows(([score]) => probabilityOf(score));
  const ofFirst = sumOverRows(([score]) => probabilityOf(-score));
  return [roundScore(scoreOfLogOdds(log(ofSecond) - log(ofFirst))), rows, deviation];
}

/** Adding 0 turns −0 into 0, which is the only zero that a message can hold. */
const roundScore = (score: number): number => Math.round(score) + 0;

/** As in scikit-learn, a probability on an edge belongs to the lower bin. */
const findBin = (score: number): number => Math.max(0, Math.ceil(probabilityOf(score) * calibrationBins) - 1);

/** Merges neighbours that have the same scores, or that lie in one bin and have at most `rowsMax` rows together. */
function mergeNeighbours(sorted: readonly ScoreGroup[], rowsMax: number): ScoreGroup[] {
  const parts: { readonly groups: ScoreGroup[]; readonly bin: number; rows: number }[] = [];
  for (const group of sorted) {
    const [score, rows, deviation] = group;
    const bin = findBin(score);
    const last = parts.at(-1);
    const [lastScore, , lastDeviation] = last?.groups.at(-1) ?? [];
    const isTie = lastScore === score && lastDeviation === deviation;
    if (last !== undefined && (isTie || (last.bin === bin && last.rows + rows <= rowsMax))) {
      last.groups.push(group);
      last.rows += rows;
    } else parts.push({ groups: [group], bin, rows });
  }
  return parts.map(({ groups }) => mergeGroups(groups));
}

/** Sorts groups by their scores, and merges them until at most `groupsMax` remain. No group changes its bin. */
export function limitGroups(groups: readonly ScoreGroup[]): ScoreGroup[] {
  const sorted = groups.toSorted((a, b) => a[0] - b[0] || a[2] - b[2]);
  const distinct = mergeNeighbours(sorted, 0);
  let merged = distinct;
  for (let rowsMax = countGroupedRows(groups) / groupsMax; merged.length > groupsMax; rowsMax *= 1.25) {
    merged = mergeNeighbours(distinct, rowsMax);
  }
  return merged;
}

/** Spaces the rows of a group evenly, so that they have its mean and its deviation. Each part has one score. */
function spreadRows(group: ScoreGroup): ScoreGroup[] {
  const [score, rows, deviation] = group;
  if (deviation === 0 || rows === 1) return [group];

  const spacing = deviation / Math.sqrt((rows * rows - 1) / 12);
  const parts = Math.min(rows, pointsOfGroupMax);
  return Array.from({ length: parts }, (_, part) => {
    const from = Math.floor((part * rows) / parts);
    const to = Math.floor(((part + 1) * rows) / parts);
    return [score + (spacing * (from + to - rows)) / 2, to - from, 0];
  });
}

/** The rows of both classes that have one score. */
type Threshold = { readonly score: number; negatives: number; positives: number };

/** Each different score, from the highest to the lowest. */
function listThresholds(groups: GroupsByClass): Threshold[] {
  const byScore = new Map<number, Threshold>();
  for (const side of ['negatives', 'positives'] as const) {
    for (const [score, rows] of groups[side].flatMap(spreadRows)) {
      const threshold = byScore.get(score) ?? { score, negatives: 0, positives: 0 };
      threshold[side] += rows;
      byScore.set(score, threshold);
    }
  }
  return [...byScore.values()].sort((a, b) => b.score - a.score);
}

/** The Mann–Whitney statistic: the `wins` of `ScoreGroups`. */
export function countWins(groups: GroupsByClass): number {
  let wins = 0;
  let positivesAbove = 0;
  for (const { negatives, positives } of listThresholds(groups)) {
    wins += negatives * (positivesAbove + positives / 2);
    positivesAbove += positives;
  }
  return wins;
}

/** The pairs of a positive and a negative row. */
export const countPairs = ({ negatives, positives }: GroupsByClass): number =>
  countGroupedRows(negatives) * countGroupedRows(positives);

/** Joins the groups of different sites. The groups decide only the pairs whose rows come from different parts. */
export function joinScoreGroups(parts: readonly ScoreGroups[]): ScoreGroups {
  const negatives = parts.flatMap((part) => part.negatives);
  const positives = parts.flatMap((part) => part.positives);
  const correction = parts.reduce((sum, part) => sum + part.wins - countWins(part), 0);
  return {
    sites: parts.reduce((sum, { sites }) => sum + sites, 0),
    wins: Math.max(0, countWins({ negatives, positives }) + correction),
    negatives: limitGroups(negatives),
    positives: limitGroups(positives),
  };
}

/** The area under the ROC curve; undefined unless both classes have rows. */
export function computeAuc(groups: GroupsByClass & { readonly wins: number }): number | undefined {
  const pairs = countPairs(groups);
  return pairs === 0 ? undefined : Math.min(1, groups.wins / pairs);
}

/** The points of a ROC curve, from (0, 0) to (1, 1). */
export type RocCurve = { readonly falsePositiveRates: number[]; readonly truePositiveRates: number[] };

/** Both classes must have rows. */
export function traceRocCurve(groups: GroupsByClass): RocCurve {
  const allNegatives = countGroupedRows(groups.negatives);
  const allPositives = countGroupedRows(groups.positives);
  const curve = { falsePositiveRates: [0], truePositiveRates: [0] };
  let falsePositives = 0;
  let truePositives = 0;
  for (const { negatives, positives } of listThresholds(groups)) {
    falsePositives += negatives;
    truePositives += positives;
    const x = falsePositives / allNegatives;
    const y = truePositives / allPositives;
    const step = x - curve.falsePositiveRates.at(-1)! + y - curve.truePositiveRates.at(-1)!;
    if (step < rocStepMin && x + y < 2) continue;
    curve.falsePositiveRates.push(x);
    curve.truePositiveRates.push(y);
  }
  return curve;
}

/** Of the rows in one bin: their mean `predicted` probability, and the `observed` share of positives. */
export type CalibrationBin = { readonly predicted: number; readonly observed: number; readonly samples: number };

/** The bins that have rows, in ascending order, as scikit-learn's `calibration_curve` with ten bins. */
export function traceCalibration(groups: GroupsByClass): CalibrationBin[] {
  const byBin = Map.groupBy(listThresholds(groups).toReversed(), ({ score }) => findBin(score));
  return Array.from(byBin.values(), (thresholds) => {
    let samples = 0;
    let expected = 0;
    let found = 0;
    for (const { score, negatives, positives } of thresholds) {
      samples += negatives + positives;
      expected += (negatives + positives) * probabilityOf(score);
      found += positives;
    }
    return { predicted: expected / samples, observed: found / samples, samples };
  });
}

/** The expected calibration error: the mean distance of the bins from the diagonal, weighted by their rows. */
export function computeCalibrationError(groups: GroupsByClass): number {
  const bins = traceCalibration(groups);
  const distance = bins.reduce((sum, bin) => sum + bin.samples * Math.abs(bin.predicted - bin.observed), 0);
  return distance / bins.reduce((sum, { samples }) => sum + samples, 0);
}
