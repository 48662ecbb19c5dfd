/**
 * BLS signatures on BLS12-381, in the ciphersuite with proofs of possession: keys of 48 bytes, signatures of 96, and
 * one signature for any number of signers of the same bytes. The caller must have seen a proof of possession for each
 * key that it aggregates.
 */
import { bls12_381 } from '@noble/curves/bls12-381.js';
import { bytesToNumberBE } from '@noble/curves/utils.js';
import { assert } from '../kernel/assert.ts';
import { toHex } from '../kernel/encoding/bytes.ts';
import { keyBytes, type Primitives } from './primitives.ts';
import { standInPrimitives } from './stand-in-primitives.ts';

export interface Bls {
  /** Derives the public key from a secret of 32 random bytes. */
  readonly publicKey: (secret: Uint8Array) => Uint8Array;
  readonly sign: (secret: Uint8Array, bytes: Uint8Array) => Uint8Array;
  /** Undefined for no signatures, or if one is the identity or no point of the subgroup. */
  readonly aggregate: (signatures: readonly Uint8Array[]) => Uint8Array | undefined;
  /** Whether all keys signed `bytes`. False, and never an error, for no keys and for anything malformed. */
  readonly verifyAggregate: (keys: readonly Uint8Array[], bytes: Uint8Array, signature: Uint8Array) => boolean;
}

const publicKeyBytes = 48;
const signatureBytes = 96;
const ciphersuite = 'BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_';
const { G1, G2, fields, longSignatures } = bls12_381;

/** A secret that is a valid scalar stays as it is; any other is reduced to one. */
function scalarOf(secret: Uint8Array): bigint {
  assert(secret.length === keyBytes, 'a secret key has 32 bytes');
  const scalars = fields.Fr.ORDER - 1n;
  return ((bytesToNumberBE(secret) + scalars - 1n) % scalars) + 1n;
}

function pointOf<Point extends { is0(): boolean }>(
  group: { fromBytes(bytes: Uint8Array): Point },
  length: number,
  bytes: Uint8Array,
) {
  if (bytes.length !== length) return undefined;
  try {
    const point = group.fromBytes(bytes);
    return point.is0() ? undefined : point;
  } catch {
    return undefined; // noble throws for bytes that are not the one encoding of a point of the subgroup.
  }
}

/** Remembers the latest results for public inputs of up to 256 bytes. */
function memoize<Result>(most: number, compute: (bytes: Uint8Array) => Result): (bytes: Uint8Array) => Result {
  const known = new Map<string, Result>();
  return (bytes) => {
    if (bytes.length > 256) return compute(bytes);
    const name = toHex(bytes);
    const result = known.has(name) ? known.get(name)! : compute(bytes);
    known.delete(name);
    if (known.size === most) known.delete(known.keys().next().value!);
    known.set(name, result);
    return result;
  };
}

const keyPoint = memoize(1_024, (bytes) => pointOf(G1.Point, publicKeyBytes, bytes));
const signaturePoint = memoize(1_024, (bytes) => pointOf(G2.Point, signatureBytes, bytes));
const messagePoint = memoize(64, (bytes) => longSignatures.hash(bytes, ciphersuite));

function sumOf<Point extends { add(other: Point): Point }>(
  list: readonly Uint8Array[],
  read: (bytes: Uint8Array) => Point | undefined,
) {
  let sum: Point | undefined;
  for (const bytes of list) {
    const point = read(bytes);
    if (point === undefined) return undefined;
    sum = sum?.add(point) ?? point;
  }
  return sum;
}

const real: Bls = {
  publicKey: (secret) => G1.Point.BASE.multiply(scalarOf(secret)).toBytes(),
  sign: (secret, bytes) => messagePoint(bytes).multiply(scalarOf(secret)).toBytes(),
  aggregate(signatures) {
    // A signer that has seen the other signatures can make the sum the identity, which is no signature.
    const sum = sumOf(signatures, signaturePoint);
    return sum === undefined || sum.is0() ? undefined : sum.toBytes();
  },
  verifyAggregate(keys, bytes, signature) {
    const point = signaturePoint(signature);
    const key = point && sumOf(keys, keyPoint);
    return key !== undefined && !key.is0() && longSignatures.verify(point!, messagePoint(bytes), key);
  },
};

/*
 * The INSECURE stand-in. A point is four words, repeated under masks to fill its bytes, so that changed bytes are no point. A
 * signature is the key times the hash of the message, word by word, so signatures add up as real ones do.
 */
const pointWords = 4;
const maskOf = (copy: number): number => Math.imul(copy, 0x9e37_79b1);
const wordAt = (bytes: Uint8Array, at: number): number =>
  bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);

function standInWords(bytes: Uint8Array): number[] {
  const hash = standInPrimitives.hash('SHA256', bytes);
  return [wordAt(hash, 0) | 1, wordAt(hash, 4) | 1, wordAt(hash, 8) | 1, wordAt(hash, 12) | 1];
}

function standInBytes(words: readonly number[], length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let at = 0; at < length; at += 1) {
    bytes[at] = (words[(at >> 2) % pointWords]! ^ maskOf(at >> 4)) >> (8 * (at & 3));
  }
  return bytes;
}

function standInSum(points: readonly Uint8Array[], length: number): number[] | undefined {
  if (points.length === 0) return undefined;
  const sum = [0, 0, 0, 0];
  for (const point of points) {
    if (point.length !== length) return undefined;
    for (let index = 0; index < pointWords; index += 1) {
      const word = wordAt(point, 4 * index);
      for (let at = 16 + 4 * index; at < length; at += 16) {
        if (wordAt(point, at) !== (word ^ maskOf(at >> 4))) return undefined;
      }
      sum[index] = (sum[index]! + word) | 0;
    }
  }
  return sum;
}

function standInKey(secret: Uint8Array): number[] {
  assert(secret.length === keyBytes, 'a secret key has 32 bytes');
  return standInWords(secret);
}

const standInSigned = (key: readonly number[], bytes: Uint8Array): number[] =>
  standInWords(bytes).map((word, index) => Math.imul(word, key[index]!));

const standIn: Bls = {
  publicKey: (secret) => standInBytes(standInKey(secret), publicKeyBytes),
  sign: (secret, bytes) => standInBytes(standInSigned(standInKey(secret), bytes), signatureBytes),
  aggregate(signatures) {
    const sum = standInSum(signatures, signatureBytes);
    return sum && standInBytes(sum, signatureBytes);
  },
  verifyAggregate(keys, bytes, signature) {
    const key = standInSum(keys, publicKeyBytes);
    const given = standInSum([signature], signatureBytes);
    return (
      key !== undefined &&
      given !== undefined &&
      standInSigned(key, bytes).every((word, index) => word === given[index])
    );
  },
};

/** Real BLS signatures, or their stand-in if the primitives are stand-ins too. */
export const blsOf = (primitives: Primitives): Bls => (primitives.isStandIn === true ? standIn : real);
