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
import { witnessBounds } from '../parameters.ts';
import { isDigest } from './commitments.ts';
import { dataTreeOf, stateDigest, type Terms, type Work } from './terms.ts';
import { takeStep } from './training.ts';

/** The limit of a witness in a market whose genesis states none. */
export const witnessBytesMax: number = witnessBounds.beforeRules5;

/** Holds a market's limit of a witness, as its parameters do. Before version 5 of the rules it is empty. */
export type WitnessLimit = { readonly witnessBytesMax?: number };

/** The most bytes that a witness may have. */
export const witnessLimitOf = (limit: WitnessLimit): number => limit.witnessBytesMax ?? witnessBytesMax;

/** The limit alone, for the input of a task. It is empty before version 5 of the rules. */
export const pickWitnessLimit = (limit: WitnessLimit): WitnessLimit =>
  limit.witnessBytesMax === undefined ? {} : { witnessBytesMax: limit.witnessBytesMax };

/** Ends the refusal of a job that is too large: it names the parameter, and says whether a chain could allow more. */
export function describeWitnessLimit(limit: WitnessLimit): string {
  const parameter = 'ledger.market.witnessBytesMax';
  if (limit.witnessBytesMax === undefined) {
    return `The witness of this market has ${witnessBytesMax} bytes. In a new chain with \`ledger.market.rules: 5\`, ${parameter} allows up to ${witnessBounds.most}`;
  }
  const remedy =
    limit.witnessBytesMax < witnessBounds.most
      ? `and a new chain may have up to ${witnessBounds.most}`
      : 'which is the most';
  return `In this market ${parameter} is ${limit.witnessBytesMax}, ${remedy}`;
}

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
export function fitsWitness({ code, batches }: Work, state: Uint8Array, limit: WitnessLimit = {}): boolean {
  if (batches.length === 0) return false;
  const largest = batches.reduce((most, batch) => Math.max(most, batch.length), 0);
  const depth = 32 - Math.clz32(batches.length - 1);
  return headerBytes + code.length + state.length + largest + depth * siblingBytes <= witnessLimitOf(limit);
}

function partsOf(witness: Uint8Array, limit: WitnessLimit): readonly Uint8Array[] {
  const parts = witness.length > witnessLimitOf(limit) ? undefined : decode(witness);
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
  limit: WitnessLimit = {},
): Digest | undefined {
  const [code, state, batch, ...siblings] = partsOf(witness, limit);
  if (code === undefined || state === undefined || batch === undefined || !isDigest(terms.data)) return undefined;
  if (toHex(sha256(code)) !== terms.contract || stateDigest(state, sha256) !== before) return undefined;
  const proof = { index: step % terms.batches, count: terms.batches, siblings };
  if (!verifyMerkleProof(sha256, fromHex(terms.data), sha256(batch), proof)) return undefined;
  return stateDigest(takeStep({ code, stepGas: terms.stepGas, state, batch, step }).state, sha256);
}
