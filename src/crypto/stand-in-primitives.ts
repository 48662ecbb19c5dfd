/**
 * INSECURE stand-ins for cryptography, for simulated runs in which no attacker reads the bytes.
 *
 * Outputs have the lengths of the real ones, and a wrong key, a changed bit or a point of low order is refused as it
 * really is. But all of it is one non-cryptographic hash, and a shared secret or a signature follows from public keys
 * alone.
 */
import { assert } from '../kernel/assert.ts';
import { compareBytes, equalBytes, fromHex } from '../kernel/encoding/bytes.ts';
import { publicBytes } from './ciphertext.ts';
import { keyBytes, nonceBytes, tagBytes, type CipherName, type Primitives } from './primitives.ts';

/** The state of the hash: 128 bits. */
const lanes = new Int32Array(4);
const prime1 = 0x9e37_79b1 | 0;
const prime2 = 0x85eb_ca77 | 0;

const domains = {
  SHA256: 1,
  BLAKE2s: 2,
  ChaChaPoly: 3,
  AESGCM: 4,
  XChaChaPoly: 5,
  SMSG: 6,
  X25519: 7,
  Ed25519: 8,
  RSA: 9,
} as const;

function begin(domain: keyof typeof domains, use: number): void {
  lanes[0] = domains[domain];
  lanes[1] = use;
  lanes[2] = prime1;
  lanes[3] = prime2;
}

function scramble(word: number): number {
  const spread = Math.imul(word ^ (word >>> 16), prime1);
  return Math.imul(spread ^ (spread >>> 15), prime2);
}

/** Takes the first `length` bytes, and then their number. Each round is a permutation of the state. */
function absorb(bytes: Uint8Array, length = bytes.length): void {
  let a = lanes[0]!;
  let b = lanes[1]!;
  let c = lanes[2]!;
  let d = lanes[3]!;
  for (let at = 0; at < length + 4; at += 4) {
    let word = at < length ? 0 : length;
    if (at + 4 <= length) word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    else for (let rest = at; rest < length; rest += 1) word = (word << 8) | bytes[rest]!;
    const next = scramble(((a ^ word) + d) | 0);
    a = b;
    b = c;
    c = d;
    d = next;
  }
  lanes[0] = a;
  lanes[1] = b;
  lanes[2] = c;
  lanes[3] = d;
}

/** Writes the hash's output into `target[from, to)`, combined by XOR with the same places of `source`. */
function squeeze(target: Uint8Array, from = 0, to = target.length, source = target): Uint8Array {
  let a = lanes[0]!;
  let b = lanes[1]!;
  let c = lanes[2]!;
  let d = lanes[3]!;
  for (let at = from; at < to; at += 4) {
    const next = scramble((a + (b ^ c) + d) | 0);
    a = b;
    b = c;
    c = d;
    d = next;
    if (at + 4 > to) {
      for (let place = at, word = next; place < to; place += 1, word >>>= 8) target[place] = source[place]! ^ word;
      break;
    }
    target[at] = source[at]! ^ next;
    target[at + 1] = source[at + 1]! ^ (next >> 8);
    target[at + 2] = source[at + 2]! ^ (next >> 16);
    target[at + 3] = source[at + 3]! ^ (next >> 24);
  }
  return target;
}

function digest(
  length: number,
  domain: keyof typeof domains,
  use: number,
  first: Uint8Array,
  second?: Uint8Array,
): Uint8Array {
  begin(domain, use);
  absorb(first);
  if (second !== undefined) absorb(second);
  return squeeze(new Uint8Array(length));
}

function beginCipher(cipher: CipherName, key: Uint8Array, nonce: Uint8Array): void {
  assert(
    key.length === keyBytes && nonce.length === nonceBytes[cipher],
    'a cipher got a key or nonce of the wrong length',
  );
  begin(cipher, 0);
  absorb(key);
  absorb(nonce);
}

/**
 * xoshiro128** (Blackman and Vigna, 2021): streams become masks and noise, so they must be fast and pass statistical
 * tests.
 */
function keystream(key: Uint8Array, length: number): Uint8Array {
  assert(key.length === keyBytes, 'the key of a stream has 32 bytes');
  const state = new Int32Array(digest(16, 'ChaChaPoly', 1, key).buffer);
  let a = state[0]! | 0;
  let b = state[1]! | 0;
  let c = state[2]! | 0;
  let d = state[3]! | 1;
  const words = new Int32Array(Math.ceil(length / 4));
  for (let index = 0; index < words.length; index += 1) {
    const fivefold = Math.imul(b, 5);
    const shifted = b << 9;
    words[index] = Math.imul((fivefold << 7) | (fivefold >>> 25), 9);
    c ^= a;
    d ^= b;
    b ^= c;
    a ^= d;
    c ^= shifted;
    d = (d << 11) | (d >>> 21);
  }
  return new Uint8Array(words.buffer, 0, length);
}

