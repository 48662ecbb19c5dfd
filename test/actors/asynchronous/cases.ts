/** What the tests of all systems need to know of the system `asynchronous`. */
import { idleCase } from '../../scenario/idle-case.ts';
import type { SystemCases } from '../../support/actors/system-cases.ts';

const ofRules = { clippingRadius: 0.001, clippingIterations: 7, smoothing: 5, smoothingIterations: 1 };

export const cases: SystemCases = {
  tour: { scenario: 'half-of-them-slow', surrogate: 'asynchronous.model=bowl' },
  appliedKeys: {
    asynchronous: `dataset label ignore categories verbatim person consentColumns
      decimal missing predict targets features text testData testLabel
      inputs channels imageSize colour partitionBy partition alpha gamma model hidden dimensions drawnInBase tiedTwice start heldOutIsNew rate trainer
      trainerConfig trainerTimeout trainerProcesses
      seed rounds localSteps batch optimizer momentum weightDecay rateSchedule gradientNormMax l2Penalty
      adaptivePenalty
      evaluateEvery compression buffer stalenessMax stalenessExponent concurrency patience retryAfter aggregate
      byzantine clippingRadius clippingIterations smoothing smoothingIterations preAggregate bucketSize dncFilter
      clippingNorm dncCoordinates dncIterations rootSamples aggregateOptions strategy strategies serverRate serverRateSchedule
      sites siteMetrics privacy consent secureAggregation awaitSites figures trainAlone weighting`,
  },
  storingScenarios: {
    'scenarios/half-of-them-slow.yaml': ['asynchronous.model=bowl'],
    'scenarios/private-fedbuff.yaml': ['asynchronous.siteMetrics=noised'],
  },
  cuts: [
    {
      name: 'asynchronous',
      words: {
        nodes: { 'parameter-server': 1, 'async-worker': 4 },
        limits: { virtualTime: '5m' },
        asynchronous: { model: 'bowl', dimensions: 8, rounds: 8, buffer: 2 },
      },
      goal: { kind: 'buffer-applied', count: 8 },
      midway: { observe: 'buffer-applied' },
      healsAfter: '60s',
      lasting: { 'async-worker-00': ['parameter-server'] },
      healing: { 'parameter-server-00': ['async-worker'] },
    },
  ],
  idleCases: [
    idleCase(
      'a parameter server with consents',
      { 'parameter-server': 1, 'async-worker': 2 },
      { asynchronous: { model: 'bowl', rounds: 2, buffer: 1, consent: { rows: 'dealt' } } },
      { asynchronous: { 'consent.rowsAt': { 'async-worker-00': 9 } } },
    ),
    idleCase(
      'a parameter server on the built-in digits',
      { 'parameter-server': 1, 'async-worker': 2 },
      {
        asynchronous: { model: 'softmax', rounds: 3, localSteps: 1, buffer: 1, stalenessMax: 0, aggregate: 'mean' },
      },
      {
        asynchronous: {
          ...ofRules,
          byzantine: 1,
          weighting: 'across-buffers',
          stalenessExponent: 4,
          awaitSites: '1s',
          label: 'a',
          ignore: [1],
          inputs: 'a',
          channels: 'last',
          features: 'raw',
          testData: 'a',
          missing: 'refuse',
        },
      },
    ),
  ],
};
