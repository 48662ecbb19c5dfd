/**
 * Ed25519 by node:crypto: the implementation of the signature port on Node.
 *
 * OpenSSL solves the equation of RFC 8032 §5.1.7 without a cofactor, and which points it takes for keys
 * depends on its version (3.0.19 takes those of small order, 3.5.8 does not). So each key is checked once by
 * the rules of src/crypto/ed25519.ts; for keys that pass, both versions accept the same signatures. The bytes
 * of signatures are copied out of Node's Buffer.
 */
import { createPrivateKey, createPublicKey, sign, verify as verifyByOpenSsl, type KeyObject } from 'node:crypto';
import { isStrictPublicKey } from '../crypto/ed25519.ts';
import {
  secretBytes,
  signatureBytes,
  type SignatureScheme,
  type Signer,
  type VerifySignature,
} from '../crypto/identity.ts';
import { assert } from '../kernel/assert.ts';
import { concatBytes, fromHex, toHex } from '../kernel/encoding/bytes.ts';

/** The DER bytes before the 32 bytes of a public key, and of a secret (RFC 8410 §4 and §7). */
const publicKeyHead = fromHex('302a300506032b6570032100');
const secretHead = fromHex('302e020100300506032b657004220420');

const derOf = (head: Uint8Array, bytes: Uint8Array): Buffer => Buffer.from(concatBytes(head, bytes));

/** Keys in the cache; when it is full, it is emptied. */
const keysMax = 4_096;

/** Public keys as OpenSSL objects, by their hexadecimal digits; undefined for refused keys. */
const keys = new Map<string, KeyObject | undefined>();

function keyOf(publicKey: Uint8Array): KeyObject | undefined {
  const digits = toHex(publicKey);
  if (keys.has(digits)) return keys.get(digits);
  const key = isStrictPublicKey(publicKey)
    ? createPublicKey({ key: derOf(publicKeyHead, publicKey), format: 'der', type: 'spki' })
    : undefined;
  if (keys.size >= keysMax) keys.clear();
  keys.set(digits, key);
  return key;
}

const verify: VerifySignature = (signature, bytes, publicKey) => {
  if (signature.length !== signatureBytes) return false;
  const key = keyOf(publicKey);
  return key !== undefined && verifyByOpenSsl(null, bytes, key, signature);
};

function signerOf(secret: Uint8Array): Signer {
  assert(secret.length === secretBytes, `an Ed25519 secret has ${secretBytes} bytes, got ${secret.length}`);
  const key = createPrivateKey({ key: derOf(secretHead, secret), format: 'der', type: 'pkcs8' });
  const spki = createPublicKey(key).export({ format: 'der', type: 'spki' });
  return {
    publicKey: new Uint8Array(spki.subarray(publicKeyHead.length)),
    sign: (bytes) => new Uint8Array(sign(null, bytes, key)),
  };
}

/** Ed25519 by the OpenSSL that Node carries. */
export const ed25519Node: SignatureScheme = { signerOf, verify };
