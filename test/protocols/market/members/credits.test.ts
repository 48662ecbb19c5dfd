/** Audited work earns turns for the validator that its worker names. */
import { expect, test } from 'vitest';
import { digest, v1 } from '../../chain/ledger/test-chain.ts';
import { TestMarket } from '../test-market.ts';

const ledger = { turns: {}, blockReward: 10, epochBlocks: 20 };
const credit = { type: 'credit', validator: digest(v1) } as const;
const equal = [2_500, 2_500, 2_500, 2_500];

function work(market: TestMarket): void {
  const job = market.revealed();
  market.calls(market.seated(job).map((name) => [name, { type: 'attest', job, lease: 1, finding: 'sound' }]));
  market.call('sponsor', { type: 'approve', job, lease: 1 });
}

test.each([
  [15_000, [2_222, 3_333, 2_222, 2_222]],
  [100_000, [1_666, 5_000, 1_666, 1_666]],
])('under a cap of %i bps, half of all work earns turns for one election, and no power', (capBps, turns) => {
  const market = new TestMarket({ auditRateBps: 10_000 }, 2, [], { ...ledger, turns: { capBps } });
  const { members } = market.ledger.set;
  work(market);
  market.call('wen', credit);
  work(market);
  market.until(20);
  expect(market.ledger.set).toMatchObject({ members, turns });
  market.until(40);
  expect(market.ledger.set).toMatchObject({ epoch: 2, turns: equal });
});

test.each([0, 1])('work that no lot chose for an audit earns nothing, with a probation of %i', (probationLeases) => {
  const market = new TestMarket({ probationLeases }, 2, [], ledger);
  market.call('wen', credit);
  work(market);
  market.until(20);
  expect(market.ledger.set).toMatchObject({ epoch: 0, turns: equal });
});

test('only a worker credits, only a validator, and only where that has an effect', () => {
  const market = new TestMarket({}, 2, [], ledger);
  expect(market.refuses('ann', credit)).toBe('notWorker');
  expect(market.refuses('wen', { ...credit, validator: digest('ann') })).toBe('notRegistered');
  expect(new TestMarket().refuses('wen', credit)).toBe('workEarnsNoTurns');
});
