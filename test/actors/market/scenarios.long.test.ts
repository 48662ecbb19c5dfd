/** The one scenario of the market that is too large for twenty seeds. */
import { expect, test } from 'vitest';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { largeMarket } from '../../support/simulations/shipped-scenarios.ts';
import { drawSeed } from './stories.ts';

const seed = drawSeed();

test(`a hundred jobs settle although five workers die and five cheat (seed ${seed})`, async () => {
  const { findings, observations } = await runScenario(largeMarket, {
    seed,
    records: ['job-closed', 'lease-ended', 'world-killed'],
  });
  const count = (kind: string, field: string, value: string): number =>
    observations.filter((one) => one.node === 'validator-00' && one.kind === kind && one.data[field] === value).length;
  expect(findings).toEqual([]);
  expect([count('job-closed', 'status', 'settled'), count('lease-ended', 'outcome', 'refuted')]).toEqual([100, 5]);
  expect(observations.filter(({ kind }) => kind === 'world-killed')).toHaveLength(5);
});
