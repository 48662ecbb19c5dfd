import { expect, test } from 'vitest';
import { loadedBy } from './loaded-by.ts';

const oneRound = '--set training.rounds=1 --set nodes.worker=2 --set expect=[{"sometimes":round-closed}]';

test('the process of a hunt loads only the system of its scenario', async () => {
  const loaded = await loadedBy('hunt', 'rumours', '--seeds', '1');
  expect(loaded.length).toBeGreaterThan(1);
  for (const { systems } of loaded) expect(systems).toEqual(['gossip']);
});

test('the compute thread of a plain training loads no system', async () => {
  const loaded = await loadedBy(...`run calm --threads 1 ${oneRound}`.split(' '));
  expect(loaded.length).toBeGreaterThan(1);
  expect(loaded.flatMap(({ systems }) => systems)).toEqual(['learning']);
});
