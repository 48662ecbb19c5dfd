/**
 * What the world `direct` does with each key of `training`. A new key needs an entry in one of these lists.
 *
 * A key whose effect depends on time or on late messages must also be refused in src/apps/learning/direct-rounds.ts.
 */
import { hospitals } from './direct-runs.ts';

const secure = { protocol: 'secagg' };
const dpSgd = { mechanism: 'dp-sgd', epsilon: 99, noiseMultiplier: 1, samplingRate: '50%' };

/** Settings of `training` that are refused, by the path that the refusal names. */
export const refusedSettings = {
  roundTimeout: { roundTimeout: '7s' },
  joinTimeout: { joinTimeout: '7s' },
  heartbeatEvery: { heartbeatEvery: '7s' },
  suspectAt: { suspectAt: 3 },
  deviationMin: { deviationMin: '7s' },
  followEvery: { followEvery: '7s' },
  retryAfter: { retryAfter: '7s' },
  resendAfter: { resendAfter: '7s' },
  bandwidth: { bandwidth: '20 Mbit/s' },
  resting: { resting: 'heartbeats' },
  stretched: { stretched: ['roundTimeout'] },
  'secureAggregation.stepTimeout': { secureAggregation: { ...secure, stepTimeout: '7s' } },
  'consent.retention': { consent: { retention: '7s' } },
  'selection.by': { selection: { workers: 2, by: 'oort' } },
  'selection.availability': { selection: { workers: 2, availability: 'awake.csv' } },
  'selection.devices': { selection: { workers: 2, devices: {} } },
};

const robust = (aggregate: string) => ({ aggregate, byzantine: 1 });
const layered = { model: 'mlp', hidden: 3 };
const personal = { ...layered, personal: ['layer2'] };

/** For each key, a value that changes the result, and the other settings that it needs for that. */
export const effectiveKeys: Record<string, [value: unknown, others?: object]> = {
  partition: ['sorted'],
  alpha: [5, { partition: 'dirichlet' }],
  gamma: [0.9, { partition: 'similarity' }],
  model: ['mlp', { hidden: 3 }],
  hidden: [4, layered],
  dimensions: [5, { model: 'bowl', dimensions: 4 }],
  rate: [0.3],
  seed: [2],
  rounds: [2],
  selection: [{ workers: 2, by: 'oort', stragglerPenalty: 0 }],
  earlyStopping: [{ metric: 'loss', target: 100 }],
  aggregate: ['./rule.ts'],
  byzantine: [0, { aggregate: 'trimmed-mean' }],
  clippingRadius: [0.01, robust('centered-clipping')],
  clippingIterations: [1, { ...robust('centered-clipping'), clippingRadius: 0.01 }],
  smoothing: [5, robust('geometric-median')],
  smoothingIterations: [1, robust('geometric-median')],
  preAggregate: ['nnm', robust('median')],
  bucketSize: [1, { aggregate: 'median', byzantine: 0, preAggregate: 'bucketing', bucketSize: 3 }],
  clippingNorm: [0.01, { ...robust('median'), preAggregate: 'static-clipping', clippingNorm: 1 }],
  dncFilter: [2, robust('dnc')],
  dncCoordinates: [1, robust('dnc')],
  dncIterations: [3, { ...robust('dnc'), dncCoordinates: 1 }],
  trustedWorker: ['worker-03', { ...robust('monna'), partition: 'sorted', trustedWorker: 'worker-00' }],
  rootSamples: [5, { ...robust('fltrust'), rootSamples: 20 }],
  aggregateOptions: [{ scale: 0.5 }, { aggregate: './rule.ts' }],
  localEpochs: [1],
  localSteps: [5, { localEpochs: undefined }],
  localStepsMin: [50],
  gradientNormMax: [0.01],
  l2Penalty: [5],
  adaptivePenalty: [5, { model: 'mlp', hidden: 4 }],
  workerMomentum: [0.5],
  batch: [4],
  momentum: [0.1],
  strategy: ['scaffold'],
  strategies: [{ fedavg2: './halving.ts' }, { strategy: 'fedavg2', strategies: { fedavg2: './unchanged.ts' } }],
  serverRate: [0.5],
  serverRateSchedule: ['inverse-sqrt'],
  rateSchedule: ['inverse-sqrt'],
  optimizer: ['adam'],
  weightDecay: [0.1],
  personal: [personal.personal, layered],
  averagePersonal: [true, personal],
  clientMetrics: [true],
  clientTest: ['40%', { clientMetrics: true }],
  compression: [{ name: 'top-k', keep: '25%', errorFeedback: true }],
  secureAggregation: [secure],
  privacy: [dpSgd],
  consent: [{ rowsPerPerson: 3 }, { privacy: dpSgd }],
  sites: [{ ...hospitals.sites, columns: { age: { mean: 55, deviation: 15 } } }, hospitals],
  figures: ['basic', hospitals],
  siteMetrics: ['local', hospitals],
  trainAlone: ['never', hospitals],
  statistics: ['columns', hospitals],
};

/** These say how data and models are read and how a trainer's process is run. The same code does that outside of every world. */
export const keysOutsideOfWorlds = `dataset label ignore categories verbatim decimal missing predict targets features
  consentColumns person text
  testData testLabel inputs channels imageSize colour partitionBy start heldOutIsNew drawnInBase tiedTwice
  trainerConfig trainerTimeout trainerAnswers`.split(/\s+/u);

/** test/run/direct.test.ts has `quorum`, and test/cli/direct.test.ts the others, which need a process or a folder. */
export const keysWithOwnTests = 'quorum resume saveEvery trainer trainerProcesses'.split(' ');
