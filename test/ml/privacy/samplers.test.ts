// Each bound on a frequency fails by chance less than once in 10^11 runs.
import { createCipheriv } from 'node:crypto';
import { expect, test } from 'vitest';
import { lnOfUpperTail } from '../../../src/kernel/numbers/normal-tail.ts';
import { addDiscreteGaussian, deviationMax, poissonSample } from '../../../src/ml/privacy/samplers.ts';
import { randomBytes } from '../../support/random.ts';

const seed = randomBytes(32);
const count = 300_000;

function entropy(key: Uint8Array = seed) {
  const cipher = createCipheriv('aes-256-ctr', key, new Uint8Array(16));
  return (bytes: number) => cipher.update(new Uint8Array(bytes));
}

/** These bytes, and then `rest` without end. */
const scripted = (first: number[], rest: number) => (bytes: number) =>
  Uint8Array.from({ length: bytes }, () => first.shift() ?? rest);

function noise(deviation: number, length = count, source: (bytes: number) => Uint8Array = entropy()) {
  const values = new Float64Array(length);
  addDiscreteGaussian(values, deviation, source);
  return values;
}

function expectFrequency(found: number, probability: number) {
  const bound = 7.5 * Math.sqrt(count * probability * (1 - probability)) + 15;
  expect(
    Math.abs(found - count * probability),
    `probability ${probability}, seed ${seed.toString('hex')}`,
  ).toBeLessThan(bound);
}

test.each([1, 2, 5, 129])('each integer has its probability at the deviation %d', (deviation) => {
  const found = new Map<number, number>();
  for (const value of noise(deviation)) found.set(value, (found.get(value) ?? 0) + 1);
  for (let value = -6 * deviation; value <= 6 * deviation; value += 1) {
    expectFrequency(
      found.get(value) ?? 0,
      Math.exp(-0.5 * (value / deviation) ** 2) / (deviation * Math.sqrt(2 * Math.PI)),
    );
  }
});

test.each([1, 3, 64])('the frequencies at the deviation %d pass a χ² test against the exact weights', (deviation) => {
  const draws = 60_000;
  // Everything beyond three deviations is counted with the outermost integer, so that no expected count is small.
  const edge = 3 * deviation;
  const cellOf = (value: number) => edge + Math.max(-edge, Math.min(edge, value));
  const weights = new Float64Array(2 * edge + 1);
  for (let value = -20 * deviation; value <= 20 * deviation; value += 1) {
    weights[cellOf(value)]! += Math.exp(-0.5 * (value / deviation) ** 2);
  }
  const found = new Float64Array(weights.length);
  for (const value of noise(deviation, draws, entropy(new Uint8Array(32)))) found[cellOf(value)]! += 1;

  const total = weights.reduce((sum, weight) => sum + weight);
  const expected = weights.map((weight) => (draws * weight) / total);
  const chiSquared = expected.reduce((sum, mean, cell) => sum + (found[cell]! - mean) ** 2 / mean, 0);
  // χ² with k degrees of freedom exceeds k + 2√(kx) + 2x with a probability below e^−x (Laurent and Massart, 2000).
  const freedom = weights.length - 1;
  expect(chiSquared).toBeLessThan(freedom + 2 * Math.sqrt(freedom * 10) + 2 * 10);
});

test.each([65_537, deviationMax])('noise of the deviation %d is normal, and has random lowest bits', (deviation) => {
  const values = noise(deviation);
  for (const z of [0.3, 1, 1.5, 2.5, 3.2]) {
    expectFrequency(values.filter((value) => Math.abs(value) > z * deviation).length, 2 * Math.exp(lnOfUpperTail(z)));
  }
  expectFrequency(values.filter((value) => value % 4 === 0).length, 0.25);
});

test('probabilities fall within a strip too', () => {
  // At σ = 64 the strips are 2 wide. Without the rejection, odd magnitudes would be 0.3 % too frequent: 12 standard
  // errors here.
  const values = noise(64, 4_000_000);
  let odd = 0;
  for (const value of values) odd += value & 1;
  expect(Math.abs(odd - 2_000_000), `seed ${seed.toString('hex')}`).toBeLessThan(7_000);
});

test('the tails go on beyond the precision of a float', () => {
  // 2^−128 lies between the weights of k ≥ 14 and k ≥ 13.
  expect(
    noise(
      1,
      1,
      scripted(
        Array.from({ length: 16 }, () => 255),
        2,
      ),
    )[0],
  ).toBe(13);
});

test('noise is added to what is there', () => {
  const values = Float64Array.of(2 ** 52, -7);
  addDiscreteGaussian(values, 100, entropy());
  expect([values[0]! - 2 ** 52, values[1]! + 7]).toEqual([...noise(100, 2)]);
});

test.each([0, 0.5, 1.5, Number.NaN, deviationMax + 1])('the deviation %d is refused', (deviation) => {
  expect(() => noise(deviation)).toThrow('whole number from 1 to 2^40');
});

test.each([0, 0.001, 0.3, 1])('a Poisson sample of the rate %d takes neighbours independently', (rate) => {
  const taken = poissonSample(2 * count, rate, entropy());
  expectFrequency(taken.filter((index) => index % 2 === 0).length, rate);
  expectFrequency(
    taken.filter((index, place) => index % 2 === 0 && taken[place + 1] === index + 1).length,
    rate * rate,
  );
});

test('a tiny rate is not rounded', () => {
  expect(poissonSample(2, 2 ** -40, scripted([0, 0, 0, 0, 1, 0, 0, 0, 0, 0], 255))).toEqual([1]);
});
