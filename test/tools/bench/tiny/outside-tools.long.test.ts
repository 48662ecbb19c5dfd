/** Tiny runs of the benchmarks that need PyTorch, scikit-learn, SimPy or llama.cpp. */
import { test } from 'vitest';
import { listBenchmarks } from './parts.ts';
import { expectTinyRun } from './tiny-run.ts';

test.for(listBenchmarks('outside-tools'))('%s gives its figures', async (name, context) => {
  await expectTinyRun(name, context);
});
