/** The mesh as a route of the transport manager, in whole runs. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { runScenario, type ScenarioRun } from '../../../src/testing/run-scenario.ts';

const routes = [
  { name: 'uplink', watts: 1 },
  { name: 'mesh', watts: 0.1, needsInternet: false },
];
const radio = { latency: '25ms', loss: '2%', bandwidth: '1Mbit/s' };

const scenario = (tunnels: object, changes: object = {}): Record<string, unknown> => ({
  name: 'mesh-route',
  nodes: { 'tunnel-client': 1, 'tunnel-server': 1, gateway: 2, phone: 3 },
  machines: [
    { 'tunnel-client': 0, phone: 0 },
    { 'tunnel-server': 0, gateway: 1, phone: 2 },
  ],
  carry: [{ nodes: { id: 'gateway-01' }, over: 'mesh' }],
  mesh: { neighbours: 'line' },
  network: { latency: '10ms' },
  radio,
  tunnels: { routes, workload: { flows: 1, messages: 24, every: '500ms' }, ...tunnels },
  limits: { virtualTime: '2m' },
  expect: [
    { always: 'a tunnel loses, doubles and reorders nothing' },
    { always: 'no session of a tunnel ends' },
    { eventually: 'every tunnel delivers all its messages' },
  ],
  ...changes,
});

const seen = ({ observations }: ScenarioRun, kind: string) => observations.filter((one) => one.kind === kind);
const routesOf = (run: ScenarioRun) => seen(run, 'tunnel-moved').map(({ data }) => data['to']);

test('a session moves to the mesh and back, as quickly as between fast routes, with nothing lost or doubled', async () => {
  const faults = [{ id: 'outage', at: '4s', gate: { from: { id: 'gateway-00' }, to: 'all' }, for: '4s' }];
  const run = await runScenario(scenario({ policy: 'performance-first' }, { faults }));
  expect(run.findings).toEqual([]);
  expect(routesOf(run)).toEqual(['uplink', 'mesh', 'uplink']);
  expect(seen(run, 'tunnel-moved')[1]!.at).toBeLessThan(4_500_000);
  expect(seen(run, 'tunnel-read')).toHaveLength(2 * 25);
});

test('offline-first takes the mesh, and full buffers do not make it seem silent', async () => {
  const workload = { flows: 2, messages: 3, every: '100ms', bytes: 16_384 };
  const faults = [{ id: 'offline', at: '0s', partition: [{ id: 'gateway-00' }, 'rest'] }];
  const run = await runScenario(scenario({ policy: 'offline-first', workload }, { faults }));
  expect(run.findings).toEqual([]);
  expect(routesOf(run)).toEqual(['mesh']);
  expect(seen(run, 'tunnel-link-silent')).toEqual([]);
});

test('offline-first leaves a working uplink for the mesh', async () => {
  const run = await runScenario(scenario({ policy: 'offline-first', workload: { flows: 1, messages: 12 } }));
  expect([run.findings, routesOf(run)]).toEqual([[], ['uplink', 'mesh']]);
});

const batteries = {
  'radio.battery': { radio: { ...radio, battery: { least: 100, most: 100, idle: 2 } } },
  devices: { devices: [{ nodes: { id: 'phone-00' }, battery: 100, charge: '100%', plugged: false, idle: 2 }] },
};

test.each(Object.entries(batteries))(
  'battery-aware follows the battery of %s, and has no other',
  async (key, words) => {
    const run = await runScenario(scenario({ policy: 'battery-aware', lowBattery: '90%' }, words));
    expect([run.findings, routesOf(run)]).toEqual([[], ['uplink', 'mesh']]);
    expect(seen(run, 'tunnel-moved')[1]!.data['battery']).toBeCloseTo(0.885, 1.5);
    await expect(runScenario(scenario({ battery: { joules: 9 } }, words))).rejects.toThrow(
      `tunnels.battery: ${key} gives the machine of tunnel-client-00 a battery`,
    );
  },
);

test('the text that goes on over the mesh is that of a direct run without faults', async () => {
  const shipped = fileURLToPath(new URL('../../../scenarios/inference-without-internet.yaml', import.meta.url));
  const { chaos: _, ...words } = parse(readFileSync(shipped, 'utf8')) as Record<string, unknown>;
  const carried = await runScenario(words);
  const direct = await runScenario({
    name: 'direct',
    nodes: { 'inference-client': 1, 'layer-server': 2 },
    inference: words['inference'],
    placement: words['placement'],
    expect: [{ eventually: 'every request for tokens is completed' }],
  });
  const textOf = (run: ScenarioRun) => seen(run, 'inference-text').flatMap(({ data }) => data['texts']);
  expect(carried.findings).toEqual([]);
  expect(textOf(direct)).toHaveLength(12);
  expect(textOf(carried)).toEqual(textOf(direct));
  const [tokens, toMesh] = [seen(carried, 'inference-token'), seen(carried, 'tunnel-moved').at(-1)!];
  expect([tokens[0]!.at < toMesh.at, toMesh.data['to'], toMesh.at < tokens.at(-1)!.at]).toEqual([true, 'mesh', true]);
});
