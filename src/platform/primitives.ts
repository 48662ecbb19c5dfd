/**
 * Real primitives by the OpenSSL that Node carries. Every result is a function of the arguments and equals that of
 * crypto/primitives-pure, so simulations may use them too. Results are plain byte arrays, never Buffers.
 */
import {
  checkPrimeSync, constants, createCipheriv, createDecipheriv, createHmac, createPrivateKey, createPublicKey, diffieHellman, hash,
  privateDecrypt, publicEncrypt,
} from 'node:crypto';
import type { CipherGCMTypes, KeyObject } from 'node:crypto';
import { primitivesOf } from '../crypto/primitives-engine.ts';
import type { Aead } from '../crypto/primitives-engine.ts';
import { tagBytes } from '../crypto/primitives.ts';
import type { Primitives } from '../crypto/primitives.ts';
import { rsaNumbers } from '../crypto/rsa.ts';
import type { RsaEngine } from '../crypto/rsa.ts';
import { concatBytes, equalBytes, fromHex } from '../kernel/bytes.ts';
import { ed25519Node } from './ed25519.ts';

const hashes = { SHA256: 'sha256', BLAKE2s: 'blake2s256' };

const base64url = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url');

/** Importing a key costs as much as using it. The imported key lives only as long as the array of its bytes. */
function importedOnce<Key>(importKey: (bytes: Uint8Array) => Key): (bytes: Uint8Array) => Key {
  const imported = new WeakMap<Uint8Array, { readonly bytes: Uint8Array; readonly key: Key }>();
  return (bytes) => {
    const known = imported.get(bytes);
    if (known !== undefined && equalBytes(known.bytes, bytes)) return known.key;
    const key = importKey(bytes);
    imported.set(bytes, { bytes: new Uint8Array(bytes), key });
    return key;
  };
}

/** The DER bytes before an X25519 secret (RFC 8410 §7). */
const secretHead = fromHex('302e020100300506032b656e04220420');

const secretKeyOf = importedOnce((secret): KeyObject => {
  try {
    // Much faster than DER. Node derives the public key `x` itself, but a version may insist on being given it.
    return createPrivateKey({ format: 'jwk', key: { kty: 'OKP', crv: 'X25519', d: base64url(secret), x: '' } });
  } catch {
    return createPrivateKey({ format: 'der', type: 'pkcs8', key: Buffer.concat([secretHead, secret]) });
  }
});

const publicKeyOf = importedOnce((bytes) => createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'X25519', x: base64url(bytes) } }));

function aeadOf(name: 'aes-256-gcm' | 'chacha20-poly1305'): Aead {
  const algorithm = name as CipherGCMTypes; // Both have the same methods.
  return {
    seal(key, nonce, bound, plaintext) {
      const cipher = createCipheriv(algorithm, key, nonce);
      if (bound.length > 0) cipher.setAAD(bound);
      const ciphertext = cipher.update(plaintext);
      cipher.final();
      return concatBytes(ciphertext, cipher.getAuthTag());
    },
    open(key, nonce, bound, sealed) {
      const cipher = createDecipheriv(algorithm, key, nonce);
      cipher.setAuthTag(sealed.subarray(-tagBytes));
      if (bound.length > 0) cipher.setAAD(bound);
      const plaintext = cipher.update(sealed.subarray(0, -tagBytes));
      cipher.final();
      return new Uint8Array(plaintext.buffer, plaintext.byteOffset, plaintext.length);
    },
  };
}

function jwkNumber(number: bigint): string {
  const digits = number.toString(16);
  return base64url(fromHex(digits.length % 2 === 0 ? digits : `0${digits}`));
}

const rsaKeyOf = importedOnce((secret) => {
  const numbers = Object.entries(rsaNumbers(secret)).map(([name, number]) => [name, jwkNumber(number)] as const);
  return createPrivateKey({ format: 'jwk', key: { kty: 'RSA', ...Object.fromEntries(numbers) } });
});

const rsa: RsaEngine = {
  isPrime: (candidate) => checkPrimeSync(candidate),
  encrypt(modulus, block) {
    const key = createPublicKey({ format: 'jwk', key: { kty: 'RSA', n: base64url(modulus), e: 'AQAB' } });
    return new Uint8Array(publicEncrypt({ key, padding: constants.RSA_NO_PADDING }, block));
  },
  decrypt: (secret, wrapped) =>
    new Uint8Array(privateDecrypt({ key: rsaKeyOf(secret), padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: 'sha256' }, wrapped)),
};

export const primitivesNode: Primitives = primitivesOf({
  hash: (name, bytes) => new Uint8Array(hash(hashes[name], bytes, 'buffer')),
  mac: (name, key, bytes) => new Uint8Array(createHmac(hashes[name], key).update(bytes).digest()),
  chaChaPoly: aeadOf('chacha20-poly1305'),
  aesGcm: aeadOf('aes-256-gcm'),
  publicKey: (secret) => new Uint8Array(Buffer.from(secretKeyOf(secret).export({ format: 'jwk' }).x ?? '', 'base64url')),
  agree: (secret, publicKey) => new Uint8Array(diffieHellman({ privateKey: secretKeyOf(secret), publicKey: publicKeyOf(publicKey) })),
  signatures: { signerOf: importedOnce(ed25519Node.signerOf), verify: ed25519Node.verify },
  rsa,
});
