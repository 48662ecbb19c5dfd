/**
 * The set-ups of the guides recover from chaos. This runs one seed of each; to search for longer, use
 * `npx orrery hunt test/guide-hunts/NAME.yaml --search guided --jobs 1 --minutes 10`. The folder `mended`
 * has shrunk finds of those hunts.
 */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runScenario } from '../../src/testing/run-scenario.ts';

const files = globSync(['*.yaml', 'mended/*.yaml'], { cwd: import.meta.dirname }).sort();

test.each(files)('%s recovers', async (file) => {
  const { verdict, findings } = await runScenario(join(import.meta.dirname, file), { records: [] });
  expect(findings.map(({ message }) => message)).toEqual([]);
  expect(verdict).toBe('pass');
});
