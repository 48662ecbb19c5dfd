/**
 * The end of a dispute: the ledger takes the one step on which the parties differ, from a witness that proves its
 * inputs.
 */
import { sha256Pure } from '../../../crypto/digest.ts';
import { verifyMerkleProof } from '../../../crypto/merkle.ts';
import { decode, encode } from '../../../kernel/codec.ts';
import { fromHex, toHex } from '../../../kernel/encoding/bytes.ts';
import type { Sha256 } from '../../../kernel/storage/blobs.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import { isDigest } from './commitments.ts';
import { dataTreeOf, stateDigest, type Terms, type Work } from './terms.ts';
import { takeStep } from './training.ts';

export const witnessBytesMax = 256 * 1024;

/** The most that the encoding adds to the list and its first three parts, and what it takes for one digest. */
const headerBytes = 4 * 5;
const siblingBytes = 2 + 32;

/** A list of byte strings: the code, the state before the step, its batch, and the Merkle proof of the batch. */
export function witnessOf(
  { code, batches }: Work,
  state: Uint8Array,
  step: number,
  sha256: Sha256 = sha256Pure,
): Uint8Array {
  const index = step % batches.length;
  return encode([code, state, batches[index]!, ...dataTreeOf(batches, sha256).proofOf(index).siblings]);
}

/**
 * Whether every step of the work has a witness that the referee accepts; steps keep the size of the state. A worker
 * asks this first.
 */
export function fitsWitness({ code, batches }: Work, state: Uint8Array): boolean {
  if (batches.length === 0) return false;
  const largest = batches.reduce((most, batch) => Math.max(most, batch.length), 0);
  const depth = 32 - Math.clz32(batches.length - 1);
  return headerBytes + code.length + state.length + largest + depth * siblingBytes <= witnessBytesMax;
}

function partsOf(witness: Uint8Array): readonly Uint8Array[] {
  const parts = witness.length > witnessBytesMax ? undefined : decode(witness);
  return Array.isArray(parts) && parts.every((part) => part instanceof Uint8Array) ? parts : [];
}

/**
 * The digest of the state after `step`, or undefined for a false witness. The digests fix all inputs, so there is only
 * one result.
 */
export function refereeStep(
  terms: Terms,
  step: number,
  before: Digest,
  witness: Uint8Array,
  sha256: Sha256 = sha256Pure,
): Digest | undefined {
  const [code, state, batch, ...siblings] = partsOf(witness);
  if (code === undefined || state === undefined || batch === undefined || !isDigest(terms.data)) return undefined;
  if (toHex(sha256(code)) !== terms.contract || stateDigest(state, sha256) !== before) return undefined;
  const proof = { index: step % terms.batches, count: terms.batches, siblings };
  if (!verifyMerkleProof(sha256, fromHex(terms.data), sha256(batch), proof)) return undefined;
  return stateDigest(takeStep({ code, stepGas: terms.stepGas, state, batch, step }).state, sha256);
}
