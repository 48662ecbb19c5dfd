/**
 * Warns of a model that is probably worse than one trained on the pooled rows, judging by the metrics that sites have
 * reported. docs/reference/topics/training-results.md explains these warnings.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { isTableFormat } from '../../../ml/data/own-options.ts';
import { isFlower } from '../training/flower.ts';
import type { EarlierFigures } from '../training/site-figures.ts';
import type { ResultFigures, TrainingResult } from './training-result.ts';

/** A shorter training is a trial, which is not expected to converge. */
const roundsMin = 10;

/** A model is still learning if its score rises by `gain`, and its loss falls by `lossPart`. */
const lateProgress = { gain: 0.01, lossPart: 0.08 } as const;
/** Where much of the loss is noise that no model explains, drift changes only a small part of it. */
const lateProgressOfDrift = { gain: 0.03, lossPart: 0.02 } as const;

/** The sites' training loss is suspect below this part of the held-out loss. A linear model hardly overfits. */
const trainingLossPartMin = { linear: 0.8, other: 0.7 } as const;
/** The least difference of the two losses that matters: in nats, or for a regression as a part of the variance. */
const lossGapMin = 0.03;
/** On fewer held-out rows, the two losses differ as much by chance. */
export const heldOutRowsMin = 50;

/** The name of a choice that is written as a word, or as a map with options. */
export function nameOf(choice: unknown): unknown {
  return typeof choice === 'object' && choice !== null ? (choice as ValueMap)['name'] : choice;
}

const hasConstantRate = ({ rateSchedule }: ValueMap): boolean => (nameOf(rateSchedule) ?? 'constant') === 'constant';

/** Whether a site takes several steps towards the optimum of its own rows, and nothing corrects them. */
const mayDrift = ({ strategy, localSteps }: ValueMap): boolean => nameOf(strategy) !== 'scaffold' && localSteps !== 1;

/** Whether the sites' models of this round are close to the merged one, so that their losses can be compared. */
export function hasDriftEnded(section: ValueMap, round: number): boolean {
  const hasRateFallen = section['rateSchedule'] === 'cosine' && round >= roundsMin && round === section['rounds'];
  return hasRateFallen || !mayDrift(section);
}

/** The unit in which two losses are compared: 1 nat, or for a regression the variance of the targets. */
export function findLossUnit({ loss, accuracy, isRegression }: ResultFigures): number {
  const hasVariance = isRegression === true && loss !== undefined && accuracy !== undefined && accuracy < 1;
  return hasVariance ? loss / (1 - accuracy) : 1;
}

/**
 * Warns of a model that has become much better since the `earlier` figures of the same rows. Drift shrinks with the
 * rate, so under a falling rate it shows as such late progress too.
 */
function warnOfLateProgress(
  { round, evaluation }: TrainingResult,
  earlier: EarlierFigures | undefined,
  section: ValueMap,
  key: string,
): string[] {
  const { samples, loss, accuracy } = evaluation ?? {};
  if (earlier === undefined || samples !== earlier.samples || loss === undefined || accuracy === undefined) return [];

  const gain = accuracy - earlier.accuracy;
  const showsDrift = mayDrift(section) && !hasConstantRate(section);
  const limits = showsDrift ? [lateProgress, lateProgressOfDrift] : [lateProgress];
  if (!limits.some((limit) => gain > limit.gain && loss < (1 - limit.lossPart) * earlier.loss)) return [];

  const doubt = `The model may not have converged${showsDrift ? ', or the sites drift towards their own rows' : ''}.`;
  const found = `Its score rose by ${gain.toFixed(3)} after round ${earlier.round}`;
  return [`${doubt} ${found}: raise ${key}.rounds, for example to ${4 * round}.`];
}

/** Whether the rounds are of a table, and such that SCAFFOLD has been measured to end their drift. */
function wouldScaffoldHelp(section: ValueMap): boolean {
  const { sites, aggregate, strategy, selection, trainer } = section;
  const { format } = (sites ?? {}) as ValueMap;
  const { personal = [] } = (strategy ?? {}) as { readonly personal?: readonly string[] };
  const asksAll = selection === undefined || (selection as ValueMap)['fraction'] === 1;
  if (!isTableFormat(format)) return false;
  return nameOf(aggregate) === 'mean' && asksAll && personal.length === 0 && !isFlower(trainer as string | undefined);
}

/** At a constant rate, drift lasts. The models that sites make in a round then fit their rows much better. */
function warnOfLastingDrift({ evaluation }: TrainingResult, section: ValueMap, key: string): string[] {
  if (evaluation === undefined) return [];
  const { samples, loss, metrics = {} } = evaluation;
  const trainingLoss = metrics['train.loss'];
  if (loss === undefined || trainingLoss === undefined || samples < heldOutRowsMin) return [];
  if (!mayDrift(section) || !hasConstantRate(section) || !wouldScaffoldHelp(section)) return [];

  const partMin = trainingLossPartMin[nameOf(section['model']) === 'softmax' ? 'linear' : 'other'];
  if (trainingLoss >= partMin * loss || loss - trainingLoss <= lossGapMin * findLossUnit(evaluation)) return [];

  const losses = `${trainingLoss.toFixed(3)} while they train, and the delivered model ${loss.toFixed(3)}`;
  const optimizer = (section['optimizer'] ?? 'sgd') === 'sgd' ? '' : ' and optimizer: sgd';
  const sentences = [
    `The sites drift towards their own rows, or the model overfits: they have a loss of ${losses}.`,
    `Against drift, write ${key}.strategy: { name: scaffold, repair: 1 }${optimizer}.`,
  ];
  return [sentences.join(' ')];
}

const isTrial = ({ round, stopped }: TrainingResult): boolean => round < roundsMin || stopped !== undefined;

/** Whether the result gets the warning of lasting drift, which also names overfitting. */
export function isWarnedOfDrift(result: TrainingResult, section: ValueMap, key: string): boolean {
  return !isTrial(result) && warnOfLastingDrift(result, section, key).length > 0;
}

/** `section` is the prepared one, and `key` its key. */
export function warnOfConvergence(
  result: TrainingResult,
  earlier: EarlierFigures | undefined,
  section: ValueMap,
  key: string,
): string[] {
  if (isTrial(result)) return [];
  return [...warnOfLastingDrift(result, section, key), ...warnOfLateProgress(result, earlier, section, key)];
}
