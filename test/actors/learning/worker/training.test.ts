/** What a worker trains with, what it saves before it sends an update, and what leaves it beside that update. */
import { expect, it } from 'vitest';
import {
  hasStateToSave,
  isSaveOfRound,
  personalScoreField,
  resultNeedsPostprocessing,
  selectionMetrics,
  trainingActions,
  trainingInput,
} from '../../../../src/actors/learning/worker/training.ts';
import { issued, stepOver } from '../../../support/recorded-steps.ts';

const self = 'worker-00';
const base = { aggregate: { name: 'mean' }, rounds: 9, rate: 0.1, rateSchedule: 'constant', batch: 4, localEpochs: 1 };
const workerWith = (options = {}, changes = {}) => ({
  options: { ...base, ...options },
  presence: { self },
  round: 5,
  storedShard: { shard: 'rows', samples: 8 },
  ...changes,
});
const kept = { momentum: 'm', residual: 'r', score: { samples: 2 } };
const sgd = { privacy: { mechanism: 'dp-sgd' } };
const atSite = { sites: {}, site: { train: 'own rows', samples: 30, batchMin: 10 } };

it.each([
  ['kept', { workerMomentum: 0.9 }, { kept }, { momentum: 'm' }],
  ['kept', {}, { kept }, undefined],
  ['addressed', {}, { addressed: 'a' }, 'a'],
  ['addressed', { secureAggregation: {} }, { addressed: 'a' }, undefined],
  ['isStateLost', {}, { committed: { isLost: true } }, true],
  ['isStateLost', {}, { committed: {} }, undefined],
  ['shard', atSite, {}, 'own rows'],
  ['batch', atSite, {}, 10],
  ['batch', { ...atSite, ...sgd }, {}, 4],
  ['isReported', atSite, {}, true],
  ['isReported', { ...atSite, ...sgd }, {}, undefined],
  ['claimedSamples', { withoutData: [self] }, {}, 8],
  ['claimedSamples', { withoutData: ['worker-01'] }, {}, undefined],
  ['measure', { clientMetrics: true }, {}, 'models'],
  ['measure', { selection: { by: 'oort' } }, {}, 'training'],
  ['measure', {}, {}, undefined],
])('the field %s of a training under %j, of a worker with %j, is %j', (field, options, changes, value) => {
  expect(trainingInput(workerWith(options, changes))[field]).toEqual(value);
});

it.each([
  [{}, {}, false],
  [{}, { kept }, true],
  [{}, { numerics: 'gpu' }, true],
  [sgd, {}, true],
  [{ consent: {} }, {}, true],
  [{ sites: {} }, {}, true],
  [{ ...sgd, secureAggregation: {} }, {}, false],
  [{ ...sgd, secureAggregation: { followsPresent: true } }, {}, true],
  [{ secureAggregation: {} }, { kept }, true],
])('under %j and with the result %j, that a worker saves before it sends is %s', (options, result, saves) => {
  const context = workerWith(options, { trained: { kept: null, ...result } });
  expect(hasStateToSave({ context })).toBe(saves);
  const isPlain = Object.keys({ ...options, ...result }).length === 0;
  expect(resultNeedsPostprocessing({ context, event: { type: 'computed', result } })).toBe(!isPlain);
});

it('only the save of this round lets its update go', () => {
  const step = stepOver(workerWith({}, { trained: {} }));
  trainingActions.saveTrainingResult(step);
  const [{ key, ticket }] = step.commands;
  const ends = (round, event) => isSaveOfRound({ context: { round }, event: { type: 'saved', key, ticket, ...event } });
  expect([ends(5, {}), ends(6, {}), ends(5, { key: 'shard' })]).toEqual([true, false, false]);
});

const enrolled = { enrolledWeights: { rowsPerSample: 2, rowsMax: { [self]: 10 } } };

it.each([
  [{}, 7, 7, 0],
  [{ samplesEach: 1 }, 7, 1, 0],
  [enrolled, 7, 4, 0],
  [enrolled, 10, 5, 0],
  [enrolled, 11, 5, 1],
])('under %j, an update of %i rows has the weight %i and %i warnings', (options, samples, weight, warnings) => {
  const committed = { round: 3, kept };
  const step = stepOver(workerWith(options, { committed, opened: 'rows of the vault' }));
  trainingActions.recordTrainingResult(step, { result: { update: 'u', samples, loss: 1 } });
  expect(step.state).toMatchObject({ trained: { round: 5, samples: weight, kept, before: committed }, opened: null });
  expect(issued(step, 'record')).toHaveLength(warnings);
});

it.each([
  [{}, 4, 7, kept],
  [{ secureAggregation: {} }, 4, 1, kept],
  [{}, 5, 7, 'settled'],
])(
  'under %j and after round %i is settled, the update of round 5 goes with the weight %i and its due state',
  (options, settledRound, samples, state) => {
    const step = stepOver(
      workerWith(options, {
        settledRound,
        kept: 'settled',
        trained: { round: 5, update: { blob: 'u' }, samples: 7, kept },
      }),
    );
    trainingActions.releaseUpdate(step);
    expect(step.state).toMatchObject({ samples, kept: state });
  },
);

it.each([
  ['same', kept],
  ['changed', null],
])('after a restart with the %s rows, a site has its saved state only if that is of these rows', (rows, state) => {
  const options = { site: { train: { blob: rows } }, strategy: { algorithm: { functions: ['local'] } } };
  const step = stepOver(workerWith(options, { trained: { kept, before: { kept }, rowsName: 'same' } }));
  trainingActions.saveTrainingResult(step);
  const [{ key, value }] = step.commands;
  trainingActions.restoreTrainingResult(step, { records: { [key]: value } });
  expect([step.state.kept, step.state.trained.before?.kept ?? null]).toEqual([state, state]);
});

it('a loss goes with an update only for Oort, and a personal score only on dealt rows without consents', () => {
  const trained = { figures: { lossRms: 2 } };
  expect(
    [{ by: 'oort' }, { by: 'random' }].map((selection) => selectionMetrics(workerWith({ selection }, { trained }))),
  ).toEqual([{ metrics: { lossRms: 2 } }, {}]);
  expect(
    [{}, { sites: {} }, { consent: {} }].map((options) => personalScoreField(workerWith(options, { kept }))),
  ).toEqual([{ personal: kept.score }, {}, {}]);
});
