/** Tiny runs of the benchmarks that no other file has. */
import { test } from 'vitest';
import { listBenchmarks } from './parts.ts';
import { expectTinyRun } from './tiny-run.ts';

test.for(listBenchmarks('others'))('%s gives its figures', async (name, context) => {
  await expectTinyRun(name, context);
});
