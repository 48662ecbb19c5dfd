import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Product } from '../../../../src/protocols/market/vm/operations.ts';
import {
  challengeOf,
  checkedProduct,
  prime,
  type Challenge,
} from '../../../../src/protocols/market/work-proof/freivalds.ts';

const peakOf = (entries: Int32Array): number => entries.reduce((peak, entry) => Math.max(peak, Math.abs(entry)), 0);

function productOf(
  rows: number,
  inner: number,
  columns: number,
  entry: (index: number) => number,
  turned = 0,
): Product {
  const left = Int32Array.from({ length: rows * inner }, (_, index) => entry(2 * index));
  const right = Int32Array.from({ length: inner * columns }, (_, index) => entry(2 * index + 1));
  const bound = inner * peakOf(left) * peakOf(right);
  return {
    rows,
    inner,
    columns,
    left,
    right,
    bound,
    leftTransposed: (turned & 1) !== 0,
    rightTransposed: (turned & 2) !== 0,
  };
}

function multiplied({ rows, inner, columns, left, right, leftTransposed, rightTransposed }: Product): Int32Array {
  return Int32Array.from({ length: rows * columns }, (_, at) => {
    const [row, column] = [Math.floor(at / columns), at % columns];
    let sum = 0;
    for (let k = 0; k < inner; k += 1) {
      sum +=
        left[leftTransposed ? k * rows + row : row * inner + k]! *
        right[rightTransposed ? column * inner + k : k * columns + column]!;
    }
    return sum;
  });
}

const keyed = (key: number): Challenge => challengeOf(Uint8Array.of(key, key >> 8));
const passes = (product: Product, claim: Int32Array, challenge: Challenge): boolean =>
  checkedProduct(product, new Uint8Array(claim.buffer), challenge) !== undefined;
const scattered =
  (peak: number, salt = 1) =>
  (index: number): number =>
    (Math.imul(index + salt, 0x9e37_79b1) >> 8) % (peak + 1);

const side = fc.integer({ min: 1, max: 13 });
const products = fc
  .tuple(side, side, side, fc.constantFrom(0, 1, 127, 12_000), fc.nat(), fc.nat(3))
  .map(([rows, inner, columns, peak, salt, turned]) => productOf(rows, inner, columns, scattered(peak, salt), turned));

test('both moduli are primes', () => {
  for (const modulus of [prime, 2 ** 26 + 15]) {
    expect(Array.from({ length: 8192 }, (_, index) => index + 2).filter((divisor) => modulus % divisor === 0)).toEqual(
      [],
    );
  }
  expect(prime).toBe(2 ** 26 - 5);
});

test('a true product passes in every layout, and comes back unchanged', async () => {
  await fc.assert(
    fc.property(products, fc.nat(), (product, key) => {
      const truth = multiplied(product);
      expect(checkedProduct(product, new Uint8Array(truth.buffer), keyed(key))).toEqual(truth);
    }),
  );
});

test.each([
  [1, 2, 5000, 32_767],
  [1, 2, 5000, -32_767],
  [2, 65_536, 1, 181],
])('the sums of %d × %d × %d entries of %d do not overflow', (rows, inner, columns, peak) => {
  const largest: Challenge = (length) => new Int32Array(length).fill(prime - 1);
  for (const turned of [0, 3]) {
    const product = productOf(rows, inner, columns, (index) => (index % 2 === 0 ? peak : Math.abs(peak)), turned);
    expect(passes(product, multiplied(product), largest)).toBe(true);
  }
});

test('one corrupted entry is never missed in 5,000 checks, where a vector of bits misses half', () => {
  const product = productOf(4, 4, 8, scattered(127));
  const truth = multiplied(product);
  let [missed, missedByBits] = [0, 0];
  for (let key = 0; key < 5000; key += 1) {
    const claim = truth.with(key % truth.length, truth[key % truth.length]! + 1);
    const challenge = keyed(key);
    missed += Number(passes(product, claim, challenge));
    missedByBits += Number(passes(product, claim, (length) => challenge(length).map((entry) => entry & 1)));
  }
  expect(missed).toBe(0);
  expect(missedByBits / 5000).toBeCloseTo(0.5, 1);
});

test('a worker that knows the vector can make a false product pass', () => {
  const product = productOf(2, 2, 2, scattered(32_767));
  const known = keyed(1);
  const [first, second] = known(2);
  // The error (second, −first) is orthogonal to the vector.
  const claim = multiplied(product).map((entry, at) => entry + ([second!, -first!][at] ?? 0));
  expect(passes(product, claim, known)).toBe(true);
  expect(passes(product, claim, keyed(2))).toBe(false);
});

test('an entry that is off by a multiple of the prime fails, in narrow and in wide products', async () => {
  await fc.assert(
    fc.property(products, fc.nat(), fc.integer({ min: -31, max: 31 }), fc.nat(), (product, place, times, key) => {
      const truth = multiplied(product);
      const at = place % truth.length;
      expect(passes(product, truth.with(at, truth[at]! + times * prime), keyed(key))).toBe(times === 0);
    }),
  );
  const wide = productOf(3, 2, 5, scattered(32_767));
  const claim = multiplied(wide).map((entry) => entry - Math.sign(entry) * prime);
  expect(peakOf(claim)).toBeLessThan(wide.bound);
  expect(passes(wide, claim, keyed(1))).toBe(false);
});

test('a claim of another length, or with the least 32-bit integer, fails', () => {
  const product = productOf(1, 2, 5, scattered(32_767));
  const truth = multiplied(product);
  for (const claim of [truth.slice(1), truth.with(0, -(2 ** 31)), truth.with(4, -(2 ** 31))]) {
    expect(passes(product, claim, keyed(1))).toBe(false);
  }
});

test('a vector does not depend on the lengths that were asked for before', () => {
  const challenge = keyed(7);
  const short = [...challenge(3)];
  expect(challenge(100)).toEqual(keyed(7)(100));
  expect([...challenge(3)]).toEqual(short);
  expect(Math.max(...challenge(100))).toBeGreaterThan(0.9 * prime);
});
