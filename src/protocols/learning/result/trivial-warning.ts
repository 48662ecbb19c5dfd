/** Compares a model with the trivial predictor, by each metric that both have. */
import { addUp } from '../../../ml/training/held-out-sums.ts';
import { hasRareOutcome } from './rare-outcome.ts';
import type { ResultFigures } from './training-result.ts';

/** A loss must be below this part of the trivial loss to count as better. */
const lossPartMax = 0.99;

/** Whether the model's loss is clearly below that of the trivial predictor; undefined if either loss is unknown. */
function hasBetterLoss({ loss, trivial }: ResultFigures): boolean | undefined {
  if (loss === undefined || trivial?.loss === undefined) return undefined;
  return loss < lossPartMax * trivial.loss;
}

/** Whether the AUC is two deviations above that of guessing (Mann and Whitney 1947); undefined without an AUC. */
function ranksBetterThanChance({ auc, curves }: ResultFigures): boolean | undefined {
  if (auc === undefined || curves === undefined) return undefined;
  const positives = addUp(curves.calibration.map(({ observed, samples }) => observed * samples));
  const pairs = positives * (curves.samples - positives);
  return auc - 0.5 > 2 * Math.sqrt((curves.samples + 1) / (12 * pairs));
}

/** Warns of a model that is no better than the trivial predictor, and names the figure if others are better. */
export function warnOfTrivialModel(figures: ResultFigures): string[] {
  const { accuracy, accuracyMargin = 0, samples, trivial, auc } = figures;
  if (accuracy === undefined || trivial === undefined) return [];

  // Rows whose classes are withheld count as misses of the trivial predictor.
  const lead = accuracy - (trivial.accuracy * trivial.samples) / samples;
  // A pooled mean carries errors of rounding.
  const hasBetterAccuracy = lead > 1e-9;
  const isRare = hasRareOutcome(figures);
  if (hasBetterAccuracy && !isRare) return [];

  const isLossBetter = hasBetterLoss(figures);
  const isAucBetter = ranksBetterThanChance(figures);
  if (isLossBetter === true) return [];
  if (isAucBetter === true) {
    const ranking = `The model ranks the rows better than chance (AUC ${auc!.toFixed(3)})`;
    if (isLossBetter === false) {
      const causes = 'Its probabilities are off, as they are after too few rounds, overfitting or class weights.';
      return [`${ranking}, but its loss is no better than that of the trivial predictor. ${causes}`];
    }
    return isRare ? [] : [`${ranking}, but its accuracy is no better than that of the trivial predictor.`];
  }

  const isJudgedByMore = isLossBetter === false || isAucBetter === false;
  if (isJudgedByMore) {
    const judged = isLossBetter === false ? 'loss' : 'AUC';
    const byOthers = `By its ${judged}, the model is no better than the trivial predictor, although its accuracy is higher.`;
    return [hasBetterAccuracy ? byOthers : 'The model is no better than the trivial predictor.'];
  }
  if (hasBetterAccuracy) return [];
  if (isRare) {
    const doubt = 'That says little of a rare outcome, and this result has no loss or AUC to compare.';
    return [`The model's accuracy is no better than that of the trivial predictor. ${doubt}`];
  }
  const noise = accuracyMargin + (trivial.margin ?? 0);
  if (noise > 0 && -lead < noise) return ['The noise hides whether the model is better than the trivial predictor.'];
  return ['The model is no better than the trivial predictor.'];
}
