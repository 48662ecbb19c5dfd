/** More programs than in against-javascript.test.ts, and trees of three levels. */
import * as fc from 'fast-check';
import { test } from 'vitest';
import { capturePrinted } from '../../../../support/printed.ts';
import { compareWithJavaScript } from './against-javascript.ts';

test.each([
  { bulk: 6, numRuns: 200, steps: 20 },
  { bulk: 120, numRuns: 15, steps: 60 },
  { bulk: 2_500, numRuns: 1, steps: 30 },
])('programs that change up to $bulk items at once', async ({ bulk, numRuns, steps }) => {
  capturePrinted();
  const agrees = (seed: number): void => void compareWithJavaScript(seed, bulk, steps);
  await fc.assert(fc.property(fc.noShrink(fc.integer()), agrees), { numRuns });
});
