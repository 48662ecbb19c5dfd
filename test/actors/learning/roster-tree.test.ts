import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  findRow,
  listRosterRows,
  makeRosterTree,
  putRow,
  removeRow,
  rowCountOf,
  treeFilter,
  treeSearch,
  treeUpdate,
  type RosterTree,
} from '../../../src/actors/learning/roster-tree.ts';
import { makeNodeTable } from '../../../src/actors/learning/roster.ts';
import { makeNodeId } from '../../../src/kernel/ids.ts';

type Row = { readonly node: string; readonly turn: number };

it('every version of a tree of three levels holds what a roster of the same rows does', () => {
  const isEven = ({ turn }: Row): boolean => turn % 2 === 0;
  const even = treeFilter(isEven);
  const newest = new Map<string, Row>();
  const versions: [RosterTree<Row>, readonly Row[]][] = [];
  let tree: RosterTree<Row> = makeNodeTable<Row>([]);
  for (let turn = 0; turn < 6_000; turn += 1) {
    const index = (turn * 1_237) % 4_999;
    const row = { node: makeNodeId(index % 7 === 0 ? 'client' : 'worker', index), turn };
    newest.set(row.node, row);
    tree = putRow(tree, row);
    if ([63, 64, 900, 5_998, 5_999].includes(turn)) versions.push([tree, makeNodeTable([...newest.values()]).rows]);
  }
  for (const [version, rows] of versions) {
    expect(listRosterRows(version)).toEqual(rows);
    expect(rowCountOf(version)).toBe(rows.length);
    expect(even(version)).toEqual(rows.filter(isEven));
    expect(rows.filter((row) => findRow(version, row.node) !== row)).toEqual([]);
    for (const absent of ['aggregator-00', 'worker-07', 'constructor']) {
      expect(findRow(version, absent)).toBeUndefined();
    }
  }
});

const rowsUpTo = (count: number): Row[] =>
  Array.from({ length: count }, (_, index) => ({ node: makeNodeId('worker', index), turn: 0 }));

it('a tree has the rows of a plain table, after any changes', async () => {
  const isMarked = ({ turn }: Row): boolean => turn === 1;
  const hasMarked = treeSearch(isMarked);
  const updateMarked = treeUpdate(isMarked);
  const changes = fc.array(fc.tuple(fc.constantFrom('put', 'remove', 'update'), fc.nat(220), fc.nat(140)), {
    maxLength: 8,
  });
  await fc.assert(
    fc.property(fc.nat(200), changes, (count, drawn) => {
      let tree = makeRosterTree(rowsUpTo(count).toReversed());
      const expected = new Map(rowsUpTo(count).map((row) => [row.node, row]));
      for (const [change, first, length] of drawn) {
        const nodes = Array.from({ length }, (_, offset) => makeNodeId('worker', first + offset));
        if (change === 'update') {
          tree = updateMarked(tree, (row) => ({ ...row, turn: 2 }));
          for (const row of expected.values()) if (isMarked(row)) expected.set(row.node, { ...row, turn: 2 });
        }
        for (const node of change === 'put' ? nodes : []) {
          tree = putRow(tree, { node, turn: 1 });
          expected.set(node, { node, turn: 1 });
        }
        for (const node of change === 'remove' ? nodes : []) {
          tree = removeRow(tree, node);
          expected.delete(node);
        }
        const rows = [...expected.values()];
        expect(listRosterRows(tree)).toEqual(makeNodeTable(rows).rows);
        expect(hasMarked(tree)).toBe(rows.some(isMarked));
        expect(rows.filter((row) => findRow(tree, row.node)?.turn !== row.turn)).toEqual([]);
      }
    }),
    { numRuns: 15 },
  );
});

it('after a change of one row among thousands, a search looks only at the rows of one leaf', () => {
  let looks = 0;
  const hasMarked = treeSearch(({ turn }: Row) => {
    looks += 1;
    return turn === 1;
  });
  const table = makeRosterTree(rowsUpTo(5_000));
  expect([hasMarked(table), looks]).toEqual([false, 5_000]);

  looks = 0;
  const changed = putRow(table, { node: 'worker-4000', turn: 1 });
  expect(hasMarked(changed)).toBe(true);
  expect(hasMarked(removeRow(changed, 'worker-4000'))).toBe(false);
  expect(looks).toBeLessThanOrEqual(2 * 64);
});
