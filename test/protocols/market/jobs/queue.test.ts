/** Under rules 3 sponsors take turns. Rules 2, which stored chains replay, are the control. */
import { expect, test } from 'vitest';
import { marketKey } from '../../../../src/protocols/market/entries.ts';
import { TestChain, v0 } from '../../chain/ledger/test-chain.ts';
import { adoptRules3, SharedMarket } from '../shared-market.ts';

function marketWith(rules: number, jobs: Readonly<Record<string, number>>, parameters: object = {}): SharedMarket {
  const market = new SharedMarket(rules, parameters);
  for (const [name, count] of Object.entries(jobs)) expect(market.post(name, count)).toEqual([]);
  return market;
}

test('absent sponsors get one offer each before a present one, however many jobs they have', () => {
  const jobs = { a: 20, b: 5, c: 1, d: 2 };
  const absent = ['a', 'b', 'c'];
  const market = marketWith(3, jobs);

  expect(market.answerOffers(9, absent).join(' ')).toBe('a0 a1 b0 c0 d0 a2 b1 c0 d1');
  expect(market.violations()).toEqual([]);
  expect(marketWith(2, jobs).answerOffers(30, absent)).not.toContain('d0');
});

test.each([
  [2, 'a0 a1 a2 a3 a4'],
  [3, 'a0 a1 b0 a2 b1'],
])('under rules %i, a sponsor of many jobs and a later one are served as %s', (rules, order) => {
  expect(marketWith(rules, { a: 8, b: 2 }).answerOffers(5).join(' ')).toBe(order);
});

test("a long job yields after each lease, but stays ahead of its sponsor's others", () => {
  const market = marketWith(3, { a: 2, b: 1 }, { newcomerSpeed: 60_000 });

  expect(market.answerOffers(4).join(' ')).toBe('a0 a0 b0 a0');
});

test('the offers of one block go to different sponsors', () => {
  const market = marketWith(3, { a: 4, b: 2, c: 2 });

  market.call('wil', market.joinAsWorker('wil', { slots: 4 }));

  expect(market.member('wil').jobs.map((job) => market.labelOf(job))).toEqual(['a1', 'b0', 'c0', 'a2']);
});

test('a job whose worker is absent passes to another', () => {
  const market = marketWith(3, { a: 1 });
  const job = market.member('wen').jobs[0]!;
  market.call('wil', market.joinAsWorker('wil'));

  market.lapse(job);

  expect([market.member('wen').standing, market.member('wil').jobs]).toEqual(['paused', [job]]);
});

test.each([
  [2, ['marketFull'], []],
  [3, [], ['d63']],
])('under rules %i, a market that four sponsors have filled refuses a fifth as %j', (rules, refusals, displaced) => {
  const market = new SharedMarket(rules, { offerBlocks: 100 });
  for (const name of 'aabbccdd') market.post(name, 32);

  expect(market.post('e', 1, 800)).toEqual(['marketFull']);
  expect(market.post('e')).toEqual(refusals);
  expect(market.events('job-closed').map(({ job }) => market.labelOf(job))).toEqual(displaced);
});

test('a starved market of rules 2 adopts rules 3 through governance', () => {
  const market = marketWith(2, { a: 6, b: 1 });
  expect(market.answerOffers(12, ['a'])).not.toContain('b0');
  const before = market.entry(marketKey);

  market.send(v0, market.council({ type: 'schedule', ...adoptRules3 }));

  expect(market.answerOffers(3, ['a'])).toContain('b0');
  expect(market.entry(marketKey)).toEqual({ ...before, rules: 3 });
  expect(market.events('parameter-changed')).toMatchObject([{ parameter: 'marketRules', before: 2, value: 3 }]);
});

test.each([
  [{ market: { rules: 2 } }, 3, undefined],
  [{ market: { rules: 3 } }, 2, 'outOfRange'],
  [{ market: { rules: 3 } }, 4, 'outOfRange'],
  [{ market: { rules: 4 } }, 3, 'fixedParameter'],
  [{ market: {} }, 3, 'fixedParameter'],
  [{}, 3, 'fixedParameter'],
])('on the ledger %j, the refusal of marketRules=%i is %s', (ledger, value, refusal) => {
  const changes = [{ parameter: 'marketRules', value }];

  expect(new TestChain(ledger).refusal(v0, { type: 'propose', title: '', changes })).toBe(refusal);
});
