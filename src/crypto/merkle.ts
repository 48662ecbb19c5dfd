/**
 * The Merkle tree of Certificate Transparency (RFC 9162 §2.1). Leaves and inner nodes are hashed under different
 * prefixes, so a node cannot pass for a leaf. An odd node moves up unchanged, so repeating the last leaf changes the
 * root.
 */
import { assertInteger } from '../kernel/assert.ts';
import { concatBytes, equalBytes } from '../kernel/encoding/bytes.ts';
import type { Sha256 } from '../kernel/storage/blobs.ts';

/**
 * `siblings` lead from the leaf up. The root does not bind `count`, so a verifier must have it from the source of the
 * root.
 */
export type MerkleProof = { readonly index: number; readonly count: number; readonly siblings: readonly Uint8Array[] };

export interface MerkleTree {
  readonly root: Uint8Array;
  proofOf(index: number): MerkleProof;
}

const digestBytes = 32;
const leafHash = (sha256: Sha256, leaf: Uint8Array): Uint8Array => sha256(concatBytes(Uint8Array.of(0), leaf));
const nodeHash = (sha256: Sha256, left: Uint8Array, right: Uint8Array): Uint8Array =>
  sha256(concatBytes(Uint8Array.of(1), left, right));

export function merkleTree(sha256: Sha256, leaves: readonly Uint8Array[]): MerkleTree {
  const levels = [leaves.map((leaf) => leafHash(sha256, leaf))];
  while (levels.at(-1)!.length > 1) {
    const below = levels.at(-1)!;
    levels.push(
      Array.from({ length: Math.ceil(below.length / 2) }, (_, index) => {
        const left = below[2 * index]!;
        const right = below[2 * index + 1];
        return right === undefined ? left : nodeHash(sha256, left, right);
      }),
    );
  }
  const count = leaves.length;
  return {
    root: levels.at(-1)![0] ?? sha256(new Uint8Array(0)),
    proofOf(index) {
      assertInteger(index, 'index of a leaf', 0, count - 1);
      const siblings = levels
        .map((level, height) => level[(index >>> height) ^ 1])
        .filter((sibling) => sibling !== undefined);
      return { index, count, siblings };
    },
  };
}

/**
 * Whether `proof` shows that `leaf` is in the tree with this root. A malformed proof gives false, and never an error.
 */
export function verifyMerkleProof(sha256: Sha256, root: Uint8Array, leaf: Uint8Array, proof: MerkleProof): boolean {
  let { index, count } = proof;
  if (!Number.isSafeInteger(index) || !Number.isSafeInteger(count) || index < 0 || index >= count) return false;
  let hash = leafHash(sha256, leaf);
  let used = 0;
  for (; count > 1; index = Math.floor(index / 2), count = Math.ceil(count / 2)) {
    const isLeft = index % 2 === 0;
    if (isLeft && index === count - 1) continue;
    const sibling = proof.siblings[used];
    if (sibling?.length !== digestBytes) return false;
    hash = isLeft ? nodeHash(sha256, hash, sibling) : nodeHash(sha256, sibling, hash);
    used += 1;
  }
  return used === proof.siblings.length && equalBytes(hash, root);
}
