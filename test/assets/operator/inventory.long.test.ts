/** The inventory against what the roles of the shipped scenarios write in the simulator. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { readInventory } from '../../../src/apps/launch/inventory.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { isListed, writtenIn, type Written } from './written.ts';

const scenarios: Readonly<Record<string, readonly string[]>> = {
  'budget-runs-out': ['training.model=bowl'],
  'drifting-clients': ['training.model=bowl'],
  'five-die-while-unmasking': ['training.model=bowl'],
  'half-of-them-slow': ['asynchronous.model=bowl'],
  'silent-reducer': ['swarm.model=bowl'],
  'byzantine-neighbour': [],
  rumours: [],
  'chat-through-storms': [],
  'peers-train': [],
  'proxy-dies': [],
  'training-on-chain': [],
  'validators-turn-over': [],
  'lazy-workers': [],
  marketplace: [],
  'paid-inference': [],
  'mix-dies': [],
  'battery-runs-out': [],
};

/**
 * Entries that no scenario here writes: only live hosts and commands do. The test of the runbook finds `personal-rows`.
 */
const ofOwners = ['orrery/provenance', 'orrery/best-model', 'personal-rows'];

test('the inventory lists every record and vault entry that the roles write, and no entry that none writes', async () => {
  const inventory = await readInventory();
  const written: Written[] = [];
  for (const [name, set] of Object.entries(scenarios)) {
    written.push(...(await writtenIn(join(repositoryRoot, 'scenarios', `${name}.yaml`), set)));
  }
  expect(written.filter((one) => !isListed(inventory.entries, one)).slice(0, 20)).toEqual([]);
  const stored = inventory.entries.filter(({ kind }) => kind === 'record' || kind === 'vault');
  expect(
    stored.filter((entry) => !written.some((one) => isListed([entry], one))).flatMap(({ names }) => names),
  ).toEqual(ofOwners);
  const roles = systems.flatMap((system) => system.roles.map(({ name }) => name));
  expect(
    [...inventory.entries, ...inventory.disclosures]
      .flatMap((one) => one.roles ?? [])
      .filter((role) => !roles.includes(role)),
  ).toEqual([]);
  // A new role belongs into a scenario above, or here if it stores nothing. Phones are only simulated.
  expect(roles.filter((role) => !written.some((one) => one.role === role)).sort()).toEqual([
    'bootstrap',
    'client',
    'gateway',
    'gossiper',
    'mix-observer',
    'phone',
    'proxy',
    'tunnel-server',
  ]);
  const planted: Written[] = [
    { role: 'worker', kind: 'record', name: 'diary' },
    { role: 'client', kind: 'record', name: 'shard' },
  ];
  expect(planted.filter((one) => isListed(inventory.entries, one))).toEqual([]);
});
