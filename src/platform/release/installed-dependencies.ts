/** Finds the packages that an installed package loads, by Node's own search through node_modules folders. */
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as Option from 'effect/Option';
import * as Schema from 'effect/Schema';
import { FolderRefused } from '../refused.ts';
import { readSmallFile } from './folder-files.ts';

const Ranges = Schema.optionalKey(Schema.Record(Schema.String, Schema.String));
const NeedsSchema = Schema.Struct({
  dependencies: Ranges,
  optionalDependencies: Ranges,
  peerDependencies: Ranges,
  peerDependenciesMeta: Schema.optionalKey(
    Schema.Record(Schema.String, Schema.Struct({ optional: Schema.optionalKey(Schema.Boolean) })),
  ),
});
export type Needs = typeof NeedsSchema.Type;
const decodePackage = Schema.decodeUnknownOption(
  Schema.fromJsonString(Schema.Struct({ name: Schema.String, version: Schema.String, ...NeedsSchema.fields })),
);

/** The names that npm installs for a package, each with whether it may be absent. npm installs no optional peer. */
export function neededBy(needs: Needs): Map<string, { readonly isOptional: boolean }> {
  const peers = Object.keys(needs.peerDependencies ?? {}).filter(
    (name) => needs.peerDependenciesMeta?.[name]?.optional !== true,
  );
  const optional = Object.keys(needs.optionalDependencies ?? {});
  const names = [...Object.keys(needs.dependencies ?? {}), ...peers, ...optional];
  return new Map(names.map((name) => [name, { isOptional: optional.includes(name) }]));
}

function folderOf(name: string, from: string): string | undefined {
  const folder = join(from, 'node_modules', name);
  if (existsSync(join(folder, 'package.json'))) return realpathSync(folder);
  return dirname(from) === from ? undefined : folderOf(name, dirname(from));
}

/**
 * Direct and transitive dependencies as `name@version`, and as `name (absent)` where a required one is not installed.
 */
export function installedDependencies(root: string): string[] {
  const found = new Set<string>();
  const start = realpathSync(root);
  const folders = new Set([start]);
  for (const folder of folders) {
    const file = join(folder, 'package.json');
    const described = decodePackage(readSmallFile(file).toString());
    if (Option.isNone(described)) {
      throw new FolderRefused(`${file} does not describe a package: install it again.`, file);
    }
    if (folder !== start) found.add(`${described.value.name}@${described.value.version}`);
    for (const [name, { isOptional }] of neededBy(described.value)) {
      const next = folderOf(name, folder);
      if (next !== undefined) folders.add(next);
      else if (!isOptional) found.add(`${name} (absent)`);
    }
  }
  return [...found].sort();
}
