/**
 * The audit of one segment. The worker's opening holds the length of the state (4 bytes), the state before the segment,
 * and the entries of the segment's matrix products in their order (4 bytes each), all little-endian. The auditor takes
 * the steps again, and checks each product instead of computing it.
 */
import { sha256Pure } from '../../../crypto/digest.ts';
import { encode } from '../../../kernel/codec.ts';
import type { Sha256 } from '../../../kernel/storage/blobs.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import { challengeOf, checkedProduct } from './freivalds.ts';
import { fitsWitness, type WitnessLimit } from './referee.ts';
import { stateDigest, type Span, type Work } from './terms.ts';
import { stateAfter } from './training.ts';

/** An opening ends with the last product that fits. The auditor computes the others. */
export const openingBytesMax = 64 * 1024 * 1024;
const lengthBytes = 4;

export type Finding = 'sound' | 'wrong' | 'unreadable';

function padWithZeros(bytes: Uint8Array, length: number): Uint8Array<ArrayBuffer> {
  const larger = new Uint8Array(length);
  larger.set(bytes);
  return larger;
}

export function openSegment(work: Work, state: Uint8Array, segment: Span): Uint8Array {
  let end = lengthBytes + state.length;
  let opening = new Uint8Array(end);
  new DataView(opening.buffer).setUint32(0, state.length, true);
  opening.set(state, lengthBytes);
  let reached = state;
  let isFull = false;
  for (let done = 0; done < segment.steps; done += 1) {
    // Most contracts have the same products in every step, so the first step tells the size.
    const expected = done === 1 ? end + (end - lengthBytes - state.length) * (segment.steps - 1) : 0;
    reached = stateAfter(work, reached, { first: segment.first + done, steps: 1 }, (_product, multiply) => {
      const entries = multiply();
      const needed = end + entries.byteLength;
      isFull ||= needed > openingBytesMax;
      if (isFull) return entries;
      if (needed > opening.length) {
        opening = padWithZeros(opening, Math.min(openingBytesMax, expected >= needed ? expected : 2 * needed));
      }
      opening.set(new Uint8Array(entries.buffer, entries.byteOffset, entries.byteLength), end);
      end = needed;
      return entries;
    });
    if (isFull) break;
  }
  return end === opening.length ? opening : opening.slice(0, end);
}

/** The state before the segment, as a view of the opening. */
export function stateIn(opening: Uint8Array): Uint8Array | undefined {
  if (opening.length < lengthBytes || opening.length > openingBytesMax) return undefined;
  const end = lengthBytes + new DataView(opening.buffer, opening.byteOffset, lengthBytes).getUint32(0, true);
  return end > opening.length ? undefined : opening.subarray(lengthBytes, end);
}

/**
 * 'unreadable': the opening does not hold the state `before`, or that state is too large to defend before the referee.
 * 'wrong': the state does not lead to `after`, which is certain, so a dispute will be won. 'sound' errs with
 * probability below 2^−25. The worker must not know `seed` when it makes the opening.
 */
export function checkSegment(
  work: Work,
  opening: Uint8Array,
  segment: Span,
  before: Digest,
  after: Digest,
  seed: Uint8Array,
  sha256: Sha256 = sha256Pure,
  limit: WitnessLimit = {},
): Finding {
  const state = stateIn(opening);
  if (state === undefined || !fitsWitness(work, state, limit) || stateDigest(state, sha256) !== before) {
    return 'unreadable';
  }
  // One vector serves all products, because only the first false one has to fail.
  const challenge = challengeOf(sha256(encode([seed, sha256(opening)])));
  let at = lengthBytes + state.length;
  let trusting = true;
  let hasTrusted = false;
  const reached = stateAfter(work, state, segment, (product, multiply) => {
    const bytes = product.rows * product.columns * Int32Array.BYTES_PER_ELEMENT;
    const entries = trusting ? checkedProduct(product, opening.subarray(at, at + bytes), challenge) : undefined;
    at += bytes;
    trusting = entries !== undefined;
    hasTrusted ||= trusting;
    return entries ?? multiply();
  });
  if (stateDigest(reached, sha256) === after) return 'sound';
  // A dispute risks the auditor's bond, so it rests on no product of the worker.
  return hasTrusted && stateDigest(stateAfter(work, state, segment), sha256) === after ? 'sound' : 'wrong';
}
