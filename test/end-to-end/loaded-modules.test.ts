/** Limits on the modules that commands load, a little above their counts. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repositoryRoot } from '../tidy/sources.ts';
import { loadedBy } from './loaded-by.ts';

test('a small run loads no system, nothing of programs, and few modules, nearly all from the code cache', async () => {
  const [main, ...others] = await loadedBy('run', join(repositoryRoot, 'examples/ring/lossy-ring.yaml'));
  expect([main!.systems, main!.ofPrograms, others]).toEqual([[], [], []]);
  expect(main!.modules).toBeLessThan(980);
  expect(main!.uncached).toBeLessThan(40);
});

test('the scenario of `npm start` does not load the matcher of .gitignore', async () => {
  // The whole training takes half a minute under the debugger, so only its first round runs.
  const settings = ['training.rounds=1', 'faults=[]', 'expect=[{ sometimes: round-opened }]'];
  const firstRound = settings.flatMap((setting) => ['--set', setting]);
  const threads = await loadedBy('run', join(repositoryRoot, 'scenarios/kill-five-workers.yaml'), ...firstRound);
  const packages = threads.flatMap((thread) => [...thread.packages]);
  expect(packages).toContain('yaml');
  expect(packages).not.toContain('ignore');
});

test('--help loads little more than the declarations of the verbs', async () => {
  const [main] = await loadedBy('--help');
  expect(main!.modules).toBeLessThan(88);
});
