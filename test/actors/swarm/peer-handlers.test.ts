/** The handlers of a swarm's peer: when it trains, waits, rests, hands over its state, stops and closes. */
import { expect, it } from 'vitest';
import { closeIfDue, handleEvent, onHeartbeat } from '../../../src/actors/swarm/peer/events.ts';
import { awaitLateSites, canStopWaiting } from '../../../src/actors/swarm/peer/joining.ts';
import { proceed, restAfterFailure } from '../../../src/actors/swarm/peer/rounds.ts';
import { areTooFewAble, noteSiteStatus } from '../../../src/actors/swarm/peer/site.ts';
import { awaitKey, enterPhase, isIdle, phases } from '../../../src/actors/swarm/peer/step.ts';
import { reviseStop } from '../../../src/actors/swarm/peer/stopping.ts';
import { catchUp, openIfVouched, takeStateRequest } from '../../../src/actors/swarm/peer/transfers.ts';
import { takeFailedTraining } from '../../../src/actors/swarm/peer/updates.ts';
import { Step } from '../../../src/kernel/step.ts';
import { issued } from '../../support/recorded-steps.ts';

const [self, second, third] = ['swarm-peer-00', 'swarm-peer-01', 'swarm-peer-02'];
const held = { round: 4, samples: 40, state: { blob: 'own' }, weights: { blob: 'w' } };
const status = (peer, changes = {}) => ({
  peer,
  round: 4,
  samples: 40,
  digest: 'own',
  speed: 0,
  heardAt: 100,
  ...changes,
});
const defaults = {
  groupWait: 5,
  byzantine: 0,
  rounds: 9,
  heartbeatEvery: 10,
  requestTimeout: 3,
  stateTimeout: 7,
  linger: 5,
};
const peerWith = ({ options = {}, ...changes } = {}) =>
  new Step(
    {
      self,
      setup: { peers: [self, second, third], minGroup: 2 },
      options: { ...defaults, ...options },
      phase: 'following',
      held,
      base: null,
      retreats: 0,
      deadline: null,
      donor: null,
      offered: null,
      awaited: null,
      saved: null,
      update: null,
      tasksBegun: 0,
      failures: 0,
      catchUps: 0,
      trustsFrom: 0,
      lingers: 0,
      heard: [],
      unheard: [],
      asked: [],
      finishers: {},
      wanted: {},
      served: {},
      evaluations: {},
      allReduce: { sessions: [] },
      ...changes,
    },
    { mono: 100, dice: 1 },
  );
const receivers = (step) => issued(step, 'send').map(({ to }) => to);

it.each([
  ['a site is missing', true, {}],
  ['the time is up', false, { joinBy: 100 }],
  ['a round is over', false, { held: { round: 1 } }],
  ['all sites have come', false, { heard: [status(second), status(third)] }],
  ['another site has trained', false, { heard: [status(second, { speed: 1 })] }],
])('if %s, that a peer waits for late sites is %s', (_, waits, changes) => {
  const step = peerWith({ joinBy: 101, deadline: 50, held: { round: 0 }, heard: [status(second)], ...changes });
  expect([canStopWaiting(step), awaitLateSites(step)]).toEqual([!waits, waits]);
  expect(step.state).toMatchObject(waits ? { deadline: 101, joinBy: 101 } : { deadline: 50, joinBy: 0 });
});

it('a new phase awaits nothing of the earlier one, and no two tasks share a key', () => {
  const step = peerWith({ donor: second, offered: {} });
  expect(awaitKey(step, { purpose: 'shard' })).not.toBe(awaitKey(step, { purpose: 'shard' }));
  enterPhase(step, 'resting', 5);
  expect(step.state).toMatchObject({ deadline: 105, awaited: null, donor: null, offered: null });
  expect(phases.filter((phase) => isIdle({ phase }))).toEqual(['grouping', 'following', 'lingering']);
});

