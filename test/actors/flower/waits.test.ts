/** When a waiting ServerApp is surely stalled, and when its stall is the known race. */
import { expect, test } from 'vitest';
import { describeWait, findStallLimit } from '../../../src/actors/flower/waits.ts';
import { countedTwiceWords, lostReplyWords } from '../../../src/protocols/flower/known-failures.ts';

const hourUs = 3_600_000_000;
const sampling = 'flwr/serverapp/strategy/strategy_utils.py:180';
const manager = 'flwr/server/client_manager.py:126';
const script = { options: { roster: { count: 2 } } };
const pending = { messages: [{ instruction: { createdUs: 0, ttlUs: 12 * hourUs } }] };

function waiting(place: string, untilUs: number | undefined, others = {}) {
  const wait = { place, ids: [], ...(untilUs !== undefined && { untilUs }) };
  return { wait, messages: [], history: [], options: {}, nodes: [], round: { number: 1 }, ...others };
}

test.for([
  ["Flower's sampling", waiting(sampling, 1), 0],
  ['a wait without a time-out', waiting('app.py:3', undefined), 0],
  ['a script that waits beyond the end of the run', waiting(manager, 25 * hourUs, script), 0],
  ['the client manager of an app', waiting(manager, 1), hourUs],
  ['a script with its own time-out', waiting(manager, 2 * hourUs, script), undefined],
  ["a loop or a sleep of the app's own", waiting('app.py:3', 2 * hourUs), undefined],
  ['a message that will expire', waiting('app.py:3', undefined, pending), undefined],
  ['an app that runs', { wait: null }, undefined],
])('the limit of %s', ([, context, limitUs]) => {
  expect(findStallLimit(context, 24 * hourUs)).toBe(limitUs);
});

test('a stall after a restart is the known race only if the app was shown the node twice while it counted', () => {
  const nodes = ['offline', 'online'].map((status) => ({ node: 'supernode-00', status }));
  const isRace = (others) => describeWait(waiting(sampling, 1, { nodes, ...others })).includes(countedTwiceWords);
  const beforeRounds = { wasShownTwice: true, round: { number: 0 } };

  expect(isRace({ wasShownTwice: true })).toBe(true);
  expect(isRace({})).toBe(false);
  expect(isRace({ wasShownTwice: true, nodes: nodes.slice(0, 1) })).toBe(false);
  expect(isRace(beforeRounds)).toBe(false);
  expect(isRace({ ...beforeRounds, options: { baseline: { nodes: 1 } } })).toBe(true);
});

test('a stall of Flower 1.47 is the known one only if its own server awaits a reply that is lost', () => {
  const instruction = { id: 'm1', nodeId: 7, createdUs: 0, ttlUs: hourUs };
  const message = { instruction, isDelivered: true, reply: null, reports: 'nothing' };
  const working = { nodeId: 7, node: 'supernode-00', status: 'online', pulled: instruction };
  const describe = (changedMessage, changedNode, place = 'flwr/server/server.py:349') =>
    describeWait({
      wait: { place, ids: ['m1'] },
      messages: [{ ...message, ...changedMessage }],
      nodes: [{ ...working, ...changedNode }],
      history: [{ nowUs: 1 }],
    });

  expect(describe({}, { status: 'offline' })).toContain(lostReplyWords);
  expect(describe({ reply: { error: { code: 8 }, ttlUs: null } }, { pulled: null })).toContain(lostReplyWords);
  expect(describe({}, {})).not.toContain('lost');
  expect(describe({ isDelivered: false }, { pulled: null })).not.toContain('lost');
  expect(describe({ reply: { error: null, ttlUs: null } }, { status: 'offline' })).not.toContain('lost');
  expect(describe({ reports: undefined }, { status: 'offline' })).not.toContain('lost');
  expect(describe({}, { status: 'offline' }, 'app.py:3')).toMatch(/^the ServerApp.*Give send_and_receive a timeout$/u);
});
