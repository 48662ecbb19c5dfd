/** The accounting by the privacy loss distribution, against the definition of δ. */
import { expect, it } from 'vitest';
import { cyclicSums } from '../../../src/ml/privacy/convolution.ts';
import { lossDistributionEpsilon } from '../../../src/ml/privacy/loss-distribution.ts';
import { renyiCurve } from '../../../src/ml/privacy/renyi.ts';

it.each([1, 2, 5, 12])('the sum of %i draws has the distribution that repeated convolution gives', (count) => {
  const masses = Float64Array.of(0.5, 0.25, 0, 0.125, 0, 0, 0.0625, 0.0625);
  let expected = masses;
  for (let draw = 1; draw < count; draw += 1) {
    const before = expected;
    expected = masses.map((_, sum) => masses.reduce((total, mass, at) => total + mass * before[(sum - at + 8) % 8], 0));
  }
  for (const [at, mass] of cyclicSums(8, count)(masses).entries()) expect(mass).toBeCloseTo(expected[at], 13);
});

/** δ(ε) = ∫ max(0, P − e^ε Q) for one step that removes a record, which is the costlier direction. */
function deltaOf(epsilon: number, q: number, sigma: number) {
  const density = (x: number) => Math.exp(-(x * x) / (2 * sigma * sigma)) / (sigma * Math.sqrt(2 * Math.PI));
  let delta = 0;
  for (let x = 0; x < 12 * sigma; x += 0.001) {
    delta += 0.001 * Math.max(0, (1 - q - Math.exp(epsilon)) * density(x) + q * density(x - 1));
  }
  return delta;
}

// Without sampling, n steps with the deviation σ are one step with σ / √n.
it.each([
  [0.1, 1, 1],
  [1, 6, 9],
])(
  'for q = %d, σ = %d and %i steps, ε is sufficient, and less than 0.002 too high',
  (samplingRate, noiseMultiplier, steps) => {
    const mechanism = { samplingRate, noiseMultiplier, steps };
    const curve = renyiCurve(mechanism, [2, 4, 8, 16]);
    const epsilon = lossDistributionEpsilon(mechanism, curve, 1e-5);
    const sigma = noiseMultiplier / Math.sqrt(steps);
    expect(deltaOf(epsilon, samplingRate, sigma)).toBeLessThanOrEqual(1e-5);
    expect(deltaOf(epsilon - 0.002, samplingRate, sigma)).toBeGreaterThan(1e-5);
    expect(lossDistributionEpsilon(mechanism, curve, 1e-13)).toBe(Infinity);
  },
);