/** The encodings of the points of low order on Curve25519, without the top bit, which X25519 ignores. */
const lowOrder = [
  '00'.repeat(32),
  `01${'00'.repeat(31)}`,
  ...['ec', 'ed', 'ee'].map((first) => `${first}${'ff'.repeat(30)}7f`),
  'e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800',
  '5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157',
].map(fromHex);

function withoutTopBit(point: Uint8Array): Uint8Array {
  point[keyBytes - 1]! &= 0x7f;
  return point;
}

function publicOf(curve: 'X25519' | 'Ed25519', secret: Uint8Array): Uint8Array {
  assert(secret.length === keyBytes, 'a secret key has 32 bytes');
  return withoutTopBit(digest(keyBytes, curve, 0, secret));
}

const modulusBytes = 256;
const tag = new Uint8Array(tagBytes);

function modulusOf(secret: Uint8Array): Uint8Array {
  const modulus = digest(modulusBytes, 'RSA', 0, secret);
  modulus[0]! |= 0x80;
  modulus[modulusBytes - 1]! |= 1;
  return modulus;
}

/** A salt, the masked key, and a checksum of both. */
function wrapped(modulus: Uint8Array, key: Uint8Array, salt: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(modulusBytes);
  bytes.set(salt);
  bytes.set(masked(modulus, key, salt), keyBytes);
  bytes.set(digest(modulusBytes - 2 * keyBytes, 'RSA', 1, modulus, bytes), 2 * keyBytes);
  return bytes;
}

const masked = (modulus: Uint8Array, key: Uint8Array, salt: Uint8Array): Uint8Array =>
  digest(keyBytes, 'RSA', 2, modulus, salt).map((byte, index) => byte ^ key[index]!);

export const standInPrimitives: Primitives = {
  isStandIn: true,
  hash: (hash, bytes) => digest(keyBytes, hash, 0, bytes),
  mac: (hash, key, bytes) => digest(keyBytes, hash, 1, key, bytes),
  verifyMac: (hash, key, bytes, mac) => equalBytes(digest(keyBytes, hash, 1, key, bytes), mac),
  deriveKeys(hash, salt, material, info, count) {
    begin(hash, 2);
    absorb(salt);
    absorb(material);
    const keys: Uint8Array[] = [];
    while (keys.length < count) {
      absorb(info);
      keys.push(squeeze(new Uint8Array(keyBytes)));
    }
    return keys;
  },
  seal(cipher, key, nonce, bound, plaintext) {
    const { length } = plaintext;
    beginCipher(cipher, key, nonce);
    const sealed = squeeze(publicBytes(length + tagBytes), 0, length, plaintext);
    absorb(bound);
    absorb(sealed, length);
    return squeeze(sealed, length);
  },
  open(cipher, key, nonce, bound, sealed) {
    const length = sealed.length - tagBytes;
    if (length < 0 || key.length !== keyBytes || nonce.length !== nonceBytes[cipher]) return undefined;
    beginCipher(cipher, key, nonce);
    const plaintext = squeeze(publicBytes(length), 0, length, sealed);
    absorb(bound);
    absorb(sealed, length);
    squeeze(tag.fill(0));
    for (let index = 0; index < tagBytes; index += 1) if (tag[index] !== sealed[length + index]) return undefined;
    return plaintext;
  },
  keystream,
  counterStream: (key, counter, length) => keystream(digest(keyBytes, 'AESGCM', 1, key, counter), length),
  publicKey: (secret) => publicOf('X25519', secret),
  agree(secret, publicKey) {
    if (publicKey.length !== keyBytes) return undefined;
    const own = publicOf('X25519', secret);
    const other = withoutTopBit(new Uint8Array(publicKey));
    if (lowOrder.some((point) => equalBytes(point, other))) return undefined;
    return compareBytes(own, other) < 0
      ? digest(keyBytes, 'X25519', 1, own, other)
      : digest(keyBytes, 'X25519', 1, other, own);
  },
  verifyingKey: (secret) => publicOf('Ed25519', secret),
  sign: (secret, bytes) => digest(64, 'Ed25519', 1, publicOf('Ed25519', secret), bytes),
  verify: (key, bytes, signature) =>
    key.length === keyBytes && equalBytes(digest(64, 'Ed25519', 1, key, bytes), signature),
  rsaKeys: (entropy) => ({ secret: entropy, publicKey: modulusOf(entropy) }),
  rsaWrap(modulus, key, entropy) {
    const isValid = modulus.length === modulusBytes && modulus[0]! >= 0x80 && modulus[modulusBytes - 1]! % 2 === 1;
    return isValid ? wrapped(modulus, key, digest(keyBytes, 'RSA', 3, entropy)) : undefined;
  },
  rsaUnwrap(secret, bytes) {
    const modulus = modulusOf(secret);
    const salt = bytes.slice(0, keyBytes);
    const key = masked(modulus, bytes.slice(keyBytes, 2 * keyBytes), salt);
    return equalBytes(wrapped(modulus, key, salt), bytes) ? key : undefined;
  },
};
