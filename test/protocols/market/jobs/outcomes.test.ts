/** What the ledger keeps of a job that it has deleted. */
import { expect, test } from 'vitest';
import { outcomeKey, outcomesPerSponsorMax } from '../../../../src/protocols/market/jobs/outcomes.ts';
import { stateDigest } from '../../../../src/protocols/market/work-proof/terms.ts';
import { TestMarket, truth } from '../test-market.ts';

const rules2 = { rules: 2, segments: 4, samples: 4 };

function cancelled(market: TestMarket, job: string): string {
  market.call('sponsor', { type: 'cancel', job });
  return job;
}

test('under rules 2 the end of a funded job outlasts its entry', () => {
  const market = new TestMarket(rules2);
  const draft = cancelled(market, market.drafted());
  const job = cancelled(market, market.funded());
  const endedAt = market.height;
  market.until(endedAt + 64);
  expect([market.job(job), market.entry(outcomeKey(draft))]).toEqual([undefined, undefined]);
  const artifact = stateDigest(truth[0]!);
  expect(market.entry(outcomeKey(job))).toMatchObject({ status: 'cancelled', reason: 'bySponsor', artifact, endedAt });
});

test('a sponsor keeps only its newest outcomes', () => {
  const market = new TestMarket(rules2);
  const jobs = Array.from({ length: outcomesPerSponsorMax + 1 }, () => cancelled(market, market.funded()));
  expect(jobs.filter((job) => market.entry(outcomeKey(job)) === undefined)).toEqual([jobs[0]]);
});

test('rules 1 keep none', () => {
  const market = new TestMarket();
  expect(market.entry(outcomeKey(cancelled(market, market.funded())))).toBeUndefined();
});
