/**
 * Hashes and sizes of the parts of the state tree. They are cached: the proposer of a block, each validator and each
 * reader of a proof need the same ones, and a block leaves most of them as they were.
 */
import { memoizeByIdentity } from '../../../authoring/protocols/remembered.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import { encode, type Value } from '../../../kernel/codec.ts';

const digestBytes = 32;
const pairBytes = 1 + 2 * digestBytes;
const pairWords = Math.ceil(pairBytes / 4);
const slots = 4_096;

const words = new Int32Array(pairWords);
const pair = new Uint8Array(words.buffer, 0, pairBytes);
/** The latest pair of each slot, and its hash. No prefix is 0, so an unused slot matches no pair. */
const knownPairs = new Int32Array(slots * pairWords);
const knownHashes = new Uint8Array(slots * digestBytes);

function holdsPair(slot: number): boolean {
  for (let index = 0; index < pairWords; index += 1) {
    if (knownPairs[slot * pairWords + index] !== words[index]) return false;
  }
  return true;
}

/** The SHA-256 of a byte other than 0 and two digests. */
export function hashOfPair(prefix: number, first: Uint8Array, second: Uint8Array): Uint8Array {
  pair[0] = prefix;
  pair.set(first, 1);
  pair.set(second, 1 + digestBytes);
  const slot = (words[1]! ^ words[pairWords - 2]!) & (slots - 1);
  if (!holdsPair(slot)) {
    knownHashes.set(sha256Pure(pair), slot * digestBytes);
    knownPairs.set(words, slot * pairWords);
  }
  return knownHashes.slice(slot * digestBytes, (slot + 1) * digestBytes);
}

type Measures = { readonly bytes: number; hash: Uint8Array | undefined };

const measure = (value: Value): Measures => ({ bytes: encode(value).length, hash: undefined });
const measureObject = memoizeByIdentity<Value & object, Measures>(measure);
const measuresOf = (value: Value): Measures =>
  typeof value === 'object' && value !== null ? measureObject(value) : measure(value);

/** The length of the canonical bytes of a value, which must not change afterwards. */
export const sizeOfValue = (value: Value): number => measuresOf(value).bytes;

/** The SHA-256 of the canonical bytes of a value, which must not change afterwards. */
export const hashOfValue = (value: Value): Uint8Array => (measuresOf(value).hash ??= sha256Pure(encode(value)));
