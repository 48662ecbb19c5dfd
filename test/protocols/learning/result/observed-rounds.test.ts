/** Who has contributed to a model, and with which state, as the observations of a run show it. */
import { expect, it } from 'vitest';
import { deviceFailed } from '../../../../src/kernel/node/tasks.ts';
import { FailedFunctions } from '../../../../src/protocols/learning/result/failed-functions.ts';
import { ObservedRounds } from '../../../../src/protocols/learning/result/observed-rounds.ts';
import { CountedStates } from '../../../../src/protocols/learning/training/counted-states.ts';
import { observed } from '../../../support/recorded-steps.ts';

const [a, b] = ['worker-00', 'worker-01'];
const proposed = (round: number, workers: string[], term = 1) =>
  observed('aggregator-00', 'round-proposed', { round, term, updates: workers.map((worker) => ({ worker })) });
const closed = (round: number, term = 1, honest = true) =>
  observed('aggregator-00', 'round-closed', { round, term }, honest);
const kept = (round: number) => observed(a, 'worker-state-kept', { round, kept: {} });

function watch(watcher, history) {
  for (const observation of history) watcher.observe(observation);
  return watcher;
}

const weighEqually = (updates) => updates.map(() => 1 / updates.length);
const count = (history, holder: string, lastRound: number, weigh = weighEqually) =>
  watch(new ObservedRounds(), history)
    .count(holder, lastRound, weigh)
    .map(({ rounds, weight }) => [rounds, weight]);

it.each([
  [
    'two rounds',
    [proposed(1, [a, b]), proposed(2, [a])],
    [
      [2, 1.5],
      [1, 0.5],
    ],
  ],
  [
    'a round after the model',
    [proposed(2, [a]), proposed(3, [b])],
    [
      [1, 1],
      [0, 0],
    ],
  ],
  [
    'a proposal that replaces another',
    [proposed(1, [a]), proposed(1, [b], 2)],
    [
      [0, 0],
      [1, 1],
    ],
  ],
  [
    'a proposal for a closed round',
    [proposed(2, [a]), closed(2), closed(1), proposed(2, [b], 2)],
    [
      [1, 1],
      [0, 0],
    ],
  ],
  [
    "an adversary's claim of a commit",
    [closed(1, 1, false), proposed(1, [b])],
    [
      [0, 0],
      [1, 1],
    ],
  ],
  [
    'a hidden failure',
    [observed(b, 'failure-hidden', { round: 1 }), proposed(1, [a, b]), proposed(2, [b])],
    [
      [1, 1],
      [1, 1],
    ],
  ],
  [
    'two updates of a worker in a buffer',
    [{ ...proposed(1, [a, a]), kind: 'buffer-applied' }],
    [
      [1, 1],
      [0, 0],
    ],
  ],
])('after %s, each site has the rounds and the weight that are in the model of round 2', (_, history, expected) => {
  expect(count([observed(b, 'joined'), observed(a, 'joined'), ...history], a, 2)).toEqual(expected);
});

it("in a swarm that has split, only the groups that led to the holder's state count", () => {
  const [left, right] = ['swarm-peer-00', 'swarm-peer-01'];
  const stepped = (node, group, members, round, before) => [
    observed(node, 'group-joined', { group, members }),
    observed(node, 'swarm-stepped', { group, round, digest: group, before }),
  ];
  const history = [
    observed(left, 'swarm-trained', { steps: 3 }),
    observed(right, 'swarm-trained', { steps: 5 }),
    ...stepped(left, 'both', [left, right], 1, 'first'),
    ...stepped(left, 'left', [left], 2, 'both'),
    ...stepped(right, 'right', [right], 2, 'both'),
  ];
  const bySteps = (updates) => updates.map(({ steps }) => steps);
  expect(count(history, left, 2, bySteps)).toEqual([
    [2, 6],
    [1, 5],
  ]);
  expect(count(history, right, 2, bySteps)).toEqual([
    [1, 3],
    [2, 10],
  ]);
});

const first = [kept(1), proposed(1, [a]), closed(1)];

it.each([
  ['is counted again', [...first, kept(2), proposed(2, [a]), closed(2)], 2],
  ['is left out of three rounds', [...first, kept(2), proposed(2, [b]), closed(2), kept(3), kept(4)], 1],
  ['is only proposed', [...first, kept(2), proposed(2, [a])], 1],
  [
    'is in the proposal of a deposed leader',
    [...first, kept(2), proposed(2, [b], 2), proposed(2, [a]), closed(2, 2)],
    1,
  ],
  ['is in a commit that an adversary claims', [...first, kept(2), proposed(2, [a]), closed(2, 1, false)], 1],
  ['is in a commit that is seen before its proposal', [...first, kept(2), closed(2), proposed(2, [a])], 2],
  ['trains again before the commit is seen', [...first, kept(2), kept(3), proposed(2, [a]), closed(2)], 2],
  [
    'is in two commits that are seen in the wrong order',
    [kept(1), kept(2), proposed(2, [a]), closed(2), proposed(1, [a]), closed(1)],
    2,
  ],
])('a worker that %s ends with the state of the last round that has counted it', (_, history, round) => {
  expect(watch(new CountedStates({}, (held) => ({ round: held })), history).listStates()).toEqual([[a, { round }]]);
});

it('a resumed worker keeps its earlier state, and the attendance lists rounds and workers in order', () => {
  const section = { resumed: { round: 8 }, resumedWorkers: { 'worker-02': {} } };
  const states = watch(new CountedStates(section, (round) => ({ round })), [
    proposed(10, [b, a]),
    closed(10),
    proposed(9, [b]),
    closed(9),
  ]);
  expect(states.listStates()).toEqual([['worker-02', { round: 8 }]]);
  expect(Buffer.concat(states.makeAttendanceFile()).toString()).toBe(
    'round,worker\n9,worker-01\n10,worker-00\n10,worker-01\n',
  );
});

it("only the failures of honest nodes that are not their device's count against a strategy of the user", () => {
  const failed = (reason, honest = true) => observed(a, 'task-failed', { reason }, honest);
  const history = [failed(deviceFailed), failed('forged', false), failed('NaN.'), failed('later')];
  expect(watch(new FailedFunctions({ strategy: { algorithm: {} } }), history).warnings).toEqual({
    warnings: ['warning: the strategy failed 2 times, first at worker-00: NaN.'],
  });
  expect(watch(new FailedFunctions({ strategy: {} }), history).warnings).toEqual({});
});
