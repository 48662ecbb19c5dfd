/** What is refused before a job is posted. */
import { expect, test } from 'vitest';
import { marketKey } from '../../../../src/protocols/market/entries.ts';
import { judgeBid, type Bid, type MarketView } from '../../../../src/protocols/market/posting/judging.ts';
import { triedStepGas } from '../../../../src/protocols/market/posting/trial.ts';
import { assembled } from '../../../../src/protocols/market/vm/assembler.ts';
import { encodeTensors } from '../../../../src/protocols/market/vm/tensor-bytes.ts';
import { scalar } from '../../../../src/protocols/market/vm/tensors.ts';
import { TestMarket } from '../test-market.ts';

const bid: Bid = { steps: 16, stepGas: 1_000_000, reward: 1_600, baseFeeMax: 8, speedMin: 0, mayQueue: false };
const worker = { priceMin: 100, stake: 500, speed: 5 };
const view: MarketView = {
  balance: 10_000,
  reserved: 0n,
  fee: 1,
  baseFee: 8,
  openJobs: 0,
  auditors: 2,
  workers: [worker],
};

test('a bid at each limit is accepted, for what the ledger then takes', () => {
  const market = new TestMarket();
  const { escrow } = market.job(market.funded());
  const burned = 1_000_000 - Number(market.balance('sponsor')) - Number(escrow) - 2;
  expect(judgeBid(bid, view, market.entry(marketKey)!)).toMatchObject({ escrow, burned });
});

test.each<[string, Partial<Bid>, Partial<MarketView>, boolean]>([
  ['insufficientFunds', {}, { balance: 1_890 }, false],
  ['insufficientFunds', {}, { reserved: 8_110n }, false],
  ['stepTooLarge', { stepGas: 20_000_001 }, {}, false],
  ['jobTooLarge', { steps: 200_001 }, {}, false],
  ['rewardTooLow', { reward: 15 }, {}, false],
  ['baseFeeTooHigh', {}, { baseFee: 9 }, false],
  ['tooManyJobs', {}, { openJobs: 64 }, false],
  ['noProvider', {}, { workers: [] }, true],
  ['tooFewAuditors', {}, { auditors: 1 }, true],
  ['tooSlow', { speedMin: 6 }, {}, true],
  ['priceTooLow', { reward: 1_599 }, {}, true],
  [
    'stakeTooLow',
    {},
    {
      workers: [
        { ...worker, stake: 499 },
        { ...worker, priceMin: 101 },
      ],
    },
    true,
  ],
])('a bid is refused as %s', (reason, ofBid, ofView, mayWait) => {
  const parameters = new TestMarket().entry(marketKey)!;
  const judged = (mayQueue: boolean) => judgeBid({ ...bid, ...ofBid, mayQueue }, { ...view, ...ofView }, parameters);
  expect(judged(false)).toMatchObject({ code: reason });
  expect(judged(true)).toHaveProperty(mayWait ? 'escrow' : 'code');
});

const scalars = (...values: readonly number[]) => values.map((value) => encodeTensors([scalar(value)]));
const dividing = { code: assembled('pop\ndiv\n'), state: scalars(64)[0]!, batches: scalars(2, 4), steps: 2 };

test.each([
  [{ batches: scalars(2, 0) }, undefined, 'step 1 fails with divisionByZero'],
  [{ code: assembled('pop\n') }, undefined, 'the stack must end as the next state'],
  [{ state: new Uint8Array(262_144) }, undefined, 'bytes of a witness'],
  [{}, 100, 'the job declares 100'],
])('bad contract %# is refused with its reason', (changes, stepGas, words) => {
  expect(triedStepGas(dividing, 2, 5_000)).toBe(5_000);
  expect(() => triedStepGas({ ...dividing, ...changes }, 2, stepGas)).toThrow(words);
});
