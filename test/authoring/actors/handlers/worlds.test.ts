/** Computed timers, labels, signed kinds and a built-in protocol together, simulated and live. */
import { join } from 'node:path';
import { protocol, role } from 'orrery';
import { startNode } from 'orrery/live';
import { runScenario, scenarioOf } from 'orrery/testing';
import { expect, onTestFinished, test } from 'vitest';
import { command } from '../../../support/live/live-run.ts';
import { patiently } from '../../../support/patience.ts';
import { endOf, runInWorld } from '../../../support/simulations/run-in-world.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const scenario = join(import.meta.dirname, 'reporters.yaml');

test.each([
  ['sim', ['--twice', '--pure']],
  ['memory', []],
])('the scenario passes in the world %s, and replays', async (world, flags) => {
  const run = join(temporaryFolder(), 'run');
  const { verdict } = await command('run', scenario, '--world', world, '--out', run, '--no-report', ...flags);
  expect([verdict.findings, verdict.verdict]).toEqual([[], 'pass']);
  expect((await command('replay', run)).exitCode).toBe(0);
});

test('faults strike the node with the label, and no other', async () => {
  const { observations } = await runScenario(scenario);
  const ofKind = (kind: string) => observations.filter((observation) => observation.kind === kind);
  expect(ofKind('world-killed').map(({ node }) => node)).toEqual(['reporter-00']);
  expect(ofKind('read')[0]!.at - ofKind('label-gained').at(-1)!.at).toBeGreaterThanOrEqual(1_000_000);
});

test.each([
  { faults: [{ id: 'dies', at: '1s', kill: { reporter: 'laeder' } }] },
  { chaos: { until: '5s', atOnce: { reporter: 2 }, aim: { reporter: 'laeder' } } },
])('a misspelt label is refused: %j', async (set) => {
  await expect(runScenario(scenario, { set })).rejects.toThrow(
    /label or state.*it has .*leader.*did you mean "leader"/u,
  );
});

test('chaos aims at a label', async () => {
  const set = { faults: [], chaos: { until: '5s', atOnce: { reporter: 2 }, aim: { reporter: 'leader' } } };
  const drawn = await Promise.all([1, 2, 3, 4, 5, 6].map((seed) => scenarioOf(scenario, { seed, set })));
  expect(JSON.stringify(drawn.map((loaded) => loaded.scenario.faults))).toContain('"state":"leader"');
});

test("a live node's status has its labels", async () => {
  const labels = { leader: () => true, follower: () => false };
  const lone = role('lone', { protocol: protocol('silence', { messages: {} }), labels });
  const node = await startNode(lone, {
    id: 'lone-00',
    folder: join(temporaryFolder(), 'node'),
    control: '127.0.0.1:0',
  });
  onTestFinished(async () => void (await node.stop()));
  const status = async (): Promise<unknown> => (await fetch(`${node.control!.address}/v1/status`)).json();
  await expect.poll(status, patiently).toMatchObject({ states: ['leader', 'running'] });
});

test.each(['sim', 'memory'] as const)('a sealed message needs only its own protocol in the world %s', async (world) => {
  expect(endOf(await runInWorld(join(import.meta.dirname, 'gateway.yaml'), { world, pack: 3 }))).toBe('pass');
});
