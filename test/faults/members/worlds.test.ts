/** Joins, leaves and upgrades mean the same in every world, and stored runs use the right version at each step. */
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { detailOf } from '../../../src/explorer/event-detail.ts';
import { openStoredRun } from '../../../src/explorer/opened-run.ts';
import { summaryOf } from '../../../src/explorer/run-summary.ts';
import { removeFaultKind } from '../../../src/faults/registry.ts';
import type { Observation } from '../../../src/kernel/properties.ts';
import { systemsOnDemand as systems } from '../../../src/scenario/systems-on-demand.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { endOf, runInWorld, type WorldRequest } from '../../support/simulations/run-in-world.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

async function career(world: WorldRequest['world'], set: readonly string[] = []) {
  const seen: Pick<Observation, 'node' | 'kind' | 'data'>[] = [];
  const place = temporaryFolder();
  const until: WorldRequest['until'] = (observation) => {
    seen.push(observation);
    return false;
  };
  const result = await runInWorld(join(import.meta.dirname, 'career.yaml'), { world, pack: 2, set, place, until });
  expect(endOf(result)).toBe('pass');
  return { seen, place, verdict: result.verdict, folder: result.folder! };
}

test.each(['sim', 'memory', 'tcp'] as const)('the career of a node in the world %s', async (world) => {
  const { seen, place, verdict, folder } = await career(world);
  const starts = seen.filter(({ node, kind }) => node === 'member-01' && kind === 'started');
  expect(starts.map(({ data }) => data)).toEqual(
    [1, 2, 2, 1].map((version, incarnation) => {
      const ofVersion = { version, computed: `task ${version}`, size: version * 10 };
      return { self: 'member-01', incarnation, starts: incarnation + 1, ...ofVersion };
    }),
  );
  expect(verdict.rejected).toMatchObject({ schema: 1 });
  expect(verdict.faultHits['too-early'] ?? 0).toBe(0);
  expect((await orreryHere(['replay', folder], { folder: place })).stdout).toContain('verdict=pass');

  const run = openStoredRun(folder, { systems, dataFolder: undefined });
  onTestFinished(() => run.close());
  const events = Array.from({ length: run.events.length }, (_, index) => run.events.at(index));
  const steps = events.filter(({ node, origin }) => node === 'member-01' && origin === 'task');
  const details = await Promise.all(steps.map((event) => detailOf(run, event)));
  const titles = ['member', 'member@./member-v2.ts', 'member@./member-v2.ts', 'member@./member.ts'];
  expect(details.map(({ role, stateRefusal }) => stateRefusal ?? role)).toEqual(titles);
  const { lives } = summaryOf('career', run, { of: null, edits: [] }).nodes[1]!;
  expect(lives.map(({ end }) => end)).toEqual(['killed', 'killed', 'left', 'left']);
});

test.each(['sim', 'memory'] as const)('versions of a protocol refuse each other in the world %s', async (world) => {
  const faults = [
    { id: 'up', at: { observe: 'started' }, upgrade: { nodes: { id: 'member-01' }, to: './member-v3.ts' } },
    { id: 'end', at: { observe: 'unlinked', where: { reason: 'version' } }, leave: 'all' },
  ];
  const { seen, verdict } = await career(world, [`faults=${JSON.stringify(faults)}`, 'expect=[{sometimes: unlinked}]']);
  expect(verdict.rejected['version']).toBeGreaterThan(0);
  expect(seen.map(({ kind }) => kind)).not.toContain('greeted');
});

test("a stored run with a user's kinds of these names is read without their file", async () => {
  const names = ['join', 'leave', 'upgrade'];
  const faults = JSON.stringify(names.map((name) => ({ id: name, at: '1s', [name]: 'all' })));
  const set = ['roles.member=./namesakes.ts', `faults=${faults}`, 'expect=[{sometimes: label-gained}]'];
  const { place, folder } = await career('sim', set).finally(() => names.forEach(removeFaultKind));
  for (const verb of ['report', 'export']) {
    expect(await orreryHere([verb, folder], { folder: place })).toMatchObject({ exitCode: 0 });
  }
  const run = openStoredRun(folder, { systems, dataFolder: undefined });
  onTestFinished(() => run.close());
  expect(run.events.tail.labels ?? []).toEqual([]);
});

test('the explorer shows a rolling upgrade from its first node to its last', async () => {
  const faults = [
    { id: 'roll', at: '1s', upgrade: { nodes: 'all', to: './member-v2.ts', every: '2s' } },
    { id: 'end', at: '5s', leave: 'all' },
  ];
  const { folder } = await career('sim', [`faults=${JSON.stringify(faults)}`, 'expect=[{sometimes: started}]']);
  const run = openStoredRun(folder, { systems, dataFolder: undefined });
  onTestFinished(() => run.close());
  expect(summaryOf('career', run, { of: null, edits: [] }).faults[0]).toMatchObject({ beginUs: 1e6, endUs: 3e6 });
});
