import { expect, onTestFinished, test, vi } from 'vitest';
import { sampled, sweep, unsampled } from './sampled.ts';

const seeds = Array.from({ length: 100 }, (_, index) => index);

test.each([
  [undefined, [3, 8, 1]],
  ['1', [100, 40, 5]],
])('with ORRERY_TEST_ALL=%s, a sample and two sweeps have %j cases', (all, counts) => {
  vi.stubEnv('ORRERY_TEST_ALL', all);
  onTestFinished(() => void vi.unstubAllEnvs());
  const sweeps = [0.5, 9].map((secondsEach) => sweep(seeds, { secondsEach, secondsMax: 4 }));
  expect([sampled(seeds, 3), ...sweeps].map((cases) => new Set(cases).size)).toEqual(counts);
});

test.each([
  [undefined, seeds],
  ['1', seeds.flatMap((seed) => [seed, seed])],
])('with ORRERY_TEST_ALL=%s, a sample and its rest leave no case out', (all, cases) => {
  vi.stubEnv('ORRERY_TEST_ALL', all);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect([...sampled(seeds, 3), ...unsampled(seeds, 3)].sort((a, b) => a - b)).toEqual(cases);
});
