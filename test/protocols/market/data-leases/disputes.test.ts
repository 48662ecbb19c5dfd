/** Owners' stake and disputed rounds. A round costs 101, and a deposit 200. `TestChain` audits the supply in each block. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Draft } from '../../../../src/protocols/chain/ledger/draft.ts';
import { reputationKey } from '../../../../src/protocols/chain/ledger/entries.ts';
import { entriesOf } from '../../../../src/protocols/chain/ledger/state-tree.ts';
import type { Call } from '../../../../src/protocols/market/calls.ts';
import { openBooks } from '../../../../src/protocols/market/data-leases/bonds.ts';
import type { DataCall } from '../../../../src/protocols/market/data-leases/calls.ts';
import { resolveDispute } from '../../../../src/protocols/market/data-leases/disputes.ts';
import { dataLeaseKey, type DisputedLease } from '../../../../src/protocols/market/data-leases/entries.ts';
import {
  honestOwnersKeepStake,
  refundedRoundsStaySecret,
} from '../../../../src/protocols/market/data-leases/invariants.ts';
import { closeLease, payOwner } from '../../../../src/protocols/market/data-leases/leases.ts';
import { soundDataRules as sound, type DataRules } from '../../../../src/protocols/market/data-leases/rules.ts';
import { observed } from '../../../support/simulations/observations.ts';
import { digest, violationsOf } from '../../chain/ledger/test-chain.ts';
import { auditors } from '../test-market.ts';
import { attest, dispute, joining, settings, TestDisputes } from './test-disputes.ts';
import { confirm, deliver, lease, movesTo, offer, TestLeases } from './test-leases.ts';

const cancel = { type: 'cancel-lease', lease } as const;
const end = { type: 'end-lease', lease, reason: 'dataLost' } as const;

function expectNothingLeft(chain: TestDisputes): void {
  const duties = entriesOf(chain.ledger.state).filter(([key]) => /^market\/data-(?:due|undrawn)/u.test(key));
  const engaged = ['owner', ...auditors].filter((name) => chain.member(name)?.jobs.length > 0);
  expect([chain.violations(), duties, engaged]).toEqual([[], [], []]);
  expect(chain.events('lock-ended')).toHaveLength(chain.events('lock-opened').length);
}

test.each([
  // auditors, findings, verdict, the owner's pay and stake, the requester's bounty or lost deposit
  [3, '++', 'available', 101, 400, -200],
  [3, '+-+', 'available', 101, 400, -200],
  [3, '+.', 'available', 101, 400, -100],
  [3, '---', 'withheld', 0, 299, 6],
  [3, '--.', 'withheld', 0, 299, 8],
  [6, '+-+---', 'withheld', 0, 299, 5],
  [3, '--+', 'void', 101, 400, -100],
  [3, '-..', 'void', 101, 400, 0],
  [0, '.', 'void', 101, 400, 0],
])('with %i auditors and the findings %s, the verdict is %s', (count, findings, verdict, spent, stake, gain) => {
  const chain = new TestDisputes({ auditors: count }).disputeWith(findings);
  expect(chain.events('data-dispute-resolved')).toMatchObject([{ verdict }]);

  chain.runOut();
  expect([chain.lease.spent, chain.member('owner').stake, chain.gain('requester')]).toEqual([spent, stake, gain]);
  expectNothingLeft(chain);
});

test('a paid round raises the reputation, and a conviction lowers it and pauses the owner', () => {
  const chain = new TestDisputes({ stake: 60, moves: movesTo.lastDelivered });
  expect(chain.entry(reputationKey(digest('owner'))).score).toBeGreaterThan(0);

  chain.disputeWith('---');
  const [raised, lowered] = chain.events('reputation-changed');
  expect(lowered!.score).toBeLessThan(raised!.score);
  expect(chain.member('owner')).toMatchObject({ stake: 0, standing: 'paused' });
  expect(chain.refusalOf('owner', offer)).toBe('ownerNotStaked');
  expect(chain.refusalOf('owner', { type: 'update', stake: 0, ...settings })).toBe('stakeTooLow');

  chain.move('owner', { type: 'update', stake: 60, ...settings });
  expect(chain.refusalOf('owner', offer)).toBeUndefined();
});

test.each(['requested', 'running', 'paid'] as const)(
  'an owner that waits in vain at the stage %s keeps its stake',
  (stage) => {
    const chain = new TestDisputes({ moves: movesTo[stage] });
    expect(chain.refusalOf('requester', dispute(chain.lease.done + 1))).toBe('wrongLeaseState');

    chain.runOut();
    expect(chain.member('owner')).toMatchObject({ stake: 400, standing: 'active', jobs: [] });
  },
);

test('no party escapes a dispute, and no other takes part', () => {
  const chain = new TestDisputes();
  expect(chain.refusalOf('stranger', dispute())).toBe('notRequester');
  expect(chain.lease.deadline - chain.height).toBeGreaterThan(offer.turnBlocks);

  chain.disputeWith('');
  expect(chain.refusalOf('owner', end)).toBe('roundDisputed');
  expect(chain.refusalOf('requester', cancel)).toBe('roundDisputed');
  expect(chain.refusalOf('requester', dispute())).toBe('roundDisputed');
  expect(chain.refusalOf('stranger', attest('unavailable'))).toBe('noSeat');
  expect(chain.refusalOf(chain.panel[0]!, attest('unavailable', 2))).toBe('wrongLeaseState');

  chain.block([chain.transaction('owner', { type: 'market', call: confirm(1) })]);
  expect(chain.lease.dispute!.verdict).toBeNull();

  chain.move('owner', { type: 'leave' });
  chain.until(chain.member('owner').freeAt!);
  expect(chain.refusalOf('owner', { type: 'withdraw' })).toBe('dutiesOpen');

  chain.runOut();
  chain.move('owner', { type: 'withdraw' });
  expect(chain.events('member-withdrew')).toMatchObject([{ amount: 400 }]);
  expectNothingLeft(chain);
});

test("an owner's reputation never serves it in another role", () => {
  const chain = new TestDisputes();
  chain.move('owner', { type: 'leave' });
  chain.runOut();
  chain.until(chain.member('owner').freeAt!);
  chain.move('owner', { type: 'withdraw' });
  const refusals = ['worker', 'auditor', 'owner'].map((role) =>
    chain.refusalOf('owner', { ...joining(400), role } as Call),
  );
  expect(refusals).toEqual(['alreadyMember', 'alreadyMember', undefined]);
});

test('a confirmation withdraws a dispute for nothing, and the lease goes on', () => {
  const chain = new TestDisputes().disputeWith('--');
  chain.move('requester', confirm(1));
  chain.move('owner', deliver(2));
  chain.move('requester', confirm(2));

  expect(chain.member('owner')).toMatchObject({ stake: 400, paid: 1 });
  expect(chain.gain('requester')).toBe(0);
  expectNothingLeft(chain);
});

test.each([2, 3])('rules %i have neither stake nor disputes', (rules) => {
  const chain = new TestLeases(movesTo.lastDelivered, rules);
  expect(chain.refusalOf('requester', dispute(2))).toBe('needsNewerRules');
  expect(chain.refusal('owner', { type: 'market', call: joining(400) })).toBe('needsNewerRules');
  expect(chain.events('reputation-changed')).toEqual([]);
});

test('in any history, only a conviction refunds a delivered round or takes stake', async () => {
  const property = fc.property(fc.noBias(fc.array(fc.nat(13), { minLength: 24, maxLength: 24 })), (draws) => {
    const chain = new TestDisputes().disputeWith('');
    for (const draw of draws) {
      const round = chain.lease.done + 1;
      const auditor = chain.panel[0] ?? 'ann';
      const moves: [string, Call | DataCall][] = [
        ['requester', dispute(round)],
        ['requester', confirm(round)],
        ['requester', cancel],
        ['owner', deliver(round)],
        ['owner', { type: 'leave' }],
        ['owner', { type: 'withdraw' }],
        [auditor, { type: 'leave' }],
        [auditor, attest('sound', round)],
      ];
      const [name, call] = moves[draw] ?? [auditor, attest('unavailable', round)];
      if (draw > 11) chain.giveSecrets();
      else chain.block([chain.transaction(name, { type: 'market', call })]);
    }
    chain.runOut();

    const convictions = chain.lease.reason === 'withheld' ? 1 : 0;
    expect(chain.lease.spent).toBeGreaterThanOrEqual(101 * (chain.events('data-round-delivered').length - convictions));
    expect(chain.gain('owner') + 101 * convictions).toBe(0);
    expectNothingLeft(chain);
  });
  await fc.assert(property, { numRuns: 8 });
});

describe('planted bugs', () => {
  type Plant = (draft: Draft, entry: DisputedLease) => void;

  const key = dataLeaseKey(lease);
  const refund: Plant = (draft, entry) => {
    resolveDispute(openBooks(draft), entry, 'void');
    closeLease(draft, draft.need(key), { status: 'expired', reason: 'withheld', by: null });
  };

  test.each<[string, string, Plant, string]>([
    [
      "the requester's word convicts",
      '',
      (draft, entry) => resolveDispute(openBooks(draft), entry, 'withheld'),
      'against the findings',
    ],
    ['a dispute without a conviction refunds the round', '', refund, 'got 0, and 101 was due'],
    [
      'a convict is paid',
      '--',
      (draft, entry) => draft.set(key, payOwner(draft, entry, 101)),
      'got 101, and 0 was due',
    ],
    [
      'a conviction takes the whole stake',
      '--',
      (draft, entry) => draft.set(key, { ...entry, price: 400 }),
      'lost 400',
    ],
    [
      'each finding takes stake',
      '',
      (draft, { owner }) => openBooks(draft).slash(owner, 'fraud', 1, lease),
      'lost 1 for fraud',
    ],
  ])('it is found if %s', (_, findings, plant, words) => {
    function violationsUnder(rules: DataRules): string[] {
      const chain = new TestDisputes().disputeWith(findings);
      chain.moveUnder(rules, chain.panel[0]!, attest('unavailable'));
      return chain.violations();
    }
    const planted: DataRules['calls']['attest-round'] = (draft, by, call) => {
      plant(draft, draft.need(key) as DisputedLease);
      return void sound.calls['attest-round'](draft, by, call);
    };

    expect(violationsUnder({ ...sound, calls: { ...sound.calls, 'attest-round': planted } }).join()).toContain(words);
    expect(violationsUnder(sound)).toEqual([]);
  });

  test('it is found if a lease does not hold the stake', () => {
    function violationsUnder(rules: DataRules): string[] {
      const chain = new TestDisputes();
      chain.moveUnder(rules, 'owner', { type: 'leave' });
      while (chain.height < chain.lease.deadline) chain.moveUnder(sound, 'owner', { type: 'withdraw' });
      return chain.violations();
    }
    const expire = (draft: Draft): void => openBooks(draft).release(digest('owner'), lease, 0);

    expect(violationsUnder({ ...sound, expire }).join()).toContain('withdrew while it had a lease');
    expect(violationsUnder(sound)).toEqual([]);
  });

  test.each([
    ['---', 1],
    ['++', 0],
  ])('after the findings %s, a relayed model and an honest owner give %i violations', (findings, count) => {
    const relayed = observed(0, 'auditor-00', 'data-round-relayed', { lease, round: 1 });
    const run = [relayed, ...new TestDisputes().disputeWith(findings).observations];

    expect(violationsOf(refundedRoundsStaySecret, run)).toHaveLength(count);
    expect(violationsOf(honestOwnersKeepStake, run)).toHaveLength(count);
  });
});
