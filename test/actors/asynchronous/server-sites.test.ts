/** For which sites a parameter server waits, whose scores it takes, and who gets its models. */
import { expect, it } from 'vitest';
import {
  awaitsStart,
  isPoolComplete,
  listAbleWorkers,
  openPool,
  restoreEnding,
  saveEnding,
  takeAnswer,
  takeLateAnswer,
} from '../../../src/actors/asynchronous/server-sites.ts';
import { Step } from '../../../src/kernel/step.ts';
import { listSent } from '../../support/recorded-steps.ts';

const sites = ['async-worker-00', 'async-worker-01', 'async-worker-02', 'async-worker-03'];
const [spent, excluded] = [
  { leftOut: { reason: 'no budget', wantsModel: true } },
  { leftOut: { reason: 'no rows', wantsModel: false } },
];
const model = { version: 4, weights: { blob: 'm4' } };

function serverWith(statuses, { polling = {}, reports = {}, ...changes } = {}) {
  const others = statuses.map((status, place) => ({
    site: sites[place],
    leftOut: null,
    presence: 'heard',
    hasSpoken: true,
    ...status,
  }));
  const server = {
    options: { patience: 60, awaitSites: 100, rounds: 9, sites: {} },
    model,
    evaluated: model,
    buffer: [],
    siteTable: { others, reports, spending: {}, stopped: null },
    polling: {
      poll: 3,
      servedAfterPoll: { [sites[0]]: 3 },
      poolSincePoll: 3,
      ending: {},
      hasEndedBefore: false,
      ...polling,
    },
    ...changes,
  };
  return new Step(server, {});
}

it('the first assignments wait for every site that may still speak, and later ones do not', () => {
  const awaits = (status, changes = {}) =>
    awaitsStart(serverWith([{}, status], { model: { version: 0 }, ...changes }).state);
  const unheard = { hasSpoken: false };
  expect([
    awaits(unheard),
    awaits({}),
    awaits({ ...unheard, presence: 'absent' }),
    awaits(unheard, { model }),
    awaits(unheard, { buffer: [{}] }),
  ]).toEqual([true, false, false, false, false]);
});

it('a silent site may still train, and a site without budget still evaluates', () => {
  const step = serverWith([{ presence: 'silent' }, spent, excluded, { presence: 'absent' }]);
  openPool(step);
  expect([listAbleWorkers(step.state), listSent(step)]).toEqual([[sites[0]], [`${sites[1]} EvaluationAssigned`]]);
});

it.each([
  ['both have reported', true, {}, 4, 3],
  ['one has reported an earlier model', false, {}, 3, 13],
  ['that one has had more than awaitSites', true, {}, 3, 14],
  ['that one is silent', true, { presence: 'silent' }, 3, 3],
])('if %s, that the scores are pooled is %s', (_, isComplete, status, round, poll) => {
  const reports = { [sites[0]]: [{ round: 4 }], [sites[1]]: [{ round }] };
  expect(isPoolComplete(serverWith([{}, status], { reports, polling: { poll } }).state)).toBe(isComplete);
});

it.each([
  [4, 'm4', 4, true, 0],
  [3, 'm4', 4, false, 1],
  [4, 'lost', 4, false, 1],
  [3, 'm3', 3, false, 0],
])(
  'the score of version %i with the digest %s, in answer to poll %i, counts only for the model that is evaluated',
  (version, digest, poll, isTaken, resent) => {
    const step = serverWith([{}]);
    takeAnswer(step, { from: sites[0], message: { leftOut: null, poll, evaluation: { version, digest, report: {} } } });
    expect([sites[0] in step.state.siteTable.reports, listSent(step).length]).toEqual([isTaken, resent]);
  },
);

it.each([
  [spent, 4, 'LastModelGiven'],
  [excluded, 4, 'AssignmentsEnded'],
  [spent, 0, 'AssignmentsEnded'],
])('after the end, a site with %j gets of version %i the message %s', ({ leftOut }, version, kind) => {
  const step = serverWith([{}], { model: { ...model, version } });
  takeLateAnswer(step, { from: sites[0], message: { leftOut, poll: 4 } });
  expect(listSent(step)).toEqual([`${sites[0]} ${kind}`]);
});

it.each([
  [{}, true],
  [{ options: { rounds: 12 } }, false],
  [{ model: { version: 3 } }, false],
])('after a restart with %j, that the saved end and its charges hold is %s', (changes, holds) => {
  const before = serverWith([{}]);
  before.set({ siteTable: { ...before.state.siteTable, spending: { stepsCharged: 30 } } });
  saveEnding(before);
  const [{ key, value }] = before.commands;
  const step = serverWith([{}], changes);
  restoreEnding(step, { [key]: value });
  expect([step.state.polling.hasEndedBefore, step.state.siteTable.spending.stepsCharged]).toEqual([
    holds,
    holds ? 30 : undefined,
  ]);
});
