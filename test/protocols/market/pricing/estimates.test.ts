/** An estimate equals what the ledger takes. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { fromBigInt } from '../../../../src/kernel/numbers/integers.ts';
import { marketKey, pricesKey } from '../../../../src/protocols/market/entries.ts';
import { estimateOf, type Estimate, type JobPlan } from '../../../../src/protocols/market/pricing/estimates.ts';
import { TestMarket, truth, work } from '../test-market.ts';

const planOf = (market: TestMarket, changes: Partial<JobPlan>): JobPlan => ({
  steps: 16,
  stepGas: work.stepGas,
  reward: 1_600,
  baseFee: market.entry(pricesKey).baseFee,
  waitBlocks: 0,
  speed: market.member('wen').speed,
  ...changes,
});
const estimated = (market: TestMarket, changes: Partial<JobPlan> = {}) =>
  estimateOf(planOf(market, changes), market.entry(marketKey));

test('fee, escrow, lease and deposit are those of the ledger', async () => {
  const upTo = (max: number): fc.Arbitrary<number> => fc.integer({ min: 1, max });
  await fc.assert(
    fc.property(upTo(64), upTo(9_000), upTo(3_000_000), upTo(9_000_000), (steps, extra, gasPerUnit, newcomerSpeed) => {
      const [market, reward] = [
        new TestMarket({ gasPerUnit: 100_000 + gasPerUnit, newcomerSpeed, depositMin: 50 }),
        steps + extra,
      ];
      const { units, escrow, now, lease } = estimated(market, { steps, reward }) as Estimate;
      const job = market.revealed(truth, market.committed(truth, market.assigned(market.funded({ steps, reward }))));
      market.call('sponsor', { type: 'dispute', job, lease: 1, about: 'lease' });
      expect(market.events('job-drafted')).toMatchObject([{ units }]);
      expect([-market.gain('sponsor'), Number(escrow) - market.gain('sponsor')]).toEqual([now.burned, now.total]);
      const { steps: leaseSteps, pay, stake, deposit } = lease;
      expect(market.job(job)).toMatchObject({ escrow, lease: { steps: leaseSteps, pay, stake }, dispute: { deposit } });
    }),
    { numRuns: 6 },
  );
});

test('the worst fee is the one after full blocks', () => {
  const market = new TestMarket({ unitsTarget: 8, baseFee: 100, draftBlocks: 20 });
  const { atWorst } = estimated(market, { waitBlocks: 3 }) as Estimate;
  for (const job of [1, 2, 3].map(() => market.drafted())) {
    market.call('sponsor', { type: 'fund', job, baseFeeMax: 1_000 });
  }
  expect(atWorst).toMatchObject({ baseFee: market.entry(pricesKey).baseFee, burned: 16 * 141 });
  expect(estimated(market, { baseFee: 1 })).toMatchObject({ now: { baseFee: 100 } });
});

test('a slow worker needs more blocks and more leases', () => {
  expect(estimated(new TestMarket(), { speed: 750_000 })).toMatchObject({
    gas: 16_000_000,
    blocks: 22,
    leases: 6,
    lease: { steps: 3 },
  });
});

test('a job that the ledger refuses has no estimate, for the same reason', () => {
  const market = new TestMarket({ unitsTarget: 8 });
  const { terms } = market.draftOf();
  const plans = [{ stepGas: 2_000_000_000 }, { steps: 17 }, { reward: 15 }].map((changes) => planOf(market, changes));
  const reasons = plans.map(({ steps, reward, stepGas }) =>
    market.refuses('sponsor', market.draftOf({ steps, reward, terms: { ...terms, stepGas } })),
  );
  expect(reasons).toEqual(['stepTooLarge', 'jobTooLarge', 'rewardTooLow']);
  expect(plans.map((plan) => estimated(market, plan))).toEqual(reasons);
  expect(
    [{ reward: fromBigInt((1n << 256n) - 1n)! }, { waitBlocks: 1e15 }].map((changes) => estimated(market, changes)),
  ).toEqual(['overflow', 'overflow']);
});
