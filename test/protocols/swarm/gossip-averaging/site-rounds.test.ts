/** The decisions of a gossiping site after round 4 of 9: whether it goes on, waits or ends, and which models it scores. */
import { expect, it } from 'vitest';
import { deviceFailed } from '../../../../src/kernel/node/tasks.ts';
import { Step } from '../../../../src/kernel/step.ts';
import { firstLink } from '../../../../src/protocols/swarm/gossip-averaging/links.ts';
import {
  answerOwner,
  askForScore,
  awaitsScores,
  offerModel,
  scoreModel,
  takeScore,
} from '../../../../src/protocols/swarm/gossip-averaging/scoring.ts';
import {
  noteSaved,
  proceed,
  resendModel,
  takeFailure,
  takeModel,
} from '../../../../src/protocols/swarm/gossip-averaging/site-rounds.ts';
import { awaitsTimelyNeighbour, rowsOf } from '../../../../src/protocols/swarm/gossip-averaging/site-state.ts';
import { announceStatus } from '../../../../src/protocols/swarm/gossip-averaging/site-statuses.ts';
import { issued, listSent } from '../../../support/recorded-steps.ts';

const [self, b, c] = ['gossip-learner-00', 'gossip-learner-01', 'gossip-learner-02'];
const weights = { blob: 'own', bytes: 4 };
const [spent, excluded] = [
  { reason: 'no budget', wantsModel: true },
  { reason: 'no rows', wantsModel: false },
];
const ended = { hasEnded: true };
const noScores = { copies: {}, scores: {}, taken: {} };

/** Each entry of `others` has the fields in which another site differs from one that is heard and trains. */
function siteWith({ options = {}, site = {}, others = [{}], ...changes } = {}) {
  const status = { round: 4, leftOut: null, hasEnded: false, wantsScore: false, hasSpoken: true, presence: 'heard' };
  const known = others.map((fields, place) => ({ site: [b, c][place], ...status, ...fields }));
  const learner = {
    self,
    phase: 'ready',
    round: 4,
    failures: 0,
    weights,
    first: weights,
    copy: weights,
    update: null,
    difference: null,
    shard: { samples: 0 },
    local: {},
    options: {
      model: { name: 'bowl', dimensions: 1 },
      compression: null,
      rounds: 9,
      staleness: 2,
      rule: { name: 'average', byzantine: 0 },
      wait: 10,
      awaitSites: 50,
      sites: { samplesMax: 99 },
      ...options,
    },
    links: known.map((other) => ({ ...firstLink(other.site), round: 4 })),
    siteTable: { others: known, reports: {}, spending: {}, stopped: null },
    site: {
      samples: 7,
      idleBeats: 0,
      early: [],
      figures: { round: 4 },
      evaluation: null,
      savedRound: 4,
      isDelivered: false,
      ...site,
    },
    ...changes,
  };
  return new Step(learner, {});
}

it.each([
  ['its partner trains', 'sum', {}],
  ['one round is left', 'sum', { options: { rounds: 5 } }],
  ['no round is left', 'ended', { options: { rounds: 4 } }],
  ['its partner is silent', 'ready', { others: [{ presence: 'silent' }] }],
  ['its partner is absent', 'ended', { others: [{ presence: 'absent' }] }],
  ['its partner has ended in the same round', 'ended', { others: [ended] }],
  ['its partner has ended a round later', 'sum', { others: [{ ...ended, round: 5 }] }],
  ['it is the only site that is not excluded', 'sum', { others: [{ leftOut: excluded }] }],
  ['only its partner has budget', 'sum', { local: { leftOut: spent } }],
  ['no site has budget', 'ended', { local: { leftOut: spent }, others: [{ leftOut: spent }] }],
  [
    'no site has budget, but its partner is ahead',
    'sum',
    { local: { leftOut: spent }, others: [{ leftOut: spent, round: 5 }] },
  ],
  ['a median has three sites', 'sum', { options: { rule: { name: 'median', byzantine: 1 } }, others: [{}, {}] }],
  [
    'a median has only two',
    'ended',
    { options: { rule: { name: 'median', byzantine: 1 } }, others: [{}, { leftOut: excluded }] },
  ],
  ['a third site may still speak', 'ready', { others: [{}, { hasSpoken: false }] }],
  [
    'a third site has never spoken, and the training has begun',
    'sum',
    { others: [{}, { hasSpoken: false, presence: 'silent' }] },
  ],
  [
    'a third site has never spoken, and the training has not begun',
    'ready',
    { round: 0, others: [{ round: 0 }, { round: 0, hasSpoken: false, presence: 'silent' }] },
  ],
])('if %s, a site that is ready goes to the phase %s', (_, phase, changes) => {
  const step = siteWith({ site: { isDelivered: true }, ...changes });
  const { round } = step.state;
  proceed(step);
  expect(step.state).toMatchObject({ phase, round: phase === 'sum' ? round + 1 : round });
});

it.each([
  ['all have ended', true, { others: [ended, ended] }],
  ['another site still trains', false, { others: [ended, {}] }],
  ['it has waited for all of awaitSites', false, { site: { idleBeats: 5 } }],
  ['it has waited for longer', true, { site: { idleBeats: 6 } }],
  ['a score is missing', false, { others: [ended], site: { scoring: noScores } }],
  ['it is excluded itself', false, { others: [ended], local: { leftOut: excluded } }],
])('if %s, that a site which has ended delivers its model is %s', (_, isDelivered, changes) => {
  const step = siteWith({ phase: 'ended', ...changes });
  proceed(step);
  expect(step.state.site.isDelivered).toBe(isDelivered);
});

