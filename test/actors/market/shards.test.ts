/** A job on several providers in a simulated market. shards.long.test.ts has more accidents. */
import { expect, test } from 'vitest';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { roundsAverageSettledPieces } from '../../../src/protocols/market/exchange/shard-properties.ts';
import { cutPower, digestOfState, listing, post, runSharded, settled } from './sharded-jobs.ts';

test('one provider finishes two shards through power cuts of the requester, which pays once', async () => {
  const faults = ['post-accepted', 'piece-posted', 'piece-concluded', 'round-averaged'].map((observe) =>
    cutPower({ observe }),
  );
  const operate = [...post('2s'), ...post({ observe: 'lease-committed' }), listing];
  const { escrows, sum, calls, last } = await runSharded(operate, { faults });

  const reward = sum('job-drafted', 'reward');
  expect(last).toMatchObject({ jobs: [{ ...settled, reward, spent: sum('job-closed', 'spent') }] });
  expect(calls[3]!.result).toMatchObject({
    isNew: false,
    quote: { escrow: reward + sum('job-closed', 'refund'), burned: sum('market-charged', 'amount') },
  });
  expect(escrows).toBe(4);
});

test('a cancellation refunds the open pieces, posts no more, and leaves the mean so far', async () => {
  const cancel = { at: { observe: 'lease-revealed' }, name: 'market.cancel', input: { job: 'own' } };
  const faults = [cutPower({ observe: 'world-operation-ended', where: { name: 'market.cancel' } })];
  const operate = [...post('2s'), cancel, listing];
  const { seen, last } = await runSharded(operate, { faults, expect: [{ sometimes: 'job-closed' }] });

  expect(seen('job-closed').map(({ spent, refund }) => [spent, refund])).toEqual([
    [0, 300],
    [100, 200],
  ]);
  expect(last).toMatchObject({
    jobs: [{ status: 'cancelled', reason: 'bySponsor', done: 2, model: digestOfState(7) }],
  });
});

test('the property of rounds fails on a missing shard, an unpaid state and a stale start', async () => {
  const served = { expect: [{ eventually: 'every job of a present requester is settled' }] };
  const { observations, seen } = await runSharded([...post('2s'), listing], served);
  const { watches, start, observe } = roundsAverageSettledPieces;
  const judgeWith = (planted: ValueMap): string => {
    const memory = start();
    const outcomes = observations
      .filter(({ kind }) => watches.includes(kind))
      .map((one) => (one.kind === 'round-averaged' ? { ...one, data: { ...one.data, ...planted } } : one))
      .map((one) => observe(memory, one));
    return JSON.stringify(outcomes);
  };

  expect(judgeWith({})).not.toContain('averages');
  expect(judgeWith({ pieces: [seen('piece-posted')[0]!['piece']!] })).toContain('averages 1 of 2 shards');
  expect(judgeWith({ states: [12, 33].map(digestOfState) })).toContain('did not settle');
  expect(judgeWith({ state: digestOfState(23) })).toContain('began with another state');
});
