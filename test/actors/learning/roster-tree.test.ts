import { expect, it } from 'vitest';
import {
  findRow,
  putRow,
  listRosterRows,
  rowCountOf,
  treeFilter,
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
