import { expect, onTestFinished, test, vi } from 'vitest';
import { sampled, sweep } from './sampled.ts';

const seeds = Array.from({ length: 100 }, (_, index) => index);

test.each([
  [undefined, [3, 8, 1]],
  ['1', [100, 16, 2]],
])('with ORRERY_TEST_ALL=%s, a sample and two sweeps have %j cases', (all, counts) => {
  vi.stubEnv('ORRERY_TEST_ALL', all);
  onTestFinished(() => void vi.unstubAllEnvs());
  const sweeps = [0.5, 9].map((secondsEach) => sweep(seeds, { secondsEach, secondsMax: 4 }));
  expect([sampled(seeds, 3), ...sweeps].map((cases) => new Set(cases).size)).toEqual(counts);
});
