/** When a leader may close a round, what it merges, and what it commits beside the model. */
import { expect, it } from 'vitest';
import {
  computeMergeMetrics,
  mergeNeedsMetrics,
  roundFindingsOf,
} from '../../../../src/actors/learning/aggregator/assessing.ts';
import {
  isLogCommitted,
  mergeMatchesParts,
  onlyEvaluationFailed,
  partRequestIsAnswered,
  partsHaveQuorum,
  roundHandlers,
  roundIsComplete,
  shouldStop,
} from '../../../../src/actors/learning/aggregator/closing-rounds.ts';
import { clipOf, isOver, ruleForRemainingGroups } from '../../../../src/actors/learning/aggregator/context.ts';
import { prepareNextRound } from '../../../../src/actors/learning/aggregator/serving-members.ts';
import { makeNodeTable } from '../../../../src/actors/learning/roster.ts';
import { deviceFailed } from '../../../../src/kernel/node/tasks.ts';
import { issued, listRejections, stepOver } from '../../../support/recorded-steps.ts';
import { admitted, aggregatorWith, blob, other, partOf, self, worker } from './states.ts';

const own = partOf(self, [0, 1]);
const median = { name: 'median', byzantine: 1 };
const held = (indices) => indices.map((index) => ({ round: 5, update: blob(`u${index}`) }));

it.each([
  ['three quarters of 4 workers', 3, {}],
  ['three quarters of 5 workers', 4, { ledger: { workers: admitted(5) } }],
  ['three quarters of 2 selected workers', 2, { ledger: { selection: { round: 5, size: 2 } } }],
  ['a median against one attacker', 3, { options: { quorum: 0.25, aggregate: median } }],
  ['a secure sum with a threshold of 4', 4, { options: { secureAggregation: { threshold: 4 } } }],
])('%s need %i updates', (_, least, changes) => {
  const hasQuorum = (count) => partsHaveQuorum(aggregatorWith(changes), [partOf(self, [...Array(count).keys()])]);
  expect([hasQuorum(least - 1), hasQuorum(least)]).toEqual([false, true]);
});

it.each([
  ['both parts are complete', true, {}, {}],
  ['a part is incomplete', false, { complete: false }, {}],
  ['a part is of an earlier term', false, { term: 1 }, {}],
  ['a part is of the next round', false, { round: 6 }, {}],
  ['a part is of another draw', false, { draw: 1 }, {}],
  ['the parts are no quorum', false, {}, { ledger: { workers: admitted(6) } }],
  ['a stop is due', false, {}, { stopReason: 'asked' }],
  ['a stop is committed', false, {}, { ledger: { stopReason: 'asked' } }],
  ['a median lacks one update', false, {}, { options: { aggregate: median }, heldUpdates: held([0, 1, 2]) }],
  ['a median has all updates', true, {}, { options: { aggregate: median }, heldUpdates: held([0, 1, 2, 3]) }],
])('if %s, that the round is complete is %s', (_, isComplete, fields, changes) => {
  const parts = [partOf(self, [0, 1, 2]), partOf(other, [3], fields)];
  expect(roundIsComplete({ context: aggregatorWith({ parts, ...changes }) })).toBe(isComplete);
});

it.each([
  [1, 1, true],
  [2, 1, false],
  [3, 1, false],
  [4, 1, true],
])(
  'after request %i and an answer to request %i, that the leader stops waiting is %s',
  (partRequests, attempt, isAnswered) => {
    const parts = [own, partOf(other, [2], { complete: false, attempt })];
    expect(partRequestIsAnswered({ context: aggregatorWith({ parts, partRequests }) })).toBe(isAnswered);
    const tooFew = aggregatorWith({ parts, partRequests, options: { quorum: 1 } });
    expect(partRequestIsAnswered({ context: tooFew })).toBe(false);
  },
);

it.each([
  [other, 4, ['latePart']],
  [other, 5, []],
  [other, 6, []],
  [other, 7, ['latePart']],
  ['aggregator-02', 5, ['foreignMember']],
])('the leader of round 5 gives a part of %s for round %i the rejections %j', (from, round, rejections) => {
  const step = stepOver(aggregatorWith({ agreement: { standing: 'leader', leader: self } }));
  roundHandlers.receivePart(step, { from, message: partOf(from, [2], { round }) });
  expect(listRejections(step)).toEqual(rejections);
  expect(step.state.parts.rows).toHaveLength(1 - rejections.length);
});

it('the next round begins with the early parts only, and without the requests of the last round', () => {
  const early = partOf(other, [2], { round: 6 });
  const watched = makeNodeTable([{ node: other, suspected: false }]);
  const step = stepOver(
    aggregatorWith({ parts: [own, early], ledger: { round: 5 }, partRequests: 2, overdue: true, watched }),
  );
  prepareNextRound(step);
  expect(step.state).toMatchObject({ parts: { rows: [early] }, partRequests: 0, overdue: false });
});

function mergeInputOf(changes) {
  const step = stepOver(aggregatorWith(changes));
  roundHandlers.merge(step);
  return { input: issued(step, 'compute')[0].input, state: step.state };
}

it('a mean applies the sums that are not empty to the model of the last round', () => {
  expect(mergeInputOf({ parts: [own, partOf(other, [])] }).input).toMatchObject({
    round: 5,
    weights: blob('m4'),
    parts: [{ member: self, sum: own.sum, samples: 20 }],
  });
});

