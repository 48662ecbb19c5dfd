/** Arrays that share a buffer must behave as if each had its own. */
import { expect, test } from 'vitest';
import { joinCiphertext, publicBytes } from '../../src/crypto/ciphertext.ts';
import { concatBytes, equalBytes } from '../../src/kernel/encoding/bytes.ts';

test('shared arrays begin as aligned zeros, and no later array or prefix overwrites one', () => {
  const made: (readonly [Uint8Array, Uint8Array])[] = [];
  for (let length = 0; length < 4_200; length += length < 300 ? 1 : 73) {
    const tail = publicBytes(length);
    expect([tail.length, tail.byteOffset % 8, tail.some(Boolean)]).toEqual([length, 0, false]);
    made.push([tail.fill(1 + (length % 200)), tail.slice()]);
    for (const byte of [254, 255]) {
      const head = new Uint8Array(length % 11).fill(byte);
      made.push([joinCiphertext(head, tail), concatBytes(head, tail)]);
    }
  }
  expect(made.findIndex(([shared, own]) => !equalBytes(shared, own))).toBe(-1);
});
