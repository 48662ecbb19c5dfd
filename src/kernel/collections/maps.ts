/** Helpers for maps, and for plain objects that serve as maps. */

/** The entry of a key, which `create` makes and the map keeps if there is none yet. */
export function ensureEntry<Key, Entry>(map: Map<Key, Entry>, key: Key, create: () => NoInfer<Entry>): Entry {
  if (!map.has(key)) map.set(key, create());
  return map.get(key)!;
}

/** A copy of a table without one of its keys. */
export function omitKey<Item>(table: Readonly<Record<string, Item>>, key: string): Record<string, Item> {
  const { [key]: _, ...others } = table;
  return others;
}

/** A copy of a table without these keys. */
export const omitKeys = <Item>(table: Readonly<Record<string, Item>>, keys: readonly string[]): Record<string, Item> =>
  Object.fromEntries(Object.entries(table).filter(([key]) => !keys.includes(key)));

/** A copy of a table with only these keys, in the table's order. */
export const pickKeys = <Item>(table: Readonly<Record<string, Item>>, keys: readonly string[]): Record<string, Item> =>
  Object.fromEntries(Object.entries(table).filter(([key]) => keys.includes(key)));
