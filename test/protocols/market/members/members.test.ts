/** Joining with a ticket, leaving with a delay, and what a genesis refuses. */
import { expect, test } from 'vitest';
import { ledgerSection } from '../../../../src/protocols/chain/ledger/options.ts';
import { admissionKey, marketKey, rosterKey } from '../../../../src/protocols/market/entries.ts';
import { ticketChallenge, ticketTarget } from '../../../../src/protocols/market/members/admission.ts';
import { meetsTarget, ticketDigest } from '../../../../src/protocols/market/work-proof/difficulty.ts';
import { configOf, digest, sectionOf } from '../../chain/ledger/test-chain.ts';
import { TestMarket } from '../test-market.ts';

const targetOf = (market: TestMarket): bigint =>
  ticketTarget(market.entry(admissionKey), market.entry(marketKey), market.height + 1);

test('a worker needs stake and a ticket of its own, with a recent seed', () => {
  const market = new TestMarket({ ticketTries: 8, ticketBlocks: 5 });
  const call = market.joinAsWorker('wil');
  const { seed } = call.ticket!;
  const meets = (name: string, nonce: number) =>
    meetsTarget(ticketDigest(ticketChallenge(seed, digest(name)), nonce), targetOf(market));
  const nonce = Array.from({ length: 200 }, (_, index) => index).find(
    (one) => meets('wil', one) && !meets('stranger', one),
  )!;
  expect([
    market.refuses('wil', { ...call, ticket: { seed, nonce } }),
    market.refuses('stranger', { ...call, ticket: { seed, nonce } }),
    ...[{ ticket: null }, { stake: 999 }, { stake: 1_000_000 }, { slots: 0 }].map((other) =>
      market.refuses('wil', { ...call, ...other }),
    ),
    market.refuses('wen', market.joinAsWorker('wen')),
  ]).toEqual([
    undefined,
    'weakTicket',
    'noTicket',
    'stakeTooLow',
    'insufficientFunds',
    'wrongSettings',
    'alreadyMember',
  ]);
  market.until(9);
  expect(market.refuses('wil', call)).toBeUndefined();
  market.block();
  expect(market.refuses('wil', call)).toBe('staleTicket');
});

test('a flood halves the target in each half-life, however long the quiet before it, and the target recovers', () => {
  const flood = Array.from({ length: 4 }, (_, index) => `sybil${index}`);
  const market = new TestMarket({ admissionBlocks: 6, admissionHalfLife: 10 }, 2, flood);
  market.until(60);
  const easiest = targetOf(market);
  for (const name of flood) market.call(name, market.joinAsWorker(name));
  expect(targetOf(market)).toBe(easiest / 4n);
  market.until(market.height + 20);
  expect(targetOf(market)).toBe(easiest);
});

test('stake leaves only after the delay, and not before its leases have ended', () => {
  const market = new TestMarket();
  const job = market.assigned();
  expect(market.refuses('wen', { type: 'withdraw' })).toBe('stillBonded');
  market.call('wen', { type: 'leave' });
  expect([market.refuses('wen', { type: 'withdraw' }), market.refuses('wen', market.update('wen'))]).toEqual([
    'stillBonded',
    'notMember',
  ]);
  market.until(market.height + 4);
  expect(market.refuses('wen', { type: 'withdraw' })).toBe('dutiesOpen');
  market.lapse(job);
  market.call('wen', { type: 'withdraw' });
  expect([market.balance('wen'), market.refuses('wen', { type: 'withdraw' })]).toEqual([
    1_000_000 - 160 - 4,
    'zeroAmount',
  ]);
  market.call('wen', market.joinAsAuditor('wen'));
  expect(market.violations()).toEqual([]);
});

test('a full roster gives a place only for more stake', () => {
  const many = Array.from({ length: 62 }, (_, index) => `other${index}`);
  const market = new TestMarket({}, 2, many);
  market.calls(many.map((name, index) => [name, market.joinAsAuditor(name, 10_000 + index)]));
  expect(market.refuses('cat', market.joinAsAuditor('cat', 10_000))).toBe('rosterFull');
  market.call('cat', market.joinAsAuditor('cat', 10_001));
  expect([market.member('other0').standing, market.entry(rosterKey('auditor')).length]).toEqual(['left', 64]);
});

test('a genesis refuses rates under which cheating pays, and funds the nodes of its market', () => {
  expect(() => configOf({ market: { auditRateBps: 1, stakeBps: 10_000 } })).toThrow(/cheat/iu);
  expect(() => configOf({ market: { beaconMembers: 1 } })).toThrow('the beacon needs an honest member');
  expect(
    configOf({ market: {}, balances: { 'auditor-00': 5 } }, { validator: 4, provider: 1, auditor: 1 })['ledger'],
  ).toMatchObject({ balances: { 'provider-00': 1_000_000, 'auditor-00': 5 } });
  expect(
    ledgerSection.undeployable!(sectionOf({ market: { allowProfitableCheating: true } }), { validator: 4 }),
  ).toContain('for studies');
});

test('an auditor needs the stake auditorStakeMin', () => {
  const market = new TestMarket({ auditorStakeMin: 15_000 });
  const refusals = [14_999, 15_000].map((stake) => market.refuses('cat', market.joinAsAuditor('cat', stake)));
  expect(refusals).toEqual(['stakeTooLow', undefined]);
});
