import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  asertTarget,
  meetsTarget,
  solveTicket,
  ticketDigest,
  workOfTarget,
} from '../../../../src/protocols/market/work-proof/difficulty.ts';
import { bitsOfTarget, targetOfBits } from './compact-targets.ts';

const digest = (start: string, fill: string, end = ''): string => start.padEnd(64 - end.length, fill) + end;

describe('targets', () => {
  test.each([
    [digest('00000001', '0'), true],
    [digest('00000001', '0', '1'), false], // A comparison of four bytes accepts this one.
    [digest('00000000', 'f'), true],
    [digest('8', '0'), false], // A signed comparison accepts this one.
    [digest('01000000', '0'), false], // A little-endian comparison accepts this one.
  ])('%s meets 2^224: %s', (hash, meets) => {
    expect(meetsTarget(hash, 1n << 224n)).toBe(meets);
  });

  test('work is the mean number of tries', () => {
    expect(workOfTarget((1n << 256n) - 1n)).toBe(1n);
    expect(workOfTarget((1n << 224n) - 1n)).toBe(1n << 32n);
    expect(workOfTarget(targetOfBits(0x1d00_ffff)!)).toBe(0x1_0001_0001n);
  });

  test('the compact form keeps at least 16 leading bits, and is stable', async () => {
    await fc.assert(
      fc.property(fc.bigInt(0n, (1n << 256n) - 1n), fc.nat(255), (wide, shift) => {
        const target = wide >> BigInt(shift);
        const rounded = targetOfBits(bitsOfTarget(target))!;
        expect(rounded <= target && target - rounded <= target >> 15n).toBe(true);
        expect(bitsOfTarget(rounded)).toBe(bitsOfTarget(target));
      }),
    );
  });

  test('negative and oversized compact forms are no targets', () => {
    expect([0x0492_3456, 0x2201_0000, 0xff12_3456].map(targetOfBits)).toEqual([undefined, undefined, undefined]);
    expect(bitsOfTarget(0x80n)).toBe(0x0200_8000);
  });
});

describe('ASERT', () => {
  const bitcoinCash = {
    anchor: targetOfBits(0x1a2b_3c4d)!,
    spacing: 600,
    halfLife: 172_800,
    max: targetOfBits(0x1d00_ffff)!,
  };

  test.each([
    [600, 0, '1a2b3c4d'],
    [1200, 0, '1a2b56fc'],
    [0, 0, '1a2b21de'],
    [-600, 0, '1a2b075a'],
    [173_400, 0, '1a56789a'],
    [-172_200, 0, '1a159e26'],
    [87_000, 144, '1a2b3c4d'],
    [173_400, 144, '1a3d239b'],
    [600, 144, '1a1e91cd'],
    [0, 144, '1a1e7f0e'],
    [6_912_000, 0, '1d00ffff'],
    [120_000_000, 1_000_000, '01010000'],
  ])('%d seconds and %d blocks give %s', (elapsed, count, bits) => {
    expect(
      bitsOfTarget(asertTarget({ ...bitcoinCash, elapsed, count }))
        .toString(16)
        .padStart(8, '0'),
    ).toBe(bits);
  });

  test('any delay gives a target within the bounds, which more solutions never raise', async () => {
    await fc.assert(
      fc.property(fc.maxSafeInteger(), fc.nat(), fc.integer({ min: 1, max: 1_000_000 }), (elapsed, count, halfLife) => {
        const [target, next] = [count, count + 1].map((solved) =>
          asertTarget({ ...bitcoinCash, elapsed, count: solved, halfLife }),
        );
        expect(next! >= 1n && next! <= target! && target! <= bitcoinCash.max).toBe(true);
      }),
    );
  });
});

describe('tickets', () => {
  const challenge = digest('c', '1');
  const target = (1n << 253n) - 1n;

  test('the solver finds the first nonce that the verifier accepts', () => {
    const nonce = solveTicket(challenge, target, 5, 1000)!;
    expect(meetsTarget(ticketDigest(challenge, nonce), target)).toBe(true);
    expect(solveTicket(challenge, target, 5, nonce - 5)).toBeUndefined();
    expect(solveTicket(challenge, target, nonce, 1)).toBe(nonce);
  });

  test('one try in eight meets a target whose work is eight', () => {
    const digests = Array.from({ length: 800 }, (_, nonce) => ticketDigest(challenge, nonce));
    expect(new Set(digests).size).toBe(800);
    expect(Math.abs(digests.filter((one) => meetsTarget(one, target)).length - 100)).toBeLessThan(30);
  });

  test('a digest belongs to one challenge, and is the same on every machine', () => {
    expect(ticketDigest(digest('d', '1'), 0)).not.toBe(ticketDigest(challenge, 0));
    expect(ticketDigest(challenge, 0)).toMatchInlineSnapshot(
      `"f9a1221e804840709b7bbfaa95189ff60cdb3fec7e890916078fab1fa86f8576"`,
    );
  });
});
