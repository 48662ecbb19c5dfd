/**
 * Maps and Sets ("tables") as a role's state stores them: flat while they are small, and else as persistent trees.
 *
 * A tree holds the entries in insertion order. The hash index that finds a key is a cache beside the state: a
 * checkpoint does not hold it, and the checker may rename the nodes in keys.
 */
import type { Value } from '../../../../kernel/codec.ts';
import {
  isList,
  itemAt,
  itemsFrom,
  nextPosition,
  TreeEditor,
  makeSparseTree,
  type SparseTree,
} from '../../../../kernel/collections/sparse-tree.ts';
import { hashOfText } from '../../../../kernel/hashing/short-hash.ts';
import { describeValue } from '../../../../kernel/user-code/user-calls.ts';
import { fromPlain, isRecord, toPlain } from '../../../../kernel/values/rich-values.ts';
import { flatItemsMax, positionsPerItemMax } from './stored-lists.ts';

/** A key and its value, which is null in a Set. */
type Entry = readonly Value[];
type LargeTable = SparseTree & { readonly $rich: 'LargeMap' | 'LargeSet'; readonly size: number; readonly end: number };
type FlatTable =
  | { readonly $rich: 'Map'; readonly entries: readonly Entry[] }
  | { readonly $rich: 'Set'; readonly items: readonly Value[] };
export type StoredTable = FlatTable | LargeTable;
export type TableKind = FlatTable['$rich'];
type Changes = readonly (readonly [key: unknown, value: Value])[];

const tags: ReadonlySet<unknown> = new Set(['Map', 'Set', 'LargeMap', 'LargeSet']);

export const isStoredTable = (value: Value): value is StoredTable => isRecord(value) && tags.has(value['$rich']);
export const kindOf = ({ $rich }: StoredTable): TableKind => ($rich === 'Map' || $rich === 'LargeMap' ? 'Map' : 'Set');
const isLarge = (table: StoredTable): table is LargeTable => table.$rich !== 'Map' && table.$rich !== 'Set';

/** The key as a Map holds it. Throws for one that a later step could not find again. */
export function checkTableKey(key: unknown): unknown {
  if (typeof key === 'number') return key + 0; // −0 becomes 0.
  if (typeof key === 'string' || typeof key === 'bigint' || typeof key === 'boolean' || key === null) return key;
  throw new Error(
    `${describeValue(key)} cannot be a key of a Map or an item of a Set in the state, which keeps no identity of objects: ` +
      'use a string, a number or a BigInt, such as an id',
  );
}

const richKey = (plain: Value | undefined): unknown => (typeof plain === 'object' ? fromPlain(plain) : plain);
const isSameKey = (a: unknown, b: unknown): boolean => a === b || (a !== a && b !== b);

export function makeStoredTable(kind: TableKind, entries: readonly Entry[]): StoredTable {
  const size = entries.length;
  if (size > flatItemsMax) return Object.freeze({ $rich: `Large${kind}`, size, end: size, ...makeSparseTree(entries) });
  return kind === 'Map' ? { $rich: kind, entries } : { $rich: kind, items: entries.map((entry) => entry[0]!) };
}

export function countTableEntries(table: StoredTable): number {
  if (isLarge(table)) return table.size;
  return table.$rich === 'Map' ? table.entries.length : table.items.length;
}

function entryAt(tree: SparseTree, position: number): Entry | undefined {
  const entry = itemAt(tree, position);
  return isList(entry) ? entry : undefined;
}

export function keyAt(table: StoredTable, position: number): unknown {
  if (isLarge(table)) return richKey(entryAt(table, position)![0]);
  return richKey(table.$rich === 'Map' ? table.entries[position]![0] : table.items[position]);
}

export function tableValueAt(table: StoredTable, position: number): Value {
  if (isLarge(table)) return entryAt(table, position)![1]!;
  return table.$rich === 'Map' ? table.entries[position]![1]! : null;
}

