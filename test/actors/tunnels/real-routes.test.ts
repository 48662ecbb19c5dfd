/** A scenario with real routes in a run, which dials none of its addresses. */
import { expect, test } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import { toYaml } from '../../../src/scenario/write.ts';
import { runScenario, type ScenarioRun } from '../../../src/testing/run-scenario.ts';
import { training, tunnelledTraining } from '../../support/carriage/tunnelled-training.ts';

const web = { name: 'web', address: 'h2://a.example:8443/feed' };
const chat = { name: 'chat', address: 'websocket://a.example/chat', costPerMb: 5 };

const valuesOf = ({ observations }: ScenarioRun, kind: string, field: string) =>
  observations.filter((one) => one.kind === kind).map(({ data }) => data[field]);

async function load(words: object | string, isDeployed = false) {
  const text = typeof words === 'string' ? words : JSON.stringify(words);
  const loaded = await loadScenario({ file: 'hidden.yaml', text, overrides: [], systems, isDeployed });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  return loaded;
}

const censored = {
  ...tunnelledTraining([]),
  tunnels: { routes: [web, chat], policy: 'cost-aware' },
  faults: [
    { id: 'censor', at: { observe: 'round-opened', where: { round: 2 } }, partition: [{ id: 'gateway-00' }, 'rest'] },
  ],
};

test('a fault closes one real route, and the training gives the model of a direct one over the other', async () => {
  const [plain, run] = [await runScenario(training), await runScenario(censored)];
  expect(run.findings).toEqual([]);
  expect(valuesOf(run, 'tunnel-link-silent', 'route')).toEqual(['web', 'web']);
  expect(valuesOf(run, 'tunnel-moved', 'to').slice(-2)).toEqual(['chat', 'chat']);
  expect(valuesOf(run, 'round-closed', 'weights')).toEqual(valuesOf(plain, 'round-closed', 'weights'));
});

test('stand-ins follow the gateways of the file, and a resolved file gets no further ones', async () => {
  const { scenario, registry, notes } = await load(tunnelledTraining([{ name: 'relay' }, web, chat], 1));
  expect(scenario.nodes['gateway']).toEqual([0, 1, 2]);
  expect(notes.join()).toContain('gateway-01 plays the route web, gateway-02 plays the route chat');
  expect((await load(toYaml(scenario, registry))).scenario).toEqual(scenario);
  expect((await load(toYaml(scenario, registry), true)).scenario.nodes['gateway']).toEqual([0]);
});

test('a deployment has no stand-ins, even if faults and chaos name them', async () => {
  const { scenario } = await load({ ...censored, chaos: { until: '5s', atOnce: { gateway: 2 } } }, true);
  expect(scenario.nodes['gateway']).toEqual([]);
  expect(JSON.stringify(scenario.sections)).not.toContain('standIn');
});

test.each([
  [[web, { name: 'relay' }], '"relay" has no gateway, because gateway-01 plays "web"'],
  [[{ ...web, standIn: 'worker-00' }], 'worker-00, which is no gateway'],
  [[{ name: 'relay', standIn: 'gateway-00' }], 'has no real address'],
  [[{ name: 'relay', shaping: 'cover' }], 'give it one, or remove shaping'],
  [[{ ...chat, looksLike: 'chrome' }], 'websocket cannot look like chrome'],
  [
    [
      { ...web, looksLike: 'chrome' },
      { name: 'feed', address: 'sse://a.example/', looksLike: 'firefox' },
    ],
    'only one browser',
  ],
])('%j is refused alike in a run and a deployment', async (routes, words) => {
  for (const isDeployed of [false, true]) {
    await expect(load(tunnelledTraining(routes, 1), isDeployed)).rejects.toThrow(words);
  }
});

test('a run warns of an address that deploy refuses', async () => {
  const { notes } = await load(tunnelledTraining([web, { ...chat, address: 'sse://a.example:8443/' }]));
  expect(notes.join()).toContain('cannot be deployed: the route "web" has the port 8443 too');
});

test.each([
  [{ routes: [web] }, { probeEvery: 1_000_000, buffer: 1_048_576 }],
  [
    { routes: [web], probeEvery: '250ms', buffer: '256 KiB' },
    { probeEvery: 250_000, buffer: 262_144 },
  ],
  [
    { routes: [web, { name: 'names', address: 'dns://a.example/t.example' }] },
    { probeEvery: 250_000, buffer: 262_144 },
  ],
])('%j has %j', async (tunnels, options) => {
  const { scenario } = await load({ ...tunnelledTraining([]), tunnels });
  expect(scenario.sections['tunnels']).toMatchObject(options);
});

test('shaping slows a route by its delay and its rate, and the default times keep its link open', async () => {
  const secondsWith = async (shaping: string): Promise<number> => {
    const run = await runScenario({
      name: 'shaped',
      nodes: { 'tunnel-client': 1, 'tunnel-server': 1 },
      tunnels: { routes: [{ ...chat, shaping }], workload: { flows: 1, messages: 1, bytes: 8_400, every: '50ms' } },
      expect: [{ eventually: 'every tunnel delivers all its messages' }],
    });
    expect([run.findings, valuesOf(run, 'tunnel-link-silent', 'route')]).toEqual([[], []]);
    return run.observations.findLast(({ kind }) => kind === 'tunnel-read')!.at / 1e6;
  };

  const [none, cover, mimic] = [await secondsWith('none'), await secondsWith('cover'), await secondsWith('mimic')];
  expect(cover).toBeGreaterThan(none);
  expect(cover).toBeLessThan(none + 0.1);
  // The server writes when the client's message has come.
  const transferSeconds = 8_400 / 420 + 8_400 / 470;
  expect(mimic).toBeGreaterThan(transferSeconds);
  expect(mimic).toBeLessThan(transferSeconds + 5);
});

test('with default time-outs, a training ends over a route that mimics when the fast one is closed', async () => {
  const small = { model: 'bowl', dimensions: 2_000, rounds: 3 };
  const tunnels = { ...censored.tunnels, routes: [web, { ...chat, shaping: 'mimic' }] };
  const plain = await runScenario({ ...training, training: small });
  const run = await runScenario({ ...censored, training: small, tunnels });
  expect(run.findings).toEqual([]);
  expect(valuesOf(run, 'round-closed', 'weights')).toEqual(valuesOf(plain, 'round-closed', 'weights'));
});
