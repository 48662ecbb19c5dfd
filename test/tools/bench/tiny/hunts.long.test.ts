/** Tiny runs of the benchmarks of hunts and studies. */
import { test } from 'vitest';
import { listBenchmarks } from './parts.ts';
import { expectTinyRun } from './tiny-run.ts';

test.for(listBenchmarks('hunts'))('%s gives its figures', async (name, context) => {
  await expectTinyRun(name, context);
});
