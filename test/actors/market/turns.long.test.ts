/** Real validators propose by stake and audited work. */
import { expect, test } from 'vitest';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { drawSeed, settles, smallMarket } from './stories.ts';

const epochBlocks = 55;
const favoured = 'validator-03';

/** All work goes to one of four equal stakes. It weighs min(1/4 + 1, 3 · 1/4), and each other one 1/4. */
const shares = { 'validator-00': 1 / 6, 'validator-01': 1 / 6, 'validator-02': 1 / 6, [favoured]: 1 / 2 };

async function run(fault: object) {
  const seed = drawSeed();
  const { observations, findings } = await runScenario(
    {
      ...smallMarket,
      nodes: { ...smallMarket.nodes, validator: 4 },
      simplex: { steadyBlocks: true, delta: '50ms' },
      chain: { ...smallMarket.chain, snapshotEvery: 16, keepBlocks: 32 },
      ledger: {
        market: { ...smallMarket.ledger.market, rules: 2, probationLeases: 0, offerBlocks: 40, reviewBlocks: 60 },
        turns: { capBps: 30_000 },
        blockReward: 10,
        epochBlocks,
      },
      market: { ...smallMarket.market, jobs: 5, credits: { 'provider-00': favoured } },
      faults: [{ id: 'fault', ...fault }],
      limits: { virtualTime: '40s' },
      expect: [settles, { eventually: 'every validator has the blocks that were final 3 s before the end' }],
    },
    { seed },
  );
  expect(findings, `seed ${seed}`).toEqual([]);
  const seen = (kind: string, by = 'validator-00') =>
    observations.filter((one) => one.kind === kind && one.node === by).map(({ data }) => data);
  return { seed: `seed ${seed}`, seen, blocks: seen('block-finalized').filter(({ epoch }) => epoch === 1) };
}

test('the shares of blocks follow the formula, and a provider that restarts follows the epochs', async () => {
  const { seed, seen, blocks } = await run({
    at: { observe: 'turns-shared' },
    kill: { provider: 'all' },
    restart: '200ms',
  });
  expect(blocks.length, seed).toBeGreaterThanOrEqual(epochBlocks);
  for (const [node, share] of Object.entries(shares)) {
    const proposed = blocks.filter(({ proposer }) => proposer === node).length;
    expect(Math.abs(proposed - share * blocks.length), seed).toBeLessThan(4);
  }
  expect(seen('validators-changed')[0], seed).toMatchObject({ powers: [10_000, 10_000, 10_000, 10_000] });
  expect(seen('turns-shared').at(-1), seed).toMatchObject({ turns: [2_500, 2_500, 2_500, 2_500] });
});

test('blocks and jobs go on without the favoured validator, which then syncs and agrees on the leaders', async () => {
  const { seed, seen, blocks } = await run({ at: { observe: 'turns-shared' }, kill: { id: favoured }, restart: '15s' });
  expect(
    blocks.slice(1, 30).filter(({ proposer }) => proposer !== favoured),
    seed,
  ).toHaveLength(29);
  expect(seen('state-synced', favoured), seed).not.toEqual([]);
  const latest = seen('block-finalized', favoured).slice(-40, -5);
  expect(seen('block-finalized'), seed).toEqual(expect.arrayContaining(latest));
  expect(
    latest.map(({ proposer }) => proposer),
    seed,
  ).toContain(favoured);
});
