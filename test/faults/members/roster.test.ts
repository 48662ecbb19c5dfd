/** Joins and leaves that change the roster of a training with masks. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Observation } from '../../../src/kernel/properties.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { endOf, runInWorld, type WorldRequest } from '../../support/simulations/run-in-world.ts';

const file = join(import.meta.dirname, 'growing.yaml');

test('three sites, joined by a fourth, go on after a kill, and stop awaiting a site once it is removed', async () => {
  const seen: Observation[] = [];
  const until: WorldRequest['until'] = (observation) => seen.push(observation) < 0;
  const result = await runInWorld(file, { world: 'sim', pack: 1, until });
  expect(endOf(result)).toBe('pass');
  const rounds = seen
    .filter(({ kind, node }) => kind === 'round-closed' && node === 'aggregator-00')
    .map(({ data }) => `${Number(data['attendance'])} of ${Number(data['admitted'])}`);
  expect(rounds.slice(0, 1).concat(rounds.slice(-1))).toEqual(['3 of 3', '3 of 3']);
  expect(new Set(rounds)).toEqual(new Set(['3 of 3', '4 of 4', '3 of 4']));
  expect(await orreryHere(['replay', result.folder!], { folder: result.folder! })).toMatchObject({ exitCode: 0 });
});

test('only a join or a leave for good changes the roster', async () => {
  const run = runInWorld(file, { world: 'sim', pack: 1, set: ['faults.lose.roster=true'] });
  await expect(run).rejects.toThrow('applies only to a join');
});
