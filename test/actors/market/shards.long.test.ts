/** Accidents of a job on several providers. None may change its model, or let it pay twice. */
import { describe, expect, test } from 'vitest';
import { atEnd, cutPower, digestOfState, listing, post, runSharded, settled } from './sharded-jobs.ts';
import { nothingLearned, smallMarket } from './stories.ts';

const usual = [...post('2s'), listing];
const nodes = { ...smallMarket.nodes, provider: 2 };
const requester = { requester: 'all' };
const withoutRounds = { expect: [{ sometimes: 'member-joined' }] };
const fillDisk = (at: object) => ({ id: 'full', at, for: '2s', disk: { nodes: requester, full: true } });

describe('the model and the escrows stay the same', () => {
  const death = {
    id: 'death',
    at: { observe: 'training-begun', where: { provider: 'provider-00' } },
    kill: { id: 'provider-00' },
  };
  const cheater = {
    jobs: 0,
    workerStake: 100_000,
    strategies: { workers: { lazy: 1 } },
    tactics: { patient: false, cautious: false },
  };

  test.each([
    ['silent', { faults: [death] }, { leaseBlocks: 10 }],
    ['refuted', { market: cheater }, { probationLeases: 2 }],
  ])('if a provider is %s', async (outcome, sections, rules) => {
    const { seen, escrows, last } = await runSharded(usual, { nodes, ...sections }, rules);
    expect(seen('lease-ended').map((lease) => lease['outcome'])).toContain(outcome);
    expect([escrows, last]).toMatchObject([4, { jobs: [settled] }]);
  });

  test.each([
    ['is away until a piece is deleted', [cutPower({ observe: 'lease-revealed' }, '6s')], 4],
    ['is away until a draft is deleted', [cutPower({ observe: 'job-drafted' }, '6s')], 5],
    [
      'cannot save the end of a piece',
      [fillDisk({ observe: 'job-closed' }), cutPower({ observe: 'job-closed', after: '2100ms' })],
      4,
    ],
    [
      'cannot save a piece',
      [fillDisk({ observe: 'round-averaged' }), cutPower({ observe: 'round-averaged', after: '2100ms' })],
      4,
    ],
  ])('if the requester %s', async (_, faults, drafts) => {
    const { seen, escrows, last } = await runSharded(usual, { faults }, { reviewBlocks: 4, draftBlocks: 20 });
    expect([escrows, seen('job-drafted').length, last]).toMatchObject([4, drafts, { jobs: [settled] }]);
  });

  test.each(['1500ms', '4500ms', '9s'])('if the requester returns to a backup that is %s old', async (age) => {
    const restore = { nodes: requester, down: '100ms' };
    const faults = [{ id: 'backup', at: { observe: 'post-accepted' }, for: age, restore }];
    const { escrows, last } = await runSharded([...post('2s'), { ...listing, at: '20s' }], { faults });
    expect([escrows, last]).toMatchObject([4, { jobs: expect.arrayContaining([expect.objectContaining(settled)]) }]);
  });

  test('if a backup lacks another job between the pieces', async () => {
    const restore = { nodes: requester, down: '100ms' };
    const faults = [{ id: 'backup', at: { observe: 'post-accepted' }, for: '11s', restore }];
    const operate = [...post('2s'), ...post('3s', { name: 'other', providers: 1 }), { ...listing, at: '22s' }];
    const { escrows, last } = await runSharded(operate, { faults });
    expect([escrows, last]).toMatchObject([5, { jobs: [settled, { name: null, steps: 8 }] }]);
  });
});

test('the funds of all rounds are checked first, and kept from later posts', async () => {
  const declined = { expect: { declined: 'insufficientFunds' } };
  const { seen } = await runSharded(
    [
      ...post('2s', { reward: 400_000, queue: true }, declined),
      ...post('3s', { reward: 300_000, queue: true }, { expect: 'answered' }),
      ...post('5s', { name: 'other', providers: 1, reward: 50_000, queue: true }, declined),
    ],
    withoutRounds,
    {},
    nothingLearned,
  );
  expect(seen('job-drafted')).toMatchObject([{ reward: 75_000 }, { reward: 75_000 }]);
});

test('a job whose tokens are given away ends with the mean of its paid round', async () => {
  const spend = {
    at: { observe: 'piece-concluded' },
    node: 'requester-00',
    name: 'wallet.transfer',
    input: { to: 'auditor-00', amount: 999_530 },
  };
  const { last } = await runSharded([...post('2s'), spend, listing]);
  expect(last).toMatchObject({
    jobs: [{ status: 'cancelled', reason: 'insufficientFunds', model: digestOfState(22) }],
  });
});

test('a job that no provider takes expires, and gets its escrow back', async () => {
  const { sum, last } = await runSharded(
    [...post('2s', { reward: 8, queue: true, lifeBlocks: 10 }), listing],
    withoutRounds,
    {},
    nothingLearned,
  );
  expect([sum('job-closed', 'refund'), last]).toMatchObject([12, { jobs: [{ status: 'expired', spent: 0 }] }]);
});

test('a job that is cancelled at once can be posted again', async () => {
  const cancel = { name: 'market.cancel', input: { job: 'own' } };
  const atSuccess = { ...atEnd, where: { status: 'settled' } };
  const { escrows, last } = await runSharded([...post('2s'), cancel, ...post(atEnd), { ...listing, at: atSuccess }]);
  expect([escrows, last]).toMatchObject([4, { jobs: [settled] }]);
});

test('a market of rules 1 refuses shards', async () => {
  const { escrows } = await runSharded(post('2s', {}, { expect: { declined: 'notOnThisChain' } }), withoutRounds, {
    rules: 1,
  });
  expect(escrows).toBe(0);
});

test("a second requester's job does not wait for a whole round", async () => {
  const other = post({ observe: 'lease-committed' }, { name: 'other', providers: 1 }, { node: 'requester-01' });
  const operate = [...post('2s', { providers: 4, rounds: 1 }), ...other, listing];
  const { seen } = await runSharded(operate, { nodes: { ...smallMarket.nodes, requester: 2 } });
  expect(seen('job-concluded')).toMatchObject([
    { name: 'other', status: 'settled' },
    { name: 'own', status: 'settled' },
  ]);
});
