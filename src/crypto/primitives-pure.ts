/**
 * Real primitives in JavaScript alone, by noble. platform/primitives is faster, and gives the same bytes and verdicts.
 */
import { ctr, gcm } from '@noble/ciphers/aes.js';
import { chacha20, chacha20poly1305 } from '@noble/ciphers/chacha.js';
import { x25519 } from '@noble/curves/ed25519.js';
import { blake2s } from '@noble/hashes/blake2.js';
import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { ed25519Pure } from './ed25519.ts';
import { primitivesOf, type Aead } from './primitives-engine.ts';
import type { Primitives } from './primitives.ts';
import { rsaPure } from './rsa.ts';

const hashes = { SHA256: sha256, BLAKE2s: blake2s };

/** Writes into `output`, if one is given. */
type PureAead = Readonly<
  Record<keyof Aead, (...input: [...Parameters<Aead['seal']>, output?: Uint8Array]) => Uint8Array>
>;

export const chaChaPolyPure: PureAead = {
  seal: (key, nonce, bound, plaintext, output) => chacha20poly1305(key, nonce, bound).encrypt(plaintext, output),
  open: (key, nonce, bound, sealed, output) => chacha20poly1305(key, nonce, bound).decrypt(sealed, output),
};

export const primitivesPure: Primitives = primitivesOf({
  hash: (hash, bytes) => hashes[hash](bytes),
  mac: (hash, key, bytes) => hmac(hashes[hash], key, bytes),
  chaChaPoly: chaChaPolyPure,
  aesGcm: {
    seal: (key, nonce, bound, plaintext) => gcm(key, nonce, bound).encrypt(plaintext),
    open: (key, nonce, bound, sealed) => gcm(key, nonce, bound).decrypt(sealed),
  },
  keystream(key, length) {
    const stream = new Uint8Array(length);
    return chacha20(key, new Uint8Array(12), stream, stream);
  },
  counterStream: (key, counter, length) => ctr(key, counter).encrypt(new Uint8Array(length)),
  publicKey: (secret) => x25519.getPublicKey(secret),
  agree: (secret, publicKey) => x25519.getSharedSecret(secret, publicKey),
  signatures: ed25519Pure,
  rsa: rsaPure,
});