it('a robust rule gets each update of all parts, and the last two models', () => {
  const changes = { parts: [own, partOf(other, [2])], options: { aggregate: median }, heldUpdates: held([3, 2, 1, 0]) };
  expect(mergeInputOf(changes).input).toMatchObject({
    rule: median,
    weights: blob('m4'),
    before: blob('m3'),
    updates: [0, 1, 2].map((index) => ({ worker: worker(index), update: blob(`u${index}`), samples: 10 })),
  });
});

it('a secure sum counts only the workers of groups that were unmasked', () => {
  const totals = [{ total: blob('t'), survivors: [worker(0), worker(2)] }];
  const { input, state } = mergeInputOf({ secureSum: { parts: [own, partOf(other, [2])], totals } });
  expect(input.totals).toEqual([blob('t')]);
  expect(state.merging.parts).toMatchObject([
    { counted: [{ worker: worker(0) }], complete: false },
    { counted: [{ worker: worker(2) }], complete: true },
  ]);
});

it('a total is proposed only if its fingerprint is the sum of those of its parts', () => {
  const parts = [partOf(self, [0], { fingerprint: 3 }), partOf(other, [1], { fingerprint: 4 })];
  const matches = (fingerprint, key = 'k') =>
    mergeMatchesParts({
      context: aggregatorWith({ merging: { key: 'k', parts } }),
      event: { type: 'computed', key, result: { fingerprint } },
    });
  expect([matches(7), matches(undefined), matches(4), matches(7, 'old')]).toEqual([true, true, false, false]);
  const mayClose = (fingerprint, changes = {}) =>
    onlyEvaluationFailed({
      context: aggregatorWith({ merging: { key: 'k', parts, merged: { fingerprint } } }),
      event: { type: 'computeFailed', key: 'k', task: 'learning/evaluate', reason: 'crash', ...changes },
    });
  expect([
    mayClose(7),
    mayClose(4),
    mayClose(7, { reason: deviceFailed }),
    mayClose(7, { task: 'learning/merge' }),
  ]).toEqual([true, false, false, false]);
});

it('a leader knows all commits only once the last entry of its log is of its term and committed', () => {
  const isCommitted = (index, term) =>
    isLogCommitted({ context: aggregatorWith({ ledger: { index: 8 }, agreement: { log: [{ index, term }] } }) });
  expect([isCommitted(8, 2), isCommitted(9, 2), isCommitted(8, 1)]).toEqual([true, false, false]);
});

it.each([
  ['goes on', {}, false, false],
  ['has one round left', { options: { rounds: 5 }, stopReason: 'asked' }, false, true],
  ['has all rounds', { options: { rounds: 4 }, stopReason: 'asked' }, true, false],
  ['has ended early', { ledger: { earlyEnd: 'no progress' } }, true, false],
  ['has lost all workers and has a time-out', { ledger: { workers: admitted(4, 'left') } }, false, false],
  [
    'has lost all workers and has no time-out',
    { ledger: { workers: admitted(4, 'left') }, options: { roundTimeout: null } },
    false,
    true,
  ],
  ['has no worker yet', { ledger: { workers: [] }, options: { roundTimeout: null } }, false, false],
])('a training that %s is over or is stopped as it should be', (_, changes, isEnded, stops) => {
  const context = aggregatorWith(changes);
  expect([isOver(context), shouldStop({ context })]).toEqual([isEnded, stops]);
});

it('each exposed group lowers the number of attackers that a rule must bear, down to 0', () => {
  const context = aggregatorWith({ options: { aggregate: { ...median, byzantine: 2 } } });
  expect([0, 1, 3].map((exposed) => ruleForRemainingGroups(context, exposed).byzantine)).toEqual([2, 1, 0]);
});

it('only DP-FedAvg has a clipping norm, and only adaptive clipping takes it from the last round', () => {
  const clipWith = (privacy) =>
    clipOf(aggregatorWith({ options: { privacy: { clip: 1, ...privacy } }, ledger: { carried: { clip: 2 } } }));
  const choices = [{ mechanism: 'dp-sgd' }, { mechanism: 'dp-fedavg' }, { mechanism: 'dp-fedavg', adaptiveClip: {} }];
  expect(choices.map(clipWith)).toEqual([undefined, 1, 2]);
});

it('a transactional round notes its workers in the last table of attendance, and then evaluates the new model', () => {
  const options = { isTransactional: true, earlyStopping: {} };
  const step = stepOver(
    aggregatorWith({ options, ledger: { carried: { lastCounted: blob('t4') } }, merging: { key: 'k', parts: [own] } }),
  );
  const needsMore = (result) =>
    mergeNeedsMetrics({ context: step.state, event: { type: 'computed', key: 'k', result } });
  for (const result of [{ weights: blob('m5') }, { lastCounted: blob('t5') }]) {
    expect(needsMore(result)).toBe(true);
    computeMergeMetrics(step, { result });
  }
  expect(needsMore({ loss: 0 })).toBe(false);
  expect(issued(step, 'compute').map(({ input }) => input)).toMatchObject([
    {
      lastCounted: blob('t4'),
      round: 5,
      updates: [
        { worker: worker(0), digest: 'u0' },
        { worker: worker(1), digest: 'u1' },
      ],
    },
    { weights: blob('m5') },
  ]);
});

it('a round whose evaluation failed keeps the best round so far', () => {
  const best = { round: 2 };
  const context = aggregatorWith({ options: { earlyStopping: {} }, ledger: { carried: { best } } });
  expect(roundFindingsOf(context, { state: blob('s'), broadcast: blob('b') })).toEqual({
    state: 's',
    broadcast: 'b',
    best,
  });
});
