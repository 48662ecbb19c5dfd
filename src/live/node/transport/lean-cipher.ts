/**
 * The cipher of Noise, ChaCha20-Poly1305, with less work around each message than libp2p's default has. It gives the
 * same bytes, and is passed to libp2p through the public option `crypto`.
 */
import { createCipheriv, createDecipheriv, createSecretKey, type KeyObject } from 'node:crypto';
import type { ICryptoInterface } from '@libp2p/noise';
import { defaultCrypto } from '@libp2p/noise/crypto';
import { Uint8ArrayList } from 'uint8arraylist';

const cipherName = 'chacha20-poly1305';
const tagBytes = 16;

/** libp2p gives shorter messages to WebAssembly, which spares them the cost of setting up Node's cipher. */
const nativeBytesMin = 1_200;

const keyObjects = new WeakMap<Uint8Array, KeyObject>();

/** Node throws and catches errors whenever it gets plain bytes as a key. Noise never changes a key in place. */
function keyObjectOf(key: Uint8Array): KeyObject {
  let object = keyObjects.get(key);
  if (object === undefined) keyObjects.set(key, (object = createSecretKey(key)));
  return object;
}

const encrypt: ICryptoInterface['chaCha20Poly1305Encrypt'] = (plaintext, nonce, associated, key) => {
  const plaintextLength = plaintext.byteLength;
  if (plaintextLength < nativeBytesMin) return defaultCrypto.chaCha20Poly1305Encrypt(plaintext, nonce, associated, key);

  const cipher = createCipheriv(cipherName, keyObjectOf(key), nonce, { authTagLength: tagBytes });
  if (associated.length > 0) cipher.setAAD(associated, { plaintextLength });
  const sealed = new Uint8ArrayList();
  for (const part of new Uint8ArrayList(plaintext)) sealed.append(cipher.update(part));
  cipher.final();
  sealed.append(cipher.getAuthTag());
  return sealed;
};

const decrypt: ICryptoInterface['chaCha20Poly1305Decrypt'] = (sealed, nonce, associated, key, target) => {
  const plaintextLength = sealed.byteLength - tagBytes;
  if (plaintextLength < nativeBytesMin) {
    return defaultCrypto.chaCha20Poly1305Decrypt(sealed, nonce, associated, key, target);
  }

  const parts = new Uint8ArrayList(sealed);
  const decipher = createDecipheriv(cipherName, keyObjectOf(key), nonce, { authTagLength: tagBytes });
  if (associated.length > 0) decipher.setAAD(associated, { plaintextLength });
  decipher.setAuthTag(parts.subarray(plaintextLength));
  const plaintext = new Uint8ArrayList();
  for (const part of parts.sublist(0, plaintextLength)) plaintext.append(decipher.update(part));
  decipher.final(); // Throws if the tag is wrong, so no unverified byte is returned.
  return plaintext;
};

/** libp2p's cryptography for Noise, with this file's cipher. */
export const leanCrypto: ICryptoInterface = {
  ...defaultCrypto,
  chaCha20Poly1305Encrypt: encrypt,
  chaCha20Poly1305Decrypt: decrypt,
};
