/**
 * LIONESS (Anderson and Biham, "Two practical and provably secure block ciphers", 1996), from ChaCha20 and HMAC-SHA256.
 * Its block is a whole payload, so a changed bit changes all of the plaintext and marks nothing. Both functions work in
 * place.
 */
import { keyBytes, type Primitives } from '../../../crypto/primitives.ts';
import { hashesAfter, xorInto, xorStream } from './shortcuts.ts';

const forwards = [1, 2, 3, 4].map((round) => Uint8Array.of(round));
const backwards = forwards.toReversed();

function applyRounds(primitives: Primitives, key: Uint8Array, block: Uint8Array, rounds: readonly Uint8Array[]): void {
  const left = block.subarray(0, keyBytes);
  const right = block.subarray(keyBytes);
  hashesAfter(primitives, key, rounds).forEach((roundKey, place) => {
    if (rounds[place]![0]! % 2 === 1) xorStream(primitives, xorInto(roundKey, left), right);
    else xorInto(left, primitives.mac('SHA256', roundKey, right));
  });
}

export const encryptBlock = (primitives: Primitives, key: Uint8Array, block: Uint8Array): void =>
  applyRounds(primitives, key, block, forwards);

export const decryptBlock = (primitives: Primitives, key: Uint8Array, block: Uint8Array): void =>
  applyRounds(primitives, key, block, backwards);
