import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { joinShares, splitSecret } from '../../src/crypto/shamir.ts';
import { standInPrimitives } from '../../src/crypto/stand-in-primitives.ts';

const sharings = fc.integer({ min: 1, max: 255 }).chain((count) =>
  fc.record({
    count: fc.constant(count),
    chosen: fc.shuffledSubarray([...Array(count).keys()], { minLength: 1, maxLength: Math.min(count, 40) }),
    secret: fc.uint8Array({ maxLength: 8 }),
    key: fc.uint8Array({ minLength: 32, maxLength: 32 }),
  }),
);

it('any t shares give the secret', async () => {
  await fc.assert(
    fc.property(sharings, ({ count, chosen, secret, key }) => {
      const shares = splitSecret(secret, count, chosen.length, (bytes) => standInPrimitives.keystream(key, bytes));
      expect(joinShares(new Map(chosen.map((index) => [index, shares[index]!])))).toEqual(secret);
    }),
    { numRuns: 50 },
  );
});

it('computes in the field of AES: {57} • {83} = {c1} and {57} • {13} = {fe} (FIPS 197 §4.2)', () => {
  const shares = splitSecret(Uint8Array.of(0), 255, 2, () => Uint8Array.of(0x57));
  expect([shares[0x83 - 1]![0], shares[0x13 - 1]![0]]).toEqual([0xc1, 0xfe]);
});

it.each([0, 0xa7])('any 2 shares of the byte %i take each pair of values once, if 3 are needed', (byte) => {
  // Each place of the secret has another of the 65,536 pairs of coefficients.
  const coefficients = Uint8Array.from({ length: 2 * 65_536 }, (_, at) => (at < 65_536 ? at : at >> 8));
  const shares = splitSecret(new Uint8Array(65_536).fill(byte), 4, 3, () => coefficients);
  for (const [index, first] of shares.entries()) {
    for (const second of shares.slice(0, index)) {
      const seen = new Uint8Array(65_536);
      for (let at = 0; at < first.length; at += 1) seen[first[at]! * 256 + second[at]!] = 1;
      expect(seen.indexOf(0)).toBe(-1);
    }
  }
});

it.each([
  [256, 2],
  [3, 4],
  [3, 0],
])('makes no %i shares of which %i are needed', (count, needed) => {
  expect(() => splitSecret(Uint8Array.of(1), count, needed, (bytes) => new Uint8Array(bytes))).toThrow(
    'outside 1 to 255',
  );
});
