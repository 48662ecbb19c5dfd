import { bls12_381 } from '@noble/curves/bls12-381.js';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { blsOf } from '../../src/crypto/bls.ts';
import { primitivesPure } from '../../src/crypto/primitives-pure.ts';
import { standInPrimitives } from '../../src/crypto/stand-in-primitives.ts';
import { fromHex, toHex } from '../../src/kernel/encoding/bytes.ts';

/**
 * Ethereum's cases `sign` and `fast_aggregate_verify_valid` (ethereum/bls12-381-tests), as its clients' tests quote
 * them.
 */
const secrets = [
  '263dbd792f5b1be47ed85f8938c0f29586af0d3ac7b977f21c278fe1462040e3',
  '47b8192d77bf871b62e87859d653922725724a5c031afeabc60bcef5ff665138',
  '328388aff0d4a5b7dc9205abd374e7e98f3cd9f3418edb4eafda5fb16473d216',
].map(fromHex);
const message = fromHex('ab'.repeat(32));
const infinity = (length: number): Uint8Array => Uint8Array.from({ length }, (_, index) => (index === 0 ? 0xc0 : 0));

describe('the real scheme', () => {
  const { publicKey, sign, aggregate, verifyAggregate } = blsOf(primitivesPure);

  test('gives the published keys, signature and aggregate', () => {
    expect(secrets.map(publicKey).map(toHex)).toEqual([
      'a491d1b0ecd9bb917989f0e74f0dea0422eac4a873e5e2644f368dffb9a6e20fd6e10c1b77654d067c0618f6e5a7f79a',
      'b301803f8b5ac4a1133581fc676dfedc60d891dd5fa99028805e5ea5b08d3491af75d0707adab3b70c6a6a580217bf81',
      'b53d21a4cfd562c469cc81514d4ce5a6b577d8403d32a394dc265dd190b47fa9f829fdd7963afdf972e5e77854051f6f',
    ]);
    const signatures = secrets.map((secret) => sign(secret, message));
    expect(toHex(signatures[0]!)).toBe(
      '91347bccf740d859038fcdcaf233eeceb2a436bcaaee9b2aa3bfb70efe29dfb2677562ccbea1c8e061fb9971b0753c24' +
        '0622fab78489ce96768259fc01360346da5b9f579e5da0d941e4c6ba18a0e64906082375394f337fa1af2b7127b0d121',
    );
    expect(toHex(aggregate(signatures)!)).toBe(
      '9712c3edd73a209c742b8250759db12549b3eaf43b5ca61376d9f30e2747dbcf842d8b2ac0901d2a093713e2' +
        '0284a7670fcf6954e9ab93de991bb9b313e664785a075fc285806fa5224c82bde146561b446ccfc706a64b8579513cfc4ff1d930',
    );
  });

  test('refuses keys that cancel each other, and other encodings of a valid key', () => {
    const [key, signature] = [publicKey(secrets[0]!), sign(secrets[0]!, message)];
    const point = bls12_381.G1.Point.fromBytes(key);
    for (const claimed of [signature, infinity(96)]) {
      expect(verifyAggregate([key, point.negate().toBytes()], message, claimed)).toBe(false);
    }
    expect(verifyAggregate([point.toBytes(false)], message, signature)).toBe(false);
  });

  test('refuses points of the curves that lie outside the subgroups', () => {
    const withX = (length: number, x: number) =>
      infinity(length)
        .with(0, 0x80)
        .with(length - 1, x);
    const [key, signature] = [withX(48, 4), withX(96, 2)];
    expect(() => bls12_381.G1.Point.fromBytes(key)).toThrow(/subgroup/u);
    expect(() => bls12_381.G2.Point.fromBytes(signature)).toThrow(/subgroup/u);
    expect(aggregate([signature])).toBeUndefined();
    expect(verifyAggregate([publicKey(secrets[0]!), key], message, sign(secrets[0]!, message))).toBe(false);
  });
});

describe.each([
  ['real', primitivesPure, 3],
  ['stand-in', standInPrimitives, 200],
])('the contract, %s', (_, primitives, numRuns) => {
  const { publicKey, sign, aggregate, verifyAggregate } = blsOf(primitives);
  const keys = secrets.map(publicKey);
  const signatures = secrets.map((secret) => sign(secret, message));
  const all = aggregate(signatures)!;

  test('an aggregate holds for exactly its signers and its message, in any order and grouping', () => {
    expect([keys[0]!.length, signatures[0]!.length, all.length]).toEqual([48, 96, 96]);
    expect(aggregate([signatures[2]!, aggregate(signatures.slice(0, 2))!])).toEqual(all);
    expect(aggregate([signatures[0]!])).toEqual(signatures[0]);
    expect(verifyAggregate(keys.toReversed(), message, all)).toBe(true);
    for (const others of [[], keys.slice(1), [...keys, keys[0]!]]) {
      expect(verifyAggregate(others, message, all)).toBe(false);
    }
    expect(verifyAggregate(keys, message.subarray(1), all)).toBe(false);
  });

  test('any 32 bytes are a secret', () => {
    const extremes = [0, 255].map((byte) => new Uint8Array(32).fill(byte));
    expect(
      verifyAggregate(extremes.map(publicKey), message, aggregate(extremes.map((secret) => sign(secret, message)))!),
    ).toBe(true);
    expect(() => publicKey(new Uint8Array(31))).toThrow(/32 bytes/u);
  });

  test('the identity, wrong lengths and changed bits are refused without an error', async () => {
    const refuses = (key: Uint8Array, signature: Uint8Array): void => {
      expect(verifyAggregate([key, ...keys.slice(1)], message, all)).toBe(false);
      expect(verifyAggregate(keys, message, signature)).toBe(false);
      expect(aggregate([signatures[0]!, signature])).toBeUndefined();
    };
    expect(aggregate([])).toBeUndefined();
    expect(verifyAggregate([...keys, infinity(48)], message, all)).toBe(false);
    expect(verifyAggregate([infinity(48)], message, infinity(96))).toBe(false);
    refuses(infinity(48), infinity(96));
    refuses(new Uint8Array(48), new Uint8Array(96));
    refuses(all, keys[0]!);
    refuses(new Uint8Array(0), new Uint8Array(1_000));
    // The first byte holds the sign, and a point's negative is a point.
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 47 }),
        fc.integer({ min: 1, max: 95 }),
        fc.nat(7),
        (inKey, inSignature, bit) => {
          refuses(
            keys[0]!.with(inKey, keys[0]![inKey]! ^ (1 << bit)),
            all.with(inSignature, all[inSignature]! ^ (1 << bit)),
          );
        },
      ),
      { numRuns },
    );
  });
});
