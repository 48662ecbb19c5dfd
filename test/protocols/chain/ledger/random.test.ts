/**
 * In random histories the ledger and an oracle keep the same books, builder and executor agree, and no invariant fails.
 */
import { expect, test } from 'vitest';
import { actionTypes, checkHistories } from './histories.ts';

test('the books of random histories match those of an oracle', async () => {
  const seen = await checkHistories(10, 40);
  expect(actionTypes.filter((type) => !seen.has(type))).toEqual([]);
});
