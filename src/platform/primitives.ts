/**
 * Real primitives by the OpenSSL that Node carries. Every result is a function of the arguments and equals that of
 * crypto/primitives-pure, so simulations may use them too. Results are plain byte arrays, never Buffers.
 */
import {
  checkPrimeSync,
  constants,
  createCipheriv,
  createDecipheriv,
  createHmac,
  createPrivateKey,
  createPublicKey,
  createSecretKey,
  diffieHellman,
  hash,
  privateDecrypt,
  publicEncrypt,
  type CipherGCMTypes,
  type Cipheriv,
  type KeyObject,
} from 'node:crypto';
import { joinCiphertext } from '../crypto/ciphertext.ts';
import { sha256sAfter } from '../crypto/digest.ts';
import { primitivesOf, type Aead, type Engine } from '../crypto/primitives-engine.ts';
import { chaChaPolyPure } from '../crypto/primitives-pure.ts';
import { keyBytes, tagBytes, type HashName, type Primitives } from '../crypto/primitives.ts';
import { rsaNumbers, type RsaEngine } from '../crypto/rsa.ts';
import { equalBytes, fromHex } from '../kernel/encoding/bytes.ts';
import { ed25519Node } from './ed25519.ts';

const hashes = { SHA256: 'sha256', BLAKE2s: 'blake2s256' };

/**
 * Short inputs are copied here, because Node would first move each small array off the heap. Secrets are wiped after
 * use.
 */
const scratchMemory = new ArrayBuffer(2_048);
const scratch = new Uint8Array(scratchMemory);
const scratchBuffer = Buffer.from(scratchMemory);
const prefixes = Array.from<Uint8Array | undefined>({ length: scratch.length + 1 });
/** Both hash functions have blocks of this size. */
const blockBytes = 64;
const digestBytes = 32;

/** A digest as text costs a third of one in a Buffer. */
function hashScratch(name: HashName, length: number, into: Uint8Array, at: number): Uint8Array {
  const digest = hash(hashes[name], (prefixes[length] ??= scratch.subarray(0, length)), 'binary');
  scratch.fill(0, 0, length);
  for (let index = 0; index < digestBytes; index += 1) into[at + index] = digest.charCodeAt(index);
  return into;
}

function digestOf(name: HashName, bytes: Uint8Array): Uint8Array {
  if (bytes.length > scratch.length) return new Uint8Array(hash(hashes[name], bytes, 'buffer'));
  scratch.set(bytes);
  return hashScratch(name, bytes.length, new Uint8Array(digestBytes), 0);
}

function padKey(key: Uint8Array, pad: number): void {
  scratch.fill(pad, 0, blockBytes);
  for (let index = 0; index < key.length; index += 1) scratch[index] = key[index]! ^ pad;
}

/** For short inputs, the two hashes of RFC 2104 cost less than making an Hmac object. */
function macOf(name: HashName, key: Uint8Array, bytes: Uint8Array): Uint8Array {
  if (key.length > blockBytes || blockBytes + bytes.length > scratch.length) {
    return new Uint8Array(createHmac(hashes[name], symmetricKeyOf(key)).update(bytes).digest());
  }
  padKey(key, 0x36);
  scratch.set(bytes, blockBytes);
  hashScratch(name, blockBytes + bytes.length, scratch, blockBytes);
  padKey(key, 0x5c);
  return hashScratch(name, blockBytes + digestBytes, new Uint8Array(digestBytes), 0);
}

/** Runs code that makes errors whose stack traces nobody reads. */
export function withoutStackTraces<Result>(work: () => Result): Result {
  const { stackTraceLimit } = Error;
  Reflect.set(Error, 'stackTraceLimit', undefined);
  try {
    return work();
  } finally {
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  }
}

/** Makes no copy, which would leave a secret in the pool that all Buffers share. */
const base64url = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64url');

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

function keyText(key: Uint8Array): string {
  scratch.set(key);
  const text = scratchBuffer.toString('base64url', 0, keyBytes);
  scratch.fill(0, 0, keyBytes);
  return text;
}

const keyBytesOf = (text: string): Uint8Array => scratch.slice(0, scratchBuffer.write(text, 'base64url'));

const symmetricKeyOf = importedOnce((key) => createSecretKey(key));

/** The DER bytes before an X25519 secret (RFC 8410 §7). */
const secretHead = fromHex('302e020100300506032b656e04220420');

const secretKeyOf = importedOnce((secret): KeyObject => {
  try {
    // Much faster than DER. Node derives the public key `x` itself, but a version may insist on being given it.
    return createPrivateKey({ format: 'jwk', key: { kty: 'OKP', crv: 'X25519', d: keyText(secret), x: '' } });
  } catch {
    return createPrivateKey({ format: 'der', type: 'pkcs8', key: Buffer.concat([secretHead, secret]) });
  }
});

