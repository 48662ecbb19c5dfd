/** A guided search in a user's test. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { always, protocol, role } from 'orrery';
import { expect, test } from 'vitest';
import { assertSearch, runScenario, searchScenario } from '../../src/testing/testing.ts';
import { seatScenario, writeSeatProject } from '../support/bugs/seat-project.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

test('a failure comes as a scenario with the same trace, which an assertion writes', async () => {
  const folder = writeSeatProject(temporaryFolder(), 'hasty');
  const { hunt, runs, failure } = await searchScenario(seatScenario, { folder, seed: 3, runs: 100_000 });
  expect(hunt).toBe('found');
  expect(await runScenario(failure!.text, { folder })).toMatchObject({ verdict: 'fail', trace: failure!.trace });

  const keepIn = join(folder, 'kept');
  const asserted = assertSearch(seatScenario, { folder, seed: 3, runs, keepIn, shrinkMsMax: 0 });
  await expect(asserted).rejects.toThrow(failure!.message);
  const kept = join(keepIn, readdirSync(keepIn)[0]!);
  expect((await runScenario(kept)).verdict).toBe('fail');
  expect(readFileSync(kept, 'utf8')).not.toContain('mtu');
});

test('the sound twin is clean, unless the search tests nothing or is cut short', async () => {
  const options = { folder: writeSeatProject(temporaryFolder(), 'sound'), runs: 20 };
  expect(await searchScenario(seatScenario, options)).toMatchObject({ hunt: 'clean', runs: 20, failure: undefined });
  await expect(assertSearch(seatScenario.replace('seated', 'refunded'), options)).rejects.toThrow(/vacuous.*refunded/u);
  await expect(assertSearch(seatScenario, { ...options, signal: AbortSignal.abort() })).rejects.toThrow('aborted');
  await expect(assertSearch(seatScenario, { ...options, runs: 0 })).rejects.toThrow('above 0');
});

test('failures that only a return to a checkpoint causes are not clean', async () => {
  const counting = protocol('counting', { messages: {}, observations: { agreed: {}, differed: {} } });
  let outside = 0;
  const leaky = role('leaky', {
    protocol: counting,
    properties: [always('counts agree', { protocol: counting, on: { agreed: () => true, differed: () => false } })],
    state: { count: 0 },
    start(node) {
      outside = 0;
      node.every('100ms', 'tick');
    },
    timers: { tick: (node) => node.observe((node.draft.count += 1) === (outside += 1) ? 'agreed' : 'differed', {}) },
  });
  const scenario = `name: leaky
nodes: { leaky: 1 }
chaos: { until: 2s, atOnce: { leaky: 1 }, kinds: [pause] }
limits: { virtualTime: 3s }
expect: [{ sometimes: agreed }]
`;
  await expect(assertSearch(scenario, { roles: [leaky], runs: 200 })).rejects.toThrow(/nondeterministic.*cold start/u);
});
