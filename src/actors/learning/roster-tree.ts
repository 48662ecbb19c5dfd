/**
 * A table that may hold all nodes of a network: a persistent B-tree whose leaves are `NodeTable`s (roster.ts).
 *
 * Adding or replacing a row copies one path, where a `NodeTable` copies all rows. A small tree is one `NodeTable`.
 * "Roster" in these names means such a table, and not the network's signed list of members.
 */
import { memoizeByIdentity } from '../../authoring/protocols/remembered.ts';
import { compareNodeIds, type NodeId } from '../../kernel/ids.ts';
import { makeNodeTable, mapRows, rowOf, withoutRow, withRow, type NodeTable, type RosterRow } from './roster.ts';

export type RosterTree<R extends RosterRow> = NodeTable<R> | Branch<R>;

interface Branch<R extends RosterRow> {
  readonly children: readonly RosterTree<R>[];
  /** The first node of each child but the first. */
  readonly borders: readonly NodeId[];
  /** Rows of all children together. */
  readonly size: number;
}

/** Rows of a leaf, and children of a branch. */
const widthMax = 64;

export const rowCountOf = (tree: RosterTree<RosterRow>): number => ('rows' in tree ? tree.rows.length : tree.size);

/** All rows, in id order. */
export function listRosterRows<R extends RosterRow>(tree: RosterTree<R>): readonly R[] {
  return 'rows' in tree ? tree.rows : concatenate(tree.children.map(listRosterRows));
}

const concatenate = <R>(lists: readonly (readonly R[])[]): readonly R[] => ([] as R[]).concat(...lists);

/**
 * A filter of rows that looks only at the leaves that have changed since it last saw a tree. A single leaf is filtered
 * faster than it is looked up.
 */
export function treeFilter<R extends RosterRow>(isWanted: (row: R) => boolean): (tree: RosterTree<R>) => readonly R[] {
  const filter = memoizeByIdentity((tree: RosterTree<R>): readonly R[] =>
    'rows' in tree ? tree.rows.filter(isWanted) : concatenate(tree.children.map(filter)),
  );
  return (tree) => ('rows' in tree ? tree.rows.filter(isWanted) : filter(tree));
}

/** Like `treeFilter`, but only tells whether any row is wanted. */
export function treeSearch<R extends RosterRow>(isWanted: (row: R) => boolean): (tree: RosterTree<R>) => boolean {
  const search = memoizeByIdentity((tree: RosterTree<R>): boolean =>
    'rows' in tree ? tree.rows.some(isWanted) : tree.children.some(search),
  );
  return (tree) => ('rows' in tree ? tree.rows.some(isWanted) : search(tree));
}

/** Makes a function that changes the wanted rows of a tree. It skips the leaves that are known to have none. */
export function treeUpdate<R extends RosterRow>(
  isWanted: (row: R) => boolean,
): (tree: RosterTree<R>, change: (row: R) => R) => RosterTree<R> {
  const hasWanted = memoizeByIdentity(treeSearch(isWanted));
  const update = (tree: RosterTree<R>, change: (row: R) => R): RosterTree<R> => {
    if ('rows' in tree) return mapRows(tree, (row) => (isWanted(row) ? change(row) : row));
    return { ...tree, children: tree.children.map((child) => (hasWanted(child) ? update(child, change) : child)) };
  };
  return update;
}

export function findRow<R extends RosterRow>(tree: RosterTree<R>, node: NodeId): R | undefined {
  return 'rows' in tree ? rowOf(tree, node) : findRow(tree.children[childFor(tree, node)]!, node);
}

function childFor({ borders }: Branch<RosterRow>, node: NodeId): number {
  let low = 0;
  let high = borders.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareNodeIds(borders[middle]!, node) <= 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The tree with this row in place of its node's, or added. */
export function putRow<R extends RosterRow>(tree: RosterTree<R>, row: R): RosterTree<R> {
  const next = putBelow(tree, row);
  return isTooWide(next) ? branchOf(halvesOf(next)) : next;
}

/** Like `putRow`, but the root may exceed `widthMax` by one. */
function putBelow<R extends RosterRow>(tree: RosterTree<R>, row: R): RosterTree<R> {
  if ('rows' in tree) return withRow(tree, row);
  const { children, borders, size } = tree;
  const place = childFor(tree, row.node);
  const child = putBelow(children[place]!, row);
  if (isTooWide(child)) return branchOf(children.toSpliced(place, 1, ...halvesOf(child)));
  return {
    children: children.with(place, child),
    borders,
    size: size + rowCountOf(child) - rowCountOf(children[place]!),
  };
}

/** The tree without the row of a node. Leaves are never joined, but an empty one is dropped. */
export function removeRow<R extends RosterRow>(tree: RosterTree<R>, node: NodeId): RosterTree<R> {
  if ('rows' in tree) return withoutRow(tree, node);
  const place = childFor(tree, node);
  const child = removeRow(tree.children[place]!, node);
  if (rowCountOf(child) > 0) return branchOf(tree.children.with(place, child));
  return tree.children.length === 1 ? child : branchOf(tree.children.toSpliced(place, 1));
}

const isTooWide = (tree: RosterTree<RosterRow>): boolean =>
  ('rows' in tree ? tree.rows : tree.children).length > widthMax;
const firstNodeOf = (tree: RosterTree<RosterRow>): NodeId =>
  'rows' in tree ? tree.rows[0]!.node : firstNodeOf(tree.children[0]!);

function halvesOf<R extends RosterRow>(tree: RosterTree<R>): readonly RosterTree<R>[] {
  const half = widthMax / 2;
  if ('rows' in tree) return [makeNodeTable(tree.rows.slice(0, half)), makeNodeTable(tree.rows.slice(half))];
  return [branchOf(tree.children.slice(0, half)), branchOf(tree.children.slice(half))];
}

function branchOf<R extends RosterRow>(children: readonly RosterTree<R>[]): Branch<R> {
  return {
    children,
    borders: children.slice(1).map(firstNodeOf),
    size: children.reduce((sum, child) => sum + rowCountOf(child), 0),
  };
}

/** Splits a list into runs of at most `widthMax` items. */
function splitIntoRuns<Item>(items: readonly Item[]): readonly (readonly Item[])[] {
  const count = Math.ceil(items.length / widthMax);
  return Array.from({ length: count }, (_, run) => items.slice(run * widthMax, (run + 1) * widthMax));
}

/** The tree of these rows, which may be in any order. */
export function makeRosterTree<R extends RosterRow>(rows: readonly R[]): RosterTree<R> {
  const table = makeNodeTable(rows);
  if (rows.length <= widthMax) return table;
  let level: readonly RosterTree<R>[] = splitIntoRuns(table.rows).map(makeNodeTable);
  while (level.length > 1) level = splitIntoRuns(level).map(branchOf);
  return level[0]!;
}
