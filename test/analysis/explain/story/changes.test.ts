/** The changes between two states, against a comparison of every key. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { changesBetween } from '../../../../src/analysis/explain/story/changes.ts';
import { leavesOf, sketchOf } from '../../../../src/analysis/explain/story/sketches.ts';
import type { Value } from '../../../../src/kernel/codec.ts';
import { makeSparseTree } from '../../../../src/kernel/collections/sparse-tree.ts';
import { toPlain } from '../../../../src/kernel/values/rich-values.ts';

type Table = Map<string, number>;

const forms: Record<string, (table: Table) => Value> = {
  object: (table) => Object.fromEntries(table),
  Map: (table) => toPlain(table),
  'large Map': (table) => ({ $rich: 'LargeMap', ...makeSparseTree([...table]), size: table.size, end: table.size }),
};
const tables = fc
  .array(fc.tuple(fc.nat(60), fc.nat(2)), { maxLength: 80, size: 'max' })
  .map((pairs): Table => new Map(pairs.map(([key, value]) => [`key-${key}`, value])));

test.each(Object.entries(forms))('exactly the differing keys are changes: %s', async (_, form) => {
  const property = fc.property(tables, tables, (old, now) => {
    const keys = [...new Set([...old.keys(), ...now.keys()])].filter((key) => old.get(key) !== now.get(key));
    const expected = keys.map((key) => ({ path: ['table', key], before: old.get(key), after: now.get(key) }));
    expect(changesBetween({ table: form(old) }, { table: form(now) })).toEqual(expected);
  });
  await fc.assert(property, { numRuns: 25 });
});

test('a change of one item is one change, in a queue and in a large list', () => {
  const items = Array.from({ length: 2_000 }, (_, index) => index);
  const large = (list: readonly number[]): Value => ({
    $rich: 'LargeArray',
    ...makeSparseTree(list),
    start: 0,
    end: list.length,
  });
  expect(
    changesBetween({ queue: items, log: large(items) }, { queue: items.slice(1), log: large(items.with(1_500, 7)) }),
  ).toEqual([
    { path: ['queue', 0], before: 0 },
    { path: ['log', 1_500], before: 1_500, after: 7 },
  ]);
});

test('the sketch of a long log is small, and has its end', () => {
  const leaves = leavesOf(sketchOf(Array.from({ length: 5_000 }, (_, index) => ({ index }))));
  expect(leaves.length).toBeLessThan(256);
  expect(leaves.at(-1)).toMatchObject({ name: 'index', value: 4_999 });
});
