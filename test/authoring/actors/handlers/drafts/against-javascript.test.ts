/** Drafts against real JavaScript, through checkpoints and across the size at which collections become trees. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { capturePrinted } from '../../../../support/printed.ts';
import { compareWithJavaScript } from './against-javascript.ts';

test.each([
  { bulk: 6, numRuns: 25, steps: 20 },
  { bulk: 120, numRuns: 4, steps: 30 },
])('programs that change up to $bulk items at once', async ({ bulk, numRuns, steps }) => {
  capturePrinted();
  const agrees = (seed: number): void => void compareWithJavaScript(seed, bulk, steps);
  await fc.assert(fc.property(fc.noShrink(fc.integer()), agrees), { numRuns });
});

test('the programs reach both forms of collections', () => {
  capturePrinted();
  const forms = ['Map', 'Set', 'LargeMap', 'LargeSet', 'LargeArray'];
  expect([...new Set(compareWithJavaScript(1, 120, 60))]).toEqual(expect.arrayContaining(forms));
});
