/** Runs the checks in the folder adapters, which need no download. They share one process, which imports PyTorch once. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { needs, python, withoutCollection } from '../support/python.ts';
import { repositoryRoot } from '../tidy/sources.ts';

test('text trains as in transformers with every method of peft, and the adapter opens without Orrery (needs peft)', (context) => {
  for (const name of ['peft', 'pytest']) needs(context, name);
  const env = {
    ...process.env,
    OMP_NUM_THREADS: '1',
    PYTEST_DISABLE_PLUGIN_AUTOLOAD: '1',
    PYTHONPATH: join(repositoryRoot, 'sdk/python'),
  };
  const script = `${withoutCollection}; import pytest; raise SystemExit(pytest.main())`;
  const checks = ['checks.py', 'token_checks.py', 'tie_checks.py'].map((name) =>
    join(import.meta.dirname, 'adapters', name),
  );
  const words = ['-B', '-c', script, '-q', '-p', 'no:cacheprovider', ...checks];
  const { status, stdout, stderr } = spawnSync(python, words, { env, encoding: 'utf8' });
  expect(status, stdout + stderr).toBe(0);
});
