import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeShares, encodeShares } from '../../src/crypto/erasure-code.ts';

const chosen = (shares: readonly Uint8Array[], indices: readonly number[]) =>
  new Map(indices.map((index) => [index, shares[index]!]));

describe('the erasure code', () => {
  it('gives the vector of TestOneEncode in klauspost/reedsolomon, which follows JavaReedSolomon', () => {
    const shares = encodeShares(Uint8Array.of(0, 1, 4, 5, 2, 3, 6, 7, 8, 9), 10, 5).map((share) => [...share]);
    expect(shares).toEqual([
      [0, 1],
      [4, 5],
      [2, 3],
      [6, 7],
      [8, 9],
      [12, 13],
      [10, 11],
      [14, 15],
      [90, 91],
      [94, 95],
    ]);
  });

  it('decodes from every subset of up to 9 shares', () => {
    const data = Uint8Array.from({ length: 53 }, (_, index) => 251 * index + 7);
    for (let count = 1; count <= 9; count += 1) {
      for (let subset = 1; subset < 1 << count; subset += 1) {
        const indices = Array.from({ length: count }, (_, index) => index).filter((index) => (subset >> index) & 1);
        expect(decodeShares(chosen(encodeShares(data, count, indices.length), indices), data.length).join()).toBe(
          data.join(),
        );
      }
    }
  });

  it('decodes any data from a random subset of up to 256 shares, in any order', async () => {
    const subsets = fc.integer({ min: 1, max: 256 }).chain((count) =>
      fc.tuple(
        fc.constant(count),
        fc.shuffledSubarray(
          Array.from({ length: count }, (_, index) => index),
          { minLength: 1 },
        ),
      ),
    );
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 700, size: 'max' }), subsets, (data, [count, indices]) => {
        expect(decodeShares(chosen(encodeShares(data, count, indices.length), indices), data.length)).toEqual(data);
      }),
      { numRuns: 20 },
    );
  });

  it('refuses impossible counts and a share of a wrong length', () => {
    expect(() => encodeShares(new Uint8Array(4), 257, 2)).toThrow('2 of 257 shares are outside 1 to 256');
    expect(() => decodeShares(new Map([[3, new Uint8Array(3)]]), 4)).toThrow('share 3 has 3 bytes instead of 4');
  });
});
