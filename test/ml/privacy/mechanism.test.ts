/** The privacy loss of one step, the search for the least noise, and the samplers, against their definitions. */
import { expect, test } from 'vitest';
import { seedKey } from '../../../src/kernel/draws.ts';
import { composedEpsilon, leastSufficientNoise, privacyLoss } from '../../../src/ml/privacy/accountant.ts';
import { lossAt, outputAt } from '../../../src/ml/privacy/mechanism.ts';
import { addDiscreteGaussian, poissonSample } from '../../../src/ml/privacy/samplers.ts';
import { streamOf } from '../../../src/ml/streams.ts';

const mechanism = { samplingRate: 0.2, noiseMultiplier: 1.5, steps: 1 };

test.each([-3, 0, 0.5, 4])('the loss at the output %s is the logarithm of the ratio of the two densities', (x) => {
  const density = (mean) => Math.exp(-((x - mean) ** 2) / (2 * 1.5 ** 2));
  const loss = Math.log((0.8 * density(0) + 0.2 * density(1)) / density(0));
  expect(lossAt(mechanism, x)).toBeCloseTo(loss, 12);
  expect(outputAt(mechanism, loss)).toBeCloseTo(x, 10);
});

test('no output has a loss below the logarithm of 1 − q', () => {
  expect(outputAt(mechanism, Math.log(0.79))).toBe(-Infinity);
});

test.each([
  [1.23449, 1.235],
  [1.234, 1.234],
  [0.05, 0.1],
  [99.99, 99.99],
  [101, undefined],
])('if a noise of %s suffices, the search from 0.1 to 100 gives %s', (least, found) => {
  expect(leastSufficientNoise((noise) => noise >= least, [0.1, 100])).toBe(found);
});

test('Gaussian mechanisms compose like one whose 1 / σ² is the sum of theirs', () => {
  const makeGaussian = (noiseMultiplier, steps) => ({ samplingRate: 1, noiseMultiplier, steps });
  const composed = composedEpsilon([makeGaussian(2, 1), makeGaussian(4, 8), makeGaussian(6, 9)], 1e-5);
  expect(composed).toBeCloseTo(privacyLoss(makeGaussian(1, 1), 1e-5, 'rdp').epsilon, 6);
  // The exact ε of σ = 1 is 4.377, and the conversion of Mironov (2017) gives 5.299.
  expect(composed).toBeGreaterThan(4.377);
  expect(composed).toBeLessThan(5.299);
  expect(composedEpsilon([], 1e-5)).toBe(0);
});

test('a rate of 1/4 takes a row for exactly 64 of the 256 bytes', () => {
  const countUp = (bytes) => Uint8Array.from({ length: bytes }, (_, at) => at);
  expect([0, 0.25, 1].map((rate) => poissonSample(256, rate, countUp).length)).toEqual([0, 64, 256]);
});

test.each([1, 50, 2 ** 24])(
  'noise of the deviation %s is added to the values, with its mean and variance',
  (deviation) => {
    const random = streamOf(seedKey(1, 0));
    const values = new Float64Array(8_000).fill(3 * deviation);
    addDiscreteGaussian(values, deviation, (bytes) => new Uint8Array(bytes).map(() => 256 * random()));
    const moment = (power) => values.reduce((sum, value) => sum + (value / deviation - 3) ** power, 0) / values.length;
    // Their standard errors are 0.011 and 0.016.
    expect([moment(1), moment(2)]).toEqual([expect.closeTo(0, 1), expect.closeTo(1, 1)]);
  },
);
