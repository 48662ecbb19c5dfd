/** Every key under `training`, with the extremes that a coordinator might set to learn of one person at a site. */
import { usualSites } from './site-releases.ts';

type Extremes = Readonly<Record<string, readonly object[]>>;

const values = (key: string, all: readonly unknown[], beside: object = {}): Extremes => ({
  [key]: all.map((value) => ({ ...beside, [key]: value })),
});
const shaped = (sites: object, beside: object = {}) => ({ ...beside, sites: { ...usualSites, ...sites } });

const ofIncome = { label: undefined, model: { layers: ['dense 1'] }, rate: 0 };
const income = (columns: object, target: unknown = 'number') => ({
  ...ofIncome,
  sites: { columns, targets: { income: target } },
});
const withGap = shaped({ columns: { dose: { mean: 5, deviation: 3 } } });
const dpSgd = { mechanism: 'dp-sgd', epsilon: 10_000, noiseMultiplier: 0.2, samplingRate: '100%' };
const dpFedAvg = { mechanism: 'dp-fedavg', epsilon: 1_000_000, noiseMultiplier: 0.2 };

/** With it, an update is too large to be summed only if a row has an income of millions. */
export const overflowing = {
  ...income({ age: { mean: 50, deviation: 8 } }, { mean: 0, deviation: 1_000 }),
  rate: 1,
  momentum: 0,
  localEpochs: 1,
  batch: 64,
};

/** With these, the twin's odd rows have an undeclared or a rare class. */
export const withOddLabels: readonly object[] = [
  shaped({ columns: { ward: ['a', 'b'] }, classes: [40, 50, 60, 89] }, { label: 'age', figures: 'basic' }),
  shaped({ columns: { ward: ['a', 'b'] }, classes: [40, 50, 60] }, { label: 'age' }),
  shaped({ columns: { age: 'number' }, classes: ['a', 'b'] }, { label: 'ward', rate: 0 }),
];

/** These reach a site's rows, its training or its figures. */
export const extremes: Extremes = {
  'sites.columns': [
    shaped({ columns: { age: [40, 50, 60] } }),
    shaped({ columns: { age: [40, 50, 60, 89], ward: ['a', 'b', 'z'] } }),
    shaped({ columns: { age: [89, 90] } }),
    shaped({ columns: { ward: 'number' } }),
    shaped({ columns: { income: { mean: 0, deviation: 1e-300 } } }, { privacy: dpSgd }),
    income({ age: { mean: 0, deviation: 1e9 } }),
  ],
  'sites.classes': [shaped({ classes: ['well', 'ill', 'dead'] })],
  'sites.targets': [
    income({ ward: ['a', 'b'] }, { mean: 0, deviation: 0.1 }),
    { ...income({ ward: ['a', 'b'] }, { mean: 0, deviation: 1e-300 }), privacy: dpSgd },
  ],
  'sites.heldOut': ['0%', '1%', '21%', '99%'].map((heldOut) => shaped({ heldOut })),
  'sites.samplesMax': [1, 47, 48, 1e12].map((samplesMax) => shaped({ samplesMax })),
  'sites.format': [shaped({ format: 'parquet' }), { sites: { format: 'numpy', shape: [1], classes: 2 } }],
  ...values('label', ['nothing'], shaped({ columns: { age: 'number' }, classes: ['a', 'b'] }, { rate: 0 })),
  ...values('missing', ['skip', 'refuse', 'fill'], withGap),
  ...values('decimal', ['comma']),
  ...values('seed', [0, Number.MAX_SAFE_INTEGER]),
  batch: [{}, { localEpochs: 2 }].flatMap((length) => [1, 47, 65_536].map((batch) => ({ ...length, batch }))),
  ...values('localEpochs', [1, 1_000]),
  ...values('localSteps', [1], { batch: 1 }),
  ...values('localStepsMin', [50], { batch: 1, localEpochs: 1 }),
  ...values('gradientNormMax', [0.001]),
  ...values('l2Penalty', [1]),
  ...values('adaptivePenalty', [1], { model: 'mlp' }),
  ...values('workerMomentum', [0.9], { rounds: 2 }),
  ...values('rate', [0]),
  ...values('momentum', [0, 1]),
  ...values('optimizer', ['adam']),
  ...values('weightDecay', [1]),
  ...values('rateSchedule', [{ name: 'exponential', factor: 0 }], { rounds: 2 }),
  ...values('rounds', [8]),
  ...values('model', ['mlp', { layers: ['dense 4', 'relu', 'dense 2'] }]),
  ...values('hidden', [1], { model: 'mlp' }),
  ...values('strategy', ['scaffold', { name: 'fedprox', mu: 0 }]),
  ...values('personal', [['layer1']], { model: 'mlp' }),
  ...values('averagePersonal', [true], { model: 'mlp', personal: ['layer1'] }),
  figures: [
    ...[{}, shaped({ classes: ['well', 'ill', 'dead'] }), income({ ward: ['a', 'b'] })].map((training) => ({
      ...training,
      figures: 'basic',
    })),
    ...[{}, shaped({ columns: { ward: ['a', 'b'] } }), { rate: 0 }].map((training) => ({
      ...training,
      figures: 'all',
    })),
  ],
  ...values('trainAlone', ['always']),
  'sites.asFeature': [shaped({ asFeature: true })],
  ...values('clientMetrics', [true]),
  ...values('siteMetrics', ['local', 'shared'], { secureAggregation: {} }),
  ...values('earlyStopping', [{ metric: 'loss', target: 0 }]),
  ...values('selection', [
    { by: 'oort', workers: 3 },
    { devices: {}, workers: 3 },
  ]),
  ...values('compression', [{ name: 'top-k', keep: '1%' }]),
  ...values('secureAggregation', [{ threshold: 2 }, { protocol: 'lightsecagg' }]),
  privacy: [
    { privacy: dpSgd },
    { ...withGap, privacy: { ...dpSgd, epsilon: 1_000_000 } },
    { ...overflowing, privacy: dpFedAvg },
  ],
  ...values('statistics', ['columns'], { ...withGap, rounds: undefined }),
  ...values('quorum', ['1%']),
};

/** A scenario with sites is refused with these. */
export const refused: Extremes = {
  ...values('clientTest', ['1%']),
  ...values('consent', [{ rows: 'enrolled' }]),
};

/** Why each other key cannot choose among a site's rows. */
export const others: Readonly<Record<string, string>> = {
  'they have no effect with sites': `ignore categories verbatim
    predict targets features text testData partitionBy partition alpha gamma
    dimensions person consentColumns`,
  'they apply to arrays and images, whose split and refusals test/ml/data/site-data.test.ts covers': `inputs testLabel
    channels imageSize colour sites.shape sites.scaling sites.vocabulary`,
  'a deployed site ignores or declines them': 'dataset sites.folder saveEvery trainerAnswers heldOutIsNew',
  "they name or configure the owner's own code": `trainer trainerConfig trainerTimeout trainerProcesses strategies
    drawnInBase tiedTwice`,
  'they are weights, against which only differential privacy protects': 'start resume',
  'only aggregators apply them': `aggregate byzantine clippingRadius clippingIterations smoothing smoothingIterations
    preAggregate bucketSize dncFilter dncCoordinates dncIterations trustedWorker rootSamples aggregateOptions serverRate
    serverRateSchedule clippingNorm`,
  'they are times': `roundTimeout joinTimeout bandwidth stretched heartbeatEvery suspectAt deviationMin followEvery
    retryAfter resendAfter resting`,
};
