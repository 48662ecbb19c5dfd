/** Tiny runs of the benchmarks of tunnels, mixes and listeners under load. */
import { test } from 'vitest';
import { listBenchmarks } from './parts.ts';
import { expectTinyRun } from './tiny-run.ts';

test.for(listBenchmarks('connections'))('%s gives its figures', async (name, context) => {
  await expectTinyRun(name, context);
});
