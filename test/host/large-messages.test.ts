/** Large messages in the simulator and the harness. */
import { Count, protocol, replica, role, Schema } from 'orrery';
import { actorHarness, runScenario, type ScenarioRun } from 'orrery/testing';
import { expect, it } from 'vitest';
import { giver, payloads, taker } from '../support/actors/large-roles.ts';
import { lowerLimit } from '../support/lower-limit.ts';

const scenario = {
  name: 'parcels',
  nodes: { giver: 1, taker: 1 },
  limits: { virtualTime: '30s' },
  expect: [{ sometimes: 'got' }],
};
const run = (more: object = {}) => runScenario({ ...scenario, ...more }, { roles: [giver, taker] });
const dataOf = ({ observations }: ScenarioRun, wanted: string) =>
  observations.filter(({ kind }) => kind === wanted).map(({ data }) => data);
const all = Array.from({ length: 2 * payloads.length }, (_, n) => ({ n, isIntact: true }));

it('arrive intact and in order, after the time that their bytes take', async () => {
  const ended = await run({ network: { bandwidth: '8 Mbit/s' } });
  expect(dataOf(ended, 'got')).toEqual(all);
  const [first, second] = ended.observations.filter(({ kind }) => kind === 'got');
  expect(second!.at - first!.at).toBeGreaterThan(1_050_000);
});

it.each(['drop', 'tamper'])('a fault can %s one by its kind and key', async (verdict) => {
  const ended = await run({
    faults: [{ id: 'one', frame: { identity: 'giver-00#0>taker-00 Parcel n=3 /0', verdict } }],
  });
  expect(dataOf(ended, 'got').filter(({ isIntact }) => isIntact)).toEqual(all.toSpliced(3, 1));
});

it.each([
  ['messageBytesMax', 1_000_000, 'tooLarge', 2],
  ['messageItemsMax', 20_000, 'tooLarge', 2],
  ['sendQueueBytesMax', 1_000_000, 'queueFull', 7],
] as const)('past %s the sender is told, and the others arrive', async (limit, value, reason, count) => {
  lowerLimit(limit, value);
  const ended = await run();
  expect(dataOf(ended, 'refused')).toEqual(Array.from({ length: count }, () => ({ reason })));
  expect(dataOf(ended, 'got')).toHaveLength(all.length - count);
});

it.each([2_000, 70_000])('a datagram of %i bytes is refused', async (length) => {
  const shouts = protocol('shouts', {
    transport: 'datagram',
    messages: { Shout: { text: Schema.String } },
    observations: { got: { reason: Schema.String } },
  });
  const crier = role('crier', {
    protocol: shouts,
    start: (node) => node.send('crier-01', 'Shout', { text: 'x'.repeat(length) }),
    on: { sendRefused: ({ reason }, node) => node.observe('got', { reason }) },
  });
  const ended = await runScenario({ ...scenario, nodes: { crier: 2 } }, { roles: [crier] });
  expect(dataOf(ended, 'got')).toContainEqual({ reason: expect.stringMatching(/^tooLarge/u) });
});

it('the harness takes them too', () => {
  const actor = actorHarness(taker);
  const observed = payloads.flatMap(
    (make, n) => actor.hear('giver-00', { kind: 'Parcel', n, label: '', payload: make() }).observed,
  );
  expect(observed.map(({ data }) => data)).toEqual(all.slice(0, payloads.length));
});

it('replicas take a request that outlasts their election time-out, and a late one gets the large state', async () => {
  const notes = protocol('notes', {
    messages: { Note: { text: Schema.String } },
    observations: { got: { length: Count } },
  });
  const board = replica('board', {
    protocol: notes,
    schema: { texts: Schema.Array(Schema.String) },
    state: { texts: [] },
    apply: { Note: ({ text }, { texts }) => ({ texts: [...texts, text] }) },
    answer: { Note: ({ text }, { observe }) => observe('got', { length: text.length }) },
  });
  const lengths = [1_200_000, ...Array.from({ length: 70 }, () => 1_100)];
  const writer = role('writer', {
    protocol: notes,
    start: (node) => node.after('3s', 'write'),
    timers: {
      write: (node) => lengths.forEach((length) => node.send('board-00', 'Note', { text: 'x'.repeat(length) })),
    },
  });
  const cluster = {
    nodes: { board: 3, writer: 1 },
    network: { bandwidth: '8 Mbit/s' },
    raft: { electionTimeout: '800ms', heartbeatEvery: '200ms' },
    faults: [{ id: 'late', at: '500ms', kill: { id: 'board-02' }, restart: '15s' }],
  };
  const ended = await runScenario({ ...scenario, ...cluster }, { roles: [board, writer] });
  expect(ended.findings).toEqual([]);
  expect(dataOf(ended, 'got')).toEqual(lengths.map((length) => ({ length })));
  expect(dataOf(ended, 'checkpoint-installed')).toHaveLength(1);
});
