/**
 * A table of nodes as a plain value: rows in id order, and each node's index.
 *
 * Decisions walk the rows; `place` is only looked up, never walked, because the key order of an object does not survive
 * a checkpoint. Replacing a row copies all rows, so a table that may have thousands needs roster-tree.ts.
 */
import { compareNodeIds, type NodeId } from '../../kernel/ids.ts';

export type RosterRow = { readonly node: NodeId };

export interface NodeTable<R extends RosterRow> {
  readonly rows: readonly R[];
  readonly place: { readonly [node: NodeId]: number };
}

/** A roster of some rows, one per node, in any order. */
export function makeNodeTable<R extends RosterRow>(rows: readonly R[]): NodeTable<R> {
  return tableOfOrderedRows([...rows].sort((a, b) => compareNodeIds(a.node, b.node)));
}

function tableOfOrderedRows<R extends RosterRow>(rows: readonly R[]): NodeTable<R> {
  return { rows, place: placesOf(rows) };
}

/** The index of each node among these rows. */
function placesOf(rows: readonly RosterRow[]): NodeTable<RosterRow>['place'] {
  // Without a prototype V8 begins with a hash table, and makes no hidden class for each set of nodes: 6 times as fast.
  const place = Object.create(null) as Record<NodeId, number>;
  for (let index = 0; index < rows.length; index += 1) place[rows[index]!.node] = index;
  Object.setPrototypeOf(place, Object.prototype);
  return place;
}

export function rowOf<R extends RosterRow>(roster: NodeTable<R>, node: NodeId): R | undefined {
  const index = roster.place[node];
  return typeof index === 'number' ? roster.rows[index] : undefined; // Nothing that an object inherits is a number.
}

/** The roster with this row in place of its node's, or added. */
export function withRow<R extends RosterRow>(roster: NodeTable<R>, row: R): NodeTable<R> {
  const rows = roster.rows.slice();
  const known = roster.place[row.node];
  if (typeof known !== 'number') {
    // Nodes mostly come in the order of their ids, so the place is looked for from the end.
    let index = rows.length;
    while (index > 0 && compareNodeIds(rows[index - 1]!.node, row.node) > 0) index -= 1;
    rows.splice(index, 0, row);
    return tableOfOrderedRows(rows);
  }
  rows[known] = row;
  return { rows, place: roster.place };
}

export function withoutRow<R extends RosterRow>(roster: NodeTable<R>, node: NodeId): NodeTable<R> {
  return tableOfOrderedRows(roster.rows.filter((row) => row.node !== node));
}

/** The roster with every row changed; nodes stay as they are. */
export function mapRows<R extends RosterRow>(roster: NodeTable<R>, change: (row: R) => R): NodeTable<R> {
  return { rows: roster.rows.map(change), place: roster.place };
}
