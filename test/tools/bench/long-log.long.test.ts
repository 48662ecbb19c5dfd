/**
 * A step of the figure `long-log` takes no more work as the log grows. Work is the blocks of code that run, and the
 * bytes allocated, which show copies that the engine makes by itself.
 */
import { Session } from 'node:inspector/promises';
import { GCProfiler, getHeapStatistics } from 'node:v8';
import { afterAll, expect, test } from 'vitest';

const session = new Session();
session.connect();
afterAll(() => session.disconnect());
await session.post('Profiler.enable');
await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
// V8 counts the blocks only of code that it compiles from here on.
const { endOf, runInWorld } = await import('../../support/simulations/run-in-world.ts');

type Work = { readonly blocks: number; readonly bytes: number };
const appends = 3_000;

async function runWork(world: 'sim' | 'memory', options: object): Promise<Work> {
  const collections = new GCProfiler();
  collections.start();
  let bytes = -getHeapStatistics().used_heap_size;
  const set = [`logging=${JSON.stringify(options)}`];
  expect(endOf(await runInWorld('tools/bench/scenarios/long-log.yaml', { world, pack: 1, set }))).toBe('pass');
  bytes += getHeapStatistics().used_heap_size;
  for (const { beforeGC, afterGC } of collections.stop().statistics) {
    bytes += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize;
  }
  const { result } = await session.post('Profiler.takePreciseCoverage');
  const blocks = result.flatMap(({ functions }) => functions.flatMap(({ ranges }) => ranges));
  return { blocks: blocks.reduce((sum, { count }) => sum + count, 0), bytes };
}

async function stepWork(world: 'sim' | 'memory', entries: number): Promise<Work> {
  const filling = await runWork(world, { entries, appends: 0 });
  const whole = await runWork(world, { entries, appends });
  return { blocks: (whole.blocks - filling.blocks) / appends, bytes: (whole.bytes - filling.bytes) / appends };
}

test.each(['sim', 'memory'] as const)('in the world %s', async (world) => {
  await runWork(world, { appends: 100 }); // Loads the modules.
  // A journal searches a large snapshot for repeated parts, so both logs are long enough for that.
  const short = await stepWork(world, 2_500);
  const long = await stepWork(world, 25_000);
  expect(short.blocks).toBeGreaterThan(100);
  expect(long.blocks).toBeLessThan(2 * short.blocks);
  expect(long.bytes).toBeLessThan(2 * short.bytes);
});
