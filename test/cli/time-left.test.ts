/** The estimate in the progress lines of hunts and studies. */
import { expect, test } from 'vitest';
import { TimeLeft } from '../../src/cli/time-left.ts';

test.each([
  { name: 'short runs after a slow start', all: 1_000, jobs: 2, startSeconds: 1.1, runSeconds: 0.05 },
  { name: 'long runs of many jobs', all: 3_200, jobs: 32, startSeconds: 2, runSeconds: 60 },
  { name: 'one job', all: 40, jobs: 1, startSeconds: 8, runSeconds: 3 },
])('every estimate in the first half is near the truth: $name', ({ all, jobs, startSeconds, runSeconds }) => {
  const endOf = (run: number): number => startSeconds + Math.ceil(run / jobs) * runSeconds;
  const timeLeft = new TimeLeft();
  const ratios = Array.from({ length: all / 2 }, (_, made) => {
    const seconds = timeLeft.update({ done: made + 7, all: all + 7, known: 7, wallSeconds: endOf(made) });
    return seconds === undefined ? [] : [seconds / (endOf(all) - endOf(made))];
  }).flat();
  expect(ratios.length).toBeGreaterThan(all / 4);
  expect(Math.min(...ratios)).toBeGreaterThan(0.6);
  expect(Math.max(...ratios)).toBeLessThan(1.1);
});
