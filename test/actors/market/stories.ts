/** A small market on one validator, and what a test reads from its run. */
import { expect } from 'vitest';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { runScenario, type RunOptions } from '../../../src/testing/run-scenario.ts';
import { randomInt } from '../../support/random.ts';

export const drawSeed = (): number => randomInt(1, 1_000_000);

export const settles = { eventually: 'every job of the requesters is settled' };

export const smallMarket = {
  name: 'small-market',
  nodes: { validator: 1, requester: 1, provider: 1, auditor: 2 },
  simplex: { steadyBlocks: true },
  chain: { statusEvery: '400ms' },
  network: { profile: 'lan' },
  ledger: {
    market: {
      // The tests of later rules name them.
      rules: 1,
      auditRateBps: 10_000,
      segments: 2,
      samples: 2,
      beaconMembers: 2,
      stakeBps: 40_000,
      gasPerUnit: 100_000,
      offerBlocks: 9,
      reviewBlocks: 18,
    },
  },
  market: { jobs: 1, steps: 4, stepGas: 100_000 },
  limits: { virtualTime: '6s' },
  expect: [{ always: 'profit accounts agree with the balances' }, { sometimes: 'member-joined' }],
};

/** The findings of a run in which nobody has served what was ordered. */
export const nothingLearned = [expect.objectContaining({ property: 'something was learned' })];

/** Runs the small market with other sections, and demands that it has only the `expected` findings. */
export async function story(sections: object, options: RunOptions = {}, expected: readonly unknown[] = []) {
  const { seed = drawSeed() } = options;
  const { observations, findings } = await runScenario({ ...smallMarket, ...sections }, { ...options, seed });
  expect(findings, `seed ${seed}`).toEqual(expected);
  const reports = observations.filter(({ role, node }) => role !== 'validator' || node === 'validator-00');
  const seen = (kind: string): ValueMap[] => reports.filter((one) => one.kind === kind).map(({ data }) => data);
  const honest = new Set(
    seen('participant-declared')
      .filter(({ strategy }) => strategy === 'honest')
      .map(({ account }) => account),
  );
  return {
    /** For the message of a failure. */
    seed: `seed ${seed}`,
    seen,
    fields: (kind: string, field: string) => seen(kind).map((data) => data[field]),
    /** What honest participants lost, apart from base fees. */
    honestLosses: seen('market-charged').filter((data) => data['for'] !== 'baseFee' && honest.has(data['account'])),
  };
}
