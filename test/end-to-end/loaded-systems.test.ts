import { expect, test } from 'vitest';
import { loadedBy } from './loaded-by.ts';

const oneRound = '--set training.rounds=1 --set nodes.worker=2 --set expect=[{"sometimes":round-closed}]';

test.each([
  { helper: 'the process of a hunt', system: 'gossip', words: 'hunt rumours --seeds 1' },
  { helper: 'a compute thread', system: 'learning', words: `run calm --threads 1 ${oneRound}` },
])('$helper loads only the system of its scenario', async ({ system, words }) => {
  const loaded = await loadedBy(...words.split(' '));
  expect(loaded.length).toBeGreaterThan(1);
  for (const { systems } of loaded) expect(systems).toEqual([system]);
});