it.each([
  [0, 'resting', 103],
  [2, 'resting', 112],
  [10, 'resting', 196],
  [11, 'done', null],
])('after %i earlier failures, a failed training leaves a peer %s until %s', (failures, phase, deadline) => {
  for (const fail of [restAfterFailure, takeFailedTraining]) {
    const step = peerWith({ failures, update: {}, steps: 8, heard: [status(second)] });
    fail(step, 'broken');
    expect(step.state).toMatchObject({ phase, deadline, update: null, steps: 1, failures: failures + 1 });
    expect(issued(step, 'send')[0].message.standing.isResting).toBe(true);
  }
});

it('a site keeps the update for which it has paid when a later task fails', () => {
  const step = peerWith({ local: {}, update: { samples: 3 }, steps: 8 });
  restAfterFailure(step, 'broken');
  expect(step.state).toMatchObject({ phase: 'resting', update: { samples: 3 }, steps: 8 });
});

it.each([
  ['another is ahead', 'catchingUp', { options: { rounds: 4 }, heard: [status(second, { samples: 41 })] }],
  ['it has the last state', 'lingering', { options: { rounds: 4 } }],
  ['it is left out', 'following', { local: { leftOut: {} }, update: {} }],
])('if %s, a peer goes on with %s', (_, phase, changes) => {
  const step = peerWith({ phase: 'stepping', ...changes });
  proceed(step);
  expect(step.state.phase).toBe(phase);
});

it.each([
  ['the round that it holds', 4, {}, true],
  ['a later round', 5, {}, false],
  ['a state that it has just sent', 4, { [second]: { digest: 'own', at: 91 } }, false],
  ['a state that it sent a heartbeat ago', 4, { [second]: { digest: 'own', at: 90 } }, true],
  ['a newer state than it has just sent', 4, { [second]: { digest: 'old', at: 99 } }, true],
])('a peer that is asked for %s serves the request or keeps it', (_, round, served, serves) => {
  const step = peerWith({ served });
  takeStateRequest(step, second, round);
  expect([receivers(step), step.state.wanted]).toEqual(serves ? [[second], {}] : [[], { [second]: round }]);
  expect(step.state.served).toEqual(serves ? { [second]: { digest: 'own', at: 100 } } : served);
});

it.each([
  [second, 'SwarmStateWanted', []],
  [self, 'SwarmStateWanted', ['notAPeer']],
  ['swarm-peer-09', 'SwarmStateWanted', ['notAPeer']],
  [second, 'SwarmState', ['stateUnasked']],
])('from %s, the message %s is refused with %j', (from, kind, reasons) => {
  const step = peerWith({ asked: [third] });
  handleEvent(step, { type: kind, from, message: { kind, round: 4, state: held.state } });
  expect(issued(step, 'reject').map(({ reason }) => reason)).toEqual(reasons);
  expect(receivers(step)).toEqual(reasons.length === 0 ? [from] : []);
});

it('a peer asks a living donor, and opens its state only once enough others hold it', () => {
  const step = peerWith({ options: { byzantine: 1 }, heard: [status(third, { digest: 'new' })] });
  catchUp(step, [second, third], 5);
  expect(step.state).toMatchObject({ donor: third, asked: [third], catchUps: 1, deadline: 107 });
  step.set({ offered: { state: { blob: 'new' }, from: third } });
  openIfVouched(step);
  expect(issued(step, 'compute')).toEqual([]);
  step.set({ heard: [second, third].map((peer) => status(peer, { digest: 'new' })) });
  openIfVouched(step);
  expect(step.state.awaited).toMatchObject({ purpose: 'open', from: third });
});

it.each([
  ['stale', 'train', 'following'],
  ['awaited', 'step', 'resting'],
  ['awaited', 'open', 'lingering'],
])('after the failure of the %s task to %s, a peer is %s', (key, purpose, phase) => {
  const step = peerWith({ options: { rounds: 4 }, awaited: { key: 'awaited', purpose, from: second } });
  handleEvent(step, { type: 'computeFailed', key, task: 'task', reason: 'broken' });
  expect(step.state.phase).toBe(phase);
});

