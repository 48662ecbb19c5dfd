/** Tiny runs of the benchmarks of ordinary programs. */
import { test } from 'vitest';
import { listBenchmarks } from './parts.ts';
import { expectTinyRun } from './tiny-run.ts';

test.for(listBenchmarks('programs'))('%s gives its figures', async (name, context) => {
  await expectTinyRun(name, context);
});
