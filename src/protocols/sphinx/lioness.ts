/**
 * LIONESS (Anderson and Biham, "Two practical and provably secure block ciphers", 1996), from ChaCha20 and HMAC-SHA256. Its block is a
 * whole payload, so a changed bit changes all of the plaintext and marks nothing. Both functions work in place.
 */
import { keyBytes } from '../../crypto/primitives.ts';
import type { Primitives } from '../../crypto/primitives.ts';

export function xorInto(target: Uint8Array, mask: Uint8Array): Uint8Array {
  for (let index = 0; index < target.length; index += 1) target[index]! ^= mask[index]!;
  return target;
}

function applyRounds(primitives: Primitives, key: Uint8Array, block: Uint8Array, rounds: readonly number[]): void {
  const [left, right] = [block.subarray(0, keyBytes), block.subarray(keyBytes)];
  for (const round of rounds) {
    const roundKey = primitives.mac('SHA256', key, Uint8Array.of(round));
    if (round % 2 === 1) xorInto(right, primitives.keystream(xorInto(roundKey, left), right.length));
    else xorInto(left, primitives.mac('SHA256', roundKey, right));
  }
}

export const encryptBlock = (primitives: Primitives, key: Uint8Array, block: Uint8Array): void =>
  applyRounds(primitives, key, block, [1, 2, 3, 4]);

export const decryptBlock = (primitives: Primitives, key: Uint8Array, block: Uint8Array): void =>
  applyRounds(primitives, key, block, [4, 3, 2, 1]);
