/** What a job computes, what the ledger knows of it, and how its steps are divided. */
import { sha256Pure } from '../../../crypto/digest.ts';
import { merkleTree, type MerkleTree } from '../../../crypto/merkle.ts';
import { assertInteger } from '../../../kernel/assert.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import type { Sha256 } from '../../../kernel/storage/blobs.ts';
import type { Digest } from '../../chain/simplex/votes.ts';

/** Step `t` runs `code` on `batches[t % batches.length]`. */
export type Bundle = { readonly code: Uint8Array; readonly batches: readonly Uint8Array[] };
export type Work = Bundle & { readonly stepGas: number };
/** `contract` is the SHA-256 of the code. `data` is the Merkle root over the SHA-256 of each batch. */
export type Terms = {
  readonly contract: Digest;
  readonly data: Digest;
  readonly batches: number;
  readonly stepGas: number;
};
export type Span = { readonly first: number; readonly steps: number };

/** Plain SHA-256, so a state has the same name as a checkpoint and as a blob. */
export const stateDigest = (state: Uint8Array, sha256: Sha256 = sha256Pure): Digest => toHex(sha256(state));

export const dataTreeOf = (batches: Bundle['batches'], sha256: Sha256): MerkleTree =>
  merkleTree(
    sha256,
    batches.map((batch) => sha256(batch)),
  );

export function termsOf({ code, batches, stepGas }: Work, sha256: Sha256 = sha256Pure): Terms {
  return {
    contract: toHex(sha256(code)),
    data: toHex(dataTreeOf(batches, sha256).root),
    batches: batches.length,
    stepGas,
  };
}

export const segmentCount = (span: Span, segments: number): number => Math.min(span.steps, segments);

/**
 * Segment `index` leads from checkpoint `index` to the next. The lengths of the segments differ by at most one step.
 */
export function segmentOf(span: Span, segments: number, index: number): Span {
  const count = segmentCount(span, segments);
  assertInteger(index, 'index of a segment', 0, count - 1);
  const longer = span.steps % count;
  const steps = (span.steps - longer) / count;
  return { first: span.first + index * steps + Math.min(index, longer), steps: index < longer ? steps + 1 : steps };
}
