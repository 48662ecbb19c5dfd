import { performance } from 'node:perf_hooks';
import { afterEach, expect, it, vi } from 'vitest';
import { pressureGauge } from '../../src/platform/pressure.ts';

afterEach(() => void vi.restoreAllMocks());

it("counts memory against the container's limit, and measures twice a second at most", () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  const limit = vi.spyOn(process, 'constrainedMemory').mockReturnValue(1_000);
  vi.spyOn(process.memoryUsage, 'rss').mockReturnValue(950);
  const gauge = pressureGauge({ processor: 1, memory: 0.9 });
  expect(gauge()).toBeUndefined();
  now.mockReturnValue(500);
  expect(gauge()).toBe('memory');
  limit.mockReturnValue(2_000);
  expect(gauge()).toBe('memory');
  now.mockReturnValue(1_000);
  expect(gauge()).toBeUndefined();
});

it('reports an event loop that never rests', async () => {
  await new Promise((done) => setImmediate(done));
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  const gauge = pressureGauge({ processor: 0.9, memory: 1 });
  now.mockReturnValue(500);
  expect(gauge()).toBe('processor');
});
