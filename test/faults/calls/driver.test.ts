/** Written calls: their moments, their ends, and the verdicts that follow. */
import { always, role, Schema } from 'orrery';
import { runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { withoutSecrets } from '../../../src/faults/calls/plan.ts';
import { endsOf, get, put, run } from './scenarios.ts';
import { parts, store } from './store.ts';

test('a line without a moment follows the one above, and the run ends 5 s after the last', async () => {
  const ran = await run({ operate: [put, { ...get, node: { store: 'all' }, expect: { result: 'x' } }] });
  expect(ran.verdict).toBe('pass');
  expect(ran.calls.map(({ call }) => call)).toEqual(['call-1', 'call-2', 'call-2.store-01', 'call-2.store-02']);
  expect(ran.calls[1]!.calledAt).toBe(ran.calls[0]!.endedAt! + 1_000);
  expect(ran.execution.virtualUs).toBe(Math.max(...ran.calls.map(({ endedAt }) => endedAt!)) + 5_000_000);
});

test.each([
  [{ faults: [{ id: 'late', at: '30s', kill: { store: 1 }, restart: '10s' }] }, 45],
  [{ limits: { virtualTime: '20s' } }, 20],
  [{ limits: { virtualTime: '20s', afterCalls: '2s' } }, 3],
])('with %j the run lasts %i s', async (words, seconds) => {
  expect((await run({ operate: [put], ...words })).execution.virtualUs / 1e6).toBeCloseTo(seconds, 1);
});

test.each([
  [{ expect: { result: 'y' } }, 'fail', 'get was answered with "x", and had to be answered with "y"'],
  [{ expect: 'declined' }, 'fail', 'had to be declined'],
  [{ input: {}, expect: { declined: 'tooLarge' } }, 'fail', '"key" is missing'],
  [{ at: { observe: 'stored', where: { key: 'b' } } }, 'vacuous', 'never made'],
  [{ at: '9s', node: 'store-01', expect: 'answered' }, 'stalled', 'still open'],
])('a read with %j is %s', async (line, verdict, words) => {
  const ran = await run({ operate: [put, { ...get, ...line }], limits: { virtualTime: '9s' } });
  expect(ran.findings).toMatchObject([{ class: verdict, message: expect.stringContaining(words) }]);
});

test('a time-out and a death leave a call open, and a dead node declines', async () => {
  const far = { ...get, node: 'store-01' };
  const ran = await run({
    operate: [{ ...far, timeout: '1us' }, { ...far, id: 'fatal' }, far, get],
    faults: [
      { id: 'kill', at: { observe: 'world-operation-called', where: { call: 'fatal' } }, kill: { id: 'store-01' } },
    ],
    expect: [{ always: { 'calls-open': '== 2' } }],
  });
  expect([ran.verdict, ...endsOf(ran)]).toEqual(['pass', 'timedOut', 'nodeStopped', 'nodeDown', null]);
  expect(ran.measures).toMatchObject({
    'calls-answered': 1,
    'calls-declined': 1,
    'call-latency': (ran.calls[3]!.endedAt! - ran.calls[3]!.calledAt) / 1_000,
  });
});

const hasty = role('store', {
  ...parts,
  on: { Done: ({ call }, node) => node.answer(call, true) },
  serve: {
    put({ key }, node) {
      node.answer(node.call, null);
      node.observe('stored', { key });
    },
    get: (_input, node) => node.abandon(node.call),
    cas: (_input, node) => node.send('store-01', 'Done', { call: node.call, result: true }),
  },
});

test('a fault at an answer strikes before the next command, and only the called node can answer', async () => {
  const at = { observe: 'world-operation-ended', where: { outcome: 'answered' } };
  const cas = { name: 'cas', input: { key: 'a', from: null, to: 'x' } };
  const ran = await run({ operate: [get, cas, put], faults: [{ id: 'cut', at, powerOff: { id: 'store-00' } }] }, hasty);
  expect([ran.verdict, ...endsOf(ran)]).toEqual(['pass', 'abandoned', 'timedOut', null]);
  expect(ran.observations.map(({ kind }) => kind)).not.toContain('stored');
});

test.each([{ operate: [get] }, { workload: { calls: 3, mix: { get: 1 } } }])(
  '%j without an answer is vacuous',
  async (words) => {
    expect((await run(words, hasty)).findings).toMatchObject([
      { class: 'vacuous', message: expect.stringContaining('abandoned') },
    ]);
  },
);

test('a value of 1 MiB comes back, and an oversized one is declined by its field', async () => {
  const sized = (size: string) => ({ key: 'a', value: { $repeat: 'xy', size } });
  const ran = await run({
    nodes: { store: 1 },
    operate: [
      { ...put, input: sized('1 MiB') },
      { ...put, input: sized('17 MiB'), expect: { declined: 'tooLarge: the field "value"' } },
      { name: 'toString', expect: { declined: 'unknownOperation' } },
      { ...get, expect: { result: sized('1 MiB').value } },
    ],
  });
  expect(ran.findings).toEqual([]);
  expect(ran.calls[3]!.result).toHaveLength(1_048_576);
});

test('a property gets each answered call with its input and result', async () => {
  const property = always('reads find something', {
    operations: parts.operations,
    answered: { get: ({ input, result }) => input.key.startsWith('b') || result !== null },
  });
  const verdictOf = async (...operate: object[]) =>
    (await run({ operate }, { ...store, invariants: [property] })).verdict;
  expect([await verdictOf(put, get), await verdictOf({ ...get, input: { key: 'b' } }), await verdictOf(get)]).toEqual([
    'pass',
    'pass',
    'fail',
  ]);
});

test('a private text passes between peers, and is in no observation and no header', async () => {
  const start = { at: '3s', name: 'chat.start', input: { peers: ['peer-01'] } };
  const chatting = (...lines: object[]) =>
    runScenario({ name: 'chat', nodes: { peer: 2 }, operate: [start, ...lines] });
  const started = await chatting();
  expect(started.findings).toEqual([]);
  const { chat } = started.calls[0]!.result as { chat: string };
  const send = { name: 'chat.send', input: { chat, text: 'meet at dawn' } };
  const receive = { at: '6s', node: 'peer-01', name: 'chat.receive' };
  const seen = (await chatting(send, receive)).calls[2]!.result as { messages: object[] };
  const reading = (text: string) =>
    chatting(send, { ...receive, expect: { result: { ...seen, messages: [{ ...seen.messages[0], text }] } } });
  const { verdict, observations, scenario, registry } = await reading('meet at dawn');
  expect([verdict, (await reading('meet at dusk')).verdict]).toEqual(['pass', 'fail']);
  expect(seen.messages).toMatchObject([{ text: { private: expect.any(String) } }]);
  expect(JSON.stringify([observations, withoutSecrets(scenario.calls!, [...registry.roles.values()])])).not.toContain(
    'dawn',
  );
});

test("a tunnel's server takes its keys as private fields", async () => {
  const secret = { $repeat: { $bytes: '07' }, size: 32 };
  const serve = { name: 'tunnel-serve', node: 'tunnel-server', input: { secret, ticketSecret: secret, clients: [] } };
  const ran = await runScenario({
    name: 'keys',
    nodes: { 'tunnel-server': 1, 'tunnel-client': 1, gateway: 1 },
    tunnels: { owner: 'operations' },
    operate: [serve, serve],
    limits: { virtualTime: '2s' },
  });
  expect(endsOf(ran)).toEqual([null, 'alreadyStarted']);
  expect(ran.calls[0]!.input['secret']).toEqual({ private: expect.any(String) });
});

const late = role('store', {
  protocol: parts.protocol,
  state: { isReady: false },
  labels: { ready: ({ isReady }) => isReady },
  operations: { ask: { input: {}, result: Schema.BigInt } },
  start: (node) => node.after('3s', 'wake'),
  timers: { wake: (node) => node.set({ isReady: true }) },
  serve: { ask: (_input, node) => node.answer(node.call, 5n) },
});
const ask = { name: 'ask', node: { store: 'ready' }, expect: { result: '5n' } };

test('a call waits for a node with its label', async () => {
  const { verdict, calls } = await run({ nodes: { store: 1 }, operate: [ask, ask] }, late);
  expect([verdict, ...calls.map(({ calledAt }) => Math.floor(calledAt / 1e6))]).toEqual(['pass', 3, 3]);
});

test('a call that finds no node says so, and the run does not await those after it', async () => {
  const { findings, execution } = await run({ operate: [{ ...ask, timeout: '1s' }, ask, ask] }, late);
  const reasons = ['{ store: ready } matched no node', 'follows call-1', 'follows call-2'];
  expect(findings.map(({ message }) => message)).toEqual(reasons.map((words) => expect.stringContaining(words)));
  expect(execution.virtualUs).toBeLessThanOrEqual(7_000_000);
});

test('an expected BigInt that YAML has rounded is refused with the remedy', async () => {
  await expect(run({ operate: [{ ...ask, expect: { result: 2 ** 53 } }] }, late)).rejects.toThrow('digits in quotes');
});
