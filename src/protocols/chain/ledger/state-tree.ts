/**
 * The ledger's state: an immutable map from keys to values, with a root that depends only on its contents, and proofs
 * of presence and absence.
 *
 * The root is that of a sparse binary Merkle tree. The bits of a key's SHA-256 are its path, a subtree with one entry
 * is that entry's leaf, and an empty one is 32 zero bytes. crypto/merkle numbers its leaves instead, so one insertion
 * would move all later ones.
 *
 * In memory a branch spans four levels of that tree, and a bucket holds all that lies below. Branches end after 40
 * bits, so the tree nests at most 12 levels around its values, even for keys that were chosen to share a path. The
 * layout does not enter the root.
 */
import * as Schema from 'effect/Schema';
import { AnyValueSchema, listOf } from '../../../authoring/protocols/message-definitions.ts';
import { memoizeByIdentity } from '../../../authoring/protocols/remembered.ts';
import { makeValidator } from '../../../authoring/protocols/schemas/acceptance.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import { assert } from '../../../kernel/assert.ts';
import { encode, type Value } from '../../../kernel/codec.ts';
import { compareBytes, equalBytes, toHex } from '../../../kernel/encoding/bytes.ts';
import type { Digest } from '../simplex/votes.ts';
import { hashOfPair, hashOfValue, sizeOfValue } from './state-hashes.ts';

/**
 * The ledger keeps within these, so that a proof fits into a frame. The bytes of an entry are those of the encoded pair
 * `[key, value]`.
 */
export const keyLengthMax = 160;
export const entryBytesMax = 32 * 1024;
export const stateBytesMax = 8 * 1024 * 1024;

/**
 * Sizes of the state beyond which transactions add no entry, transactions enlarge no entry, and elections wait. The
 * rest is left to the end of a block, which cannot be refused.
 */
export const stateLimits = {
  entries: stateBytesMax - 1024 * 1024,
  growth: stateBytesMax - 512 * 1024,
  elections: stateBytesMax - 256 * 1024,
} as const;

const digestBytes = 32;
const pathBits = 256;
const branchBits = 4;
const branchWidth = 1 << branchBits;
const branchedBitsMax = 40;
const bucketEntriesMax = 8;

type Leaf = {
  readonly key: string;
  readonly value: Value;
  readonly path: Uint8Array;
  readonly hash: Uint8Array;
  readonly bytes: number;
};
type Summary = {
  readonly hash: Uint8Array;
  readonly bytes: number;
  readonly count: number;
  readonly isBranch: boolean;
};
/** Leaves are in the order of their paths. Nodes are flat lists, so that each costs one level of nesting. */
type Bucket = readonly [Summary, ...Leaf[]];
type Branch = readonly [Summary, ...(StateTree | null)[]];
export type StateTree = Bucket | Branch;

/**
 * `siblings` lead from the root down the key's path; null is an empty subtree. If the key is absent and its path ends
 * at another key's leaf, `other` has the digests of that key and of its value.
 */
export type StateProof = {
  readonly siblings: readonly (Uint8Array | null)[];
  readonly other: { readonly path: Uint8Array; readonly value: Uint8Array } | null;
};

const HashSchema = Schema.Uint8Array.check(Schema.isMinLength(digestBytes), Schema.isMaxLength(digestBytes));

/** At most 9 KiB. */
export const StateProofSchema = Schema.Struct({
  siblings: listOf(Schema.NullOr(HashSchema), pathBits),
  other: Schema.NullOr(Schema.Struct({ path: HashSchema, value: HashSchema })),
});

const emptyHash = new Uint8Array(digestBytes);
export const emptyTree: StateTree = [{ hash: emptyHash, bytes: 0, count: 0, isBranch: false }];

/** The prefixes 0 and 1 are those of crypto/merkle. */
const leafPrefix = 2;
const nodePrefix = 3;

const utf8 = new TextEncoder();
const knownPaths = new Map<string, Uint8Array>();
const knownPathsMax = 8_192;

function pathOf(key: string): Uint8Array {
  let path = knownPaths.get(key);
  if (path === undefined) {
    path = sha256Pure(utf8.encode(key));
    if (knownPaths.size === knownPathsMax) knownPaths.clear();
    if (key.length <= keyLengthMax) knownPaths.set(key, path);
  }
  return path;
}

const bitAt = (path: Uint8Array, depth: number): number => (path[depth >> 3]! >> (7 - (depth & 7))) & 1;
const slotAt = (path: Uint8Array, depth: number): number =>
  (path[depth >> 3]! >> (4 - (depth & 7))) & (branchWidth - 1);
