/** Finds the keys that several sections of a scenario have in common, so that the reference describes each once. */
import type { SchemaKey } from './schema-keys.ts';

/** For each key that another section describes, the name of that section. */
export type SharedKeys = ReadonlyMap<SchemaKey, string>;

/** The section that readers know best. It describes all of its keys itself. */
const firstSection = 'training';

/** Two sections with fewer keys in common are unrelated, and a link would save the reader nothing. */
const commonKeysMin = 8;

/** A key's path inside its section, such as `privacy.epsilon`. */
export const nameInSection = ({ path }: SchemaKey): string => path.slice(1).join('.');

/** Equal for keys that differ only in their section. */
const signatureOf = (key: SchemaKey): string => JSON.stringify({ ...key, path: nameInSection(key) });

/** A key counts as shared only if its name, values, default and meaning are all the same. */
export function findSharedKeys(keys: readonly SchemaKey[]): SharedKeys {
  const sections = Map.groupBy(
    keys.filter(({ path }) => path.length > 1),
    ({ path }) => path[0]!,
  );
  const describedIn = new Map<string, string>();
  const shared = new Map<SchemaKey, string>();
  for (const section of new Set([firstSection, ...sections.keys()])) {
    for (const [home, group] of Map.groupBy(sections.get(section) ?? [], (key) => describedIn.get(signatureOf(key)))) {
      if (home === undefined) for (const key of group) describedIn.set(signatureOf(key), section);
      else if (group.length >= commonKeysMin) for (const key of group) shared.set(key, home);
    }
  }
  return shared;
}
