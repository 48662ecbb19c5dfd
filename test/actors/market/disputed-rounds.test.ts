/** Owners, requesters and auditors under rules 4. A round costs 100, and a deposit 200. */
import { expect, test } from 'vitest';
import { owner } from '../../../src/actors/market/owner.ts';
import { defineRole } from '../../../src/authoring/actors/define.ts';
import { trainRoundTask, type RoundResult } from '../../../src/protocols/market/home/round.ts';
import { afterEnd, clinic, clinicRun, lease, offering, shortTurns } from './owner-stories.ts';
import { nothingLearned } from './stories.ts';

const market = { rules: 4, moveBlocks: 12, reviewBlocks: 12, beaconMembers: 2, leaveBlocks: 4 };
const wrapping = (role: string, as: string) => ({ wrap: { [role]: { as, count: 1 } } });
const liar = wrapping('requester', 'lease-false-dispute');
const cutAt = (observe: string, role: string) => ({
  id: role,
  at: { observe },
  powerOff: { [role]: 'all' },
  restart: '200ms',
});

async function leaseAmongAuditors(sections: object, rounds = 1, seconds = 12, calls: readonly object[] = []) {
  const questions = [{ at: `${seconds - 1}s`, name: 'market.leases' }, { name: 'market.offers' }];
  const run = await clinicRun([...offering(), shortTurns, lease({ rounds }, '2s'), ...calls, ...questions], {
    nodes: { ...clinic.nodes, auditor: 2 },
    ledger: { market },
    limits: { virtualTime: `${seconds}s` },
    ...sections,
  });
  const isServed = run.ends.some(([, paidRounds]) => paidRounds !== 0);
  const isCancelled = run.calls.some(({ name }) => name === 'market.cancelLease');
  expect(run.findings).toEqual(isServed || isCancelled ? [] : nothingLearned);

  const [leases, offers] = run.calls.slice(-2).map(({ result }) => result);
  const charges = run.seen('market-charged').map((charge) => [charge['for'], charge['amount']]);
  return { ...run, leases, offers, charges };
}

test.each(['lease-withhold', 'lease-wrong-files'])('%s costs the owner the round and stake', async (adversary) => {
  const faults = [cutAt('data-round-disputed', 'requester')];
  const { leases, offers, charges, seen } = await leaseAmongAuditors({ ...wrapping('owner', adversary), faults });

  expect(leases).toMatchObject({ leases: [{ reason: 'withheld', spent: 0, modelRound: null }] });
  expect(charges).toEqual([['fraud', 100]]);
  expect(seen('lease-round-dropped')).toEqual([]);
  expect(offers).toMatchObject({ stake: 400, products: [{ status: 'offered' }] });
});

test('auditors pass on what the owner gives only to them, also after a power cut', async () => {
  const faults = [cutAt('data-dispute-resolved', 'auditor')];
  const { leases } = await leaseAmongAuditors({ ...wrapping('owner', 'lease-only-auditors'), faults }, 1, 9);

  expect(leases).toMatchObject({ leases: [{ status: 'settled', modelRound: 1 }] });
});

test('a requester that cancels during a dispute first fetches the round that it must pay', async () => {
  const faults = [{ ...cutAt('data-dispute-resolved', 'auditor'), restart: '1s' }];
  const calls = [{ at: { observe: 'data-round-disputed' }, name: 'market.cancelLease', input: { lease: 0 } }];
  const { leases } = await leaseAmongAuditors({ ...wrapping('owner', 'lease-only-auditors'), faults }, 2, 12, calls);

  expect(leases).toMatchObject({ leases: [{ status: 'cancelled', spent: 100, modelRound: 1 }] });
});

test('a false dispute costs the round and the deposit, though the owner restarts; the third ends the lease', async () => {
  const { leases, charges } = await leaseAmongAuditors({ ...liar, faults: [cutAt('data-panel-seated', 'owner')] }, 5);

  expect(leases).toMatchObject({ leases: [{ reason: 'tooManyDisputes', spent: 300, modelRound: 3 }] });
  expect(charges).toEqual([1, 2, 3].map(() => ['deposit', 200]));
});

test('a requester that cannot pay the deposit signs no dispute', async () => {
  const ledger = { market, balances: { 'requester-00': 250 } };
  const { ends, seen } = await leaseAmongAuditors({ ...wrapping('owner', 'lease-withhold'), ledger }, 1, 7);

  expect([ends, seen('order-refused')]).toEqual([[['notConfirmed', 0, 0]], []]);
});

test('an owner does not deliver a round that auditors would refuse', async () => {
  const run: typeof trainRoundTask.run = (input, context) => {
    const result = trainRoundTask.run(input, context) as RoundResult;
    return { ...result, model: result.artifact };
  };
  const tasks = owner.tasks.map((task) => (task === trainRoundTask ? { ...task, small: () => true, run } : task));
  const sections = { ledger: { market }, limits: { virtualTime: '4s' } };
  const { ends } = await clinicRun([...offering(), lease()], sections, { roles: [defineRole({ ...owner, tasks })] });

  expect(ends).toEqual([['trainingFailed', 0, 200]]);
});

test('a poor owner stakes from its pay, leaves through a power cut with all its stake, and returns', async () => {
  const calls = [
    ...offering(),
    lease(),
    { at: afterEnd, name: 'market.leave' },
    { at: '8s', name: 'market.standing' },
    { name: 'market.join' },
  ];
  const run = await clinicRun(calls, {
    ledger: { market, balances: { 'owner-00': 40 } },
    faults: [cutAt('member-moved', 'owner')],
    limits: { virtualTime: '10s' },
  });
  const added = run.seen('member-staked').reduce((sum, { amount }) => sum + Number(amount), 0);

  expect([run.findings, run.ends]).toEqual([[], [['allRounds', 2, 0]]]);
  expect(run.seen('owner-joined')).toMatchObject([{ stake: 20 }, {}]);
  expect(added).toBeGreaterThan(0);
  expect(run.seen('member-withdrew')).toMatchObject([{ amount: 20 + added }]);
  expect(run.calls.at(-2)!.result).toMatchObject({ standing: 'left', stake: 0, paidLeases: 1 });
  expect(run.seen('product-offered')).toHaveLength(2);
});
