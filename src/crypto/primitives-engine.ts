/**
 * Builds real primitives from what a library offers. Checks of lengths and the constructions that OpenSSL lacks are
 * here, once, so that all implementations give the same bytes and verdicts.
 */
import { hchacha } from '@noble/ciphers/chacha.js';
import { equalBytes as equalInConstantTime, u32, u8 } from '@noble/ciphers/utils.js';
import { assert } from '../kernel/assert.ts';
import { concatBytes } from '../kernel/encoding/bytes.ts';
import type { SignatureScheme } from './identity.ts';
import { keyBytes, nonceBytes, tagBytes, type CipherName, type Primitives } from './primitives.ts';
import { rsaOf, type RsaEngine } from './rsa.ts';
import { obfuscate, passwordKey } from './sigil.ts';

type Transform = (key: Uint8Array, nonce: Uint8Array, bound: Uint8Array, bytes: Uint8Array) => Uint8Array;

export interface Aead {
  readonly seal: Transform;
  /** Throws if the ciphertext is not authentic. */
  readonly open: Transform;
}

type Shortcut = 'hashesAfter' | 'xorKeystream';
type Unchecked = 'hash' | 'mac' | 'keystream' | 'counterStream' | 'publicKey' | Shortcut;

export interface Engine extends Pick<Primitives, Unchecked> {
  readonly chaChaPoly: Aead;
  readonly aesGcm: Aead;
  /** Throws for a public key of low order. */
  agree(secret: Uint8Array, publicKey: Uint8Array): Uint8Array;
  readonly signatures: SignatureScheme;
  readonly rsa: RsaEngine;
}

const noBytes: Uint8Array = new Uint8Array(0);
const wordsOf = (bytes: Uint8Array): Uint32Array => u32(new Uint8Array(bytes));
const chaChaConstant = wordsOf(new TextEncoder().encode('expand 32-byte k'));

/** XChaCha20 from ChaCha20 (draft-irtf-cfrg-xchacha §2.3). */
function withLongNonce(transform: Transform): Transform {
  return (key, nonce, bound, bytes) => {
    const subkey = new Uint32Array(8);
    hchacha(chaChaConstant, wordsOf(key), wordsOf(nonce.subarray(0, 16)), subkey);
    return transform(u8(subkey), concatBytes(new Uint8Array(4), nonce.subarray(16)), bound, bytes);
  };
}

function ciphersOf(engine: Engine): Readonly<Record<CipherName, Aead>> {
  const sha256 = (bytes: Uint8Array): Uint8Array => engine.hash('SHA256', bytes);
  const seal = withLongNonce(engine.chaChaPoly.seal);
  const open = withLongNonce(engine.chaChaPoly.open);
  return {
    ChaChaPoly: engine.chaChaPoly,
    AESGCM: engine.aesGcm,
    XChaChaPoly: { seal, open },
    SMSG: {
      seal: (key, nonce, bound, plaintext) =>
        seal(passwordKey(sha256, key), nonce, bound, obfuscate(sha256, nonce, plaintext)),
      open: (key, nonce, bound, sealed) =>
        obfuscate(sha256, nonce, open(passwordKey(sha256, key), nonce, bound, sealed)),
    },
  };
}

function shortcutsOf({ hashesAfter, xorKeystream }: Engine): Pick<Primitives, Shortcut> {
  return {
    ...(hashesAfter && { hashesAfter }),
    ...(xorKeystream && {
      xorKeystream(key, target) {
        assert(key.length === keyBytes, 'the key of a stream has 32 bytes');
        xorKeystream(key, target);
      },
    }),
  };
}

export function primitivesOf(engine: Engine): Primitives {
  const ciphers = ciphersOf(engine);
  return {
    hash: engine.hash,
    mac: engine.mac,
    verifyMac: (hash, key, bytes, mac) => equalInConstantTime(engine.mac(hash, key, bytes), mac),
    deriveKeys(hash, salt, material, info, count) {
      assert(count <= 255, 'HKDF gives at most 255 keys');
      const extracted = engine.mac(hash, salt, material);
      const keys: Uint8Array[] = [];
      for (let previous = noBytes; keys.length < count; keys.push(previous)) {
        const input = new Uint8Array(previous.length + info.length + 1);
        input.set(previous);
        input.set(info, previous.length);
        input[input.length - 1] = keys.length + 1;
        previous = engine.mac(hash, extracted, input);
      }
      return keys;
    },
    seal(cipher, key, nonce, bound, plaintext) {
      assert(
        key.length === keyBytes && nonce.length === nonceBytes[cipher],
        'the key or nonce has the wrong length for its cipher',
      );
      return ciphers[cipher].seal(key, nonce, bound, plaintext);
    },
    open(cipher, key, nonce, bound, sealed) {
      if (key.length !== keyBytes || nonce.length !== nonceBytes[cipher] || sealed.length < tagBytes) return undefined;
      try {
        return ciphers[cipher].open(key, nonce, bound, sealed);
      } catch {
        return undefined; // Not authentic.
      }
    },
    keystream(key, length) {
      assert(key.length === keyBytes, 'the key of a stream has 32 bytes');
      return engine.keystream(key, length);
    },
    counterStream(key, counter, length) {
      assert(
        key.length === keyBytes && counter.length === 16,
        'a stream in counter mode has a key of 32 bytes and a counter of 16',
      );
      return engine.counterStream(key, counter, length);
    },
    publicKey(secret) {
      assert(secret.length === keyBytes, 'an X25519 secret has 32 bytes');
      return engine.publicKey(secret);
    },
    agree(secret, publicKey) {
      assert(secret.length === keyBytes, 'an X25519 secret has 32 bytes');
      if (publicKey.length !== keyBytes) return undefined;
      try {
        return engine.agree(secret, publicKey);
      } catch {
        return undefined; // Low order.
      }
    },
    verifyingKey: (secret) => engine.signatures.signerOf(secret).publicKey,
    sign: (secret, bytes) => engine.signatures.signerOf(secret).sign(bytes),
    verify: (verifyingKey, bytes, signature) => engine.signatures.verify(signature, bytes, verifyingKey),
    ...rsaOf(engine.rsa),
    ...shortcutsOf(engine),
  };
}
