/** The cipher and the framing that spare copies give the bytes of the plain ones, however their input is split. */
import type { Stream } from '@libp2p/interface';
import { pureJsCrypto } from '@libp2p/noise';
import * as fc from 'fast-check';
import { Uint8ArrayList } from 'uint8arraylist';
import { expect, it } from 'vitest';
import { joinPieces, listPieces, partsOfPieces, PieceTooLong } from '../../../../src/live/node/transport/framing.ts';
import { leanCrypto } from '../../../../src/live/node/transport/lean-cipher.ts';
import { patternedBytes } from '../../../support/live/cut-link.ts';

function split(bytes: Uint8Array, lengths: readonly number[]): Uint8ArrayList {
  const list = new Uint8ArrayList();
  for (let index = 0; list.length < bytes.length; index += 1) {
    list.append(bytes.subarray(list.length, list.length + lengths[index % lengths.length]!));
  }
  return list;
}

const hex = (bytes: Uint8Array | Uint8ArrayList): string => Buffer.from(bytes.subarray()).toString('hex');

it.each([0, 1_183, 1_184, 1_199, 1_200, 65_519])('seals and opens %i bytes, and refuses a changed bit', (length) => {
  const plaintext = patternedBytes(65_520).subarray(0, length);
  const [key, nonce] = [patternedBytes(32), patternedBytes(12)];
  for (const associated of [new Uint8Array(0), patternedBytes(32)]) {
    const sealed = pureJsCrypto.chaCha20Poly1305Encrypt(plaintext, nonce, associated, key).subarray();
    const open = (bytes: Uint8Array) =>
      leanCrypto.chaCha20Poly1305Decrypt(split(bytes, [7, 1_200]), nonce, associated, key);
    expect(hex(leanCrypto.chaCha20Poly1305Encrypt(split(plaintext, [4, 999]), nonce, associated, key))).toBe(
      hex(sealed),
    );
    expect(hex(open(sealed.slice()))).toBe(hex(plaintext));
    for (const at of [0, sealed.length - 1]) expect(() => open(sealed.with(at, sealed[at]! ^ 1))).toThrow(/./u);
  }
});

/** Reads a stream that has received these bytes and has ended. */
async function readPieces(data: Uint8ArrayList, lengthMax: number): Promise<string[]> {
  const addEventListener = (type: string, listener: (event: object) => void): void => {
    if (type === 'message') listener({ data });
  };
  const stream = { addEventListener, removeEventListener: () => {}, readableEnded: true } as unknown as Stream;
  const pieces: string[] = [];
  let piece = '';
  for await (const { part, restBytes } of partsOfPieces(stream, lengthMax)) {
    expect(part.length > 0 || (piece === '' && restBytes === 0)).toBe(true);
    piece += hex(part);
    if (restBytes > 0) continue;
    pieces.push(piece);
    piece = '';
  }
  return pieces;
}

it('reads pieces from chunks of any length', async () => {
  const anyPieces = fc.array(fc.uint8Array({ maxLength: 300, size: 'max' }), { maxLength: 4 });
  const anyLengths = fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1 });
  await fc.assert(
    fc.property(anyPieces, anyLengths, async (drawn, lengths) => {
      const pieces = [new Uint8Array(0), ...drawn, new Uint8Array(0)];
      expect(await readPieces(split(joinPieces(pieces), lengths), 300)).toEqual(pieces.map(hex));
    }),
  );
});

it('refuses a piece as soon as its length is too great', async () => {
  await expect(readPieces(split(Uint8Array.of(0, 0, 1, 45), [1]), 300)).rejects.toThrow(PieceTooLong);
});

it('lists the bytes that joining gives', () => {
  const bytes = patternedBytes(1_000);
  expect(hex(listPieces(bytes, 600))).toBe(hex(joinPieces([bytes.subarray(0, 600), bytes.subarray(600)])));
});
