/** Tiny runs of the benchmarks of language models. */
import { test } from 'vitest';
import { listBenchmarks } from './parts.ts';
import { expectTinyRun } from './tiny-run.ts';

test.for(listBenchmarks('inference'))('%s gives its figures', async (name, context) => {
  await expectTinyRun(name, context);
});
