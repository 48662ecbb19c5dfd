/** Which time-outs follow from the network, and what a file is told whose own do not suit it. */
import { expect, test } from 'vitest';
import { withoutDefaults } from '../../../src/analysis/shrink/tell.ts';
import { parseRoute } from '../../../src/authoring/protocols/roster/route.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { gunzipData } from '../../../src/platform/gunzip.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import type { CarrierNote } from '../../../src/scenario/machines/carrier-timeouts.ts';
import { loadRoute, routeOf } from '../../../src/scenario/machines/route-scenario.ts';
import { prepareSections } from '../../../src/scenario/prepare.ts';
import { systemsOnDemand } from '../../../src/scenario/systems-on-demand.ts';
import { toYaml } from '../../../src/scenario/write.ts';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { scenarioOfWay } from './ways.ts';

const textOf = (carrier: 'none' | 'tunnels'): string =>
  JSON.stringify(scenarioOfWay('rounds without sites', carrier, {}));
const slow = 'network.bandwidth=100kbit/s';

async function prepare(overrides: string[], text = textOf('none'), isDeployed = false) {
  const loaded = await loadScenario({ file: 'way.yaml', text, overrides, systems: systemsOnDemand, isDeployed });
  if (loaded.kind === 'refused') throw new Error(loaded.problems[0]!.message);

  const notes: CarrierNote[] = [];
  const supplies = {
    files: new Map(),
    gunzip: gunzipData,
    onCarrierNote: (note: CarrierNote) => void notes.push(note),
  };
  const { training } = prepareSections(loaded.scenario, loaded.registry, supplies, new BlobStore(sha256Node));
  return { loaded, training: training!, notes, warnings: notes.filter(({ path }) => path !== undefined) };
}

test('a usual network changes no default, and a slow one does', async () => {
  expect(await prepare([])).toMatchObject({ training: { roundTimeout: 4_000_000 }, notes: [] });

  // Four models and an update of 100 kB each take 40 s. Heartbeats overtake them.
  const { training, warnings } = await prepare([slow]);
  expect(training['roundTimeout']).toBeGreaterThan(40_000_000);
  expect(training['deviationMin']).toBe(250_000);
  expect(warnings).toEqual([]);
});

test('a deployed node allows for a slow line, unless its file says otherwise', async () => {
  const graceWith = async (...set: string[]) => (await prepare(set, textOf('none'), true)).training['roundGraceUs'];
  expect(await graceWith()).toBeGreaterThan(40_000_000);
  for (const set of ['network.assumeSlow=false', 'training.roundTimeout=4s']) {
    expect(await graceWith(set), set).toBeUndefined();
  }
});

test('a stated roundTimeout keeps no other time-out from growing', async () => {
  const { resendAfter } = (await prepare([slow])).training;
  expect(resendAfter).toBeGreaterThan(40_000_000);
  expect((await prepare([slow, 'training.roundTimeout=5m'])).training['resendAfter']).toBe(resendAfter);
});

test('a short time-out that the file states stays, and is named', async () => {
  const { training, warnings } = await prepare([slow, 'training.roundTimeout=4s']);
  expect(training['roundTimeout']).toBe(4_000_000);
  const message = expect.stringMatching(/allows 4s, but .* need at least 40\.\ds.* or use the default,/u);
  expect(warnings).toContainEqual({ path: ['training', 'roundTimeout'], message });
});

test.for(['none', 'tunnels'] as const)(
  "a run's own file and a shrunk one mean the same, carrier %s",
  async (carrier) => {
    const { loaded, training } = await prepare(
      [slow, 'training.joinTimeout=10s', 'network.assumeSlow=true'],
      textOf(carrier),
    );
    const { scenario, registry } = loaded;
    for (const text of [toYaml(scenario, registry), JSON.stringify(withoutDefaults(scenario, registry))]) {
      const again = await prepare([], text);
      expect(again.training).toEqual(training);
      expect(again.loaded.scenario.sections).toEqual(scenario.sections);
    }
  },
);

test("an invited site's tunnel has the defaults of its network", async () => {
  const { loaded } = await prepare([], textOf('tunnels'), true);
  const machine = { node: 'worker-00', mate: 'tunnel-client-00', registrar: 'client-00', source: 'route' };
  const route = routeOf(loaded, new Map())!;
  // A site with Orrery 0.5.0 takes its defaults from this mark.
  expect(route.draws).toBe(7);

  for (const draws of [undefined, 5, 7]) {
    const stored = parseRoute(JSON.stringify({ ...route, draws }));
    const ofSite = 'route' in stored && (await loadRoute(stored.route, { ...machine, folder: temporaryFolder() }));
    expect(ofSite).toMatchObject({ scenario: { sections: { tunnels: { giveUpAfter: 30_000_000 } } } });
  }
});

test('routes that never answer delay the next one by dialNextAfter only', async () => {
  const link = { from: { ids: ['gateway-00', 'gateway-01'] }, to: 'all', messages: ['Open'], hold: true };
  const { observations } = await runScenario({
    name: 'held',
    nodes: { 'tunnel-client': 1, 'tunnel-server': 1, gateway: 3 },
    tunnels: { workload: { flows: 1, messages: 1 } },
    faults: [{ id: 'held', at: '0s', for: '1m', link }],
    expect: [{ sometimes: 'tunnel-workload-done' }],
  });
  const ready = observations.find(({ kind }) => kind === 'tunnel-link-ready')!;
  expect(ready.at).toBeGreaterThan(3_000_000);
  expect(ready.at).toBeLessThan(5_000_000);
});
