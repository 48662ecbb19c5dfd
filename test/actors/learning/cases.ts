/** What the tests of all systems need to know of the system `learning`. */
import { join } from 'node:path';
import { idleCase } from '../../scenario/idle-case.ts';
import type { SystemCases } from '../../support/actors/system-cases.ts';
import type { CutNetwork } from '../../support/networks/cut-networks.ts';

const committee = (name: string, training: object, workers = 6): CutNetwork => ({
  name,
  words: {
    nodes: { bootstrap: 2, aggregator: 3, worker: workers, client: 1 },
    training: { model: 'bowl', dimensions: 8, rounds: 5, ...training },
    limits: { virtualTime: '3m' },
  },
  goal: { kind: 'client-finished', count: 1, where: { stopped: false } },
  midway: 'round 2',
  healsAfter: '40s',
  lasting: {
    'aggregator:leader': ['worker', 'client', 'bootstrap', 'aggregator'],
    'aggregator-00': ['worker', 'client', 'bootstrap', 'aggregator'],
    'aggregator-01': ['worker', 'client', 'bootstrap'],
    'aggregator-02': ['worker', 'client', 'bootstrap'],
    'bootstrap-00': ['worker', 'client', 'bootstrap', 'aggregator'],
    'worker-00': ['aggregator', 'bootstrap'],
  },
  healing: { 'client-00': ['aggregator', 'bootstrap'] },
});

/** Another way of training in rounds differs only in what passes between aggregators and workers. */
const variant = (name: string, training: object): CutNetwork => ({
  ...committee(name, training),
  lasting: {
    'aggregator:leader': ['worker', 'aggregator'],
    'aggregator-00': ['worker'],
    'aggregator-01': ['worker'],
    'aggregator-02': ['worker'],
    'worker-00': ['aggregator'],
  },
  healing: {},
});

const trainingNodes = { bootstrap: 1, aggregator: 1, worker: 3, client: 1 };
const quadratic = { model: 'bowl', dimensions: 4, rounds: 2 };
const arrays = { dataset: 'numpy:keras.npz', model: 'softmax', rounds: 2 };
const ofRules = { clippingRadius: 0.001, clippingIterations: 7, smoothing: 5, smoothingIterations: 1 };

