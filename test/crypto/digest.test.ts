import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { sha256Pure, sha256sAfter } from '../../src/crypto/digest.ts';
import { concatBytes, toHex } from '../../src/kernel/encoding/bytes.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { randomBytes } from '../support/random.ts';

const text = (ascii: string) => Uint8Array.from(ascii, (letter) => letter.charCodeAt(0));

describe('SHA-256', () => {
  // FIPS 180-4 examples, NIST "Cryptographic Standards and Guidelines", SHA256.pdf.
  it.each([
    ['', 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855'],
    ['abc', 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad'],
    [
      'abcdbcdecdefdefgefghfghighijhijkijkljklmklmnlmnomnopnopq',
      '248d6a61d20638b8e5c026930c3e6039a33ce45964ff2167f6ecedd419db06c1',
    ],
  ])('gives the published digest of "%s"', (message, digest) => {
    expect(toHex(sha256Pure(text(message)))).toBe(digest);
    expect(toHex(sha256Node(text(message)))).toBe(digest);
  });

  it('is the same in WebAssembly and in node:crypto', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), (bytes) => {
        expect(sha256Pure(bytes)).toEqual(sha256Node(bytes));
      }),
    );
  });

  it('pads every length around the ends of blocks and chunks', () => {
    const bytes = Uint8Array.from({ length: 33_000 }, (_, index) => index % 251);
    for (const first of [32_700, 16_320, 0]) {
      for (let length = first; length < first + 130; length += 1) {
        const part = bytes.subarray(0, length);
        expect(toHex(sha256Pure(part))).toBe(toHex(sha256Node(part)));
      }
    }
  });

  it('refuses what is not bytes', () => {
    for (const other of ['abc', [1], Uint16Array.of(256)]) expect(() => sha256Pure(other as never)).toThrow(TypeError);
  });

  it('hashes a view and not the whole buffer behind it', () => {
    const whole = text('xxabcxx');
    expect(sha256Node(whole.subarray(2, 5))).toEqual(sha256Node(text('abc')));
    expect(sha256Pure(whole.subarray(2, 5))).toEqual(sha256Node(text('abc')));
  });
});

describe('SHA-256 of several tails after one head', () => {
  it('is that of the joined bytes, wherever the blocks end', () => {
    const tails = [1, 0, 55, 1_024, 56, 64, 32].map((length) => randomBytes(length));
    for (const length of [...Array.from({ length: 130 }, (_, index) => index), 1_023, 1_024]) {
      const head = randomBytes(length);
      expect(sha256sAfter(head, tails).map(toHex)).toEqual(
        tails.map((tail) => toHex(sha256Node(concatBytes(head, tail)))),
      );
    }
  });

  it('refuses more than 1 KiB', () => {
    const long = new Uint8Array(1_025);
    expect(() => sha256sAfter(long, [])).toThrow('at most 1 KiB');
    expect(() => sha256sAfter(text(''), [long])).toThrow('at most 1 KiB');
  });
});
