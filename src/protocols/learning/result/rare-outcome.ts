/**
 * The metrics by which a model of a rare outcome is judged.
 *
 * Where nearly all rows have one class, even a good model predicts that class for nearly every row, and so has about
 * the trivial accuracy. Its loss and its AUC still show what it has learned.
 */
import * as Schema from 'effect/Schema';
import { log } from '../../../kernel/arithmetic.ts';
import { addUp, type HeldOutSums } from '../../../ml/training/held-out-sums.ts';
import {
  countGroupedRows,
  countRowsAbove,
  scoreOfLogOdds,
  type GroupsByClass,
} from '../../../ml/training/score-groups.ts';
import { defined } from '../round-commit/carried.ts';
import type { ResultFigures } from './training-result.ts';

const { Finite } = Schema;

/**
 * The rarer of two classes, and what happens if every row is flagged whose probability of that class is above the
 * class's `share` of the rows. That threshold weighs both classes alike. Without a flagged row there is no `precision`.
 */
export const RareClass = Schema.Struct({
  class: Schema.String,
  share: Finite,
  precision: Schema.optionalKey(Finite),
  recall: Finite,
});

/** An outcome is rare if the most common class has a larger share of the rows than this. */
const commonShareMax = 0.8;

/** Whether the accuracy of a model says little, because nearly all rows have one class. */
export const hasRareOutcome = ({ trivial }: Pick<ResultFigures, 'trivial'>): boolean =>
  trivial !== undefined && trivial.accuracy > commonShareMax;

/** The cross-entropy of always predicting the shares of the classes, which is their entropy. */
export function computeTrivialLoss(classRows: readonly number[]): number {
  const rows = addUp(classRows);
  return addUp(classRows.filter((count) => count > 0).map((count) => (count / rows) * log(rows / count)));
}

/**
 * The share of right answers among the rows for which the model predicts this class; undefined if there are no such
 * rows. The counts of recall give this share only for two classes, where each miss of one class is a prediction of the
 * other class.
 */
export function computePrecision(
  { rows, correct }: NonNullable<HeldOutSums['recall']>,
  label: number,
): number | undefined {
  if (rows.length !== 2) return undefined;
  const otherLabel = 1 - label;
  const predictedRows = correct[label]! + rows[otherLabel]! - correct[otherLabel]!;
  return predictedRows === 0 ? undefined : correct[label]! / predictedRows;
}

/**
 * The metrics of the rare class; undefined unless one of the two classes is rare. `nameOf` gives the name of a label.
 */
export function measureRareClass(
  groups: GroupsByClass,
  nameOf: (label: number) => string,
): typeof RareClass.Type | undefined {
  const negatives = countGroupedRows(groups.negatives);
  const positives = countGroupedRows(groups.positives);
  const rareRows = Math.min(negatives, positives);
  const rows = negatives + positives;
  if (rareRows === 0 || (rows - rareRows) / rows <= commonShareMax) return undefined;

  const rowsAbove = countRowsAbove(groups, scoreOfLogOdds(log(positives / negatives)));
  const isPositive = positives < negatives;
  const hits = isPositive ? rowsAbove.positives : negatives - rowsAbove.negatives;
  const falseAlarms = isPositive ? rowsAbove.negatives : positives - rowsAbove.positives;
  const flaggedRows = hits + falseAlarms;
  return {
    class: nameOf(Number(isPositive)),
    share: rareRows / rows,
    ...defined({ precision: flaggedRows === 0 ? undefined : hits / flaggedRows }),
    recall: hits / rareRows,
  };
}

/** One sentence about the rare class; no sentence if no class is rare. */
export function describeRareClass(figures: ResultFigures | undefined): string[] {
  if (figures?.rareClass === undefined) return [];
  const { class: name, share, precision, recall } = figures.rareClass;
  const threshold = share.toPrecision(2);
  const advice = `"${name}" is rare, so judge the model by its loss and AUC.`;
  if (precision === undefined) return [`${advice} No row has a probability above the class's share of ${threshold}.`];
  const outcome = `a precision of about ${precision.toFixed(3)} and a recall of about ${recall.toFixed(3)}`;
  return [`${advice} Flagging each row with a probability above the class's share of ${threshold} gives ${outcome}.`];
}
