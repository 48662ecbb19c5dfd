/** How an aggregator serves clients, follows the roster and names what it waits for. */
import { expect, test } from 'vitest';
import {
  clientHandlers,
  evaluationIsDue,
  isFinalModelEvaluated,
} from '../../../../src/actors/learning/aggregator/answering-clients.ts';
import { describeAggregatorWait } from '../../../../src/actors/learning/aggregator/describe-wait.ts';
import { dropRemovedWorkers } from '../../../../src/actors/learning/aggregator/following-roster.ts';
import { checkIntervalUs } from '../../../../src/actors/learning/aggregator/periodic-check.ts';
import { Step } from '../../../../src/kernel/step.ts';
import { aggregatorWith, awaited, delivered, worker } from './states.ts';

const makeStep = (changes) => new Step(aggregatorWith({ subscribers: [], ...changes }), { mono: 0 });

test.each([
  ['leader', 3, 0, true, false],
  ['leader', 4, 0, false, true],
  ['leader', 2, 3, false, false],
  ['follower', 3, 0, false, false],
])(
  'after round 4, a %s that has evaluated round %i and evaluates round %i begins an evaluation: %s',
  (standing, evaluated, evaluating, isDue, isDone) => {
    const context = aggregatorWith({ agreement: { standing }, evaluated, evaluating });
    expect([evaluationIsDue({ context }), isFinalModelEvaluated({ context })]).toEqual([isDue, isDone]);
  },
);

test.each([
  ['deviceFailed', 3],
  ['bad', 4],
])('after an evaluation of round 4 ends with %s, round %i counts as evaluated', (reason, evaluated) => {
  const step = makeStep({ evaluating: 4, evaluated: 3 });
  clientHandlers.finishEvaluation(step, { type: 'computeFailed', task: 'learning/evaluate', reason });
  expect(step.state).toMatchObject({ evaluating: 0, evaluated });
});

test.each([
  ['client-00', { askedBy: 'client-00' }],
  ['worker-00', null],
])('a stop request of %s leaves the reason %j', (from, reason) => {
  const step = makeStep();
  clientHandlers.recordStopRequest(step, { from });
  expect(step.state.stopReason).toEqual(reason);
});

test.each([
  [8, [0, 1]],
  [null, [0, 1, 2]],
])('with suspectAt %s, a member asks once to remove the workers %j', (suspectAt, indices) => {
  const step = makeStep({
    options: { suspectAt, heartbeatEvery: 100 },
    workers: [awaited(0), awaited(1, { suspected: true }), awaited(2), awaited(3), awaited(4)],
    removedWorkers: [worker(0), worker(4)],
    decliners: [worker(1), worker(2)],
  });
  dropRemovedWorkers(step);
  dropRemovedWorkers(step);
  expect(step.commands.flatMap(({ message }) => message?.worker ?? [])).toEqual(indices.map(worker));
});

test('a member checks twice for each heartbeat, and at most once a millisecond', () => {
  const committee = { heartbeatEvery: 6_000 };
  const intervals = [10_000, null, 100].map((heartbeatEvery) =>
    checkIntervalUs({ options: { heartbeatEvery }, committee }),
  );
  expect(intervals).toEqual([5_000, 3_000, 1_000]);
});

test('a member names the workers that owe an update, until the training is over', () => {
  const workers = [
    delivered(0),
    awaited(1, { suspected: true }),
    awaited(2, { knownRound: 5 }),
    awaited(3, { knownRound: 6 }),
    awaited(4, { resting: true }),
    awaited(5, { leaving: 'left' }),
  ];
  expect(describeAggregatorWait(aggregatorWith({ workers }))).toBe(
    'round 5 waits for an update from worker-01 (silent), worker-02, worker-03 (already in round 6)',
  );
  expect(describeAggregatorWait(aggregatorWith({ workers, ledger: { round: 9 } }))).toBeUndefined();
});
