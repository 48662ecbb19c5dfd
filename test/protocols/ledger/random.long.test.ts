/** As random.test.ts, with enough histories for every event to occur. */
import { expect, test } from 'vitest';
import { eventWords } from '../../../src/protocols/ledger/events.ts';
import { actionTypes, checkHistories } from './histories.ts';

test('the books of many random histories match those of an oracle', () => {
  const seen = checkHistories(80, 60);
  expect([...actionTypes, ...Object.keys(eventWords)].filter((kind) => !seen.has(kind))).toEqual(['genesis-account']);
});