/** The position of the first entry from `from` on, or −1. */
export function nextEntry(table: StoredTable, from: number): number {
  if (isLarge(table)) return nextPosition(table, from);
  return from < countTableEntries(table) ? from : -1;
}

/** The position of a key, or −1. */
export function findKeyPosition(table: StoredTable, key: unknown): number {
  if (typeof key === 'object' && key !== null) return -1;
  if (isLarge(table)) return find(table, indexOf(table), key);
  return table.$rich === 'Map'
    ? table.entries.findIndex((entry) => isSameKey(richKey(entry[0]), key))
    : table.items.findIndex((item) => isSameKey(richKey(item), key));
}

/** A persistent hash table. Each bucket lists positions of entries, some of which may have been removed. */
interface Index {
  readonly buckets: SparseTree;
  readonly count: number;
}

const indexes = new WeakMap<LargeTable, Index>();
const bucketOf = (key: unknown, count: number): number => hashOfText(String(key)) % count;

function indexOf(table: LargeTable): Index {
  const known = indexes.get(table);
  if (known !== undefined) return known;
  const count = 2 * table.size;
  const buckets = Array<number[] | null>(count).fill(null);
  for (let position = nextPosition(table, 0); position >= 0; position = nextPosition(table, position + 1)) {
    const bucket = bucketOf(keyAt(table, position), count);
    buckets[bucket] = buckets[bucket]?.concat(position) ?? [position];
  }
  const index = { buckets: makeSparseTree(buckets), count };
  indexes.set(table, index);
  return index;
}

function find(entries: SparseTree, { buckets, count }: Index, key: unknown): number {
  for (const position of entryAt(buckets, bucketOf(key, count)) ?? []) {
    const entry = entryAt(entries, Number(position));
    if (entry !== undefined && isSameKey(richKey(entry[0]), key)) return Number(position);
  }
  return -1;
}

/**
 * The table without the keys of `removed`, and then with `changes`, which name no key twice. New keys go to the end.
 */
export function editedTable(
  table: StoredTable,
  removed: ReadonlySet<unknown> | undefined,
  changes: Changes,
): StoredTable {
  if (isLarge(table)) return editedTree(table, removed ?? [], changes);
  const entries: (Entry | null)[] = table.$rich === 'Map' ? [...table.entries] : table.items.map((key) => [key, null]);
  for (const key of removed ?? []) {
    const position = findKeyPosition(table, key);
    if (position >= 0) entries[position] = null;
  }
  for (const [key, value] of changes) {
    const position = removed?.has(key) ? -1 : findKeyPosition(table, key);
    entries[position < 0 ? entries.length : position] = [toPlain(key), value];
  }
  return makeStoredTable(table.$rich, entries.filter(isList));
}

function editedTree(table: LargeTable, removed: Iterable<unknown>, changes: Changes): StoredTable {
  const index = indexOf(table);
  const { count } = index;
  const entries = new TreeEditor(table);
  const buckets = new TreeEditor(index.buckets);
  let { size, end } = table;
  for (const key of removed) {
    const position = find(entries, index, key);
    if (position < 0) continue;
    entries.remove(position);
    size -= 1;
  }
  // An index that would be crowded is dropped, and the next search builds a larger one.
  const keepsIndex = size + changes.length <= 2 * count;
  for (const [key, value] of changes) {
    const position = find(entries, index, key);
    entries.set(position < 0 ? end : position, [toPlain(key), value]);
    if (position >= 0) continue;
    if (keepsIndex) {
      const bucket = bucketOf(key, count);
      const others = entryAt(buckets, bucket)?.filter((other) => itemAt(entries, Number(other)) !== null) ?? [];
      buckets.set(bucket, others.concat(end));
    }
    end += 1;
    size += 1;
  }
  if (size <= flatItemsMax || end > size * positionsPerItemMax) {
    return makeStoredTable(kindOf(table), itemsFrom(entries, 0).filter(isList));
  }
  const edited = Object.freeze({ $rich: table.$rich, size, end, height: entries.height, root: entries.root });
  if (keepsIndex) indexes.set(edited, { buckets, count });
  return edited;
}
