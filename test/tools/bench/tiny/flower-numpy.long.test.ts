/** Tiny runs of the benchmarks that need Flower, but not PyTorch. */
import { test } from 'vitest';
import { listBenchmarks } from './parts.ts';
import { expectTinyRun } from './tiny-run.ts';

test.for(listBenchmarks('flower-numpy'))('%s gives its figures', async (name, context) => {
  await expectTinyRun(name, context);
});
