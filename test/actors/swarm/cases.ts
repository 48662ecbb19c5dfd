/** What the tests of all systems need to know of the system `swarm`. */
import { idleCase } from '../../scenario/idle-case.ts';
import type { SystemCases } from '../../support/actors/system-cases.ts';
import type { CutNetwork } from '../../support/networks/cut-networks.ts';

const swarm = (topology: string): CutNetwork => ({
  name: `swarm-${topology}`,
  words: {
    nodes: { 'swarm-peer': 4 },
    limits: { virtualTime: '15m' },
    swarm: { model: 'bowl', dimensions: 8, rounds: 4, topology },
  },
  goal: { kind: 'swarm-finished', count: 3 },
  midway: 'round 2',
  healsAfter: '30s',
  lasting: { 'swarm-peer-00': ['swarm-peer'], 'swarm-peer-03': ['swarm-peer'] },
  healing: { 'swarm-peer-00': ['swarm-peer'] },
});

const quadratic = { model: 'bowl', dimensions: 4, rounds: 2 };
const ofRules = { clippingRadius: 0.001, clippingIterations: 7, smoothing: 5, smoothingIterations: 1 };

export const cases: SystemCases = {
  tour: { scenario: 'liar-in-the-ring', surrogate: 'swarm.model=bowl' },
  appliedKeys: {
    'gossip-averaging': `dataset label ignore categories verbatim person consentColumns
      decimal missing predict targets features text testData testLabel
      inputs channels imageSize colour partitionBy partition alpha gamma model hidden dimensions drawnInBase tiedTwice start heldOutIsNew rate trainer
      trainerConfig trainerTimeout trainerProcesses
      seed rounds localSteps batch optimizer momentum weightDecay rateSchedule gradientNormMax l2Penalty
      adaptivePenalty
      evaluateEvery compression topology neighbours aggregate byzantine preAggregate clippingNorm clippingRadius
      clippingIterations smoothing smoothingIterations mixing wait staleness saveEvery
      sites siteMetrics privacy consent secureAggregation awaitSites figures trainAlone`,
    'shared-checkpoints': 'every vouchers keep retryAfter shareTimeout attempts',
    swarm: `method dataset label ignore categories verbatim person consentColumns
      decimal missing predict targets features text testData testLabel
      inputs channels imageSize colour partitionBy partition alpha gamma model hidden dimensions drawnInBase tiedTwice start heldOutIsNew rate trainer
      trainerConfig trainerTimeout trainerProcesses figures trainAlone joinTimeout
      seed rounds localSteps batch optimizer momentum weightDecay rateSchedule gradientNormMax l2Penalty
      adaptivePenalty
      evaluateEvery compression outerRate outerMomentum divideBySpeed topology aggregate byzantine clippingRadius
      clippingIterations smoothing smoothingIterations preAggregate bucketSize clippingNorm crossCheck crossCheckTolerance
      lostParts slack bandwidth minGroup groupWait requestTimeout heartbeatEvery stateTimeout linger awaitSites
      sites siteMetrics privacy consent secureAggregation`,
  },
  storingScenarios: { 'scenarios/silent-reducer.yaml': ['swarm.model=bowl'], 'scenarios/byzantine-neighbour.yaml': [] },
  cuts: [
    swarm('ring'),
    swarm('butterfly'),
    {
      name: 'gossip-averaging',
      words: {
        nodes: { 'gossip-learner': 5 },
        limits: { virtualTime: '2m' },
        'gossip-averaging': { model: 'bowl', dimensions: 8, rounds: 20 },
      },
      goal: { kind: 'round-finished', count: 5, where: { round: 20 } },
      midway: 'round 2',
      healsAfter: '10s',
      lasting: { 'gossip-learner-01': ['gossip-learner'] },
      healing: { 'gossip-learner-00': ['gossip-learner'] },
    },
  ],
  idleCases: [
    idleCase(
      'gossip with noise',
      { 'gossip-learner': 3 },
      {
        'gossip-averaging': {
          model: 'bowl',
          rounds: 2,
          localSteps: 1,
          privacy: { mechanism: 'dp-sgd', epsilon: 99, noiseMultiplier: 5, samplingRate: '100%' },
        },
      },
      { 'gossip-averaging': { saveEvery: 2 } },
    ),
    idleCase(
      'a synchronous swarm',
      { 'swarm-peer': 3 },
      { swarm: { ...quadratic, method: 'synchronous' } },
      {
        swarm: { ...ofRules, localSteps: 3, outerRate: 9, outerMomentum: 0, momentum: 0, crossCheckTolerance: 0.01 },
      },
    ),
    idleCase(
      'gossip averaging',
      { 'gossip-learner': 3 },
      { 'gossip-averaging': { ...quadratic, aggregate: 'mean', compression: 'sign' } },
      {
        'gossip-averaging': { ...ofRules, byzantine: 1, 'compression.errorFeedback': false },
      },
    ),
  ],
};
