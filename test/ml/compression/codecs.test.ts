/** Top-k and the quantisers of few bits, against their definitions. */
import { expect, test } from 'vitest';
import { qsgd, sign, ternary } from '../../../src/ml/compression/few-bits.ts';
import { topK } from '../../../src/ml/compression/top-k.ts';

function encode(codec, values, counter = 0) {
  const bytes = new Uint8Array(codec.bytesOf(values.length));
  codec.encode(Float32Array.from(values), counter, bytes);
  return bytes;
}

function decode(codec, bytes, length, factor = 1) {
  const into = new Float32Array(length);
  codec.addDecoded(bytes, factor, into);
  return [...into];
}

const pass = (codec, values, counter) => decode(codec, encode(codec, values, counter), values.length);

test.each([
  [0.01, 9],
  [0.5, 9],
  [1, 9],
  [0.002, 2_000],
  [0.3, 100],
  [0.01, 16_384],
])('top-k of the share %s keeps the first of the greatest among %i values', (share, length) => {
  // Many are equal, and many differ only in their lowest bits.
  const values = Array.from(
    { length },
    (_, at) => (at % 3 === 0 ? -1 : 1) * (1 + ((at * 7) % 5) + ((at * 11) % 4) / 2 ** 20),
  );
  const ranked = [...values.keys()].toSorted((a, b) => Math.abs(values[b]) - Math.abs(values[a]));
  const kept = new Set(ranked.slice(0, Math.max(1, Math.round(share * length))));
  expect(pass(topK(share), values).join()).toBe(values.map((value, at) => (kept.has(at) ? value : 0)).join());
});

test('top-k refuses bytes with a wrong number of indices, a repeated or distant index, or a value that is not finite', () => {
  // Two of three values take eight bytes, and one byte has a 1 at the sum of each index and its rank.
  const read = (bits, value = 5) =>
    decode(topK(0.67), Uint8Array.of(...new Uint8Array(Float32Array.of(4, value).buffer), bits), 3);
  expect(read(0b1001)).toEqual([4, 0, 5]);
  expect(() => read(0b1)).toThrow('1 indices for 2 values');
  expect(() => read(0b10101)).toThrow('more indices');
  for (const bits of [0b11, 0b10001]) expect(() => read(bits)).toThrow('ascending indices below 3');
  expect(() => read(0b1001, NaN)).toThrow('finite number');
});

test.each([
  ['top-k', topK(0.5)],
  ['sign', sign],
])('%s subtracts with the factor −1, and refuses values that no sum holds', (_, codec) => {
  expect(decode(codec, encode(codec, [-2]), 1, -1)).toEqual([2]);
  for (const value of [NaN, -(2 ** 64)]) expect(() => encode(codec, [1, value])).toThrow('coordinate 1');
});

test('signs are scaled by the mean magnitude of their own block', () => {
  expect(pass(sign, [...Array(1_024).fill(-1), 9, -3, 0]).slice(1_023)).toEqual([-1, 4, -4, 4]);
  expect(sign.bytesOf(1_027)).toBe(4 + 128 + 4 + 1);
});

test('ternary takes the nearest of three levels, and refuses a byte beyond its digits', () => {
  const values = [2, -2, 2.5, -2.5, 0, 15];
  expect(pass(ternary, values)).toEqual([0, 0, 4, -4, 0, 4]);
  expect(() => decode(ternary, encode(ternary, values).with(4, 243), 6)).toThrow('no digits');
});

test('QSGD rounds to a neighbouring multiple of its step without bias', () => {
  const draws = Array.from({ length: 400 }, (_, draw) => pass(qsgd(2, false), [3, -4], 2 * draw));
  expect(new Set(draws.flat())).toEqual(new Set([2.5, 5, -2.5, -5]));
  const means = [0, 1].map((at) => draws.reduce((sum, draw) => sum + draw[at], 0) / draws.length);
  // The standard errors are 0.05 and 0.06.
  expect(Math.hypot(means[0] - 3, means[1] + 4)).toBeLessThan(0.25);
});

test('contractive QSGD leaves an error that is orthogonal to its result', () => {
  const values = Array.from({ length: 64 }, (_, at) => (at % 2 === 0 ? 1 : -1));
  const passed = pass(qsgd(2, true), values);
  expect(new Set(passed)).toEqual(new Set([0, 1, -1]));
  expect(passed.every((value, at) => value === 0 || value === values[at])).toBe(true);
});
