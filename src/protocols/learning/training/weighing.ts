import type { PrepareInput } from '../../../authoring/protocols/define.ts';
/**
 * How a training weighs updates whose samples the aggregators did not deal, and what its strategy is told about them.
 */
import { builtInStrategies } from '../../../ml/strategies/built-in.ts';
import { prepareEnrolledWeights, totalWeightOf } from '../private-training/enrolled-weights.ts';
import { hasRealPersons, type PrivateOptions, type PrivateWords } from '../private-training/options.ts';
import type { LearningOptions } from './learning.ts';
import { workersPerRound } from './participation.ts';
import { federatedRounds, type WithWay } from './site-options.ts';
import { hasSites, type SiteWords } from './site-shape.ts';
import { choiceOf, type StrategyOptions, type StrategyWords } from './strategy.ts';

type Words = SiteWords & PrivateWords & StrategyWords & Parameters<typeof workersPerRound>[0];
type Weighing = Pick<LearningOptions, 'samplesEach'> & Pick<PrivateOptions, 'enrolledWeights'>;

const isDpFedAvg = ({ privacy }: Words): boolean => privacy?.mechanism === 'dp-fedavg';

/** Throws `SectionRefused`. */
export function prepareWeighing(words: Words, { train }: LearningOptions, input: WithWay<PrepareInput>): Weighing {
  if (hasSites(words)) return isDpFedAvg(words) ? { samplesEach: 1 } : {};
  if (!hasRealPersons(words.consent)) return {};
  // The quadratic model has no rows, and the noise of DP-FedAvg is calibrated to equal weights.
  if (train === null || isDpFedAvg(words)) return { samplesEach: 1 };
  const { role } = input.way ?? federatedRounds;
  const workers = input.indices?.[role] ?? [...Array(input.counts[role]).keys()];
  return { enrolledWeights: prepareEnrolledWeights(words.consent!.rowsAt, workers, role) };
}

/** Of the built-in strategies, only SCAFFOLD reads which share of all samples a round has merged. */
function mayReadShare(words: Words): boolean {
  const name = String(choiceOf(words)['name']);
  return name === 'scaffold' || !builtInStrategies.has(name);
}

/**
 * Gives a strategy the weight of all workers or, where aggregators do not know it, the share of workers that a round
 * asks.
 */
export function withShareOfRound<Options extends StrategyOptions>(
  options: Options,
  words: Words,
  { enrolledWeights }: Weighing,
  workers: number,
): Options {
  const { strategy } = options;
  if (strategy === undefined || !mayReadShare(words)) return options;
  const asked = workersPerRound(words, workers) / workers;
  if (isDpFedAvg(words)) return { ...options, strategy: { ...strategy, share: words.privacy?.samplingRate ?? asked } };
  if (hasSites(words)) return { ...options, strategy: { ...strategy, share: asked } };
  if (enrolledWeights === undefined) return options;
  // Under DP-SGD persons weigh, and a file for an earlier Orrery declares rows.
  const samples = words.privacy === undefined ? totalWeightOf(enrolledWeights) : undefined;
  return { ...options, strategy: { ...strategy, ...(samples === undefined ? { share: asked } : { samples }) } };
}

export function weighingAdvice(words: Words): string[] {
  const { consent } = words;
  const isTotalUnknown = hasSites(words) || (hasRealPersons(consent) && words.privacy !== undefined);
  if (isTotalUnknown && choiceOf(words)['name'] === 'scaffold' && !isDpFedAvg(words)) {
    return [
      'training.strategy needs the share of all samples in a round, and takes the share of the sites that are asked.',
    ];
  }
  if (!hasRealPersons(consent) || consent!.rowsAt !== undefined || isTotalUnknown || !mayReadShare(words)) return [];
  return [
    'training.strategy may need the share of all rows that took part in a round, which is only estimated ' +
      'when a worker is missing or not selected: set training.consent.rowsAt',
  ];
}
