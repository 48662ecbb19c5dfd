/**
 * The table that shows with which factor each learner's update of each round entered the model of a finding, beside the
 * same factors in the run without faults. `orrery why` and the pages print it.
 */
import * as Schema from 'effect/Schema';
import { counted } from '../../kernel/text/plain-words.ts';

const Factors = Schema.Array(Schema.Finite);

/** Consecutive rounds that have the same factors, or that are folded into one line. */
export type ContentsRow = typeof ContentsRow.Type;
const ContentsRow = Schema.Struct({
  firstRound: Schema.Finite,
  lastRound: Schema.Finite,
  /** How many of these rounds differ from the run without faults. */
  differingRounds: Schema.Int,
  /** By column, the factors in each of these rounds. Null if the rounds are folded. */
  factors: Schema.NullOr(Factors),
  /** The factors in the run without faults. Null unless the row has factors and differs. */
  withoutFaults: Schema.NullOr(Factors),
});

export type ContentsTable = typeof ContentsTable.Type;
export const ContentsTable = Schema.Struct({
  /** Such as `the model of round 7 at server-00`. */
  model: Schema.String,
  /** Whether the run without faults has a model to compare with. */
  isCompared: Schema.Boolean,
  /** Some learners, then `N others` if there are more, and `sum`. */
  columns: Schema.Array(Schema.String),
  rows: Schema.Array(ContentsRow),
  /** What the factors cannot show, and why they are not exact. */
  notes: Schema.Array(Schema.String),
});

/** A factor with three significant digits. */
export function formatFactor(factor: number): string {
  if (factor === 0) return '0';
  return Math.abs(factor) < 0.001 ? factor.toExponential(1) : factor.toPrecision(3);
}

/** The heading of a table. */
export function titleContents({ model }: ContentsTable): string {
  return `The factor of each update in ${model}`;
}

/** `7`, or `1..6` */
export function nameRounds({ firstRound, lastRound }: ContentsRow): string {
  return firstRound === lastRound ? String(firstRound) : `${firstRound}..${lastRound}`;
}

/** The label of a row's factors, or the words that stand for the factors of a folded row. */
export function describeRow({ isCompared }: ContentsTable, { factors, differingRounds }: ContentsRow): string {
  if (factors !== null) return isCompared && differingRounds === 0 ? 'both runs' : 'this run';
  if (differingRounds > 0) return `not shown; the runs differ in ${counted(differingRounds, 'round')}`;
  return isCompared ? 'the same in both runs' : 'not shown';
}
