/**
 * The options of each way of training, and the pairs that are refused, for test/ml/pairs and
 * docs/reference/combinations.md.
 */
import { aggregationRuleNames, preAggregationNames } from '../../src/ml/rules/aggregation-rule.ts';
import { builtInStrategies } from '../../src/ml/strategies/built-in.ts';

export const ways = ['training', 'asynchronous', 'swarm', 'gossip-averaging'] as const;
export type Way = (typeof ways)[number];

export interface LearningOption {
  /** Two options of one key exclude each other. */
  readonly key: string;
  readonly name: string;
  readonly words: Readonly<Record<string, unknown>>;
  /** The sections that take it. */
  readonly ways: readonly Way[];
}

const inRounds: readonly Way[] = ['training'];
const withServer: readonly Way[] = ['training', 'asynchronous'];

/** Options of one key: words as they are, or values by a name. */
function choices(
  key: string,
  where: readonly Way[],
  values: readonly string[] | Readonly<Record<string, unknown>>,
): LearningOption[] {
  const entries = Array.isArray(values)
    ? values.map((value): [string, unknown] => [value, value])
    : Object.entries(values);
  return entries.map(([name, value]) => ({ key, name, words: { [key]: value }, ways: where }));
}

const setting = (key: string, where: readonly Way[], value: unknown): LearningOption[] =>
  choices(key, where, { [key]: value });

const without = (names: Iterable<string>, others: readonly string[]): string[] =>
  [...names].filter((name) => !others.includes(name));
const [roundStrategies, serverRules, notInGossip] = [
  ['scaffold', 'fedbn'],
  ['fltrust'],
  ['dnc', 'signguard', 'average'],
];
const compressions = ['top-k', 'qsgd', 'sign', 'int8', 'ternary'];
const budget = { epsilon: 100, noiseMultiplier: 2 };
const dpFedAvg = { ...budget, mechanism: 'dp-fedavg' };

export const learningOptions: readonly LearningOption[] = [
  ...choices('model', ways, {
    'a file with all kinds of tensor': './declared.mjs',
    'a file with statistics of no declared kind': './undeclared.mjs',
    'layers with batchnorm': { layers: ['dense 4', 'batchnorm', 'dense 2'] },
  }),
  {
    key: 'model',
    name: 'a trainer process',
    words: { model: undefined, trainer: `exec "${process.execPath}" trainer.mjs` },
    ways,
  },
  ...choices('strategy', withServer, without(builtInStrategies.keys(), roundStrategies)),
  {
    key: 'strategy',
    name: 'your own strategy',
    words: { strategy: 'own', strategies: { own: './strategy.mjs' } },
    ways: withServer,
  },
  ...choices('strategy', inRounds, roundStrategies),
  ...setting('serverRate', withServer, 3),
  ...setting('personal', inRounds, ['head']),
  {
    key: 'personal',
    name: 'averagePersonal',
    words: { personal: ['head', 'base'], averagePersonal: true },
    ways: inRounds,
  },
  ...choices('aggregate', ways, without(aggregationRuleNames, [...serverRules, ...notInGossip])),
  ...choices('aggregate', [...withServer, 'swarm'], notInGossip),
  ...choices('aggregate', withServer, serverRules),
  ...choices('aggregate', withServer, { 'your own rule': './rule.mjs' }),
  ...choices('preAggregate', ways, preAggregationNames),
  ...choices('compression', ways, compressions),
  ...choices('optimizer', ways, ['adam', 'adamw']),
  ...setting('workerMomentum', inRounds, 0.5),
  ...setting('weightDecay', ways, 0.1),
  ...setting('rateSchedule', ways, 'cosine'),
  ...choices('selection', inRounds, { random: { workers: 6 }, oort: { workers: 6, by: 'oort' } }),
  ...setting('clientMetrics', inRounds, true),
  ...choices('secureAggregation', inRounds, {
    secagg: {},
    'secagg+': { protocol: 'secagg+' },
    lightsecagg: { protocol: 'lightsecagg' },
    'several groups': { groups: 3 },
  }),
  ...choices('privacy', inRounds, {
    'dp-sgd': { ...budget, mechanism: 'dp-sgd' },
    'dp-fedavg': dpFedAvg,
    'dp-fedavg with adaptiveClip': { ...dpFedAvg, adaptiveClip: {} },
    'dp-fedavg with samplingRate': { ...dpFedAvg, samplingRate: '100%' },
  }),
  ...setting('consent', inRounds, {}),
  ...choices('method', ['swarm'], ['synchronous']),
  ...choices('topology', ['swarm', 'gossip-averaging'], ['ring']),
];

