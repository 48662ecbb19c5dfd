import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { lnOfUpperTail } from '../../../src/kernel/numbers/normal-tail.ts';
import { noiseFor, privacyLoss } from '../../../src/ml/privacy/accountant.ts';
import { accountingRanges } from '../../../src/ml/privacy/mechanism.ts';
import { renyiCurve } from '../../../src/ml/privacy/renyi.ts';

// By quadrature with 30 digits in mpmath.
test.each([
  [0.01, 4, 2, 6.4494250942e-6],
  [0.01, 4, 32, 1.0526360659e-4],
  [0.01, 1, 8, 8.9364390761e-4],
  [0.1, 1, 2, 0.0170368632362],
  [0.1, 1, 2.5, 0.023503727261],
  [0.1, 1, 10.3, 2.6007421262],
  [0.25, 2, 5, 0.0527647167427],
  [0.25, 2, 1.5, 0.0128546800319],
  [0.001, 0.8, 1.5, 2.81646456833e-6],
  [0.04, 1.5, 3.9, 0.00183320219958],
  [0.25, 1.5, 3.1, 0.0603687579749],
  [1, 2, 7, 0.875],
])('the divergence of a step with q %d, σ %d at order %d', (samplingRate, noiseMultiplier, order, exact) => {
  expect(renyiCurve({ samplingRate, noiseMultiplier, steps: 1 }, [order])[0]!.divergence / exact).toBeCloseTo(1, 8);
});

// RDP by Opacus; PLD by Google's dp_accounting 0.6.0 on a grid of 1e-4, which is itself slightly above the truth.
test.each([
  [1, 1, 1, 1e-5, 4.728507067, 4.3771781],
  [1, 4, 1, 1e-5, 1.012550628, 0.9263415],
  [1, 1, 10, 1e-5, 19.053597532, 17.8565868],
  [256 / 60000, 1.1, 14062, 1e-5, 2.596555869, 2.381686],
  [250 / 60000, 1.3, 3600, 1e-5, 0.942200218, 0.85303],
  [250 / 60000, 1.1, 14400, 1e-5, 2.561715715, 2.3496446],
  [250 / 60000, 0.7, 10800, 1e-5, 6.232951456, 5.5621783],
  [0.0025, 1.3, 6000, 1e-5, 0.724223403, 0.6401109],
  [0.01, 4, 10000, 1e-5, 1.035490066, 0.9469993],
  [0.01, 1, 1000, 1e-5, 2.101365272, 1.8282436],
  [0.02, 1, 100, 1e-5, 1.843471851, 1.4273403],
  [0.1, 1, 100, 1e-5, 7.899255002, 7.0466029],
  [0.25, 1, 100, 1e-5, 20.180110548, 18.4625299],
  [0.25, 2, 100, 1e-5, 7.033437898, 6.4491516],
  [0.25, 1.5, 50, 1e-3, 5.379617497, 4.6638073],
  [0.04, 1.5, 2250, 1e-5, 7.329111171, 6.7687874],
  [0.001, 0.8, 10000, 1e-6, 1.703625281, 0.9473238],
  [0.001, 0.5, 1000, 1e-6, 5.329067567, 4.2350709],
  [0.5, 5, 100, 1e-5, 4.862240845, 4.4878448],
])('ε of q %d, σ %d, %d steps, δ %d', (samplingRate, noiseMultiplier, steps, delta, rdp, pld) => {
  const mechanism = { samplingRate, noiseMultiplier, steps };
  expect(privacyLoss(mechanism, delta, 'rdp').epsilon).toBeCloseTo(rdp, 8);
  const ratio = privacyLoss(mechanism, delta, 'pld').epsilon / pld;
  expect(ratio).toBeGreaterThan(0.9999);
  expect(ratio).toBeLessThan(1.001);
});

/** δ(ε) of the Gaussian mechanism: Balle and Wang, ICML 2018, theorem 8. */
const exactDelta = (epsilon: number, sigma: number): number =>
  Math.exp(lnOfUpperTail(epsilon * sigma - 0.5 / sigma)) -
  Math.exp(epsilon + lnOfUpperTail(epsilon * sigma + 0.5 / sigma));
const powersOfTen = (min: number, max: number) =>
  fc.integer({ min: min * 100, max: max * 100 }).map((power) => 10 ** (power / 100));

test('without sampling, ε is never below the exact one', async () => {
  await fc.assert(
    fc.property(
      powersOfTen(-1, 4),
      powersOfTen(0, 5).map(Math.round),
      powersOfTen(-14, -1),
      (noiseMultiplier, steps, delta) => {
        const { epsilon } = privacyLoss({ samplingRate: 1, noiseMultiplier, steps }, delta, 'pld');
        expect(exactDelta(epsilon, noiseMultiplier / Math.sqrt(steps))).toBeLessThanOrEqual(delta);
      },
    ),
    { numRuns: 15 },
  );
});

test('for one sampled step, ε is never below the exact one', async () => {
  await fc.assert(
    fc.property(
      powersOfTen(-1, 4),
      powersOfTen(-8, 0),
      powersOfTen(-14, -1),
      (noiseMultiplier, samplingRate, delta) => {
        const { epsilon } = privacyLoss({ samplingRate, noiseMultiplier, steps: 1 }, delta, 'pld');
        expect(
          samplingRate * exactDelta(Math.log1p(Math.expm1(epsilon) / samplingRate), noiseMultiplier),
        ).toBeLessThanOrEqual(delta);
      },
    ),
    { numRuns: 15 },
  );
});

test('a δ within the rounding error of PLD is answered by RDP', () => {
  const mechanism = { samplingRate: 0.01, noiseMultiplier: 1, steps: 1_000 };
  expect(privacyLoss(mechanism, 1e-20, 'pld')).toEqual(privacyLoss(mechanism, 1e-20, 'rdp'));
});

test.each(Object.entries(accountingRanges))('gives no ε for %s outside its range', (name, [min, max]) => {
  for (const value of [min / 2, max * 2, Number.NaN]) {
    const given = { samplingRate: 0.01, noiseMultiplier: 1, steps: 10, delta: 1e-5, [name]: value };
    expect(() => privacyLoss(given, given.delta, 'pld')).toThrow(name);
  }
});

test('the noise for a budget is the published one, rounded up', () => {
  const budget = { epsilon: 1, delta: 1e-5 };
  expect(noiseFor({ samplingRate: 1, steps: 1 }, budget, 'pld')).toBe(3.731);
  expect(noiseFor({ samplingRate: 0.01, steps: 1 }, budget, 'pld')).toBe(0.6738);
});
