/**
 * An immutable table of plain values by name, in which a change copies only one path: a hash trie.
 *
 * Its shape follows from its contents and not from their order of arrival, so the checker merges equal tables.
 */
import { hashOfText } from '../../../kernel/hashing/short-hash.ts';

type Entry<Item> = readonly [name: string, item: Item];
type Branch<Item> = { readonly size: number; readonly parts: readonly Lookup<Item>[] };
/** A small table is a list of entries in the order of their names. */
export type Lookup<Item> = readonly Entry<Item>[] | Branch<Item>;

const listEntriesMax = 16;
const bitsPerLevel = 4;
const partsPerBranch = 1 << bitsPerLevel;
/** Below this level a hash has no bits left, and lists grow instead of splitting. */
const levelsMax = 7;

const placeOf = (hash: number, level: number): number => (hash >>> (level * bitsPerLevel)) % partsPerBranch;
/** A list is searched without a hash. */
const hashIn = (table: Lookup<unknown>, name: string): number => ('parts' in table ? hashOfText(name) : 0);
const byName = (a: Entry<unknown>, b: Entry<unknown>): number => (a[0] < b[0] ? -1 : 1);

export const countLookupEntries = (table: Lookup<unknown> = []): number =>
  'parts' in table ? table.size : table.length;

export function listLookupEntries<Item>(table: Lookup<Item> = []): readonly Entry<Item>[] {
  return 'parts' in table ? table.parts.flatMap((part) => listLookupEntries(part)) : table;
}

export function lookUp<Item>(table: Lookup<Item> | undefined, name: string): Item | undefined {
  if (table === undefined) return undefined;
  const hash = hashIn(table, name);
  let part = table;
  for (let level = 0; 'parts' in part; level += 1) part = part.parts[placeOf(hash, level)]!;
  return part.find((entry) => entry[0] === name)?.[1];
}

/** The table with an item under a name; undefined removes the name. */
export function withItem<Item>(table: Lookup<Item> | undefined, name: string, item: Item | undefined): Lookup<Item> {
  const hash = hashIn(table ?? [], name);
  const change = (part: Lookup<Item>, level: number): Lookup<Item> => {
    if (!('parts' in part)) {
      const entries = part.filter((entry) => entry[0] !== name);
      if (item !== undefined) entries.push([name, item]);
      return tableOf(entries, level);
    }
    const place = placeOf(hash, level);
    const changed = change(part.parts[place]!, level + 1);
    const size = part.size + countLookupEntries(changed) - countLookupEntries(part.parts[place]);
    const branch = { size, parts: part.parts.with(place, changed) };
    return size > listEntriesMax ? branch : tableOf(listLookupEntries(branch), level);
  };
  return change(table ?? [], 0);
}

function tableOf<Item>(entries: readonly Entry<Item>[], level: number): Lookup<Item> {
  if (entries.length <= 1) return entries;
  if (entries.length <= listEntriesMax || level === levelsMax) return entries.toSorted(byName);
  const parts = Array.from({ length: partsPerBranch }, (): Entry<Item>[] => []);
  for (const entry of entries) parts[placeOf(hashOfText(entry[0]), level)]!.push(entry);
  return { size: entries.length, parts: parts.map((part) => tableOf(part, level + 1)) };
}
