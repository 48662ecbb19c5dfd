/** Tiny runs of the benchmarks that hunt planted bugs and their twins. */
import { test } from 'vitest';
import { listBenchmarks } from './parts.ts';
import { expectTinyRun } from './tiny-run.ts';

test.for(listBenchmarks('bugs'))('%s gives its figures', async (name, context) => {
  // The hunts of seeds are the same code for every collection, so only that of the small bugs has them.
  await expectTinyRun(name, context, name === 'small-bugs' ? [] : ['--repeat-seeds', '0']);
});
