/** Tiny runs of the benchmarks that count events in a warm process. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repositoryRoot } from '../../../tidy/sources.ts';
import { listBenchmarks } from './parts.ts';
import { expectTinyRun } from './tiny-run.ts';

test.for(listBenchmarks('workloads'))('%s gives its figures', async (name, context) => {
  await expectTinyRun(name, context);
});

test('a workload is profiled, and compared with a revision', async (context) => {
  context.skip(!existsSync(join(repositoryRoot, '.git')), 'needs a git repository');
  const printed = await expectTinyRun('ring-200', context, ['--cpu-prof', '--compare', 'HEAD']);
  expect(printed).toMatch(/against HEAD: [\d.–]+ × as fast/u);
});
