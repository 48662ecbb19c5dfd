import { expect, test } from 'vitest';
import { processVitals } from '../../../src/run/live/vitals.ts';

test("a soak's measure of the heap includes byte arrays, so that it shows a leak of blobs", () => {
  const leaked = new Uint8Array(2 ** 30);
  expect(processVitals(true).heapBytes).toBeGreaterThan(Math.max(leaked.length, process.memoryUsage().heapUsed));
  expect(processVitals(false).heapBytes).toBeNull();
});
