import { createHash } from 'node:crypto';
import * as Schema from 'effect/Schema';
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { decode, encode, type Value } from '../../../../src/kernel/codec.ts';
import { toHex } from '../../../../src/kernel/encoding/bytes.ts';
import {
  bytesOf,
  emptyTree,
  entriesOf,
  prove,
  rootOf,
  StateProofSchema,
  treeOf,
  valueAt,
  verifyProof,
  withChanges,
  type StateProof,
  type StateTree,
} from '../../../../src/protocols/chain/ledger/state-tree.ts';

const sha256 = (...parts: (Uint8Array | string)[]): Buffer =>
  parts.reduce((hash, part) => hash.update(part), createHash('sha256')).digest();

/** The root by its definition, without branches and buckets. */
function definedRoot(entries: Iterable<readonly [string, Value]>): string {
  const hashOf = (leaves: { path: Buffer; value: Value }[], depth: number): Buffer => {
    if (leaves.length === 0) return Buffer.alloc(32);
    if (leaves.length === 1) return sha256(Uint8Array.of(2), leaves[0]!.path, sha256(encode(leaves[0]!.value)));
    const side = (bit: number) =>
      hashOf(
        leaves.filter(({ path }) => ((path[depth >> 3]! >> (7 - (depth % 8))) & 1) === bit),
        depth + 1,
      );
    return sha256(Uint8Array.of(3), side(0), side(1));
  };
  return hashOf(
    Array.from(entries, ([key, value]) => ({ path: sha256(key), value })),
    0,
  ).toString('hex');
}

const numbered = (count: number): [string, number][] =>
  Array.from({ length: count }, (_, index) => [`key/${index}`, index]);

/** A third of these keys share their first 8 bits, so that small trees have branches below branches. */
const keys = [
  ...numbered(40),
  ...numbered(6_000)
    .slice(40)
    .filter(([key]) => sha256(key)[0] === 0),
].map(([key]) => key);
const anyKey = fc.constantFrom(...keys, '', '__proto__', 'ключ');
const anyValue = fc.constantFrom<Value>(0, 1, false, '', [null], { balance: 5 }, Uint8Array.of(1));
const anyBatch = fc.array(fc.tuple(anyKey, fc.option(anyValue, { freq: 2 })), { maxLength: 80, size: 'max' });

test('the root of known contents never changes', () => {
  expect(rootOf(emptyTree)).toBe('00'.repeat(32));
  expect(rootOf(treeOf([['a', 1]]))).toBe('34614c5da043213fd64ba58b5e3471320468d5c416c98b6acb6d2eccc28368f1');
  expect(rootOf(treeOf(numbered(300)))).toBe('b7b210201422629d13228d3ebed1ef83c56712c74ea1b7a50bab6770ae2952a3');
  expect(definedRoot(numbered(300))).toBe(rootOf(treeOf(numbered(300))));
});

test('a tree behaves as a Map, and its history leaves no trace', async () => {
  await fc.assert(
    fc.property(fc.array(anyBatch, { maxLength: 4 }), (batches) => {
      const model = new Map<string, Value>();
      let tree = emptyTree;
      for (const batch of batches) {
        const [before, bytes] = [tree, toHex(encode(tree))];
        tree = withChanges(tree, batch);
        for (const [key, value] of batch) {
          if (value === null) model.delete(key);
          else model.set(key, value);
        }
        expect(toHex(encode(before))).toBe(bytes);
      }
      expect(keys.map((key) => valueAt(tree, key))).toEqual(keys.map((key) => model.get(key)));
      expect(new Map(entriesOf(tree))).toEqual(model);
      expect(rootOf(tree)).toBe(definedRoot(model));
      expect(bytesOf(tree)).toBe([...model].reduce((sum, entry) => sum + encode(entry).length, 0));
      expect(toHex(encode(tree))).toBe(toHex(encode(treeOf([...model].toReversed()))));
      expect(
        withChanges(
          tree,
          [...model.keys()].map((key) => [key, null]),
        ),
      ).toEqual(emptyTree);
    }),
    { numRuns: 30 },
  );
});

test('a proof shows what a key holds and nothing else, also from a restored tree', async () => {
  await fc.assert(
    fc.property(anyBatch, anyKey, anyKey, anyValue, (batch, key, second, claim) => {
      const tree = decode(encode(withChanges(emptyTree, batch))) as StateTree;
      const [root, value, proof] = [rootOf(tree), valueAt(tree, key) ?? null, prove(tree, key)];
      expect(verifyProof(root, key, value, Schema.decodeUnknownSync(StateProofSchema)(decode(encode(proof))))).toBe(
        true,
      );
      for (const about of [key, second]) {
        const lies = [claim, null].filter((lie) => toHex(encode(lie)) !== toHex(encode(valueAt(tree, about) ?? null)));
        for (const lie of lies) expect(verifyProof(root, about, lie, proof)).toBe(false);
      }
      expect(verifyProof(rootOf(withChanges(tree, [['new', 1]])), key, value, proof)).toBe(false);
    }),
    { numRuns: 60 },
  );
});