/** Some options, and what the manual calls them. */
interface Options {
  readonly label: string;
  readonly has: (option: LearningOption) => boolean;
}

export interface Refusal {
  readonly one: Options;
  readonly other: Options;
  /** A part of the message, word for word. */
  readonly reason: string;
  readonly remedy: string;
}

export const labelOf = (name: string): string => (name.includes(' ') ? name : `\`${name}\``);
const named = (...names: string[]): Options => ({
  label: names.map(labelOf).join(', '),
  has: ({ name }) => names.includes(name),
});
const ofKey = (wanted: string): Options => ({ label: labelOf(wanted), has: ({ key }) => key === wanted });

const isDpFedAvg = ({ name }: LearningOption): boolean => name.startsWith('dp-fedavg');
const masks: Options = {
  label: '`secureAggregation`, `dp-fedavg`',
  has: (option) => option.key === 'secureAggregation' || isDpFedAvg(option),
};
export const isRobust = ({ key, name }: LearningOption): boolean =>
  key === 'preAggregate' || (key === 'aggregate' && name !== 'mean');

export const refusals: readonly Refusal[] = [
  {
    one: masks,
    other: ofKey('compression'),
    reason: 'masks cancel only where all workers send every coordinate on one scale',
    remedy: '`dp-sgd` goes with compression',
  },
  {
    one: {
      label: `${masks.label}, in one group`,
      has: (option) => masks.has(option) && option.name !== 'several groups',
    },
    other: { label: 'every rule but the mean, `preAggregate`', has: isRobust },
    reason: "the rule takes each group's sum as one update",
    remedy: 'set `secureAggregation.groups`',
  },
  {
    one: {
      label: '`secureAggregation`, `privacy`',
      has: ({ key }) => key === 'secureAggregation' || key === 'privacy',
    },
    other: named('oort'),
    reason: "Oort is told each worker's loss",
    remedy: 'select by `random`',
  },
  {
    one: ofKey('privacy'),
    other: named('clientMetrics'),
    reason: "a worker's own metrics have no noise",
    remedy: "read the shared model's `accuracy`",
  },
  {
    one: { label: '`dp-fedavg`', has: isDpFedAvg },
    other: named('scaffold'),
    reason: 'dp-fedavg clips one vector, and this strategy sends two',
    remedy: 'take `dp-sgd`, or `fedprox`',
  },
  {
    one: named('dp-fedavg with samplingRate'),
    other: ofKey('selection'),
    reason: 'the accountant assumes Poisson sampling',
    remedy: 'keep one of the two',
  },
  {
    one: named('dp-sgd'),
    other: named('layers with batchnorm'),
    reason: 'batchnorm mixes the examples of a batch',
    remedy: 'take `layernorm` or `groupnorm`',
  },
  {
    one: named('dp-sgd'),
    other: { label: 'a model file with statistics', has: ({ name }) => name.startsWith('a file') },
    reason: 'dp-sgd adds no noise to running statistics',
    remedy: 'take `dp-fedavg`',
  },
  {
    one: named('dp-sgd'),
    other: named('a trainer process'),
    reason: 'this trainer draws its own batches and adds no noise',
    remedy: 'take `serve_torch` with Opacus, or `dp-fedavg`',
  },
  {
    one: named('consent'),
    other: named('top-k', 'sign', 'ternary'),
    reason: "error feedback would carry a person's rows into updates after their consent has ended",
    remedy: 'set `errorFeedback: false`, or add `dp-sgd`',
  },
  {
    one: named('consent'),
    other: named('workerMomentum'),
    reason: "a worker's momentum has no noise, and would carry a person's rows past their budget and consent",
    remedy: 'add `dp-sgd`',
  },
  {
    one: named('scaffold'),
    other: named('adam', 'adamw'),
    reason: 'scaffold works only with optimizer: sgd',
    remedy: 'take `sgd`, or `fedprox`',
  },
  {
    one: named('fltrust'),
    other: named('a trainer process'),
    reason: 'FLTrust trains at the committee',
    remedy: 'take another rule',
  },
];

export const refusalsOf = (options: readonly LearningOption[]): Refusal[] =>
  refusals.filter(({ one, other }) => options.some(one.has) && options.some(other.has));

/** All pairs of a way's options. */
export function pairsOf(way: Way): (readonly LearningOption[])[] {
  const options = learningOptions.filter((option) => option.ways.includes(way));
  return options.flatMap((one, index) =>
    options
      .slice(0, index)
      .filter(({ key }) => key !== one.key)
      .map((other) => [other, one]),
  );
}
