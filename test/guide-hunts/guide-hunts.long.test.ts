/**
 * The set-ups of the guides recover from chaos. This runs a few seeds of each; to search for longer, use
 * `npx orrery hunt test/guide-hunts/NAME.yaml --seeds 1..100000 --minutes 10`.
 */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runScenario } from '../../src/testing/run-scenario.ts';
import { sweep } from '../support/sampled.ts';
import { seedsFrom } from '../support/shipped-scenarios.ts';

const files = globSync('*.yaml', { cwd: import.meta.dirname }).sort();
const cases = files.flatMap((file) =>
  sweep(seedsFrom(1, 20), { secondsEach: 0.5, secondsMax: 1 }, file).map((seed) => [file, seed] as const),
);

test.each(cases)('%s recovers with seed %i', async (file, seed) => {
  const { verdict, findings } = await runScenario(join(import.meta.dirname, file), { seed, records: [] });
  expect(findings.map(({ message }) => message)).toEqual([]);
  expect(verdict).toBe('pass');
});
