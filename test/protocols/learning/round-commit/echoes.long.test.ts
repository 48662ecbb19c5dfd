/**
 * All that can come of messages elsewhere comes of echoes, where there is more to explore than echoes.test.ts has time
 * for.
 */
import { expect, it } from 'vitest';
import { outcomesBeside } from '../../../support/committee/committee-outcomes.ts';

it('of datagrams, with candidacies in three terms', () => {
  const { outcomes, missing } = outcomesBeside('datagrams', { terms: 3, candidacies: 2 });
  expect(missing).toEqual([]);
  expect(outcomes).toBeGreaterThan(100);
});

it('of streams, with a round and a cut', () => {
  const { outcomes, missing } = outcomesBeside('streams', { candidacies: 2, proposals: 1, cuts: 1 });
  expect(missing).toEqual([]);
  expect(outcomes).toBeGreaterThan(100);
});
