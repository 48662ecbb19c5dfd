/** A provider does not let the queued jobs of an absent requester hold its only slot, under any rules. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { smallMarket } from './stories.ts';

const post = (node: string, at: string, seed: number) => ({
  at,
  node,
  name: 'market.post',
  input: { table: 'fruit', layers: [], steps: 2, seed, queue: true },
});

/** requester-00 queues four jobs and stops. Then the provider starts, and requester-01 posts one. */
async function run({ rules = 2, restart = '', providerBalance = 1_000_000, virtualTime = '16s' }) {
  const unaudited = { auditRateBps: 0, probationLeases: 0, allowProfitableCheating: true };
  const scenario = {
    ...smallMarket,
    nodes: { ...smallMarket.nodes, requester: 2 },
    ledger: {
      balances: { 'provider-00': providerBalance },
      market: { ...smallMarket.ledger.market, ...unaudited, rules, sweepBlocks: 12 },
    },
    market: { jobs: 0, workerStake: 100_000 },
    requesters: { tables: { fruit: { dataset: 'csv:market-fruit.csv', label: 'kind' } } },
    operate: [...[1, 2, 3, 4].map((seed) => post('requester-00', '1s', seed)), post('requester-01', '6s', 5)],
    faults: [
      { id: 'away', at: '5s', kill: { id: 'requester-00' }, ...(restart !== '' && { restart }) },
      { id: 'provider', at: '6s', join: { provider: 'all' } },
    ],
    limits: { virtualTime },
    expect: [{ eventually: 'every job of a present requester is settled' }],
  };

  const { findings, observations } = await runScenario(scenario, {
    seed: 1,
    folder: join(import.meta.dirname, '..', '..', 'guide-hunts'),
  });
  const served = observations.filter(({ kind }) => kind === 'job-concluded').map(({ node }) => node);
  return { failures: findings.map(({ message }) => message), served };
}

test.each([1, 2])('under rules %i the present requester gets its model', async (rules) => {
  expect(await run({ rules })).toEqual({ failures: [], served: ['requester-01'] });
});

test('a requester that returns is served again', async () => {
  const { failures, served } = await run({ restart: '7s', virtualTime: '24s' });

  expect([failures, served.length]).toEqual([[], 5]);
});

test('a provider with few tokens saves its fees, so only rules 3 serve the present requester', async () => {
  const providerBalance = 100_400;

  expect((await run({ rules: 2, providerBalance })).failures).toEqual([
    expect.stringContaining('requester-01 is open'),
  ]);
  expect((await run({ rules: 3, providerBalance })).failures).toEqual([]);
});