const isBranch = (tree: StateTree): tree is Branch => tree[0].isBranch;
const childrenOf = (branch: Branch): (StateTree | null)[] => branch.slice(1) as (StateTree | null)[];
const childAt = (branch: Branch, slot: number): StateTree => (branch[slot + 1] as StateTree | null) ?? emptyTree;
const byPath = (a: { readonly path: Uint8Array }, b: { readonly path: Uint8Array }): number =>
  compareBytes(a.path, b.path);

function leavesOf(tree: StateTree | null): Leaf[] {
  if (tree === null) return [];
  return isBranch(tree) ? childrenOf(tree).flatMap(leavesOf) : (tree.slice(1) as Leaf[]);
}

function halvesOf(leaves: readonly Leaf[], depth: number): [readonly Leaf[], readonly Leaf[]] {
  const middle = leaves.findLastIndex(({ path }) => bitAt(path, depth) === 0) + 1;
  return [leaves.slice(0, middle), leaves.slice(middle)];
}

function hashOfLeaves(leaves: readonly Leaf[], depth: number): Uint8Array {
  if (leaves.length <= 1) return leaves[0]?.hash ?? emptyHash;
  const [left, right] = halvesOf(leaves, depth);
  return hashOfPair(nodePrefix, hashOfLeaves(left, depth + 1), hashOfLeaves(right, depth + 1));
}

const countOf = (children: readonly (StateTree | null)[]): number =>
  children.reduce((sum, child) => sum + (child?.[0].count ?? 0), 0);

/** Of all children of a branch, or of an aligned half, quarter or eighth of them. */
function hashOfChildren(children: readonly (StateTree | null)[]): Uint8Array {
  if (children.length === 1 || countOf(children) <= 1) {
    return children.find((child) => child !== null)?.[0].hash ?? emptyHash;
  }
  const middle = children.length / 2;
  return hashOfPair(nodePrefix, hashOfChildren(children.slice(0, middle)), hashOfChildren(children.slice(middle)));
}

function bySlot<Item extends { readonly path: Uint8Array }>(items: readonly Item[], depth: number): Item[][] {
  const slots: Item[][] = [];
  while (slots.length < branchWidth) slots.push([]);
  for (const item of items) slots[slotAt(item.path, depth)]!.push(item);
  return slots;
}

function branchOf(children: readonly (StateTree | null)[]): Branch {
  const bytes = children.reduce((sum, child) => sum + (child?.[0].bytes ?? 0), 0);
  return [{ hash: hashOfChildren(children), bytes, count: countOf(children), isBranch: true }, ...children];
}

function subtreeOf(leaves: readonly Leaf[], depth: number): StateTree | null {
  if (leaves.length === 0) return null;
  if (leaves.length > bucketEntriesMax && depth < branchedBitsMax) {
    return branchOf(bySlot(leaves, depth).map((part) => subtreeOf(part, depth + branchBits)));
  }
  const bytes = leaves.reduce((sum, leaf) => sum + leaf.bytes, 0);
  return [{ hash: hashOfLeaves(leaves, depth), bytes, count: leaves.length, isBranch: false }, ...leaves];
}

type Change = { readonly key: string; readonly path: Uint8Array; readonly leaf: Leaf | null };

function applyChanges(tree: StateTree | null, changes: readonly Change[], depth: number): StateTree | null {
  if (changes.length === 0) return tree;
  if (tree !== null && isBranch(tree)) {
    const slots = bySlot(changes, depth);
    const children = childrenOf(tree).map((child, slot) => applyChanges(child, slots[slot]!, depth + branchBits));
    return countOf(children) > bucketEntriesMax ? branchOf(children) : subtreeOf(children.flatMap(leavesOf), depth);
  }
  const keys = new Set(changes.map(({ key }) => key));
  const kept = leavesOf(tree).filter(({ key }) => !keys.has(key));
  return subtreeOf([...kept, ...changes.flatMap(({ leaf }) => leaf ?? [])].toSorted(byPath), depth);
}

function changeOf(key: string, value: Value | null): Change {
  assert(key.isWellFormed(), 'a key of the state has half a surrogate pair');
  const path = pathOf(key);
  if (value === null) return { key, path, leaf: null };
  const bytes = 1 + sizeOfValue(key) + sizeOfValue(value);
  return { key, path, leaf: { key, value, path, hash: hashOfPair(leafPrefix, path, hashOfValue(value)), bytes } };
}

