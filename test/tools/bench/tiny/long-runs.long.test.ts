/** Tiny runs of the benchmarks of long runs and logs. */
import { test } from 'vitest';
import { listBenchmarks } from './parts.ts';
import { expectTinyRun } from './tiny-run.ts';

test.for(listBenchmarks('long-runs'))('%s gives its figures', async (name, context) => {
  await expectTinyRun(name, context);
});
