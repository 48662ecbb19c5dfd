/**
 * Warns of a model that has fitted the noise of its training rows, and says where held-out rows have chosen a round.
 * docs/reference/topics/training-results.md explains the warning.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { EarlyStopping } from '../training/early-stopping.ts';
import type { LowestLoss } from '../training/site-figures.ts';
import { findLossUnit, hasDriftEnded, heldOutRowsMin, isWarnedOfDrift, nameOf } from './convergence.ts';
import type { ResultFigures, TrainingResult } from './training-result.ts';

/** The held-out loss has risen if it is this many times the lowest one. */
const lossFactorMin = 1.03;
/** Divided by the root of the held-out rows, this is about how far the losses of two equally good models differ. */
const chanceDifference = 0.25;

/**
 * Without a rise, the training loss must be below `lossPart` of the held-out loss, and differ from it by `difference`.
 */
const wideGap = { lossPart: 0.5, difference: 0.15 } as const;

/** What is known of a training beside its result. */
export interface LossHistory {
  readonly lowest: LowestLoss | undefined;
  /** The loss on the training rows at the end. */
  readonly trainingLoss: number | undefined;
}

/** Whether the loss of `figures` is above the `lowest` one of the same rows, by more than chance explains. */
export function hasLossRisen(figures: ResultFigures, lowest: LowestLoss): boolean {
  const { samples, loss } = figures;
  if (loss === undefined || samples !== lowest.samples || samples < heldOutRowsMin) return false;
  const riseMin = (chanceDifference * findLossUnit(figures)) / Math.sqrt(samples);
  return loss > lossFactorMin * lowest.loss && loss - lowest.loss > riseMin;
}

/**
 * Describes a rise of the held-out loss, unless the training loss rose too, as it does after an attack or a diverging
 * step. Sites measure the training loss on their own models, so it also falls if they `mayDrift` towards their rows.
 *
 * Where the training loss of the earlier round is unknown, that round's held-out loss stands in. The words then claim
 * no fall, because none was measured.
 */
function describeRise(
  figures: ResultFigures,
  { lowest, trainingLoss }: LossHistory,
  mayDrift: boolean,
): string | undefined {
  if (lowest === undefined || !hasLossRisen(figures, lowest)) return undefined;
  const before = `${lowest.loss.toFixed(3)} in round ${lowest.round}`;
  const rise = `its held-out loss rose from ${before} to ${figures.loss!.toFixed(3)}`;
  if (trainingLoss === undefined) {
    const doubt = 'Its training loss is unknown, so the cause may also be an unstable training or an attack';
    return `The model may overfit: ${rise}. ${doubt}.`;
  }
  if (trainingLoss >= (lowest.trainingLoss ?? lowest.loss)) return undefined;

  const [claim, change] =
    lowest.trainingLoss === undefined ? ['probably overfits', 'is only'] : ['overfits', 'fell to'];
  const drift = mayDrift ? ', or the sites drift towards their own rows' : '';
  return `The model ${claim}${drift}: ${rise}, while its training loss ${change} ${trainingLoss.toFixed(3)}.`;
}

/** Describes a wide gap between the two losses. A model that overfits from its first round on shows no other sign. */
function describeGap(figures: ResultFigures, { trainingLoss }: LossHistory): string | undefined {
  const { samples, loss } = figures;
  if (loss === undefined || trainingLoss === undefined || samples < heldOutRowsMin) return undefined;
  if (trainingLoss >= wideGap.lossPart * loss) return undefined;
  if (loss - trainingLoss <= wideGap.difference * findLossUnit(figures)) return undefined;
  const losses = `${trainingLoss.toFixed(3)} while it trains, and ${loss.toFixed(3)} on the held-out rows`;
  return `The model probably overfits: its loss is ${losses}.`;
}

function suggestRemedy({ bestRound, round }: TrainingResult, section: ValueMap, key: string): string {
  if (bestRound !== undefined && bestRound < round) return `Use best-model.safetensors, of round ${bestRound}.`;
  if (section['trainer'] !== undefined) return `Regularise the trainer's model, or lower ${key}.rounds.`;
  if (section['l2Penalty'] === undefined) return `Raise ${key}.weightDecay, or take a smaller model.`;
  if (nameOf(section['model']) !== 'mlp') return `Raise ${key}.l2Penalty.`;
  return `Raise ${key}.l2Penalty, or write ${key}.model: softmax.`;
}

/**
 * Whether a classifier is right less than half as often as the trivial predictor. Fitting noise cannot do that to a
 * model, but an attack or a diverging training can.
 */
function isWorseThanChance({ accuracy, trivial, isRegression }: ResultFigures): boolean {
  if (isRegression === true || accuracy === undefined || trivial === undefined) return false;
  return accuracy < trivial.accuracy / 2;
}

/** Gives at most one warning of overfitting, under any strategy. `section` is the prepared one, and `key` its key. */
export function warnOfOverfitting(
  result: TrainingResult,
  history: LossHistory,
  section: ValueMap,
  key: string,
): string[] {
  const { evaluation, round } = result;
  if (evaluation === undefined || isWarnedOfDrift(result, section, key)) return [];
  // Without a training loss, the warning itself names an attack as a possible cause.
  if (history.trainingLoss !== undefined && isWorseThanChance(evaluation)) return [];

  const mayDrift = section['sites'] !== undefined && !hasDriftEnded(section, round);
  const gapFinding = mayDrift ? undefined : describeGap(evaluation, history);
  const finding = describeRise(evaluation, history, mayDrift) ?? gapFinding;
  return finding === undefined ? [] : [`${finding} ${suggestRemedy(result, section, key)}`];
}

/** Says that early stopping has chosen by the rows on which the model is scored; undefined without early stopping. */
export function noteOnChosenRound(bestRound: number | undefined, section: ValueMap): string | undefined {
  if (bestRound === undefined) return undefined;
  const { metric = 'loss' } = (section['earlyStopping'] ?? {}) as EarlyStopping;
  const choice = `Early stopping chose round ${bestRound} as the best, and when to end, by the held-out ${metric}.`;
  return `${choice} Scores on the same rows may therefore be too good.`;
}
