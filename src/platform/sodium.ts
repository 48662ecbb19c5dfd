/**
 * Primitives with the X25519 and ChaCha20 of libsodium, where the optional package sodium-native is installed. The
 * bytes are the same.
 */
import { createRequire } from 'node:module';
import { primitivesOf } from '../crypto/primitives-engine.ts';
import { keyBytes, type Primitives } from '../crypto/primitives.ts';
import { engineNode } from './primitives.ts';

interface Sodium {
  /** Throws for a point of low order. */
  crypto_scalarmult(product: Uint8Array, scalar: Uint8Array, point: Uint8Array): void;
  crypto_scalarmult_base(product: Uint8Array, scalar: Uint8Array): void;
  crypto_stream_chacha20_ietf(stream: Uint8Array, nonce: Uint8Array, key: Uint8Array): void;
  crypto_stream_chacha20_ietf_xor(output: Uint8Array, input: Uint8Array, nonce: Uint8Array, key: Uint8Array): void;
}

/**
 * Small arrays are copied here, because native code would first have each moved off the heap. It is wiped after each
 * use.
 */
const scratch = new Uint8Array(3 * keyBytes);
const slot = (index: number): Uint8Array => scratch.subarray(index * keyBytes, (index + 1) * keyBytes);
const secretSpace = slot(0);
const pointSpace = slot(1);
const productSpace = slot(2);
const nonce = new Uint8Array(12);

function withSecret<Result>(secret: Uint8Array, work: () => Result): Result {
  secretSpace.set(secret);
  try {
    return work();
  } finally {
    scratch.fill(0);
  }
}

/**
 * Loads the primitives that libsodium speeds up. Returns undefined if its package is absent or has no build for this
 * machine.
 */
export function primitivesSodium(): Primitives | undefined {
  let sodium: Sodium;
  try {
    sodium = createRequire(import.meta.url)('sodium-native') as Sodium;
  } catch {
    return undefined;
  }
  return primitivesOf({
    ...engineNode,
    publicKey: (secret) =>
      withSecret(secret, () => {
        sodium.crypto_scalarmult_base(productSpace, secretSpace);
        return productSpace.slice();
      }),
    agree: (secret, publicKey) =>
      withSecret(secret, () => {
        pointSpace.set(publicKey);
        sodium.crypto_scalarmult(productSpace, secretSpace, pointSpace);
        return productSpace.slice();
      }),
    keystream: (key, length) =>
      withSecret(key, () => {
        const stream = length === keyBytes ? productSpace : new Uint8Array(length);
        sodium.crypto_stream_chacha20_ietf(stream, nonce, secretSpace);
        return stream === productSpace ? stream.slice() : stream;
      }),
    xorKeystream: (key, target) =>
      withSecret(key, () => sodium.crypto_stream_chacha20_ietf_xor(target, target, nonce, secretSpace)),
  });
}
