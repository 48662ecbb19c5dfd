/** The real implementations of the primitives, against each other and against independent code. */
import { createHmac, createPublicKey, hkdfSync, publicEncrypt } from 'node:crypto';
import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import { describe, expect, test } from 'vitest';
import { primitivesPure as pure } from '../../src/crypto/primitives-pure.ts';
import { nonceBytes, type Primitives } from '../../src/crypto/primitives.ts';
import { standInPrimitives } from '../../src/crypto/stand-in-primitives.ts';
import { primitivesNode as node } from '../../src/platform/primitives.ts';
import { primitivesSodium } from '../../src/platform/sodium.ts';
import { lowOrderKeys } from '../support/values/low-order-keys.ts';

/** Not aligned in its buffer, like a field of a frame. */
const bytes = (length: number, salt = 0) =>
  Uint8Array.from({ length: length + 1 }, (_, index) => index * 37 + salt).subarray(1);
const flipped = (original: Uint8Array, at = 0) => original.map((byte, index) => (index === at ? byte ^ 1 : byte));
const key = bytes(32);
const sodium = primitivesSodium()!;

function both<Result>(use: (primitives: Primitives) => Result): Result {
  const result = use(node);
  expect(use(pure)).toStrictEqual(result);
  expect(use(sodium)).toStrictEqual(result);
  return result;
}

test.each([
  ['SHA256', 'sha256'],
  ['BLAKE2s', 'blake2s256'],
] as const)('%s gives equal digests, MACs and derived keys', (hash, name) => {
  for (const length of [0, 1, 32, 64, 65, 1_984, 1_985, 2_048, 2_049, 5]) {
    const data = bytes(length, 1);
    both((p) => p.hash(hash, data));
    both((p) => p.mac(hash, data, key));
    const mac = new Uint8Array(createHmac(name, key).update(data).digest());
    const tried = [mac, flipped(mac, 31), mac.subarray(0, 31), bytes(0)];
    expect(both((p) => tried.map((each) => p.verifyMac(hash, key, data, each)))).toEqual([true, false, false, false]);
    const derived = both((p) => p.deriveKeys(hash, data, key, bytes(5), 3));
    expect(Buffer.concat(derived)).toEqual(Buffer.from(hkdfSync(name, key, data, bytes(5), 96)));
  }
});

test.each(['ChaChaPoly', 'AESGCM', 'XChaChaPoly', 'SMSG'] as const)(
  '%s opens what it sealed, and nothing else',
  (cipher) => {
    const nonce = bytes(nonceBytes[cipher], 2);
    for (const length of [0, 1, 33, 264, 265, 272, 273, 288, 289, 1_024]) {
      const [bound, plaintext] = [bytes(length % 32), bytes(length, 3)];
      const sealed = both((p) => p.seal(cipher, key, nonce, bound, plaintext));
      expect(sealed).toHaveLength(length + 16);
      expect(both((p) => p.open(cipher, key, nonce, bound, sealed))).toEqual(plaintext);
      const wrong: [Uint8Array, Uint8Array, Uint8Array, Uint8Array][] = [
        [flipped(key), nonce, bound, sealed],
        [bytes(16), nonce, bound, sealed],
        [key, flipped(nonce), bound, sealed],
        [key, bytes(8), bound, sealed],
        [key, nonce, bytes(7), sealed],
        [key, nonce, bound, flipped(sealed)],
        [key, nonce, bound, sealed.subarray(0, 12)],
      ];
      for (const input of wrong) expect(both((p) => p.open(cipher, ...input))).toBeUndefined();
      for (const input of wrong) expect(standInPrimitives.open(cipher, ...input)).toBeUndefined();
    }
    expect(() => node.seal(cipher, key, bytes(8), key, key)).toThrow('wrong length');
  },
);

test("XChaChaPoly equals noble's own", () => {
  expect(node.seal('XChaChaPoly', key, bytes(24), key, bytes(99))).toEqual(
    xchacha20poly1305(key, bytes(24), key).encrypt(bytes(99)),
  );
});

describe('X25519', () => {
  test('gives both ends one secret, and takes keys that are not canonical', () => {
    const other = bytes(32, 9);
    expect(both((p) => p.agree(key, p.publicKey(other)))).toEqual(both((p) => p.agree(other, p.publicKey(key))));
    expect(both((p) => p.agree(key, new Uint8Array(32).fill(255)))).toHaveLength(32);
  });

  test('refuses keys of low order or wrong length', () => {
    for (const bad of [...lowOrderKeys, bytes(0), bytes(31), bytes(33)]) {
      expect(both((p) => p.agree(key, bad))).toBeUndefined();
    }
  });

  test('follows an array that is overwritten', () => {
    const secret = bytes(32);
    expect(node.publicKey(secret)).not.toEqual(both((p) => p.publicKey(secret.fill(5))));
  });
});

test('Ed25519 gives equal signatures and verdicts', () => {
  const [verifying, signature] = both((p) => [p.verifyingKey(key), p.sign(key, bytes(9))] as const);
  expect(both((p) => [9, 8].map((length) => p.verify(verifying, bytes(length), signature)))).toEqual([true, false]);
  expect(both((p) => p.verify(bytes(31), bytes(9), signature))).toBe(false);
});

test("RSA repeats from its seed, agrees with OpenSSL's OAEP, and refuses bad keys and ciphertexts", () => {
  const { secret, publicKey } = both((p) => p.rsaKeys(bytes(32, 4)));
  const wrapped = both((p) => p.rsaWrap(publicKey, key, bytes(32, 5))) ?? bytes(0);
  expect(node.rsaWrap(publicKey, key, bytes(32, 6))).not.toEqual(wrapped);
  const imported = createPublicKey({
    format: 'jwk',
    key: { kty: 'RSA', e: 'AQAB', n: Buffer.from(publicKey).toString('base64url') },
  });
  expect(imported.asymmetricKeyDetails?.modulusLength).toBe(2_048);
  const byOpenSsl = (content: Uint8Array) => publicEncrypt({ key: imported, oaepHash: 'sha256' }, content);
  for (const good of [wrapped, byOpenSsl(key)]) expect(both((p) => p.rsaUnwrap(secret, good))).toEqual(key);
  for (const bad of [flipped(wrapped, 9), wrapped.subarray(1), publicKey, byOpenSsl(bytes(31))]) {
    expect(both((p) => p.rsaUnwrap(secret, bad))).toBeUndefined();
  }
  for (const bad of [bytes(255), flipped(publicKey, 255), new Uint8Array(256).fill(1)]) {
    expect(both((p) => p.rsaWrap(bad, key, key))).toBeUndefined();
  }
});
