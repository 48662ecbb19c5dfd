/** Deadlines that count blocks have a least duration only if transactions cannot hurry a leader. */
import { expect, test } from 'vitest';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { randomInt } from '../../support/random.ts';

const seed = randomInt(1, 1_000_000);

async function blocksInOneSecond(steadyBlocks: boolean): Promise<number> {
  const { observations, findings } = await runScenario(
    {
      name: 'busy',
      nodes: { validator: 4, 'light-client': 2 },
      simplex: { emptyBlockAfter: '100ms', steadyBlocks },
      network: { latency: { uniform: { min: '1ms', max: '3ms' } } },
      disk: { save: '1ms' },
      chain: { statusEvery: '100ms' },
      lightClients: { transfers: { payers: 2, count: 100, every: '1ms' } },
      limits: { virtualTime: '1s' },
      expect: [{ sometimes: 'a transfer was finalized' }],
    },
    { seed },
  );
  expect(findings).toEqual([]);
  return Math.max(
    ...observations.filter(({ kind }) => kind === 'block-finalized').map(({ data }) => Number(data['height'])),
  );
}

test(`steady blocks come no faster under load (seed ${seed})`, async () => {
  expect(await blocksInOneSecond(false)).toBeGreaterThan(10);
  expect(await blocksInOneSecond(true)).toBeLessThanOrEqual(10);
});
