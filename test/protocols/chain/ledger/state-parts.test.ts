/** The parts of a state list every entry once, and no part with other entries is verified. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encode } from '../../../../src/kernel/codec.ts';
import {
  entryBytesMax,
  partAt,
  rootOf,
  startAfter,
  treeOf,
  verifyPart,
  type StateTreePart,
  type StateTree,
} from '../../../../src/protocols/chain/ledger/state-tree.ts';

const entriesOf = (sizes: readonly number[]) => sizes.map((size, index) => [`key/${index}`, 'x'.repeat(size)] as const);

/** Each part is read from the next of the trees. */
function walk(...trees: StateTree[]): StateTreePart[] {
  const parts: StateTreePart[] = [];
  for (let start: string | undefined = ''; start !== undefined; start = startAfter(start, parts.at(-1)!)) {
    const tree = trees[parts.length % trees.length]!;
    parts.push(partAt(tree, start));
    expect(verifyPart(rootOf(tree), start, parts.at(-1)!)).toBe(true);
  }
  return parts;
}

const keysIn = (parts: StateTreePart[]): string[] => parts.flatMap(({ entries }) => entries.map(({ key }) => key));
const anySizes = fc.array(fc.constantFrom(1, 10, 100, 20_000), { maxLength: 30, size: 'max' });

test('the parts hold each entry once, and fit into a frame', () => {
  fc.assert(
    fc.property(anySizes, (sizes) => {
      const entries = entriesOf(sizes);
      const parts = walk(treeOf(entries));
      expect(keysIn(parts).toSorted()).toEqual(entries.map(([key]) => key).toSorted());
      for (const part of parts) expect(encode(part.entries).length).toBeLessThan(entryBytesMax);
    }),
    { numRuns: 20 },
  );
});

test('an entry that stays is listed while others come and go', () => {
  fc.assert(
    fc.property(anySizes, fc.nat(8), (sizes, count) => {
      const staying = entriesOf(sizes.slice(0, count));
      const listed = keysIn(walk(treeOf(entriesOf(sizes)), treeOf(staying)));
      expect(listed).toEqual(expect.arrayContaining(staying.map(([key]) => key)));
    }),
    { numRuns: 20 },
  );
});

test('a part that omits, adds, repeats or changes an entry is refused', () => {
  const tree = treeOf(entriesOf(Array.from({ length: 20 }, () => 1)));
  const part = partAt(tree, '1');
  const [first, ...rest] = part.entries;
  const holds = (entries: StateTreePart['entries']): boolean => verifyPart(rootOf(tree), '1', { ...part, entries });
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
  expect(verifyPart(rootOf(tree), '1', partAt(tree, '0'))).toBe(false);
});