/**
 * Returns the tree with these keys changed. Null deletes a key, and of several changes of one key the last counts. The
 * result shares all untouched nodes with `tree`.
 */
export function withChanges(tree: StateTree, changes: Iterable<readonly [string, Value | null]>): StateTree {
  return (
    applyChanges(
      tree,
      Array.from(new Map(changes), ([key, value]) => changeOf(key, value)),
      0,
    ) ?? emptyTree
  );
}

export const treeOf = (entries: Iterable<readonly [string, Value]>): StateTree => withChanges(emptyTree, entries);

export const rootOf = (tree: StateTree): Digest => toHex(tree[0].hash);

export const bytesOf = (tree: StateTree): number => tree[0].bytes;

/** In the order of the keys' digests. */
export const entriesOf = (tree: StateTree): (readonly [string, Value])[] =>
  leavesOf(tree).map(({ key, value }) => [key, value]);

export function valueAt(tree: StateTree, key: string): Value | undefined {
  const path = pathOf(key);
  let node = tree;
  for (let depth = 0; isBranch(node); depth += branchBits) node = childAt(node, slotAt(path, depth));
  for (let index = 1; index < node.length; index += 1) {
    if ((node[index] as Leaf).key === key) return (node[index] as Leaf).value;
  }
  return undefined;
}

/** A node of the binary tree. Only one with several leaves has halves, which are made when a proof first enters it. */
class ProofNode {
  readonly hash: Uint8Array;
  readonly count: number;
  /** One subtree, or an aligned half, quarter or eighth of the children of a branch. */
  readonly trees: readonly (StateTree | null)[];
  #halves: readonly ProofNode[] | undefined;

  constructor(trees: readonly (StateTree | null)[]) {
    this.hash = hashOfChildren(trees);
    this.count = countOf(trees);
    this.trees = trees;
  }

