/** Compares src/former-paths.txt with the source and with the promised imports, and says which rows to write. */
import { existsSync, readFileSync } from 'node:fs';
import { parseSync } from 'vite';
import { forwardersFolder, type FormerPath } from '../../src/scenario/former-paths.ts';
import type { Lists } from './promises.ts';

/** A name that is both, such as a class, counts as a value. */
type Exports = Map<string, 'type' | 'value'>;

const fileOf = (module: string): URL => new URL(`../../src/${module}.ts`, import.meta.url);

/** What a module exports; nothing if it is missing. */
export function exportsOf(module: string | undefined): Exports {
  const names: Exports = new Map();
  if (module === undefined || !existsSync(fileOf(module))) return names;
  const { staticExports } = parseSync(`${module}.ts`, readFileSync(fileOf(module), 'utf8')).module;
  for (const { exportName, isType } of staticExports.flatMap(({ entries }) => entries)) {
    const name = exportName.name ?? exportName.kind.toLowerCase();
    if (names.get(name) !== 'value') names.set(name, isType ? 'type' : 'value');
  }
  return names;
}

/** What a former path exports, if its rows are right. */
export function formerExports({ module, aliases }: FormerPath): Exports {
  const names = exportsOf(module);
  for (const { formerName, isType } of aliases) names.set(formerName, isType ? 'type' : 'value');
  return names;
}

/** What to change in the table so that it keeps the promised imports, a sentence each. */
export function tableCorrections(table: ReadonlyMap<string, FormerPath>, promised: readonly Lists[]): string[] {
  const corrections = [...table].flatMap(([path, former]) => {
    const rowPath = former.forwarder.replace(forwardersFolder, 'orrery');
    const file = `src/${former.module ?? 'FILE'}.ts`;
    if (former.module !== undefined && !existsSync(fileOf(former.module))) {
      return `${file} is gone: write its new place into the row of ${rowPath}`;
    }
    const names = formerExports(former);
    const lost = promised.flatMap((lists) => lists[path] ?? []).filter((name) => !names.has(name));
    return [
      ...lost.map((name) => `${name} is gone: add the row "${rowPath}  ${file}  NEW_NAME as ${name}"`),
      ...aliasCorrections(former).map((correction) => `${correction} in the row of ${rowPath}`),
    ];
  });
  return [...new Set(corrections)];
}

function aliasCorrections({ aliases }: FormerPath): string[] {
  return [...Map.groupBy(aliases, ({ module }) => module)].flatMap(([module, ofModule]) => {
    const kinds = exportsOf(module);
    return ofModule.flatMap(({ formerName, name, isType }) => {
      const kind = kinds.get(name);
      if (kind === undefined) return `src/${module}.ts has no ${name}: write its file and "NEW_NAME as ${formerName}"`;
      if (isType === (kind === 'type')) return [];
      return `${name} is a ${kind}: ${isType ? 'remove' : 'write'} "type" before it`;
    });
  });
}