export const cases: SystemCases = {
  tour: { scenario: 'budget-runs-out', surrogate: 'training.model=bowl' },
  appliedKeys: {
    client: 'stopAfterRound',
    committee: 'electionTimeout heartbeatEvery checkpointEvery quorum trustDisk',
    membership: 'announceEvery presenceTimeout exchangeEvery retryAfter',
    training: `dataset label ignore categories verbatim person consentColumns
      decimal missing predict targets features text testData testLabel inputs
      channels imageSize colour partitionBy partition alpha gamma model hidden dimensions drawnInBase tiedTwice start heldOutIsNew rate trainer
      trainerConfig trainerTimeout trainerProcesses
      seed rounds quorum roundTimeout joinTimeout selection resting earlyStopping resume
      aggregate byzantine clippingRadius clippingIterations smoothing smoothingIterations preAggregate bucketSize
      clippingNorm localSteps localStepsMin workerMomentum gradientNormMax l2Penalty
      adaptivePenalty
      dncFilter dncCoordinates dncIterations trustedWorker rootSamples aggregateOptions localEpochs batch momentum
      strategy strategies serverRate serverRateSchedule rateSchedule optimizer weightDecay personal averagePersonal
      clientMetrics clientTest compression secureAggregation privacy consent heartbeatEvery suspectAt deviationMin
      followEvery retryAfter resendAfter bandwidth stretched siteMetrics sites statistics figures trainAlone`,
    worker: 'leaveAfterRound',
  },
  storingScenarios: {
    'scenarios/budget-runs-out.yaml': ['training.model=bowl'],
    'scenarios/calm.yaml': ['training.model=bowl', 'training.dataset=sites', 'training.rounds=2'],
    'scenarios/drifting-clients.yaml': ['training.model=bowl'],
    'scenarios/five-die-while-unmasking.yaml': ['training.model=bowl'],
  },
  rolesWithoutStorage: ['bootstrap', 'client'],
  cuts: [
    committee('mean', {}),
    variant('median', { aggregate: 'median', byzantine: 1 }),
    variant('selection', { selection: { workers: 4 } }),
    variant('silent-selection', { selection: { workers: 4 }, resting: 'silent' }),
    variant('secure-sum', { secureAggregation: { protocol: 'secagg' } }),
  ],
  idleCases: [
    idleCase(
      'one step a round',
      trainingNodes,
      { training: { ...arrays, localSteps: 1 } },
      { training: { momentum: 0.5, localStepsMin: 50 } },
    ),
    idleCase('a shape without sites', trainingNodes, { training: arrays }, { training: { sites: { classes: 2 } } }),
    idleCase(
      'sites under the quadratic model',
      trainingNodes,
      { training: { ...quadratic, dataset: 'sites' } },
      { training: { sites: { classes: 2 } } },
    ),
    idleCase('no selection', trainingNodes, { training: arrays }, { training: { resting: 'heartbeats' } }),
    idleCase(
      'the table of a site',
      { ...trainingNodes, worker: 1 },
      { training: { ...arrays, dataset: 'sites', sites: { columns: { x: 'number' }, targets: { y: 'number' } } } },
      {
        training: {
          partition: 'sorted',
          features: 'tokens',
          predict: 'classes',
          ignore: ['x'],
          label: 'x',
          consentColumns: { x: 'ignore' },
        },
      },
    ),
    idleCase(
      'statistics of columns',
      { ...trainingNodes, worker: 3 },
      {
        dataFolder: join(import.meta.dirname, '../../guide-hunts'),
        limits: { virtualTime: '1m' },
        training: {
          dataset: 'sites',
          statistics: 'columns',
          label: 'outcome',
          sites: { folder: 'three-sites', classes: ['well', 'ill'], columns: { age: { mean: 55, deviation: 15 } } },
          privacy: { mechanism: 'dp-sgd', epsilon: 8 },
        },
      },
      {
        training: {
          rounds: 7,
          batch: 1,
          strategy: 'scaffold',
          aggregate: 'median',
          selection: { workers: 2 },
          compression: 'int8',
          siteMetrics: 'shared',
          trainer: 'false',
          model: 'cnn',
          decimal: 'comma',
          missing: 'refuse',
          'sites.heldOut': '0%',
          'sites.samplesMax': 1,
          'privacy.samplingRate': '1%',
          'privacy.clip': 0.001,
        },
      },
    ),
    idleCase(
      'the quadratic model under the mean',
      trainingNodes,
      { training: { ...quadratic, aggregate: 'mean', suspectAt: 'off' } },
      {
        training: {
          ...ofRules,
          byzantine: 1,
          dataset: 'mnist',
          partition: 'sorted',
          trainer: 'false',
          batch: 1,
          deviationMin: '1ms',
          dncFilter: 2,
          dncCoordinates: 1,
          dncIterations: 2,
          trustedWorker: 'worker-01',
          rootSamples: 1,
          bucketSize: 3,
          clippingNorm: 0.001,
          aggregateOptions: { a: 1 },
        },
        client: { stopAfterRound: 3 },
        worker: { leaveAfterRound: 3 },
        network: { mtu: '100 B' },
      },
    ),
    idleCase(
      'softmax with Adam on arrays',
      trainingNodes,
      {
        training: { ...arrays, optimizer: 'adam', strategy: 'fedprox', compression: 'off' },
      },
      {
        training: {
          alpha: 0.01,
          gamma: 0,
          hidden: 3,
          dimensions: 3,
          momentum: 0.1,
          targets: 'raw',
          categories: [1],
          decimal: 'comma',
          text: 'note',
          imageSize: 2,
          colour: 'grey',
          trainerTimeout: '1ms',
          trainerProcesses: 2,
          averagePersonal: true,
          'compression.keep': '5%',
          'compression.levels': 1,
          'compression.errorFeedback': true,
        },
      },
    ),
    idleCase(
      'DP-SGD',
      trainingNodes,
      {
        training: {
          ...arrays,
          privacy: { mechanism: 'dp-sgd', epsilon: 99, noiseMultiplier: 5, samplingRate: '100%' },
        },
      },
      { training: { batch: 1, 'consent.rowsAt': { 'worker-00': 9 } } },
    ),
    idleCase(
      'DP-FedAvg',
      trainingNodes,
      {
        training: { ...quadratic, privacy: { mechanism: 'dp-fedavg', epsilon: 99, noiseMultiplier: 5 } },
      },
      { training: { 'consent.rowsAt': { 'worker-00': 9 } } },
    ),
  ],
};
