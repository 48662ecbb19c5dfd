/** Tiny runs of the benchmarks that train on live nodes. */
import { test } from 'vitest';
import { listBenchmarks } from './parts.ts';
import { expectTinyRun } from './tiny-run.ts';

test.for(listBenchmarks('live-trainings'))('%s gives its figures', async (name, context) => {
  await expectTinyRun(name, context);
});
