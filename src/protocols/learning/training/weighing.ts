/**
 * How updates are weighted where workers bring their own data (sites, or enrolled rows), so that aggregators cannot
 * count the samples. It also tells the strategy the total weight, or the share of workers in a round instead.
 */
import type { PrepareInput } from '../../../authoring/protocols/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { hasFunction } from '../../../ml/strategies/algorithm.ts';
import { builtInStrategies } from '../../../ml/strategies/built-in.ts';
import { prepareEnrolledWeights, totalWeightOf } from '../private-training/enrolled-weights.ts';
import { hasRealPersons, type PrivateOptions, type RawPrivateOptions } from '../private-training/options.ts';
import type { LearningOptions } from './learning.ts';
import { workersPerRound } from './participation.ts';
import { federatedRounds, type WithWay } from './site-options.ts';
import { hasSites, type RawSiteOptions } from './site-shape.ts';
import { strategyChoiceOf, type StrategyOptions, type RawStrategyOptions } from './strategy.ts';

type RawOptions = RawSiteOptions & RawPrivateOptions & RawStrategyOptions & Parameters<typeof workersPerRound>[0];
type Weighing = Pick<LearningOptions, 'samplesEach' | 'samplesUnit'> & Pick<PrivateOptions, 'enrolledWeights'>;

const isDpFedAvg = ({ privacy }: RawOptions): boolean => privacy?.mechanism === 'dp-fedavg';

/** For a strategy with `weighs: 'equally'`. The unit replaces that of large data sets, which would round a weight of 1. */
export const equalWeighing: Weighing = { samplesEach: 1, samplesUnit: 1 };

/** Chooses the weights of updates where they are not the workers' numbers of rows. Throws `SectionRefused`. */
export function prepareWeighing(raw: RawOptions, { train }: LearningOptions, input: WithWay<PrepareInput>): Weighing {
  if (hasSites(raw)) return isDpFedAvg(raw) ? { samplesEach: 1 } : {};
  if (!hasRealPersons(raw.consent)) return {};
  // The quadratic model has no rows, and the noise of DP-FedAvg is calibrated to equal weights.
  if (train === null || isDpFedAvg(raw)) return { samplesEach: 1 };
  const { role } = input.way ?? federatedRounds;
  const workers = input.indices?.[role] ?? [...Array(input.counts[role]).keys()];
  return { enrolledWeights: prepareEnrolledWeights(raw.consent!.rowsAt, workers, role) };
}

/**
 * Whether the strategy may read which share of all samples a round has merged. SCAFFOLD is the only built-in one that
 * does.
 */
function mayReadShare(raw: RawOptions): boolean {
  const name = String(strategyChoiceOf(raw)['name']);
  return name === 'scaffold' || !builtInStrategies.has(name);
}

/**
 * Gives a strategy the weight of all workers or, where aggregators do not know it, the share of workers that a round
 * asks.
 */
export function withShareOfRound<Options extends StrategyOptions>(
  options: Options,
  raw: RawOptions,
  { enrolledWeights }: Weighing,
  workers: number,
): Options {
  const { strategy } = options;
  if (strategy === undefined || !mayReadShare(raw)) return options;
  const asked = workersPerRound(raw, workers) / workers;
  if (isDpFedAvg(raw)) {
    const algorithm = strategy.algorithm && { algorithm: { ...strategy.algorithm, weighs: 'equally' } };
    return { ...options, strategy: { ...strategy, ...algorithm, share: raw.privacy?.samplingRate ?? asked } };
  }
  if (strategy.algorithm?.weighs === 'equally') return options;
  // Where every round asks all sites, the heaviest round so far stands for all of them (ml/tasks/combine-step.ts), so
  // the total begins as low as it can be.
  if (hasSites(raw) && hasFunction(strategy, 'combine') && asked === 1) {
    return { ...options, strategy: { ...strategy, samples: 1 } };
  }
  if (hasSites(raw)) return { ...options, strategy: { ...strategy, share: asked } };
  if (enrolledWeights === undefined) return options;
  // Under DP-SGD an update's weight counts persons, but a scenario's `consent.rowsAt` may count rows. So the sum of
  // `rowsAt` is not used as the total weight there.
  const samples = raw.privacy === undefined ? totalWeightOf(enrolledWeights) : undefined;
  return { ...options, strategy: { ...strategy, ...(samples === undefined ? { share: asked } : { samples }) } };
}

/**
 * Aggregators do not know the rows of a site that is missing, so SCAFFOLD as published would keep an error from each such
 * round. Where every round asks all sites, full repair needs no share, and changes nothing while none is missing.
 */
export function withDefaultRepair(section: ValueMap): ValueMap {
  const raw = section as unknown as RawOptions;
  const choice = strategyChoiceOf(raw);
  const isBuiltInScaffold = choice['name'] === 'scaffold' && raw.strategies?.['scaffold'] === undefined;
  const asksAllSites = hasSites(raw) && raw.selection === undefined && !isDpFedAvg(raw);
  return isBuiltInScaffold && asksAllSites ? { ...section, strategy: { repair: 1, ...choice } } : section;
}

/** Warns if a strategy may need a round's share of all samples, and aggregators can only estimate that share. */
export function weighingAdvice(raw: RawOptions): string[] {
  const { consent } = raw;
  const isTotalUnknown = hasSites(raw) || (hasRealPersons(consent) && raw.privacy !== undefined);
  const { name, repair } = strategyChoiceOf(raw);
  // Full repair replaces the server's correction by the mean of those who answered, whatever their share is.
  const needsShare = name === 'scaffold' && (repair !== 1 || raw.selection !== undefined);
  if (isTotalUnknown && needsShare && !isDpFedAvg(raw)) {
    return [
      'training.strategy needs the share of all samples in a round, and takes the share of the sites that are asked.',
    ];
  }
  if (!hasRealPersons(consent) || consent!.rowsAt !== undefined || isTotalUnknown || !mayReadShare(raw)) return [];
  return [
    'training.strategy may need the share of all rows that took part in a round, which is only estimated ' +
      'when a worker is missing or not selected: set training.consent.rowsAt',
  ];
}
