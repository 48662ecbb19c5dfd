/** Runs adapters/checks.py, which needs no download. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { needs, python } from '../support/python.ts';
import { repositoryRoot } from '../tidy/sources.ts';

test('every method of peft trains on text, and its adapter opens without Orrery (needs peft)', (context) => {
  for (const name of ['peft', 'pytest']) needs(context, name);
  const env = { ...process.env, OMP_NUM_THREADS: '1', PYTHONPATH: join(repositoryRoot, 'sdk/python') };
  const words = ['-B', '-m', 'pytest', '-q', '-p', 'no:cacheprovider', join(import.meta.dirname, 'adapters/checks.py')];
  const { status, stdout, stderr } = spawnSync(python, words, { env, encoding: 'utf8' });
  expect(status, stdout + stderr).toBe(0);
});