test('forged proofs fail', () => {
  const tree = treeOf(numbered(50));
  const root = rootOf(tree);
  const absent = numbered(90)
    .slice(50)
    .map(([key]) => key);
  const cases = [
    'key/7',
    absent.find((key) => prove(tree, key).other === null)!,
    absent.find((key) => prove(tree, key).other !== null)!,
  ];
  const flipped = (hash: Uint8Array | null) =>
    (hash ?? new Uint8Array(32)).map((byte, index) => (index === 31 ? byte ^ 1 : byte));
  for (const key of cases) {
    const [value, proof] = [valueAt(tree, key) ?? null, prove(tree, key)];
    const { siblings, other } = proof;
    const own = { path: sha256(key), value: sha256(encode(value)) };
    const forged: unknown[] = [
      ...siblings.map((hash, depth) => ({ other, siblings: siblings.with(depth, flipped(hash)) })),
      ...[
        siblings.slice(1),
        siblings.slice(0, -1),
        [...siblings, null],
        siblings.toReversed(),
        [],
        Array(257).fill(null),
      ].map((changed) => ({ other, siblings: changed })),
      { other, siblings: siblings.with(0, siblings[0]!.subarray(1)) },
      { siblings, other: own },
      ...(other === null
        ? []
        : [null, { ...other, path: flipped(other.path) }, { ...other, value: flipped(other.value) }]
      ).map((changed) => ({ siblings, other: changed })),
      null,
      {},
      { siblings: 'none', other: null },
      { siblings, other: {} },
    ];
    expect(verifyProof(root, key, value, proof)).toBe(true);
    for (const one of forged) expect(verifyProof(root, key, value, one as StateProof)).toBe(false);
    expect(verifyProof(root, key, null, { siblings, other: own })).toBe(false);
    expect(verifyProof(root, key, '\ud800', proof)).toBe(false);
  }
});

test('an inner node cannot pass for a leaf, nor half a surrogate pair for its replacement', () => {
  const tree = treeOf(numbered(50));
  const tops = [0, 1].map(
    (bit) =>
      prove(
        tree,
        keys.find((key) => sha256(key)[0]! >> 7 !== bit)!,
      ).siblings[0]!,
  );
  expect(sha256(Uint8Array.of(3), ...tops).toString('hex')).toBe(rootOf(tree));
  expect(verifyProof(rootOf(tree), 'key/7', null, { siblings: [], other: { path: tops[0]!, value: tops[1]! } })).toBe(
    false,
  );
  const replaced = treeOf([['\ufffd', 1]]);
  expect(verifyProof(rootOf(replaced), '\ud800', 1, prove(replaced, '\ufffd'))).toBe(false);
  expect(valueAt(replaced, '\ud800')).toBeUndefined();
});

test('a change shares all but one path with the tree before it', () => {
  const nodesOf = (node: unknown): unknown[] => (Array.isArray(node) ? [node, ...node.flatMap(nodesOf)] : []);
  const tree = treeOf(numbered(1_000));
  const old = new Set(nodesOf(tree));
  expect(old.size).toBeGreaterThan(200);
  expect(nodesOf(withChanges(tree, [['key/5', 'new']])).filter((node) => !old.has(node)).length).toBeLessThanOrEqual(4);
});

test('keys whose paths share 240 bits nest 12 levels deep, and their proofs stay small', async () => {
  // No test can find such keys, so a second copy of the module gets a hash that has them.
  const sha256Pure = (bytes: Uint8Array) =>
    sha256(bytes).fill(0, 0, Buffer.from(bytes).toString().startsWith('key/') ? 30 : 0);
  vi.doMock('../../../../src/crypto/digest.ts', () => ({ sha256Pure }));
  const copy = '../../../../src/protocols/chain/ledger/state-tree.ts?ground';
  const ground = await import(copy).finally(() => vi.doUnmock('../../../../src/crypto/digest.ts'));
  const depthOf = (value: unknown): number =>
    typeof value !== 'object' || value === null || value instanceof Uint8Array
      ? 0
      : 1 + Math.max(...Object.values(value).map(depthOf));
  const tree = ground.treeOf(numbered(30));
  expect(depthOf(tree)).toBe(12);
  for (const [key, value] of [
    ['key/3', 3],
    ['key/30', null],
  ]) {
    const proof = ground.prove(tree, key);
    expect(proof.siblings.length).toBeGreaterThan(240);
    expect(ground.verifyProof(ground.rootOf(tree), key, value, proof)).toBe(true);
    expect(encode(proof).length).toBeLessThan(1_024);
  }
});