const publicKeyOf = importedOnce((bytes) =>
  createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'X25519', x: keyText(bytes) } }),
);

const nonceSpace = scratch.subarray(0, 12);

function offHeap(nonce: Uint8Array): Uint8Array {
  nonceSpace.set(nonce);
  return nonceSpace;
}

function aeadOf(name: 'aes-256-gcm' | 'chacha20-poly1305'): Aead {
  const algorithm = name as CipherGCMTypes; // Both have the same methods.
  return {
    seal(key, nonce, bound, plaintext) {
      const cipher = createCipheriv(algorithm, symmetricKeyOf(key), offHeap(nonce));
      if (bound.length > 0) cipher.setAAD(bound);
      const ciphertext = cipher.update(plaintext);
      cipher.final();
      return joinCiphertext(ciphertext, cipher.getAuthTag());
    },
    open(key, nonce, bound, sealed) {
      const cipher = createDecipheriv(algorithm, symmetricKeyOf(key), offHeap(nonce));
      cipher.setAuthTag(sealed.subarray(-tagBytes));
      if (bound.length > 0) cipher.setAAD(bound);
      const plaintext = cipher.update(sealed.subarray(0, -tagBytes));
      cipher.final();
      return new Uint8Array(plaintext.buffer, plaintext.byteOffset, plaintext.length);
    },
  };
}

const chaChaPolyNode = aeadOf('chacha20-poly1305');
const shortBytesMax = 288;
const slotBytes = shortBytesMax + tagBytes;
const slot = (index: number, length: number): Uint8Array => new Uint8Array(scratchMemory, index * slotBytes, length);

function inSlot(index: number, bytes: Uint8Array): Uint8Array {
  scratch.set(bytes, index * slotBytes);
  return slot(index, bytes.length);
}

/** For the short fields of a handshake, JavaScript is done before OpenSSL is set up. */
function chaChaPoly(use: keyof Aead): Aead['seal'] {
  return (key, nonce, bound, bytes) => {
    if (bound.length + bytes.length > shortBytesMax) return chaChaPolyNode[use](key, nonce, bound, bytes);
    try {
      const output = slot(4, bytes.length + (use === 'seal' ? tagBytes : -tagBytes));
      return chaChaPolyPure[use](inSlot(0, key), inSlot(1, nonce), inSlot(2, bound), inSlot(3, bytes), output).slice();
    } finally {
      scratch.fill(0);
    }
  };
}

/** Never written, and as long as the longest stream so far. */
let zeros = new Uint8Array(0);
const counterAndNonce = new Uint8Array(16);

function streamOf(cipher: Cipheriv, length: number): Uint8Array {
  if (zeros.length < length) zeros = new Uint8Array(length);
  const stream = cipher.update(zeros.subarray(0, length));
  return new Uint8Array(stream.buffer, stream.byteOffset, stream.length);
}

const keySpace = scratch.subarray(0, keyBytes);
const counterSpace = scratch.subarray(keyBytes, keyBytes + 16);

/** A key stream of AES-256-CTR. Each key is used only once, so the imported key is not cached. */
function counterStream(key: Uint8Array, counter: Uint8Array, length: number): Uint8Array {
  keySpace.set(key);
  counterSpace.set(counter);
  const cipher = createCipheriv('aes-256-ctr', createSecretKey(keySpace), counterSpace);
  keySpace.fill(0);
  return streamOf(cipher, length);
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
    new Uint8Array(
      privateDecrypt({ key: rsaKeyOf(secret), padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: 'sha256' }, wrapped),
    ),
};

export const engineNode: Engine = {
  hash: digestOf,
  hashesAfter: sha256sAfter,
  mac: macOf,
  chaChaPoly: { seal: chaChaPoly('seal'), open: chaChaPoly('open') },
  aesGcm: aeadOf('aes-256-gcm'),
  keystream: (key, length) => streamOf(createCipheriv('chacha20', symmetricKeyOf(key), counterAndNonce), length),
  counterStream,
  publicKey: (secret) => keyBytesOf(secretKeyOf(secret).export({ format: 'jwk' }).x ?? ''),
  agree: (secret, publicKey) =>
    new Uint8Array(diffieHellman({ privateKey: secretKeyOf(secret), publicKey: publicKeyOf(publicKey) })),
  signatures: { signerOf: importedOnce(ed25519Node.signerOf), verify: ed25519Node.verify },
  rsa,
};

export const primitivesNode: Primitives = primitivesOf(engineNode);
