import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { sha256Pure as sha256 } from '../../src/crypto/digest.ts';
import { merkleTree, verifyMerkleProof } from '../../src/crypto/merkle.ts';
import { concatBytes, fromHex, toHex } from '../../src/kernel/encoding/bytes.ts';

/** The reference tree of Certificate Transparency (transparency-dev/merkle, testonly/constants.go). */
const reference = [
  '',
  '00',
  '10',
  '2021',
  '3031',
  '40414243',
  '5051525354555657',
  '606162636465666768696a6b6c6d6e6f',
].map(fromHex);

test.each([
  [0, 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855'],
  [1, '6e340b9cffb37a989ca544e6bb780a2c78901d3fb33738768511a30617afa01d'],
  [3, 'aeb6bcfe274b70a14fb067a5e5578264db0fa9b51af5e0ba159158f329e06e77'],
  [5, '4e3bbb1f7b478dcfe71fb631631519a3bca12c9aefca1612bfce4c13a86264d4'],
  [7, 'ddb89be403809e325750d3d263cd78929c2942b7942a34b77e122c9594a74c8c'],
  [8, '5dc9da79a70659a9ad559cb701ded9a2ab9d823aad2f4960cfe370eff4604328'],
])('the published root of %i leaves', (count, root) => {
  expect(toHex(merkleTree(sha256, reference.slice(0, count)).root)).toBe(root);
});

test('a proof holds for its leaf in its place only', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 2, max: 40 }), fc.nat(), (count, pick) => {
      const leaves = Array.from({ length: count }, (_, index) => Uint8Array.of(index));
      const tree = merkleTree(sha256, leaves);
      const proof = tree.proofOf(pick % count);
      const holds = (change: object, leaf = leaves[proof.index]!) =>
        verifyMerkleProof(sha256, tree.root, leaf, { ...proof, ...change });
      expect(holds({})).toBe(true);
      expect(holds({}, Uint8Array.of(99))).toBe(false);
      for (const index of [(proof.index + 1) % count, -1, count, 0.5]) expect(holds({ index })).toBe(false);
      for (const siblings of [proof.siblings.slice(0, -1), [...proof.siblings, tree.root]]) {
        expect(holds({ siblings })).toBe(false);
      }
    }),
  );
});

test('neither an inner node as a leaf nor a repeated last leaf gives the same root', () => {
  const rootOf = (...leaves: Uint8Array[]) => merkleTree(sha256, leaves).root;
  const [a, b, c] = [reference[0]!, reference[1]!, reference[2]!];
  expect(rootOf(concatBytes(rootOf(a), rootOf(b)))).not.toEqual(rootOf(a, b));
  expect(rootOf(a, b, c, c)).not.toEqual(rootOf(a, b, c));
});
