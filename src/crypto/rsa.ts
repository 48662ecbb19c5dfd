/**
 * RSA keys of 2048 bits from a seed, and OAEP with SHA-256 (RFC 8017 §7.1). Libraries draw their own randomness for
 * both, so a simulation could not repeat them. A secret key is its two primes, 128 bytes each.
 *
 * `rsaPure` computes with BigInt, which is not constant-time. Live nodes test primes, encrypt and decrypt with OpenSSL.
 */
import { invert, pow } from '@noble/curves/abstract/modular.js';
import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { assert } from '../kernel/assert.ts';
import { concatBytes, equalBytes } from '../kernel/encoding/bytes.ts';
import { keyBytes, type Primitives } from './primitives.ts';

export interface RsaEngine {
  isPrime(candidate: bigint): boolean;
  /** RSAEP (§5.1.1) of a padded block. */
  encrypt(modulus: Uint8Array, block: Uint8Array): Uint8Array;
  /** Decrypts and removes the padding. */
  decrypt(secret: Uint8Array, wrapped: Uint8Array): Uint8Array | undefined;
}

const modulusBytes = 256;
const primeBytes = 128;
const e = 65_537n;

/** MGF1 (§B.2.1). */
function mask(seed: Uint8Array, length: number): Uint8Array {
  const blocks = Array.from({ length: Math.ceil(length / 32) }, (_, index) =>
    sha256(concatBytes(seed, numberToBytesBE(index, 4))),
  );
  return concatBytes(...blocks).subarray(0, length);
}

function applyMask(bytes: Uint8Array, seed: Uint8Array): Uint8Array {
  return mask(seed, bytes.length).map((byte, index) => byte ^ (bytes[index] ?? 0));
}

/** EME-OAEP with an empty label. */
function pad(key: Uint8Array, seed: Uint8Array): Uint8Array {
  const zeros = new Uint8Array(modulusBytes - key.length - 2 * 32 - 2);
  const data = applyMask(concatBytes(sha256(new Uint8Array(0)), zeros, Uint8Array.of(1), key), seed);
  return concatBytes(Uint8Array.of(0), applyMask(seed, data), data);
}

function unpad(block: Uint8Array): Uint8Array | undefined {
  const data = block.subarray(33);
  const seed = applyMask(block.subarray(1, 33), data);
  const key = applyMask(data, seed).slice(-keyBytes);
  return equalBytes(pad(key, seed), block) ? key : undefined;
}

function hasSmallFactor(odd: bigint): boolean {
  for (let divisor = 3n; divisor < 2_000n; divisor += 2n) if (odd % divisor === 0n) return true;
  return false;
}

/** Candidates are independent. Their two highest bits are set, so that the product of two has 2048 bits. */
function primeOf(seed: Uint8Array, engine: RsaEngine): bigint {
  for (let attempt = 0; ; attempt += 1) {
    const candidate =
      bytesToNumberBE(mask(concatBytes(seed, numberToBytesBE(attempt, 4)), primeBytes)) | (3n << 1_022n) | 1n;
    if (candidate % e !== 1n && !hasSmallFactor(candidate) && engine.isPrime(candidate)) return candidate;
  }
}

/** One round of the Miller–Rabin test. */
function isStrongProbablePrime(candidate: bigint, base: bigint): boolean {
  const last = candidate - 1n;
  let exponent = last / (last & -last);
  let power = pow(base, exponent, candidate);
  if (power === 1n) return true;
  for (; exponent < last; exponent *= 2n) {
    if (power === last) return true;
    power = (power * power) % candidate;
  }
  return false;
}

/** The numbers of a secret key, under their names in a JSON Web Key. */
export function rsaNumbers(
  secret: Uint8Array,
): Readonly<Record<'n' | 'e' | 'd' | 'p' | 'q' | 'dp' | 'dq' | 'qi', bigint>> {
  const p = bytesToNumberBE(secret.subarray(0, primeBytes));
  const q = bytesToNumberBE(secret.subarray(primeBytes));
  const d = invert(e, (p - 1n) * (q - 1n));
  return { n: p * q, e, d, p, q, dp: d % (p - 1n), dq: d % (q - 1n), qi: invert(q, p) };
}

export const rsaPure: RsaEngine = {
  // Fixed bases are enough, because no adversary chooses the candidates.
  isPrime: (candidate) => [2n, 3n, 5n, 7n, 11n].every((base) => isStrongProbablePrime(candidate, base)),
  encrypt: (modulus, block) => numberToBytesBE(pow(bytesToNumberBE(block), e, bytesToNumberBE(modulus)), modulusBytes),
  decrypt(secret, wrapped) {
    const { n, d } = rsaNumbers(secret);
    const number = bytesToNumberBE(wrapped);
    return number < n ? unpad(numberToBytesBE(pow(number, d, n), modulusBytes)) : undefined;
  },
};

const isModulus = (bytes: Uint8Array): boolean =>
  bytes.length === modulusBytes && (bytes[0] ?? 0) >= 128 && (bytes.at(-1) ?? 0) % 2 === 1;

export function rsaOf(engine: RsaEngine): Pick<Primitives, 'rsaKeys' | 'rsaWrap' | 'rsaUnwrap'> {
  return {
    rsaKeys(entropy) {
      assert(entropy.length === keyBytes, 'an RSA key pair is made from 32 random bytes');
      const p = primeOf(concatBytes(entropy, Uint8Array.of(0)), engine);
      const q = primeOf(concatBytes(entropy, Uint8Array.of(1)), engine);
      const secret = concatBytes(numberToBytesBE(p, primeBytes), numberToBytesBE(q, primeBytes));
      return { secret, publicKey: numberToBytesBE(p * q, modulusBytes) };
    },
    rsaWrap(publicKey, key, entropy) {
      assert(
        key.length === keyBytes && entropy.length === keyBytes,
        'RSA wraps a key of 32 bytes with 32 random bytes',
      );
      return isModulus(publicKey) ? engine.encrypt(publicKey, pad(key, entropy)) : undefined;
    },
    rsaUnwrap(secret, wrapped) {
      if (secret.length !== 2 * primeBytes || wrapped.length !== modulusBytes) return undefined;
      try {
        const key = engine.decrypt(secret, wrapped);
        return key?.length === keyBytes ? key : undefined;
      } catch {
        return undefined; // All failures look alike (Manger, 2001).
      }
    },
  };
}
