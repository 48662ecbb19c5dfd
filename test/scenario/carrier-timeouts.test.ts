/** Default time-outs follow from the carrier, stated ones stay, and `run` and `deploy` name those that cannot work. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { resolveSubmission } from '../../src/apps/learning/simulated-queue/submissions.ts';
import { valueAtPath } from '../../src/authoring/protocols/sections/idle-keys.ts';
import { BlobStore } from '../../src/kernel/storage/blobs.ts';
import { gunzipData } from '../../src/platform/gunzip.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { fitTimeouts } from '../../src/scenario/machines/carrier-timeouts.ts';
import { prepareSections } from '../../src/scenario/prepare.ts';
import { toYaml } from '../../src/scenario/write.ts';
import { prepareRuns, scenarioOf, type ScenarioSource } from '../../src/testing/run-scenario.ts';
import { features, type Combination, type SystemName } from '../../tools/reference/features.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { plain, scenarioFor } from './pairs/scenario.ts';

const carried = (system: SystemName, carrier: Combination['carrier'] = 'mixnet') =>
  scenarioFor({ ...plain(system), carrier });

async function prepared(source: ScenarioSource, set: Record<string, unknown> = {}) {
  const loaded = await scenarioOf(source, { set });
  const warned: string[] = [];
  const sections = prepareSections(
    loaded.scenario,
    loaded.registry,
    {
      files: await prepareRuns(loaded),
      gunzip: gunzipData,
      onCarrierNote: ({ path }) => path && warned.push(path.join('.')),
    },
    new BlobStore(sha256Node),
  );
  return { ...loaded, sections, warned, at: (path: string) => valueAtPath(sections, path) as number };
}

const waits = [
  ['rounds with masks', 'training.secureAggregation.stepTimeout', '1s', 1_000_000],
  ['asynchronous', 'asynchronous.patience', '1s', 1_000_000],
  ['swarm', 'swarm.stateTimeout', '1s', 1_000_000],
  ['gossip averaging', 'gossip-averaging.wait', '1s', 1_000_000],
  ['training on the chain', 'chainTraining.roundTimeout', '1s', 1_000_000],
  ["peers' training", 'peerWork.timeoutSeconds', 3, 3],
] as const;

test.for(waits)('%s: %s grows as the carrier slows, unless it is stated', async ([system, path, written, value]) => {
  const usual = await prepared(carried(system));
  const slow = await prepared(carried(system), { 'mixnet.sendEvery': '2s' });
  expect(slow.at(path)).toBeGreaterThan(3 * usual.at(path));
  expect([...usual.warned, ...slow.warned]).toEqual([]);

  const stated = await prepared(carried(system), { [path]: written });
  expect(stated.at(path)).toBe(value);
  expect(stated.warned).toEqual([path]);
});

// The private systems have the sections of the plain ones.
const plainSystems = features.system.filter((system) => !system.startsWith('private'));

test.for(plainSystems)('%s: each declared time-out is a key of its section', async (system) => {
  const { registry, sections, at } = await prepared(scenarioFor(plain(system)));
  for (const section of Object.keys(sections)) {
    for (const { key, preparedKey = key, defaultSeconds } of registry.sections.get(section)!.timeouts ?? []) {
      if (key.startsWith('secureAggregation') && system !== 'rounds with masks') continue;
      expect(at(`${section}.${preparedKey}`) ?? defaultSeconds, `${section}.${key}`).toBeTypeOf('number');
    }
  }
});

test('a stated time-out is refused although the first aggregator reaches its workers without the carrier', async () => {
  const scenario = {
    name: 'split',
    nodes: { bootstrap: 1, aggregator: 2, client: 1, worker: 1, 'mix-directory': 1, mix: 3, 'mix-client': 2 },
    training: { dataset: 'digits', model: 'mlp', roundTimeout: '1s' },
    machines: [
      { aggregator: 0, worker: 0, 'mix-client': 0 },
      { aggregator: 1, bootstrap: 0, client: 0, 'mix-client': 1 },
    ],
    carry: [{ nodes: 'worker', over: 'mixnet' }],
    expect: [{ eventually: 'training finished' }],
  };
  await expect(prepared(scenario)).rejects.toThrow(/allows 1s, but .* over mixnet/u);
});

test('a round grows with the model, and what is off or not carried stays', async () => {
  const set = { 'training.dimensions': 100_000, 'training.joinTimeout': 'off' };
  const { at } = await prepared(carried('rounds with a committee'), set);
  // A model and an update of 400 kB each take 179 s at 4,470 bytes a second.
  expect(at('training.roundTimeout')).toBeGreaterThan(2 * 179_000_000);
  expect(at('training.joinTimeout')).toBeNull();
  expect(at('committee.electionTimeout')).toBe(800_000);
});

test('tunnels whose only route crosses the mesh are as slow as that', async () => {
  const set = { 'training.dimensions': 20_000 };
  const words = carried('rounds', 'tunnels');
  const machines = [...(words['machines'] as string[][]), ['gateway-00']];
  const nested = await prepared(words, {
    ...set,
    'nodes.phone': machines.length,
    'mesh.neighbours': 'all',
    machines: machines.map((machine, index) => [...machine, `phone-0${index}`]),
    carry: [...(words['carry'] as object[]), { nodes: 'gateway', over: 'mesh' }],
  });
  const [tunnels, mesh] = [await prepared(words, set), await prepared(carried('rounds', 'mesh'), set)];
  expect(mesh.at('training.roundTimeout')).toBeGreaterThan(tunnels.at('training.roundTimeout'));
  expect(nested.at('training.roundTimeout')).toBeGreaterThan(mesh.at('training.roundTimeout'));
});

test("a run's own file and a deployment's summary give the same time-outs; an earlier run's file keeps its own", async () => {
  const { scenario, registry, sections } = await prepared(carried('swarm'), { 'swarm.groupWait': '5s' });
  const text = toYaml(scenario, registry);
  expect((await prepared(text)).sections).toEqual(sections);
  expect(fitTimeouts(scenario, registry, sections).sections).toEqual(sections);

  const earlier = await prepared(text, { carry: [{ nodes: 'swarm-peer', over: 'mixnet' }] });
  expect(earlier.at('swarm.allReduce.slackUs')).toBe(2_000_000);
});

test('a submitted training keeps the time-outs that it states, and not those of the first one', async () => {
  const set = { invite: ['worker'], 'training.joinTimeout': '1m' };
  const { scenario, registry } = await scenarioOf(carried('rounds', 'tunnels'), { set });
  const text = '{ name: second, training: { model: bowl, roundTimeout: 2s } }';
  expect(resolveSubmission({ scenario: text }, scenario, registry)).toMatchObject({
    carry: [{ keepTimeouts: ['training.roundTimeout'] }],
  });
});

test('keepTimeouts takes only time-outs of the scenario', async () => {
  const set = { 'carry.0.keepTimeouts': ['swarm.slak'] };
  await expect(scenarioOf(carried('swarm'), { set })).rejects.toThrow(/unknown time-out "swarm.slak".*swarm\.slack/su);
});

test.for([
  ['swarm', 'swarm.slack=1s', true, /swarm\.slack.* allows 1\.1s, but the parts of a model.* raise swarm\.slack to/u],
  ['rounds', 'training.roundTimeout=2s', true, /training\.roundTimeout.* allows 2s, but a model of 2,400 bytes/u],
  ['gossip averaging', 'gossip-averaging.wait=1s', false, /warning: .*gossip-averaging\.wait.* allows 1s, but models/u],
  ['gossip averaging', 'seed=2', false, /Defaults raised for mixnet: gossip-averaging\.wait [\d.]+s\./u],
] as const)('run and deploy say the same of %s with %s', async ([system, set, isRefused, words]) => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'package.json'), '{}');
  writeFileSync(join(folder, 'pair.yaml'), JSON.stringify(carried(system)));
  for (const verb of ['run --no-report', 'deploy --target systemd --out net']) {
    const { exitCode, stderr } = await orreryHere([...verb.split(' '), 'pair.yaml', '--set', set], { folder });
    expect(stderr).toMatch(words);
    expect(exitCode, stderr).toBe(isRefused ? 2 : 0);
  }
});
