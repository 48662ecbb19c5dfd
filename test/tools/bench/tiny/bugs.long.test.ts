/** Tiny runs of the benchmarks that hunt planted bugs and their twins. */
import { test } from 'vitest';
import { listBenchmarks } from './parts.ts';
import { expectTinyRun } from './tiny-run.ts';

test.for(listBenchmarks('bugs'))('%s gives its figures', async (name, context) => {
  await expectTinyRun(name, context);
});
