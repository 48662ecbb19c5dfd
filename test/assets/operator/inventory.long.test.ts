/** The inventory against what the roles of the shipped scenarios write in the simulator. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { readInventory } from '../../../src/apps/launch/inventory.ts';
import { adviceOnRoles, systemCases } from '../../support/actors/system-cases.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { isListed, writtenIn, type Written } from './written.ts';

const scenarios = systemCases.flatMap(({ storingScenarios = {} }) => Object.entries(storingScenarios));

/**
 * Entries that no scenario here writes: only live hosts and commands do. The test of the runbook finds `personal-rows`.
 */
const ofOwners = [
  'orrery/provenance',
  'orrery/best-model',
  'orrery/training',
  'personal-rows',
  'chain/given-account',
  'chain/first-order',
  'member/leaving',
];

test('the inventory lists every record and vault entry that the roles write, and no entry that none writes', async () => {
  const inventory = await readInventory();
  const written: Written[] = [];
  for (const [file, set] of scenarios) {
    written.push(...(await writtenIn(join(repositoryRoot, file), set)));
  }
  expect(
    written.filter((one) => !isListed(inventory.entries, one)).slice(0, 20),
    'describe these in assets/operator/inventory.yaml',
  ).toEqual([]);
  const stored = inventory.entries.filter(({ kind }) => kind === 'record' || kind === 'vault');
  expect(
    stored.filter((entry) => !written.some((one) => isListed([entry], one))).flatMap(({ names }) => names),
  ).toEqual(ofOwners);
  const roles = new Set(systems.flatMap((system) => system.roles.map(({ name }) => name)));
  expect(
    [...inventory.entries, ...inventory.disclosures]
      .flatMap((one) => one.roles ?? [])
      .filter((role) => !roles.has(role)),
  ).toEqual([]);
  const storing = new Set(written.map(({ role }) => role));
  expect(adviceOnRoles(storing, 'rolesWithoutStorage', 'one of the storingScenarios')).toEqual([]);
  const planted: Written[] = [
    { role: 'worker', kind: 'record', name: 'diary' },
    { role: 'client', kind: 'record', name: 'shard' },
  ];
  expect(planted.filter((one) => isListed(inventory.entries, one))).toEqual([]);
});
