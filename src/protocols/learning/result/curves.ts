/** The AUC and the calibration in the result of a training with two classes, and how a reader sees them. */
import * as Schema from 'effect/Schema';
import type { ResultChart } from '../../../authoring/protocols/results/result.ts';
import { counted, printable } from '../../../kernel/text/plain-words.ts';
import { tableOf } from '../../../kernel/text/table.ts';
import { estimateAucMargin } from '../../../ml/training/auc-margin.ts';
import {
  computeAuc,
  computeCalibrationError,
  countGroupedRows,
  traceCalibration,
  traceRocCurve,
  type ScoreGroups,
} from '../../../ml/training/score-groups.ts';
import type { ResultFigures } from './training-result.ts';

const { Finite } = Schema;

/** The curves of the probability of `positiveClass`, on `samples` rows. Rows of a single class have no ROC curve. */
export const ResultCurves = Schema.Struct({
  positiveClass: Schema.String,
  samples: Finite,
  calibrationError: Finite,
  calibration: Schema.Array(Schema.Struct({ predicted: Finite, observed: Finite, samples: Finite })),
  roc: Schema.optionalKey(
    Schema.Struct({ falsePositiveRates: Schema.Array(Finite), truePositiveRates: Schema.Array(Finite) }),
  ),
});

/** A result states the margin of its AUC only if that is larger than this. */
const unstatedMarginMax = 0.005;

/** The figures that follow from groups of scores. `name` is that of the second class. */
export function readScoreGroups(
  groups: ScoreGroups,
  name: string,
): Pick<ResultFigures, 'auc' | 'aucMargin' | 'curves'> {
  const curves = {
    positiveClass: name,
    samples: countGroupedRows(groups.negatives) + countGroupedRows(groups.positives),
    calibrationError: computeCalibrationError(groups),
    calibration: traceCalibration(groups),
  };
  const auc = computeAuc(groups);
  if (auc === undefined) return { curves };

  const aucMargin = estimateAucMargin(groups);
  return {
    auc,
    ...(aucMargin > unstatedMarginMax && { aucMargin }),
    curves: { ...curves, roc: traceRocCurve(groups) },
  };
}

/** Puts the margin beside `metrics.auc`, which summaries and studies show, unless that is a trainer's own figure. */
export function addMarginToMetrics(figures: ResultFigures): ResultFigures {
  const { auc, aucMargin, metrics } = figures;
  if (auc === undefined || aucMargin === undefined || metrics?.['auc'] !== auc) return figures;
  return { ...figures, metrics: { auc, aucMargin, ...metrics } };
}

/** A figure with three decimals, and its margin if it has one. */
export const formatWithMargin = (figure: number, margin: number | undefined): string =>
  margin === undefined ? figure.toFixed(3) : `${figure.toFixed(3)} ±${margin.toFixed(3)}`;

/** One line; none if the result has no curves. */
export function describeCurves(figures: ResultFigures | undefined): string[] {
  if (figures?.curves === undefined) return [];
  const { auc, aucMargin, curves, samples, metrics } = figures;
  const isOfAllRows = curves.samples === samples;
  // Sites that withhold their groups may still send a Brier score, which then describes other rows than the curves.
  const brier = isOfAllRows ? metrics?.['brier'] : undefined;
  const parts = [
    auc === undefined ? 'no AUC, as all rows have one class' : `AUC ${formatWithMargin(auc, aucMargin)}`,
    // The groups hide where in a bin each score lies.
    `calibration error about ${curves.calibrationError.toFixed(3)}`,
    ...(brier === undefined ? [] : [`Brier score ${brier.toFixed(3)}`]),
  ];
  const rows = isOfAllRows ? '' : `, on ${curves.samples} of these rows`;
  const marginNote = aucMargin === undefined ? '' : ' The AUC has a margin because sites send their scores in groups.';
  return [`For "${curves.positiveClass}"${rows}: ${parts.join(', ')}.${marginNote}`];
}

/** The ROC curve and the calibration curve, as far as the result has them. */
export function chartCurves(figures: ResultFigures | undefined): ResultChart[] {
  if (figures?.curves === undefined) return [];
  const { auc, aucMargin, curves, sites } = figures;
  const name = printable(curves.positiveClass);
  const rows = `On ${counted(curves.samples, 'held-out row')}.`;
  const grouping = sites === 0 ? '' : ' Each site merges its scores into groups of at least groupMin persons.';

  const calibration = {
    file: 'calibration-curve',
    title: `Calibration of "${name}"`,
    caption: `${rows} Each point is one of ten bins, sized by its rows, and should lie on the diagonal.${grouping}`,
    table: tableOf(['predicted', 'observed', 'samples'], curves.calibration),
  };
  if (curves.roc === undefined || auc === undefined) return [calibration];

  const { falsePositiveRates, truePositiveRates } = curves.roc;
  const points = falsePositiveRates.map((rate, step) => ({
    step,
    false_positive_rate: rate,
    true_positive_rate: truePositiveRates[step] ?? null,
  }));
  const roc = {
    file: 'roc-curve',
    title: `ROC curve of "${name}": AUC ${formatWithMargin(auc, aucMargin)}`,
    caption: `${rows} Guessing gives the diagonal.${grouping}`,
    table: tableOf(['step', 'false_positive_rate', 'true_positive_rate'], points),
  };
  return [roc, calibration];
}
