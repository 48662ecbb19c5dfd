/** Ten bugs that each need three of forty faults and one late frame, each found exactly in less than a minute. */
import { expect, it } from 'vitest';
import { expectFound } from './shrinking-buried-bugs.ts';

it.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])('bug %i is found under its forty faults', async (number) => {
  // Seconds of this process: what else the machine does is no matter of shrinking.
  const before = process.cpuUsage();
  const tries = await expectFound(number);
  const { user, system } = process.cpuUsage(before);
  const seconds = (user + system) / 1_000_000;
  process.stdout.write(`bug ${number}: ${tries} runs, ${seconds.toFixed(1)} s\n`);
  expect(seconds).toBeLessThan(60);
});
