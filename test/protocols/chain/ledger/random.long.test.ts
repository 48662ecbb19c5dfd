/** As random.test.ts, with enough histories for every event outside the market to occur. */
import { expect, test } from 'vitest';
import { eventWords } from '../../../../src/protocols/chain/ledger/events.ts';
import { dataEventWords } from '../../../../src/protocols/market/data-leases/events.ts';
import { marketEventWords } from '../../../../src/protocols/market/events.ts';
import { actionTypes, checkHistories } from './histories.ts';

test('the books of many random histories match those of an oracle', async () => {
  const seen = await checkHistories(80, 60);
  const kinds = Object.keys(eventWords).filter((kind) => !(kind in marketEventWords || kind in dataEventWords));
  // The genesis of these histories allows no pause and no new vote key. pause.test.ts and vote-keys.test.ts cover those.
  const absent = ['chain-paused', 'chain-resumed', 'genesis-account', 'turns-shared', 'vote-key-replaced'];
  expect([...actionTypes, ...kinds].filter((kind) => !seen.has(kind)).sort()).toEqual(absent);
});