it('a site announces its end, and asks for scores, only once its last model is on the disk', () => {
  const step = siteWith({ phase: 'ended', site: { savedRound: 2, scoring: noScores } });
  noteSaved(step, 3);
  announceStatus(step);
  noteSaved(step, 4);
  noteSaved(step, 3);
  const statuses = issued(step, 'send').map(({ message }) => [message.hasEnded, message.copiesToScore]);
  expect(statuses).toEqual([
    [false, undefined],
    [true, 0],
  ]);
  expect(step.state.site.savedRound).toBe(4);
});

it.each([
  ['wait', 5, 4],
  ['wait', 6, 6],
  ['mix', 5, 5],
])("in the phase %s, a neighbour's model of round %i leaves its link at round %i", (phase, round, ofLink) => {
  const step = siteWith({
    phase,
    options: { rounds: 4 },
    others: [{}, {}],
    links: [{ ...firstLink(b), round: 4 }, firstLink(c)],
  });
  takeModel(step, b, { round, name: 'n', base: '', whole: weights, difference: null, stepsCharged: 30 });
  expect([step.state.links[0].round, step.state.site.early.length]).toEqual([ofLink, round === ofLink ? 0 : 1]);
  expect(step.state.siteTable.spending.stepsCharged).toBe(30);
});

it.each([
  ['wait', b, 1],
  ['wait', c, 0],
  ['train', b, 0],
  ['compress', b, 0],
])('in the phase %s, %s gets %i copies of the model, each with an entry in the log of releases', (phase, to, count) => {
  const step = siteWith({ phase, options: { policy: {} } });
  resendModel(step, to);
  expect([listSent(step).length, issued(step, 'record').length]).toEqual([count, count]);
});

it.each([
  [deviceFailed, 'rest'],
  ['NaN', 'ended'],
])('after three trainings that failed with "%s", a site that never trained is in the phase %s', (reason, phase) => {
  const step = siteWith({ site: { samples: null } });
  const phases = [1, 2, 3].map(() => {
    step.set({ phase: 'train' });
    takeFailure(step, { task: 'learning/train', reason });
    return step.state.phase;
  });
  expect(phases).toEqual(['rest', 'rest', phase]);
});

it('a site whose neighbours are all late waits for awaitSites, and spends no budget alone', () => {
  const awaits = (late, changes = {}) =>
    awaitsTimelyNeighbour(siteWith({ links: late.map((isLate) => ({ isLate })), ...changes }).state);
  expect([awaits([true, true]), awaits([true, false]), awaits([true], { others: [{ leftOut: excluded }] })]).toEqual([
    true,
    false,
    false,
  ]);
  expect([5, 6].map((idleBeats) => awaits([true], { site: { idleBeats } }))).toEqual([true, false]);
});

it('only the plain mean weighs by rows, and a graph is complete if every site that takes part is a neighbour', () => {
  const rowsWith = (changes) => rowsOf(siteWith({ links: [{ node: b, samples: 3 }], ...changes }).state).rows;
  expect(rowsWith({ others: [{}, { presence: 'silent' }] })).toEqual({
    own: 7,
    ofNeighbours: { [b]: 3 },
    isGraphComplete: true,
  });
  expect(rowsWith({ others: [{}, {}] }).isGraphComplete).toBe(false);
  for (const rule of [{ name: 'median' }, { name: 'average', preAggregate: [] }]) {
    expect(rowsWith({ options: { rule } })).toBeUndefined();
  }
});

it('a score counts only if it is of the last model, and then ends the wait for its sender', () => {
  const step = siteWith({ phase: 'ended', site: { scoring: noScores } });
  const score = { round: 4, weights: 'own', report: {} };
  takeScore(step, b, { ...score, round: 3 });
  takeScore(step, b, { ...score, weights: 'other' });
  takeScore(step, c, score);
  expect([step.state.site.scoring.scores, awaitsScores(step.state)]).toEqual([{}, true]);
  takeScore(step, b, score);
  expect([askForScore(step.state, b), awaitsScores(step.state)]).toEqual([{}, false]);
});

it('the last model goes once to a scorer for each lost copy, and never to a site that is excluded', () => {
  const step = siteWith({ phase: 'ended', site: { scoring: noScores }, others: [{}, { leftOut: excluded }] });
  for (const [to, copies] of [
    [b, 0],
    [b, 0],
    [c, 0],
    [b, 1],
  ]) {
    offerModel(step, to, copies);
  }
  expect(listSent(step)).toEqual([`${b} LastModelOffered`, `${b} LastModelOffered`]);
});

const takenIn = (round: number, report = {}) => ({
  scoring: { ...noScores, taken: { [b]: { round, weights, report } } },
});

it.each([
  ['the first model', true, {}],
  ['a model of a later round', true, { site: takenIn(8) }],
  ['a second model of one round', false, { site: takenIn(9) }],
  ['a model while another is scored', false, { site: takenIn(8, null) }],
  ['a model of a round that the training lacks', false, { options: { rounds: 8 } }],
  ['a model that nobody announced', false, { others: [{}] }],
  ['a model at an excluded site', false, { local: { leftOut: excluded } }],
])('for %s, that a site releases a score is %s', (_, isScored, changes) => {
  const step = siteWith({ site: { scoring: noScores }, others: [{ wantsScore: true }], ...changes });
  scoreModel(step, b, { round: 9, weights: { blob: 'new' } });
  expect(step.state.site.scoring.taken[b]?.weights.blob === 'new').toBe(isScored);
});

it.each([
  [takenIn(8), ['LastModelWanted']],
  [takenIn(9), ['LastModelScored']],
  [takenIn(9, null), []],
])('a site answers a request for a score with a score of that round only', (site, kinds) => {
  const step = siteWith({ site });
  answerOwner(step, b, 9, 0);
  expect(issued(step, 'send').map(({ message }) => message.kind)).toEqual(kinds);
});
