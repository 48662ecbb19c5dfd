/** The optional keys that varied hunts have added to the file of a Flower project's find (stored/flower-find). */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadScenario } from '../../src/scenario/load.ts';
import { systemsOnDemand as systems } from '../../src/scenario/systems-on-demand.ts';

test('a stored find keeps its order of replies, the seed of its baseline, and its limit on stalls', async () => {
  const file = join(import.meta.dirname, 'stored', 'flower-find', 'find.yaml');
  expect(await loadScenario({ file, overrides: [], systems })).toMatchObject({
    scenario: {
      sections: { flower: { order: 4, knownFailures: true, baseline: { seed: 0 } } },
      stallsWhenCertain: true,
    },
  });
});
