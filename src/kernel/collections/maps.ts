/** Helpers for maps. */

/** The entry of a key, which `create` makes and the map keeps if there is none yet. */
export function ensureEntry<Key, Entry>(map: Map<Key, Entry>, key: Key, create: () => NoInfer<Entry>): Entry {
  if (!map.has(key)) map.set(key, create());
  return map.get(key)!;
}
