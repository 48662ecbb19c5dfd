/** Training jobs, and the reputation that their pay earns. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { fromBigInt, type Unsigned } from '../../../../src/kernel/numbers/integers.ts';
import {
  contributionsKey,
  jobKey,
  parametersKey,
  reputationKey,
  roundKey,
  supplyKey,
} from '../../../../src/protocols/chain/ledger/entries.ts';
import {
  contributionsMax,
  deadlinesMax,
  jobBlocksMax,
  roundEvidence,
  roundsKept,
} from '../../../../src/protocols/chain/ledger/jobs.ts';
import { decayed } from '../../../../src/protocols/chain/ledger/reputation.ts';
import { transactionId, type Action } from '../../../../src/protocols/chain/ledger/transactions.ts';
import { digest, doubleVote, TestChain, v0 } from './test-chain.ts';

const people = { balances: { sponsor: 10_000, ann: 100, ben: 100, stranger: 100 } };
const model = (round: number): string => digest(`model ${round}`);
const post = (rounds: number, reward: Unsigned, deadline = 10): Action => ({
  type: 'post-job',
  model: model(0),
  rounds,
  reward,
  deadline,
});
const contribute = (job: string, round: number, samples = 1, base = model(round - 1)): Action => ({
  type: 'contribute',
  job,
  round,
  base,
  update: digest(`update ${samples}`),
  samples,
});
const close = (job: string, round: number, ...names: string[]): Action => ({
  type: 'close-round',
  job,
  round,
  model: model(round),
  accepted: names.map(digest),
});

const playRound = (chain: TestChain, job: string, round: number, name = 'ann') =>
  expect(
    chain.block([
      chain.transaction(name, contribute(job, round)),
      chain.transaction('sponsor', close(job, round, name)),
    ]).refused,
  ).toEqual([]);

describe('a job', () => {
  test('pays the accepted contributors by samples, and records the model with its evidence', () => {
    const chain = new TestChain(people);
    const job = chain.send('sponsor', post(2, 100));
    const offers = Object.entries({ stranger: 4e9, ann: 10, ben: 20 });
    chain.block(offers.map(([name, samples]) => chain.transaction(name, contribute(job, 1, samples))));
    chain.send('sponsor', close(job, 1, 'ben', 'ann'));
    expect(['ann', 'ben', 'stranger', 'sponsor'].map((name) => chain.balance(name))).toEqual([132, 165, 99, 9_798]);
    expect(chain.entry(supplyKey).treasury).toBe(1);
    expect(chain.entry(jobKey(job))).toMatchObject({ status: 'open', model: model(1), round: 1, escrow: 100 });
    const { contributors, evidence, base } = chain.entry(roundKey(job, 1));
    expect(contributors.map(({ account }) => account)).toEqual([digest('ann'), digest('ben')].sort());
    expect([base, evidence]).toEqual([model(0), roundEvidence(job, 1, base, contributors)]);
    expect(
      roundEvidence(
        job,
        1,
        base,
        contributors.map((one) => ({ ...one, samples: 15 })),
      ),
    ).not.toBe(evidence);
    expect(chain.refusal('sponsor', close(job, 2, 'stranger'))).toBe('unknownContribution');
    playRound(chain, job, 2);
    chain.until(11);
    expect(chain.events('job-ended')).toMatchObject([{ status: 'finished', model: model(2), refund: 0 }]);
    expect(chain.entry(contributionsKey(digest('ann')))).toBeUndefined();
  });

  test('returns the rest of its escrow at its deadline', () => {
    const chain = new TestChain(people);
    const job = chain.send('sponsor', post(3, 100, 4));
    chain.until(3);
    playRound(chain, job, 1);
    expect(chain.events('lock-ended')).toMatchObject([{ height: 4, returned: 200, spent: 100 }]);
    expect([chain.balance('sponsor'), chain.refusal('ann', contribute(job, 2))]).toEqual([9_898, 'jobEnded']);
  });

  test('refuses what does not fit its state', () => {
    const chain = new TestChain(people);
    const job = chain.send('sponsor', post(2, 100));
    chain.send('ann', contribute(job, 1));
    const cases: [string, Action, string][] = [
      ['sponsor', post(1, 0), 'zeroAmount'],
      ['sponsor', post(100, 100), 'insufficientFunds'],
      ['sponsor', post(1, 1, 3), 'deadlinePassed'],
      ['sponsor', post(1, 1, jobBlocksMax + 4), 'deadlineTooFar'],
      ['ben', contribute(digest('x'), 1), 'unknownJob'],
      ['ben', contribute(job, 2), 'wrongRound'],
      ['ben', contribute(job, 1, 1, model(7)), 'wrongBase'],
      ['ann', contribute(job, 1, 2), 'alreadyContributed'],
      ['ann', close(job, 1, 'ann'), 'notSponsor'],
      ['sponsor', close(job, 2, 'ann'), 'wrongRound'],
      ['sponsor', close(job, 1), 'noContributors'],
      ['sponsor', close(job, 1, 'ann', 'ann'), 'duplicateContributor'],
      ['sponsor', close(job, 1, 'ann', 'ben'), 'unknownContribution'],
    ];
    expect(cases.map(([name, action]) => chain.refusal(name, action))).toEqual(cases.map((one) => one[2]));
  });

  test('bounds the jobs of a deadline and the contributions of an account', () => {
    const chain = new TestChain(people);
    const posts = Array.from({ length: deadlinesMax + 1 }, (_, ahead) =>
      chain.transaction('sponsor', post(1, 1, 3), ahead),
    );
    expect(chain.block(posts).refused).toMatchObject([{ reason: 'deadlineCrowded' }]);
    const offers = posts
      .slice(0, contributionsMax + 1)
      .map((one, ahead) => chain.transaction('ann', contribute(transactionId(one), 1), ahead));
    expect(chain.block(offers).refused).toMatchObject([{ reason: 'tooManyContributions' }]);
    chain.send('ann', contribute(chain.send('sponsor', post(1, 1)), 1));
    expect(chain.entry(contributionsKey(digest('ann')))).toHaveLength(1);
  });

  test('keeps its latest rounds, and reputation stops at 1,000', () => {
    const chain = new TestChain(people);
    const job = chain.send('sponsor', post(roundsKept + 1, 10, 100));
    for (let round = 1; round <= roundsKept + 1; round += 1) playRound(chain, job, round);
    expect([chain.entry(roundKey(job, 1)), chain.entry(roundKey(job, 2)).model]).toEqual([undefined, model(2)]);
    expect(chain.entry(reputationKey(digest('ann'))).score).toBe(1_000);
  });
});

describe('reputation', () => {
  const day = 10_000;
  const parameters = new TestChain().entry(parametersKey);

  test.each([
    [10, 980],
    [499.9, 2],
    [500, 0],
  ])('of 1,000 is after %d periods %i', (days, score) => {
    expect(decayed({ score: 1_000, at: 0 }, Math.round(days * day), parameters).score).toBe(score);
  });

  test('decays alike in one step or in many', async () => {
    await fc.assert(
      fc.property(fc.nat(1_000), fc.nat(day), fc.array(fc.nat(20 * day)), (score, at, steps) => {
        const stepped = steps.reduce((entry, step) => decayed(entry, entry.at + step, parameters), { score, at });
        expect(stepped).toEqual(decayed({ score, at }, stepped.at, parameters));
      }),
    );
  });

  test('decays although its account is paid more often than once a period', () => {
    const chain = new TestChain({ ...people, reputationPeriodBlocks: 2 });
    const job = chain.send('sponsor', post(8, 10));
    for (let round = 1; round <= 8; round += 1) playRound(chain, job, round);
    expect(chain.entry(reputationKey(digest('ann')))).toEqual({ score: 8 * 25 - 3 * 2, at: 9 });
  });

  test.each([
    [10n ** 18n - 1n, 25],
    [10n ** 18n, 50],
    [10n ** 19n - 1n, 50],
    [10n ** 19n, 100],
  ])('rises for a pay of %s by %i', (pay, score) => {
    const chain = new TestChain({ balances: { sponsor: `${10n ** 20n}` }, reputationTier: `${10n ** 18n}` });
    playRound(chain, chain.send('sponsor', post(1, fromBigInt(pay)!)), 1, v0);
    chain.block([], [doubleVote(v0, 0)]);
    expect(chain.events('reputation-changed').map((one) => one.score)).toEqual([score, score - 25]);
  });
});
