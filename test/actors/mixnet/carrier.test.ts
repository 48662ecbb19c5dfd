/** The mixnet as a carrier, in whole runs. */
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { runScenario, type ScenarioRun } from '../../../src/testing/run-scenario.ts';

const folder = fileURLToPath(new URL('../../../examples/ring', import.meta.url));

const mixnetAlone = {
  name: 'ring-over-mixnet',
  nodes: { 'mix-directory': 1, mix: 2, 'mix-client': 3 },
  mixnet: { layers: 2, size: '256 B', sendEvery: '100ms' },
};

const ring = {
  ...mixnetAlone,
  roles: { 'ring-starter': './ring-starter.ts', 'ring-member': './ring-member.ts' },
  nodes: { ...mixnetAlone.nodes, 'ring-starter': 1, 'ring-member': 2 },
  ring: { tokens: 2, laps: 1, repeatAfter: '10s' },
  machines: [
    { 'ring-member': '0..1', 'mix-client': '0..1' },
    { 'ring-starter': 0, 'mix-client': 2 },
  ],
  carry: [{ nodes: 'ring-member', over: 'mixnet' }],
  expect: [
    { always: 'a token takes each hop once' },
    { always: 'nothing goes around the carrier' },
    { eventually: 'every token came home' },
  ],
};

const ofKind = ({ observations }: ScenarioRun, kind: string) => observations.filter((one) => one.kind === kind);

test.each(['100ms', 'off'])('a ring works with the smallest packets and sendEvery %s', async (sendEvery) => {
  const run = await runScenario(ring, { folder, set: { 'mixnet.sendEvery': sendEvery } });
  expect([run.findings, ofKind(run, 'mix-message-written')]).toEqual([[], []]);
});

test('smaller packets are refused', async () => {
  await expect(runScenario(ring, { folder, set: { 'mixnet.size': '255 B' } })).rejects.toThrow(
    'mixnet.size: is 255 B, but a mixnet that carries needs at least 256 B',
  );
});

test('a client sends at the same times with passengers as without', async () => {
  const busy = await runScenario(ring, { folder });
  const endAt = busy.observations.at(-1)!.at;
  const idle = await runScenario({
    ...mixnetAlone,
    'mix-client': { messages: 0 },
    limits: { virtualTime: `${Math.ceil(endAt / 1_000_000)}s` },
    expect: [{ sometimes: 'mix-packet-sent' }],
  });
  const packetsOf = (run: ScenarioRun) =>
    ofKind(run, 'mix-packet-sent').filter(({ node, at }) => node.startsWith('mix-client') && at < endAt);
  const seen = (run: ScenarioRun) => packetsOf(run).map(({ node, at, data }) => [node, at, data['to']]);
  expect(packetsOf(busy).filter(({ data }) => data['carries'] === 'piece').length).toBeGreaterThan(10);
  expect(seen(busy)).toEqual(seen(idle));
});

test('the owner receives its own messages alone, beside pieces and made-up messages', async () => {
  const text = 'a private word '.repeat(40);
  const operate = [
    { at: '100ms', node: 'mix-client-00', name: 'send', input: { to: 'mix-client-01', text }, expect: 'answered' },
    { node: 'mix-client-01', name: 'receive', expect: 'answered' },
    { node: 'mix-client-00', name: 'receive', input: { waitMs: 50 }, expect: { result: { messages: [] } } },
  ];
  const run = await runScenario({ ...ring, operate, 'mix-client': { messages: 1, writeEvery: '100ms' } }, { folder });
  expect([run.findings, ofKind(run, 'mix-message-written').length]).toEqual([[], 4]);
  const { id } = ofKind(run, 'mix-message-written').find(({ data }) => data['text'] === '')!.data;
  expect(run.calls).toMatchObject([{ result: { id } }, { result: { messages: [{ id }] } }, {}]);
  expect(JSON.stringify([run.calls, run.observations])).not.toContain('private word');
});

test('a training gives the same model over the mixnet as directly', async () => {
  const nodes = { bootstrap: 1, aggregator: 1, client: 1, worker: 2 };
  const direct = {
    name: 'training',
    nodes,
    training: { model: 'bowl', dimensions: 2_000, rounds: 2, quorum: '100%', roundTimeout: '20s' },
    expect: [{ eventually: 'training finished' }],
  };
  const carried = {
    ...direct,
    nodes: { ...nodes, ...mixnetAlone.nodes },
    mixnet: { ...mixnetAlone.mixnet, size: '4 KiB' },
    machines: [
      { worker: '0..1', 'mix-client': '0..1' },
      { bootstrap: 0, aggregator: 0, client: 0, 'mix-client': 2 },
    ],
    carry: [{ nodes: 'worker', over: 'mixnet' }],
    expect: [...direct.expect, { always: 'nothing goes around the carrier' }],
  };
  const [plain, mixed] = [await runScenario(direct), await runScenario(carried)];
  const modelsOf = (run: ScenarioRun) => ofKind(run, 'round-closed').map(({ data }) => data['weights']);
  expect([mixed.findings, new Set(modelsOf(plain)).size]).toEqual([[], 2]);
  expect(modelsOf(mixed)).toEqual(modelsOf(plain));
});
