/** Tunnels as a carrier, in whole runs. */
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { runScenario, type ScenarioRun } from '../../../src/testing/run-scenario.ts';

const folder = fileURLToPath(new URL('../../../examples/ring', import.meta.url));

/** Each member of the ring is behind a client, and its starter is beside the server. */
const ring = (members: number, changes: object = {}): Record<string, unknown> => ({
  name: 'ring-over-tunnels',
  roles: { 'ring-starter': './ring-starter.ts', 'ring-member': './ring-member.ts' },
  nodes: { 'ring-starter': 1, 'ring-member': members, 'tunnel-client': members, 'tunnel-server': 1, gateway: 2 },
  ring: { tokens: 2, laps: 1, repeatAfter: '5s' },
  machines: [
    { 'ring-member': `0..${members - 1}`, 'tunnel-client': `0..${members - 1}` },
    { 'ring-starter': 0, 'tunnel-server': 0 },
  ],
  carry: [{ nodes: 'ring-member', over: 'tunnels' }],
  expect: [
    { always: 'a token takes each hop once' },
    { always: 'nothing goes around the carrier' },
    { eventually: 'every token came home' },
  ],
  ...changes,
});

const dataOf = ({ observations }: ScenarioRun, kind: string) =>
  observations.filter((one) => one.kind === kind).map(({ data }) => data);

test('a ring of client machines works, with more clients than sessionsMax and the ticket rate allow', async () => {
  const tunnels = { sessionsMax: 2, ticketRate: { perSecond: 1, burst: 1 } };
  const run = await runScenario(ring(4, { tunnels }), { folder });
  expect(run.findings).toEqual([]);
  expect(dataOf(run, 'tunnel-refused').filter(({ reason }) => reason !== 'clientAbsent')).toEqual([]);
  expect(dataOf(run, 'tunnel-written')).toEqual([]);
});

test.each([
  [{ 'nodes.tunnel-server': 2 }, 'tunnels carry through exactly one tunnel-server, not 2'],
  [{ 'nodes.gateway': 0 }, 'the tunnels have no route: add a gateway'],
  [{ 'nodes.tunnel-client': 513 }, 'at most 512 clients, not 513'],
])('%o is refused', async (set, words) => {
  await expect(runScenario(ring(2), { folder, set })).rejects.toThrow(words);
});

test('a training gives the same model over tunnels as directly', async () => {
  const nodes = { bootstrap: 1, aggregator: 1, client: 1, worker: 3 };
  const direct = {
    name: 'training',
    nodes,
    training: { model: 'bowl', dimensions: 20_000, rounds: 2 },
    expect: [{ eventually: 'training finished' }],
  };
  const carried = {
    ...direct,
    nodes: { ...nodes, 'tunnel-client': 3, 'tunnel-server': 1, gateway: 1 },
    tunnels: { buffer: '32 KiB' },
    machines: [
      { worker: '0..2', 'tunnel-client': '0..2' },
      { bootstrap: 0, aggregator: 0, client: 0, 'tunnel-server': 0 },
    ],
    carry: [{ nodes: 'worker', over: 'tunnels' }],
    expect: [...direct.expect, { always: 'nothing goes around the carrier' }],
  };
  const [plain, tunnelled] = [await runScenario(direct), await runScenario(carried)];
  expect(tunnelled.findings).toEqual([]);
  const modelsOf = (run: ScenarioRun) => dataOf(run, 'round-closed').map(({ weights }) => weights);
  expect(modelsOf(plain)).not.toEqual([]);
  expect(modelsOf(tunnelled)).toEqual(modelsOf(plain));
});
