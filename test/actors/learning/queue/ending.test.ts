/** When a training among peers ends, how its results are fetched, and how the committee is asked. */
import { expect, it, vi } from 'vitest';
import { committeePart } from '../../../../src/actors/learning/queue/committee.ts';
import { deliveryPart } from '../../../../src/actors/learning/queue/delivery.ts';
import { operationsPart } from '../../../../src/actors/learning/queue/operations.ts';
import { awaitPeers, ownResultOf } from '../../../../src/actors/learning/queue/peer-results.ts';
import { stepOver } from '../../../support/recorded-steps.ts';

const peers = [0, 1, 2, 3].map((index) => `swarm-peer-0${index}`);
const result = { how: 'finished', files: [] };
const trainings = ['finished', 'finished', 'running'].map((state, at) => {
  return { number: at + 1, id: `id ${at + 1}`, state, scenario: `file ${at + 1}`, summary: null };
});

function stewardWith(changes) {
  const roster = { roles: { 'swarm-peer': { takesWork: true } }, nodes: peers.map((id) => ({ id, publicKey: 'key' })) };
  const config = { node: peers[0], registrar: peers[0] };
  const state = {
    roster,
    config,
    list: { trainings },
    contacts: [],
    listChanges: [],
    attendees: {},
    declines: [],
    ...changes,
  };
  return Object.assign(stepOver(state, 100), {
    isRegistrar: true,
    order: vi.fn<() => void>(),
    declineWith: vi.fn<() => void>(),
    awaits: () => false,
    retryAt: () => 200,
    isDueElseWake: (dueUs) => dueUs <= 100,
  });
}

it.each([
  ['all have reported', true, 4, {}],
  ['half have reported, and the time of the others is up', true, 2, { endAt: 100 }],
  ['half have reported, and the others have time left', false, 2, { endAt: 101 }],
  ['half have just reported', false, 2, {}],
  ['fewer than half have reported', false, 1, { endAt: 100 }],
  ['the others have declined', true, 1, { decliners: peers.slice(1) }],
  ['one has reported after a stop', true, 1, { state: 'stopping' }],
  ['none has reported after a stop', false, 0, { state: 'stopping' }],
])('if %s, that a training among peers ends is %s', (_, ends, count, { endAt, decliners = [], state }) => {
  const attendees = Object.fromEntries(peers.map((peer, at) => [peer, { number: at < count ? 3 : 2, result }]));
  const step = stewardWith({ attendees, turn: { endAt }, declines: decliners.map((node) => ({ node, number: 3 })) });
  expect(awaitPeers(step, { number: 3, state })).toEqual(ends ? { result } : undefined);
});

it('a result belongs only to its own training', () => {
  const step = stewardWith({ ownResult: { id: 'id 2', result } });
  expect(trainings.map((training) => ownResultOf(step, training))).toEqual([undefined, result, undefined]);
});

it('results are fetched newest first, a failed one waits for the next pass, and inputs in use are kept', () => {
  const step = stewardWith({ turn: { number: 3, phase: 'playing' }, delivery: { turn: 1, untried: [], failed: [] } });
  for (const number of [2, 1]) {
    deliveryPart.advance(step);
    deliveryPart.callbacks.delivered(step, number === 1, trainings[number - 1]);
  }
  deliveryPart.advance(step);
  expect(step.order.mock.calls.map(([, { kept, training }]) => kept ?? training.number)).toEqual([['file 3'], 2, 1]);
  expect(step.state.delivery).toMatchObject({ untried: [2], failed: [], failedPasses: 1, dueAt: 200 });
});

it.each([
  [3, 'needsForce'],
  [4, 'noSuchTraining'],
])('the stop of training %i among peers is declined with %s', (number, reason) => {
  const step = stewardWith({});
  operationsPart.operations['training.stop'](step, { number }, 'call');
  expect(step.declineWith.mock.calls).toMatchObject([['call', { reason }]]);
});

it('a check of the committee counts only answers to itself, and waits for the rest', () => {
  const step = stewardWith({ committeeCheck: { deadline: 101, unanswered: 3, views: [] } });
  const view = { commitIndex: 1, configurations: [] };
  committeePart.callbacks.takeView(step, { peer: 'late', body: view }, 50);
  committeePart.callbacks.takeView(step, { peer: 'idle', body: null }, 101);
  committeePart.callbacks.takeView(step, { peer: 'voter', body: view }, 101);
  committeePart.advance(step);
  expect(step.state.committeeCheck).toEqual({ deadline: 101, unanswered: 1, views: [['voter', view]] });
});
