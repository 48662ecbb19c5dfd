/**
 * A worker's commitment: the Merkle root over the digests of its checkpoints, from the first state of its span to the
 * last.
 */
import { memoizeByIdentity } from '../../../authoring/protocols/remembered.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import { merkleTree, verifyMerkleProof, type MerkleTree } from '../../../crypto/merkle.ts';
import { fromHex, toHex } from '../../../kernel/encoding/bytes.ts';
import type { Digest } from '../../chain/simplex/votes.ts';

/** A worker asks for the root and then for several proofs of one list. */
const treeOf = memoizeByIdentity((digests: readonly Digest[]): MerkleTree =>
  merkleTree(sha256Pure, digests.map(fromHex)),
);

export const isDigest = (text: string): boolean => /^[0-9a-f]{64}$/u.test(text);

export const rootOfCheckpoints = (digests: readonly Digest[]): Digest => toHex(treeOf(digests).root);

export const checkpointProof = (digests: readonly Digest[], index: number): Uint8Array[] => [
  ...treeOf(digests).proofOf(index).siblings,
];

/** Whether `digest` is checkpoint `index` of the `count` checkpoints under `root`. It never throws. */
export function isCheckpoint(
  root: Digest,
  count: number,
  index: number,
  digest: Digest,
  proof: readonly Uint8Array[],
): boolean {
  if (!isDigest(root) || !isDigest(digest)) return false;
  return verifyMerkleProof(sha256Pure, fromHex(root), fromHex(digest), { index, count, siblings: proof });
}
