/** The actions by which a worker joins, tries its trainer, compresses and submits. */
import { expect, it } from 'vitest';
import { askForPeers } from '../../../../src/actors/learning/presence.ts';
import { compressionActions } from '../../../../src/actors/learning/worker/compressing.ts';
import { heldDigestOf } from '../../../../src/actors/learning/worker/context.ts';
import { joiningActions } from '../../../../src/actors/learning/worker/joining.ts';
import { optionalStepActions } from '../../../../src/actors/learning/worker/optional-steps.ts';
import { plainRoundActions, submitUpdate } from '../../../../src/actors/learning/worker/plain-round.ts';
import { trialActions } from '../../../../src/actors/learning/worker/trial.ts';
import { deviceFailed } from '../../../../src/kernel/node/tasks.ts';
import { Step } from '../../../../src/kernel/step.ts';
import { issued } from '../../../support/recorded-steps.ts';

const presence = { self: 'worker-01', bootstraps: ['x', 'y', 'z'] };
const workerWith = (changes = {}) =>
  new Step(
    { options: {}, presence, round: 5, aggregator: 'a', heartbeats: 0, attempt: 0, ...changes },
    { mono: 100, dice: 1 },
  );
const update = { blob: 'u', bytes: 8 };

it('a node asks the bootstraps in turn, beginning at its own index', () => {
  const step = workerWith();
  for (const attempt of [0, 1, 2]) askForPeers(step, 'aggregator', attempt);
  expect(issued(step, 'send').map(({ to }) => to)).toEqual(['y', 'z', 'x']);
});

it('compression takes the residual of the last round, and keeps the new one with the update', () => {
  const trained = { round: 5, update, kept: { momentum: 'm' } };
  const step = workerWith({ options: { compression: {} }, kept: { residual: 'old' }, trained });
  compressionActions.compress(step);
  expect(issued(step, 'compute')[0].input).toMatchObject({ update, residual: 'old', round: 5, worker: 'worker-01' });
  step.set({ options: {} });
  compressionActions.useCompressedUpdate(step, { result: { update: 'small', residual: 'new' } });
  const kept = { momentum: 'm', residual: 'new' };
  expect(step.state.trained).toEqual({ round: 5, update: 'small', kept, compressed: true });
});

it.each([
  [true, 'old'],
  [false, 'new'],
])('an admission with kept: %s leaves a worker the %s shard, and its sealed rows', (kept, blob) => {
  const step = workerWith({ storedShard: { shard: { blob: 'old' }, sealed: { of: 'plain' } } });
  joiningActions.acceptShard(step, { from: 'b', message: { kept, shard: { blob: 'new' }, samples: 3 } });
  expect(step.state).toMatchObject({ aggregator: 'b', storedShard: { shard: { blob }, samples: 3 } });
  expect([step.state.storedShard, { shard: { blob } }, null].map(heldDigestOf)).toEqual(['plain', blob, null]);
});

it.each([
  [3, 5],
  [4, 4],
])('after %i submissions without a receipt, a worker in round 5 tells another aggregator round %i', (tries, round) => {
  const step = workerWith({ submitted: { tries } });
  joiningActions.probeAnotherAggregator(step, { message: { peers: ['a', 'b'] } });
  expect(issued(step, 'send')).toMatchObject([{ to: 'b', message: { round, sequence: 1 } }]);
});

it.each([
  [{}, 7],
  [{ samplesEach: 1 }, 1],
])('under %j, the aggregator and the witness both hear of %i samples', (options, samples) => {
  const step = workerWith({ options, witness: 'b' });
  plainRoundActions.prepareUpdate(step, { result: { update, samples: 7 } });
  submitUpdate(step, {});
  expect(issued(step, 'send').map(({ to, message }) => [to, message])).toEqual([
    ['a', { kind: 'UpdateSubmitted', round: 5, update, samples }],
    ['b', { kind: 'UpdateClaimed', round: 5, digest: 'u', samples }],
  ]);
});

it('a new round drops the update and the failure of the last one', () => {
  const step = workerWith({ update, failure: 'broken', submitted: {}, attempt: 3 });
  const message = { round: 6, weights: 'w', witness: 'a', broadcast: 'all', addressed: 'own' };
  plainRoundActions.beginRound(step, { from: 'b', message });
  expect(step.state).toMatchObject({
    ...message,
    aggregator: 'b',
    update: null,
    failure: null,
    submitted: null,
    attempt: 0,
  });
});

it.each([
  [{}, true],
  [{ sites: {} }, false],
  [{ privacy: { mechanism: 'dp-sgd' } }, false],
])('under %j, that the text of a failure leaves the worker is %s', (options, leaves) => {
  const step = workerWith({ options, opened: 'rows' });
  optionalStepActions.abandonRound(step, { type: 'computeFailed', task: 'task', reason: 'row 3 has Ann' });
  expect(issued(step, 'send')[0].message.failure.includes('Ann')).toBe(leaves);
  expect(step.state.opened).toBe(leaves ? 'rows' : null);
});

it.each(['running', 'failed'])('a site whose trial is %s neither trains nor charges', (trial) => {
  const step = workerWith({ trial });
  optionalStepActions.train(step);
  expect(step.commands).toEqual([]);
});

it.each([
  [{ type: 'computed' }, 'passed'],
  [{ type: 'computeFailed', reason: deviceFailed }, 'passed'],
  [{ type: 'computeFailed', reason: 'broken' }, 'failed'],
])('a trial that ends with %j has %s', (event, trial) => {
  const step = workerWith();
  trialActions.endTrial(step, event);
  expect(step.state.trial).toBe(trial);
});
