/** Sums over held-out rows. Unlike ratios they add up across sites, and give R², recall, AUC and the trivial score. */
import * as Schema from 'effect/Schema';
import type { Dataset } from '../data/dataset.ts';
import { countGroupedRows, countPairs, joinScoreGroups, ScoreGroups } from './score-groups.ts';

/** A model with more classes or targets has no sums, so that a frame can hold those of eight rounds. */
export const summedOutputsMax = 100;

const Count = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }));
const Counts = Schema.Array(Count).check(Schema.isMaxLength(summedOutputsMax));

/** The sum of each target; and over all targets, the sums of their squares and of the squared errors. */
export type TargetSums = typeof TargetSums.Type;
export const TargetSums = Schema.Struct({
  rows: Count,
  sums: Schema.Array(Schema.Finite).check(Schema.isMaxLength(summedOutputsMax)),
  squares: Schema.Finite,
  squaredError: Schema.Finite,
});

/** A part is missing if a trainer gives no outputs, or if a policy keeps it at the site. */
export type HeldOutSums = typeof HeldOutSums.Type;
export const HeldOutSums = Schema.Struct({
  isRegression: Schema.Boolean,
  /** The rows of each class. */
  classRows: Schema.optionalKey(Counts),
  /** By class: the rows that were predicted, and the correct ones among them. */
  recall: Schema.optionalKey(Schema.Struct({ rows: Counts, correct: Counts })),
  targets: Schema.optionalKey(TargetSums),
  /** Only of two classes, and only of a model that may be the last. */
  scoreGroups: Schema.optionalKey(ScoreGroups),
});

/** The sum of some numbers. */
export const addUp = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0);

/** Half precision may change a few predictions between two passes. */
const accuracyGapMax = 0.01;

/**
 * `predict` gives the model's outputs, row after row, or undefined if they cannot be had. They are not used if they
 * contradict the `accuracy` of a user's code, which may have a threshold or a measure of its own.
 */
export function sumHeldOut(
  data: Dataset,
  { accuracy }: { readonly accuracy?: number },
  predict: () => Float32Array | undefined,
): HeldOutSums {
  const isRegression = data.targets !== undefined;
  if (data.classes > summedOutputsMax) return { isRegression };

  const given = predict();
  const outputs = given?.every(Number.isFinite) === true ? given : undefined;
  const agrees = (found: number): boolean => Math.abs(found - (accuracy ?? found)) <= accuracyGapMax;
  if (isRegression) {
    const targets = outputs && sumTargets(data, outputs);
    return { isRegression, ...(targets && agrees(Math.max(0, computeRSquared(targets))) && { targets }) };
  }

  const rows = Array<number>(data.classes).fill(0);
  for (const label of data.labels) rows[label]! += 1;
  const correct = outputs && countCorrect(data, outputs);
  const recall = correct && agrees(addUp(correct) / data.labels.length) && { recall: { rows, correct } };
  return { isRegression, classRows: rows, ...recall };
}

/** On a tie, the first class is the prediction. */
function countCorrect({ classes, labels }: Dataset, outputs: Float32Array): number[] {
  const correct = Array<number>(classes).fill(0);
  for (let row = 0; row < labels.length; row += 1) {
    const first = row * classes;
    let best = 0;
    for (let label = 1; label < classes; label += 1) if (outputs[first + label]! > outputs[first + best]!) best = label;
    if (best === labels[row]) correct[best]! += 1;
  }
  return correct;
}

function sumTargets({ classes, labels, targets }: Dataset, outputs: Float32Array): TargetSums {
  const sums = Array<number>(classes).fill(0);
  let squares = 0;
  let squaredError = 0;
  for (const [at, target] of targets!.entries()) {
    const error = outputs[at]! - target;
    sums[at % classes]! += target;
    squares += target * target;
    squaredError += error * error;
  }
  return { rows: labels.length, sums, squares, squaredError };
}

function addVectors(vectors: readonly (readonly number[])[]): number[] {
  const length = Math.max(...vectors.map((vector) => vector.length));
  return Array.from({ length }, (_, place) => addUp(vectors.map((vector) => vector[place] ?? 0)));
}

/** Adds each part over the sites that have it. */
export function joinSums(all: readonly HeldOutSums[]): HeldOutSums {
  const classRows = all.map((sums) => sums.classRows).filter((rows) => rows !== undefined);
  const recall = all.flatMap((sums) => sums.recall ?? []);
  const targets = all.flatMap((sums) => sums.targets ?? []);
  const scoreGroups = all.flatMap((sums) => sums.scoreGroups ?? []);
  return {
    isRegression: all.every(({ isRegression }) => isRegression),
    ...(classRows.length > 0 && { classRows: addVectors(classRows) }),
    ...(recall.length > 0 && {
      recall: {
        rows: addVectors(recall.map(({ rows }) => rows)),
        correct: addVectors(recall.map(({ correct }) => correct)),
      },
    }),
    ...(targets.length > 0 && {
      targets: {
        rows: addUp(targets.map(({ rows }) => rows)),
        sums: addVectors(targets.map(({ sums }) => sums)),
        squares: addUp(targets.map(({ squares }) => squares)),
        squaredError: addUp(targets.map(({ squaredError }) => squaredError)),
      },
    }),
    ...(scoreGroups.length > 0 && { scoreGroups: joinScoreGroups(scoreGroups) }),
  };
}

/** Above any sum of squares of float32 numbers, and far from an overflow. */
const sumMax = 1e100;

function areGroupsPossible(groups: ScoreGroups, rows: number): boolean {
  const grouped = countGroupedRows(groups.negatives) + countGroupedRows(groups.positives);
  return groups.sites === 1 && grouped === rows && groups.wins <= countPairs(groups);
}

/** Whether these can be one site's sums over the given number of rows. */
export function areSumsPossible({ classRows, recall, targets, scoreGroups }: HeldOutSums, rows: number): boolean {
  if (scoreGroups !== undefined && !areGroupsPossible(scoreGroups, rows)) return false;
  if (classRows !== undefined && addUp(classRows) !== rows) return false;
  if (recall !== undefined) {
    if (addUp(recall.rows) !== rows || recall.correct.length !== recall.rows.length) return false;
    if (recall.correct.some((correct, label) => correct > recall.rows[label]!)) return false;
  }
  if (targets === undefined) return true;

  const magnitudes = [targets.squares, targets.squaredError, ...targets.sums.map(Math.abs)];
  return targets.rows === rows && magnitudes.every((magnitude) => magnitude >= 0 && magnitude <= sumMax);
}

/** A smaller spread, as a share of the sum of squares, is an error of rounding. */
const spreadShareMin = 1e-14;

/** R² as scikit-learn's `r2_score` with `variance_weighted`. It is negative for a model that is worse than the mean. */
export function computeRSquared({ rows, sums, squares, squaredError }: TargetSums): number {
  const spread = squares - addUp(sums.map((sum) => (sum * sum) / rows));
  if (spread <= spreadShareMin * squares) return squaredError === 0 ? 1 : 0;
  return 1 - squaredError / spread;
}
