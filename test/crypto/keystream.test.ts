import { describe, expect, it } from 'vitest';
import { primitivesPure } from '../../src/crypto/primitives-pure.ts';
import { standInPrimitives } from '../../src/crypto/stand-in-primitives.ts';
import { toHex } from '../../src/kernel/bytes.ts';
import { primitivesNode } from '../../src/platform/primitives.ts';

/** Not aligned in its buffer. */
const key = Uint8Array.from({ length: 33 }, (_, index) => index * 37).subarray(1);

it.each([primitivesPure, primitivesNode])('is the ChaCha20 of RFC 8439 §A.1, vectors 1 and 2 (%#)', ({ keystream }) => {
  expect(toHex(keystream(new Uint8Array(32), 128))).toBe([
    '76b8e0ada0f13d90405d6ae55386bd28bdd219b8a08ded1aa836efcc8b770dc7da41597c5157488d7724e03fb8d84a376a43b8f41518a11cc387b669b2ee6586',
    '9f07e7be5551387a98ba977c732d080dcb0f29a048e3656912c6533e32ee7aed29b721769ce64e43d57133b074d839d531ed1f28510afb45ace10a1f4b794d6f',
  ].join(''));
});

it('is equal in both real implementations', () => {
  for (const length of [20_001, 0, 1, 63, 64, 65, 513]) {
    expect(toHex(primitivesNode.keystream(key, length))).toBe(toHex(primitivesPure.keystream(key, length)));
  }
});

describe.each(Object.entries({ primitivesPure, primitivesNode, standInPrimitives }))('%s', (_, { keystream }) => {
  it('depends on each of the 256 bits of the key, and on no fold of them', () => {
    const flip = (bytes: Uint8Array, bit: number) => bytes.with(bit >> 3, bytes[bit >> 3]! ^ (1 << (bit & 7)));
    const single = Array.from({ length: 256 }, (_key, bit) => flip(key, bit));
    const folded = [32, 64, 128].flatMap((distance) => single.slice(0, 32).map((one, bit) => flip(one, bit + distance)));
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
});
