/**
 * Every scenario that ships has the same trace under the reference stepper as under the compiled one, for which it was
 * pinned, and where receivers read their own copies of messages, as live nodes do.
 */
import { expect, test } from 'vitest';
import { sampled } from '../../support/sampled.ts';
import { lineOf, pinnedLines } from '../../support/simulations/pinned-traces.ts';
import { verdictOf } from '../../support/simulations/shipped-scenarios.ts';

test.each(sampled([...pinnedLines()], 25))('%s', async (file, { line }) => {
  expect(lineOf(file, await verdictOf(file, 1, 'surrogate', { stepper: 'reference', wire: 'bytes' }))).toBe(line);
});
