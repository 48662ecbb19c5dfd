/** `always: linearizable` in scenarios, and its timeline in what the verbs print. */
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineRole, satisfied, type Property } from 'orrery';
import { expect, test } from 'vitest';
import { runScenario, scenarioOf } from '../../src/testing/run-scenario.ts';
import { store } from '../checker/actors/mirrored-store.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const source = join(import.meta.dirname, '../checker/actors');

const scenario = {
  name: 'mirror',
  roles: { store: './mirrored-store.ts' },
  nodes: { store: 2 },
  network: { latency: '200ms' },
  disk: { save: '100ms' },
  store: { bug: 'reads a copy' },
  operate: [
    { id: 'write', at: '1s', node: 'store-00', name: 'put', input: { key: 'a', value: '<img>' } },
    { id: 'read', at: '1150ms', node: 'store-01', name: 'get', input: { key: 'a' } },
  ],
  expect: [{ always: 'linearizable' }],
};

test.each([
  ['none', 'pass'],
  ['abandons', 'pass'],
  ['answers early', 'fail'],
  ['declines late', 'fail'],
])('under a workload and power cuts, the bug "%s" gives %s', async (bug, verdict) => {
  const workload = { nodes: { id: 'store-00' }, clients: 4, calls: 150, every: '200ms', from: '1s', timeout: '300ms' };
  const faults = [2, 3, 4, 5, 6].map((second) => ({
    id: `cut-${second}`,
    at: `${second}s`,
    powerOff: { id: 'store-00' },
    restart: '50ms',
  }));
  const run = await runScenario({ ...scenario, store: { bug }, operate: [], workload, faults }, { folder: source });
  expect(run.verdict).toBe(verdict);
});

test.each([
  [{ linearizable: 'key-value', expect: [] }, 'fail'],
  [{ expect: [{ breaks: 'linearizable' }] }, 'pass'],
  [{ store: { bug: 'none' }, operate: scenario.operate.slice(1) }, 'vacuous'],
  [{ linearizable: 'key-value', expect: [], store: { bug: 'none' }, operate: scenario.operate.slice(1) }, 'vacuous'],
])('%j gives %s', async (changes, verdict) => {
  expect((await runScenario({ ...scenario, ...changes }, { folder: source })).verdict).toBe(verdict);
});

test.each([
  ['queue', 'register, key-value, or a file'],
  ['./explored.ts', 'exports no sequential model'],
  ['./absent.ts', 'does not exist'],
  [{ write: 'store' }, 'linearizable: `write` names "store"'],
])('linearizable: %j is refused before the run', async (linearizable, message) => {
  await expect(scenarioOf({ ...scenario, linearizable }, { folder: source })).rejects.toThrow(message);
});

test("a user's property of that name goes first", async () => {
  const own: Property = {
    name: 'linearizable',
    kind: 'always',
    watches: ['world-operation-ended'],
    start: () => null,
    observe: () => satisfied,
  };
  const both = { ...scenario, expect: [{ always: 'linearizable' }, { always: 'built-in-linearizable' }] };
  const { findings } = await runScenario(both, {
    folder: source,
    roles: [defineRole({ ...store, invariants: [own] })],
  });
  expect(findings.map(({ property }) => property)).toEqual(['built-in-linearizable']);
});

test('run, why, shrink and the report draw the timeline, from the stored file of the model', async () => {
  const folder = temporaryFolder();
  copyFileSync(join(source, 'mirrored-store.ts'), join(folder, 'mirrored-store.ts'));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(folder, 'model.ts'), "export { entries as default } from './mirrored-store.ts';");
  writeFileSync(join(folder, 'mirror.yaml'), JSON.stringify({ ...scenario, linearizable: './model.ts' }));
  for (const command of ['run mirror.yaml', 'why runs/mirror/1', 'shrink runs/mirror/1']) {
    const { stdout, stderr } = await orreryHere(command.split(' '), { folder });
    expect(stdout + stderr).toMatch(/write at store-00 +├─+┤ +put\(.*\n.*read at store-01 +╞═+╡ +get\("a"\) → null ✗/u);
    rmSync(join(folder, 'model.ts'), { force: true });
  }
  const report = readFileSync(join(folder, 'runs/mirror/1/report.html'), 'utf8');
  expect(report).toMatch(/Timeline of the calls that matter.*&lt;img/u);
  expect(report).not.toContain('<img>');
});

test('the history kills a mutant that answers without waiting for its disk', async () => {
  const folder = temporaryFolder();
  const mutated = {
    ...scenario,
    roles: { store: join(source, 'mirrored-store.ts') },
    operate: scenario.operate.map((call) => ({ ...call, node: 'store-00' })),
    faults: [{ id: 'cut', at: '1001ms', powerOff: { id: 'store-00' }, restart: '10ms' }],
  };
  writeFileSync(join(folder, 'mirror.yaml'), JSON.stringify(mutated));
  const { stdout, stderr } = await orreryHere('hunt mirror.yaml --seeds 1..6 --mutate store --jobs 1'.split(' '), {
    folder,
  });
  expect(stdout + stderr).toContain('no wait for saved: data — fail "linearizable"');
});

test.each([
  ['none', 'pass'],
  ['reads a copy', 'fail'],
])('a worker\'s `privacy.revoke` is neither drawn nor judged: the bug "%s" gives %s', async (bug, verdict) => {
  const beside = {
    ...scenario,
    nodes: { store: 2, bootstrap: 1, client: 1, aggregator: 1, worker: 1 },
    training: { model: 'bowl', rounds: 20 },
    store: { bug },
    workload: { calls: 20, from: '2s', every: '10ms' },
  };
  const run = await runScenario(beside, { folder: source });
  expect(run.verdict).toBe(verdict);
  expect(new Set(run.calls.map(({ name }) => name))).not.toContain('privacy.revoke');
  expect(run.calls.length).toBeGreaterThan(scenario.operate.length);
});