  halves(depth: number): readonly ProofNode[] {
    return (this.#halves ??= halvesOfTrees(this.trees, depth).map(proofNodeOf));
  }
}

function halvesOfTrees(trees: readonly (StateTree | null)[], depth: number): (readonly (StateTree | null)[])[] {
  if (trees.length > 1) return [trees.slice(0, trees.length / 2), trees.slice(trees.length / 2)];
  const tree = trees[0]!;
  if (isBranch(tree)) return halvesOfTrees(childrenOf(tree), depth);
  return halvesOf(leavesOf(tree), depth).map((leaves) => [subtreeOf(leaves, depth + 1)]);
}

/** Proofs share the hashes inside a subtree for as long as no block changes it. */
const proofNodeOfTree = memoizeByIdentity((tree: StateTree) => new ProofNode([tree]));

const proofNodeOf = (trees: readonly (StateTree | null)[]): ProofNode =>
  trees.length === 1 ? proofNodeOfTree(trees[0] ?? emptyTree) : new ProofNode(trees);

/** Proves the value of `key`, or that it has none. */
export function prove(tree: StateTree, key: string): StateProof {
  const path = pathOf(key);
  const siblings: (Uint8Array | null)[] = [];
  let node = proofNodeOfTree(tree);
  for (let depth = 0; node.count > 1; depth += 1) {
    const halves = node.halves(depth);
    const bit = bitAt(path, depth);
    const sibling = halves[1 - bit]!;
    siblings.push(sibling.count === 0 ? null : sibling.hash);
    node = halves[bit]!;
  }
  const [end] = leavesOf(node.trees.find((subtree) => subtree !== null) ?? null);
  return {
    siblings,
    other: end === undefined || end.key === key ? null : { path: end.path, value: hashOfValue(end.value) },
  };
}

const isProof = makeValidator(StateProofSchema);

/** The hash at which the path ends, if the claim is true; undefined if the proof cannot be one of this claim. */
function endOf(
  path: Uint8Array,
  valueHash: Uint8Array | null,
  { siblings, other }: StateProof,
): Uint8Array | undefined {
  if (valueHash !== null) return other === null ? hashOfPair(leafPrefix, path, valueHash) : undefined;
  if (other === null) return emptyHash;
  const isOnPath = siblings.every((_, depth) => bitAt(other.path, depth) === bitAt(path, depth));
  return isOnPath && !equalBytes(other.path, path) ? hashOfPair(leafPrefix, other.path, other.value) : undefined;
}

/**
 * Whether `key` has `value` under `root`; with null, whether it is absent. False, and never an error, for anything
 * malformed. A caller whose values never change may pass `hashOfValue`.
 */
export function verifyProof(
  root: Digest,
  key: string,
  value: Value | null,
  proof: StateProof,
  hashOf: (value: Value) => Uint8Array = (claimed) => sha256Pure(encode(claimed)),
): boolean {
  try {
    if (!key.isWellFormed() || !isProof({ siblings: proof.siblings, other: proof.other })) return false;
    const path = pathOf(key);
    let hash = endOf(path, value === null ? null : hashOf(value), proof);
    if (hash === undefined) return false;
    for (let depth = proof.siblings.length - 1; depth >= 0; depth -= 1) {
      const sibling = proof.siblings[depth] ?? emptyHash;
      hash = bitAt(path, depth) === 0 ? hashOfPair(nodePrefix, hash, sibling) : hashOfPair(nodePrefix, sibling, hash);
    }
    return toHex(hash) === root;
  } catch {
    return false; // The value has no canonical bytes, so no tree holds it.
  }
}

/** All entries of one subtree. `siblings` lead from the root down to it. */
export type StateTreePart = Schema.Struct<typeof statePartFields>['Type'];

export const statePartFields = {
  entries: Schema.Array(Schema.Struct({ key: Schema.String, value: AnyValueSchema })),
  siblings: StateProofSchema.fields.siblings,
};

/** Where a part begins: the first bits of a path, which zeros follow. The first part begins at the empty text. */
export const PartStartSchema = Schema.String.check(Schema.isPattern(/^[01]{0,256}$/u));

/** What the names of its two fields add to an entry of a part. */
const entryFramingBytes = 10;

function fitsOnePart({ trees, count }: ProofNode): boolean {
  const bytes = trees.reduce((sum, tree) => sum + (tree?.[0].bytes ?? 0), 0);
  return bytes + count * entryFramingBytes <= entryBytesMax;
}

/** The largest subtree that begins at `start` and fits into a frame. */
export function partAt(tree: StateTree, start: string): StateTreePart {
  const siblings: (Uint8Array | null)[] = [];
  let node = proofNodeOfTree(tree);
  for (let depth = 0; node.count > 1 && (depth < start.length || !fitsOnePart(node)); depth += 1) {
    const halves = node.halves(depth);
    const bit = Number(start[depth] ?? 0);
    const sibling = halves[1 - bit]!;
    siblings.push(sibling.count === 0 ? null : sibling.hash);
    node = halves[bit]!;
  }
  return { entries: node.trees.flatMap(leavesOf).map(({ key, value }) => ({ key, value })), siblings };
}

/** What a part shows of its tree, by hashes in hexadecimal. */
export interface ProvedPart {
  /** The bits of the path to the part's subtree. */
  readonly path: string;
  /** The entries of that subtree, and the two halves of each subtree above it. */
  readonly subtrees: ReadonlyMap<Digest, Subtree>;
}

export type Subtree = Pick<StateTreePart, 'entries'> | { readonly halves: readonly [Digest, Digest] };

/** Returns undefined unless the subtree at `start` has exactly these entries under `root`. */
export function verifyPart(root: Digest, start: string, { entries, siblings }: StateTreePart): ProvedPart | undefined {
  const bits = siblings.map((_, depth) => Number(start[depth] ?? 0));
  try {
    const leaves = entries.flatMap(({ key, value }) => changeOf(key, value).leaf ?? []);
    if (new Set(leaves.map(({ key }) => key)).size < entries.length) return undefined;
    if (!leaves.every(({ path }) => bits.every((bit, depth) => bitAt(path, depth) === bit))) return undefined;
    let hash = hashOfLeaves(leaves.toSorted(byPath), bits.length);
    const subtrees = new Map<Digest, Subtree>([[toHex(hash), { entries }]]);
    for (let depth = bits.length - 1; depth >= 0; depth -= 1) {
      const sibling = siblings[depth] ?? emptyHash;
      const [left, right] = bits[depth] === 0 ? [hash, sibling] : [sibling, hash];
      if (siblings[depth] === null) subtrees.set(toHex(emptyHash), { entries: [] });
      hash = hashOfPair(nodePrefix, left, right);
      subtrees.set(toHex(hash), { halves: [toHex(left), toHex(right)] });
    }
    return toHex(hash) === root ? { path: bits.join(''), subtrees } : undefined;
  } catch {
    return undefined; // An entry has no canonical bytes, so no tree holds it.
  }
}
