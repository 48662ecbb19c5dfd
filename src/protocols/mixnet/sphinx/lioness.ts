/**
 * LIONESS (Anderson and Biham, "Two practical and provably secure block ciphers", 1996), from ChaCha20 and HMAC-SHA256.
 * Its block is a whole payload, so a changed bit changes all of the plaintext and marks nothing. Both functions work in
 * place.
 */
import { keyBytes, type Primitives } from '../../../crypto/primitives.ts';
import { concatBytes } from '../../../kernel/bytes.ts';

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

/** The mask may be longer than the target. */
export function xorInto(target: Uint8Array, mask: Uint8Array): Uint8Array {
  let at = 0;
  // By words, a payload takes a fifth of the time. A view of a small array would cost more than it saves.
  if (target.length > 64) {
    const [words, masks] = [viewOf(target), viewOf(mask)];
    for (const last = target.length - 4; at <= last; at += 4) {
      words.setInt32(at, words.getInt32(at, true) ^ masks.getInt32(at, true), true);
    }
  }
  for (; at < target.length; at += 1) target[at]! ^= mask[at]!;
  return target;
}

function applyRounds(primitives: Primitives, key: Uint8Array, block: Uint8Array, rounds: readonly number[]): void {
  const [left, right] = [block.subarray(0, keyBytes), block.subarray(keyBytes)];
  const seed = concatBytes(key, Uint8Array.of(0));
  for (const round of rounds) {
    seed[key.length] = round;
    const roundKey = primitives.hash('SHA256', seed);
    if (round % 2 === 1) xorInto(right, primitives.keystream(xorInto(roundKey, left), right.length));
    else xorInto(left, primitives.mac('SHA256', roundKey, right));
  }
}

export const encryptBlock = (primitives: Primitives, key: Uint8Array, block: Uint8Array): void =>
  applyRounds(primitives, key, block, [1, 2, 3, 4]);

export const decryptBlock = (primitives: Primitives, key: Uint8Array, block: Uint8Array): void =>
  applyRounds(primitives, key, block, [4, 3, 2, 1]);
