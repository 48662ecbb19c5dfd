/** The parts of a state list every entry once, and no part with other entries is verified. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encode } from '../../../../src/kernel/codec.ts';
import { StateCopy } from '../../../../src/protocols/chain/ledger/state-copy.ts';
import {
  entryBytesMax,
  partAt,
  rootOf,
  treeOf,
  verifyPart,
  type StateTreePart,
  type StateTree,
} from '../../../../src/protocols/chain/ledger/state-tree.ts';

const entriesOf = (sizes: readonly number[]) => sizes.map((size, index) => [`key/${index}`, 'x'.repeat(size)] as const);

/** Each part is read from the next of the trees, and from the last tree once they are used up. */
function read(...trees: StateTree[]) {
  const copy = new StateCopy();
  const parts: StateTreePart[] = [];
  for (let start = ''; parts.length < 1_000;) {
    const tree = trees[parts.length] ?? trees.at(-1)!;
    parts.push(partAt(tree, start));
    copy.add(verifyPart(rootOf(tree), start, parts.at(-1)!)!);
    const { entries, missing } = copy.assemble(rootOf(tree));
    if (missing.length === 0) return { tree, parts, entries };
    start = missing[0]!;
  }
  throw new Error('the reading does not end');
}

const keysIn = (parts: StateTreePart[]): string[] => parts.flatMap(({ entries }) => entries.map(({ key }) => key));
const anySizes = fc.array(fc.constantFrom(1, 10, 100, 20_000), { maxLength: 30, size: 'max' });

test('the parts hold each entry once, and fit into a frame', async () => {
  await fc.assert(
    fc.property(anySizes, (sizes) => {
      const entries = entriesOf(sizes);
      const { parts } = read(treeOf(entries));
      expect(keysIn(parts).toSorted()).toEqual(entries.map(([key]) => key).toSorted());
      for (const part of parts) expect(encode(part.entries).length).toBeLessThan(entryBytesMax);
    }),
    { numRuns: 20 },
  );
});

test('parts of changing states give exactly one of those states', async () => {
  await fc.assert(
    fc.property(fc.array(anySizes, { minLength: 2, maxLength: 5 }), (states) => {
      const { tree, entries } = read(...states.map((sizes) => treeOf(entriesOf(sizes))));
      expect(rootOf(treeOf(entries.map(({ key, value }) => [key, value])))).toBe(rootOf(tree));
    }),
    { numRuns: 10 },
  );
});

test('a part that omits, adds, repeats or changes an entry is refused', () => {
  const tree = treeOf(entriesOf(Array.from({ length: 20 }, () => 1)));
  const part = partAt(tree, '1');
  const [first, ...rest] = part.entries;
  const holds = (entries: StateTreePart['entries']): boolean =>
    verifyPart(rootOf(tree), '1', { ...part, entries }) !== undefined;
  expect(holds([...rest, first!])).toBe(true);
  const forged = [
    [],
    rest,
    [...part.entries, first!],
    [...rest, { key: first!.key, value: 'y' }],
    [...part.entries, { key: 'absent', value: null }],
    [...part.entries, { key: '\uD800', value: 1 }],
    [...part.entries, partAt(tree, '0').entries[0]!],
  ];
  expect(forged.filter(holds)).toEqual([]);
  expect(verifyPart(rootOf(tree), '1', partAt(tree, '0'))).toBeUndefined();
});