it('a peer forgets one whose link breaks or that is silent, and still calls it', () => {
  const broken = peerWith({ heard: [status(second), status(third)] });
  handleEvent(broken, { type: 'linkDown', peer: second });
  expect(issued(broken, 'send')).toMatchObject([{ to: second, message: { wantsReply: true } }]);
  const silent = peerWith({ heard: [status(second, { heardAt: 0 }), status(third)] });
  onHeartbeat(silent);
  expect(receivers(silent)).toEqual([second, third]);
  for (const { state } of [broken, silent]) expect(state.heard).toEqual([status(third)]);
});

const finished = { phase: 'lingering', saved: held.state, finishers: { [second]: 'own', [third]: 'own' } };

it.each([
  ['all have saved the same state', 'closing', finished],
  ['its own state is not saved', 'lingering', { ...finished, saved: null }],
  ['one has another state', 'lingering', { ...finished, finishers: { [second]: 'own', [third]: 'other' } }],
  ['its last status is under way', 'closing', { phase: 'closing', deadline: 101 }],
  ['it still evaluates', 'closing', { phase: 'closing', evaluations: { key: {} } }],
  ['nothing is under way', 'done', { phase: 'closing' }],
])('if %s, a peer at the end is %s', (_, phase, changes) => {
  const step = peerWith({ evaluated: held.weights, ...changes });
  closeIfDue(step);
  expect(step.state.phase).toBe(phase);
});

const siteWith = (leftOut, changes, stopped = null) => {
  const others = [second, third].map((site) => ({
    site,
    leftOut: leftOut.includes(site) ? { reason: 'spent' } : null,
  }));
  const siteTable = { others, stopped, reports: {}, spending: {} };
  return peerWith({ local: { stepsCharged: 0 }, site: { tooFewSince: null }, siteTable, ...changes });
};

it.each([
  ['both others are left out', true, [second, third], {}],
  ['both are left out while it trains', false, [second, third], { phase: 'training' }],
  ['both are left out after the last round', false, [second, third], { options: { rounds: 4 } }],
  ['a group is present', false, [second], { site: { tooFewSince: 0 }, heard: [status(third)] }],
  ['the able one is away for eight lingers', true, [second], { site: { tooFewSince: 60 } }],
  ['the able one is away for less', false, [second], { site: { tooFewSince: 61 } }],
  ['awaitSites has not passed', false, [second], { site: { tooFewSince: 0 }, options: { awaitSites: 101 } }],
  ['all are away and none has ended', false, [], { site: { tooFewSince: 0 } }],
  ['all are away and one has finished', true, [], { site: { tooFewSince: 0 }, finishers: { [second]: 'own' } }],
])('if %s, that a site stops is %s', (_, stops, leftOut, changes) => {
  const step = siteWith(leftOut, changes);
  reviseStop(step);
  expect([step.state.siteTable.stopped !== null, issued(step, 'save').length]).toEqual([stops, Number(stops)]);
  expect(areTooFewAble(step.state)).toBe(leftOut.length === 2);
});

it('a stopped site forgets its last state when enough sites return', () => {
  const step = siteWith([], { heard: [status(third, { samples: 50 })], saved: held.state, lingers: 3 }, 'too few');
  reviseStop(step);
  expect(step.state).toMatchObject({ siteTable: { stopped: null }, saved: null, lingers: 0 });
  expect(issued(step, 'save').map(({ value }) => value)).toEqual([null]);
});

it('a site counts the spending of one that is left out, and still gives it the model', () => {
  const step = siteWith([], {});
  noteSiteStatus(step, second, { leftOut: 'spent', stepsCharged: 7 });
  const others = [{ leftOut: { wantsModel: true }, isFailing: false }, { leftOut: null }];
  expect(step.state.siteTable).toMatchObject({ others, spending: { stepsCharged: 7 } });
});
