/** Ten bugs that each need three of forty faults and one late frame, each found exactly in a few hundred runs. */
import { expect, it } from 'vitest';
import { expectFound } from './shrinking-buried-bugs.ts';

it.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])('bug %i is found under its forty faults', async (number) => {
  expect(await expectFound(number)).toBeLessThan(500);
});
