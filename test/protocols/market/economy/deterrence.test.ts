import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { drawAuditors, drawBelow, drawDistinct } from '../../../../src/protocols/market/audits/draws.ts';
import { deterrenceOf, deterrenceRefusal } from '../../../../src/protocols/market/economy/deterrence.ts';
import { marketParameterRules, type MarketParameters } from '../../../../src/protocols/market/parameters.ts';

const usual = Object.fromEntries(
  Object.entries(marketParameterRules).map(([name, rule]) => [name, rule.usual]),
) as MarketParameters;
const plain = {
  ...usual,
  segments: 1,
  samples: 1,
  panel: 1,
  bountyBps: 0,
  assumedColludingBps: 0,
  assumedWithholders: 0,
};

const bps = fc.oneof(fc.nat(10_000), fc.constantFrom(0, 10_000));
const anyParameters = fc
  .record({
    auditRateBps: bps,
    bountyBps: bps,
    assumedCostBps: bps,
    assumedColludingBps: bps,
    stakeBps: fc.nat(5_000_000),
    segments: fc.integer({ min: 1, max: 12 }),
    samples: fc.integer({ min: 1, max: 8 }),
    panel: fc.integer({ min: 1, max: 5 }),
    assumedWithholders: fc.nat(2),
  })
  .map((chosen) => ({ ...usual, ...chosen }));

test('the default parameters deter', () => {
  expect(deterrenceRefusal(usual)).toBeUndefined();
});

test.each([
  [0, 8.8],
  [5_000, 18.8],
])('g = 1, R = 1.2, p = 0.1 and q = %d bps need a stake above %d', (assumedColludingBps, stake) => {
  const { stakeBpsMin } = deterrenceOf({ ...plain, auditRateBps: 1_000, assumedCostBps: 8_333, assumedColludingBps });
  expect((1.2 * stakeBpsMin!) / 10_000).toBeCloseTo(stake, 2);
});

test('breaking even is no loss', () => {
  const even = { ...plain, auditRateBps: 1_000, stakeBps: 90_000 };
  expect(deterrenceOf(even)).toMatchObject({ deters: false, auditRateBpsMin: 1_001, stakeBpsMin: 90_001 });
});

test('the rate and the stake that it names are the least that deter', async () => {
  await fc.assert(
    fc.property(anyParameters, (parameters) => {
      const { auditRateBpsMin, stakeBpsMin } = deterrenceOf(parameters);
      for (const [name, least] of [
        ['auditRateBps', auditRateBpsMin],
        ['stakeBps', stakeBpsMin],
      ] as const) {
        const deters = (value: number): boolean => deterrenceOf({ ...parameters, [name]: value }).deters;
        expect(deters(least ?? marketParameterRules[name].max)).toBe(least !== null);
        expect(least !== null && least > 0 && deters(least - 1)).toBe(false);
      }
    }),
  );
});

test('the exact verdict agrees with the figures, and no share of skipped segments beats the shortcut', async () => {
  await fc.assert(
    fc.property(anyParameters, (parameters) => {
      const { deters, shortcut, skipping } = deterrenceOf(parameters);
      expect(deters ? shortcut.advantage : -shortcut.advantage).toBeLessThan(1e-9);
      expect(skipping.advantage).toBeLessThanOrEqual(shortcut.advantage + 1e-9);
      expect(deterrenceRefusal(parameters) === undefined).toBe(deters);
    }),
  );
});

test('without withholders it is best to skip all or least, and with one a part', () => {
  const sampling = { ...plain, segments: 32, auditRateBps: 2_000, stakeBps: 80_000 };
  expect(deterrenceOf(sampling).skipping.falseSegments).toBe(1);
  expect(deterrenceOf({ ...sampling, stakeBps: 0 }).skipping.falseSegments).toBe(32);
  // x − 1.8 x² is greatest at x = 0.28.
  expect(deterrenceOf({ ...sampling, assumedWithholders: 1 }).skipping.falseSegments).toBe(9);
});

/**
 * One lease, with the ledger's own draws. The cheater picks the best value of the beacon; any but the first makes the
 * audit certain.
 */
function isConvicted(parameters: MarketParameters, falseSegments: number, game: number): boolean {
  const auditors = Array.from({ length: 20 }, (_, index) => ({ account: String(index), stake: 1 }));
  const isHonest = (account: string): boolean =>
    Number(account) >= (auditors.length * parameters.assumedColludingBps) / 10_000;
  return Array.from({ length: 2 ** parameters.assumedWithholders }, (_, withheld) => `${game} ${withheld}`).every(
    (seed, withheld) =>
      (withheld > 0 || drawBelow(seed, 'audit', 10_000n) < parameters.auditRateBps) &&
      drawDistinct(seed, 'segment', Array<bigint>(parameters.segments).fill(1n), parameters.samples).some(
        (one) => one < falseSegments,
      ) &&
      drawAuditors(seed, auditors, parameters.panel).some(isHonest),
  );
}

test.each([
  {
    auditRateBps: 3_000,
    segments: 8,
    samples: 2,
    panel: 1,
    assumedColludingBps: 2_500,
    assumedWithholders: 0,
    stakeBps: 0,
  },
  {
    auditRateBps: 6_000,
    segments: 4,
    samples: 2,
    panel: 2,
    assumedColludingBps: 5_000,
    assumedWithholders: 1,
    stakeBps: 10_000,
  },
  {
    auditRateBps: 5_000,
    segments: 2,
    samples: 2,
    panel: 1,
    assumedColludingBps: 2_000,
    assumedWithholders: 2,
    stakeBps: 90_000,
  },
])('a simulation of the game convicts as often as the bound says: %j', (chosen) => {
  const [parameters, games] = [{ ...usual, ...chosen }, 1_500];
  const { shortcut, skipping } = deterrenceOf(parameters);
  for (const { falseSegments, convicted } of [shortcut, skipping]) {
    const share =
      Array.from({ length: games }, (_, game) => isConvicted(parameters, falseSegments, game)).filter(Boolean).length /
      games;
    expect(Math.abs(share - convicted)).toBeLessThan(3.5 * Math.sqrt((convicted * (1 - convicted)) / games));
  }
});

test('the refusal names what would do', () => {
  expect(deterrenceRefusal({ ...plain, segments: 32, auditRateBps: 2_000, stakeBps: 400_000 })).toBe(
    'cheating would pay: a worker saves 100 % of its pay with one false segment, is convicted in 0.625 % of its leases, and then loses ' +
      '41 times its pay; raise auditRateBps from 2000 to 7805, or raise stakeBps from 400000 to 1590001, or set segments and samples to 8',
  );
  expect(deterrenceRefusal({ ...usual, samples: 1 })).toMatch(/or set samples to 8$/u);
  expect(deterrenceRefusal({ ...usual, assumedColludingBps: 10_000 })).toContain('no rate or stake alone is enough');
  expect(deterrenceRefusal({ ...usual, assumedWithholders: 15, panel: 1 })).toContain('is convicted in 0 %');
});
