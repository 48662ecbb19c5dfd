import { describe, expect, it } from 'vitest';
import { primitivesPure } from '../../src/crypto/primitives-pure.ts';
import { standInPrimitives } from '../../src/crypto/stand-in-primitives.ts';
import { fromHex, toHex } from '../../src/kernel/encoding/bytes.ts';
import { primitivesNode } from '../../src/platform/primitives.ts';
import { primitivesSodium } from '../../src/platform/sodium.ts';

const sodium = primitivesSodium()!;
/** Not aligned in its buffer. */
const key = Uint8Array.from({ length: 33 }, (_, index) => index * 37).subarray(1);

it.each([primitivesPure, primitivesNode, sodium])(
  'is the ChaCha20 of RFC 8439 §A.1, vectors 1 and 2 (%#)',
  ({ keystream }) => {
    expect(toHex(keystream(new Uint8Array(32), 128))).toBe(
      [
        '76b8e0ada0f13d90405d6ae55386bd28bdd219b8a08ded1aa836efcc8b770dc7da41597c5157488d7724e03fb8d84a376a43b8f41518a11cc387b669b2ee6586',
        '9f07e7be5551387a98ba977c732d080dcb0f29a048e3656912c6533e32ee7aed29b721769ce64e43d57133b074d839d531ed1f28510afb45ace10a1f4b794d6f',
      ].join(''),
    );
  },
);

it.each([primitivesPure, primitivesNode])(
  'in counter mode, is the AES-256 of SP 800-38A §F.5.5 (%#)',
  ({ counterStream }) => {
    const secret = fromHex('603deb1015ca71be2b73aef0857d77811f352c073b6108d72d9810a30914dff4');
    expect(toHex(counterStream(secret, fromHex('f0f1f2f3f4f5f6f7f8f9fafbfcfdfeff'), 32))).toBe(
      '0bdf7df1591716335e9a8b15c860c5025a6e699d536119065433863c8f657b94',
    );
  },
);

it('is equal in all real implementations', () => {
  for (const length of [20_001, 0, 1, 32, 63, 64, 65, 513]) {
    expect(toHex(sodium.keystream(key, length))).toBe(toHex(primitivesPure.keystream(key, length)));
    expect(toHex(primitivesNode.keystream(key, length))).toBe(toHex(primitivesPure.keystream(key, length)));
  }
});

it('is added in place to its target, and to no byte beside it', () => {
  for (const length of [0, 1, 32, 63, 64, 65, 1_024, 20_001]) {
    const whole = new Uint8Array(length + 2).fill(0x5a);
    sodium.xorKeystream!(key, whole.subarray(1, -1));
    const added = primitivesPure.keystream(key, length).map((byte) => byte ^ 0x5a);
    expect(toHex(whole)).toBe(`5a${toHex(added)}5a`);
  }
  expect(() => sodium.xorKeystream!(key.subarray(1), new Uint8Array(1))).toThrow('32 bytes');
});

describe.each(Object.entries({ primitivesPure, primitivesNode, sodium, standInPrimitives }))(
  '%s',
  (_, { keystream }) => {
    it('depends on each of the 256 bits of the key, and on no fold of them', () => {
      const flip = (bytes: Uint8Array, bit: number) => bytes.with(bit >> 3, bytes[bit >> 3]! ^ (1 << (bit & 7)));
      const single = Array.from({ length: 256 }, (_key, bit) => flip(key, bit));
      const folded = [32, 64, 128].flatMap((distance) =>
        single.slice(0, 32).map((one, bit) => flip(one, bit + distance)),
      );
      expect(new Set([key, ...single, ...folded].map((one) => toHex(keystream(one, 16)))).size).toBe(1 + 256 + 96);
    });

    it('begins alike for every length, in a buffer that its caller may free', () => {
      const long = keystream(key, 100);
      for (const length of [1, 8, 99]) {
        const stream = keystream(key, length);
        expect(stream).toStrictEqual(long.slice(0, length));
        expect(stream.buffer.byteLength).toBeLessThan(length + 4);
        (stream.buffer as ArrayBuffer).transfer(0);
      }
    });

    it('takes only keys of 32 bytes', () => expect(() => keystream(key.subarray(1), 8)).toThrow('32 bytes'));
  },
);
