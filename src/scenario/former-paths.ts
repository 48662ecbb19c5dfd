/**
 * The former places and names of what Orrery's modules export (src/former-paths.txt). A module's name is its path below
 * the sources, without the extension.
 */
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';

/** An exported name that was moved or renamed. */
export interface Alias {
  readonly formerName: string;
  readonly module: string;
  readonly name: string;
  readonly isType: boolean;
}

/** What a former import path exports. */
export interface FormerPath {
  /** The name of its generated module. */
  readonly forwarder: string;
  /** The module whose names it has, except those that an alias hides. */
  module?: string;
  readonly aliases: Alias[];
}

/** The folder of the generated modules. Only the package has it on disk. */
export const forwardersFolder = 'former-paths';

let table: ReadonlyMap<string, FormerPath> | undefined;

/** The table, by former import path such as `orrery/protocols/simplex/rules`. Read on first use. */
export function formerPaths(): ReadonlyMap<string, FormerPath> {
  return (table ??= parseFormerPaths(readFileSync(new URL('../former-paths.txt', import.meta.url), 'utf8')));
}

/** Parses the table's text. Throws for a row that is malformed or contradicts another. */
export function parseFormerPaths(text: string): Map<string, FormerPath> {
  const paths = new Map<string, FormerPath>();
  const synonyms: { row: string; path: string; other: string }[] = [];
  for (const [row] of text.matchAll(/^[^#\r\n].*/gmu)) {
    const [, path, other, module, names] = /^(orrery\/\S+) +(?:(orrery\/\S+)|src\/(\S+)\.ts( .+)?)$/u.exec(row) ?? [];
    if (path === undefined) refuseRow(row, 'write it as the head of the file shows');
    if (module === undefined) {
      synonyms.push({ row, path, other: other! });
      continue;
    }
    const former = paths.get(path) ?? { forwarder: forwarderOf(path), aliases: [] };
    paths.set(path, former);
    if (names !== undefined) addAliases(former, module, names, row);
    else if (former.module === undefined) former.module = module;
    else refuseRow(row, 'the path has a whole file already, so list the names');
  }
  for (const { row, path, other } of synonyms) {
    if (paths.has(path)) refuseRow(row, `give the path's other rows to ${other}`);
    paths.set(path, paths.get(other) ?? refuseRow(row, 'name a path that leads to a file'));
  }
  return paths;
}

function addAliases({ aliases }: FormerPath, module: string, names: string, row: string): void {
  for (const item of names.split(',')) {
    const [, type, name, renamed] = /^(type )?(\w+)(?: as (\w+))?$/u.exec(item.trim()) ?? [];
    if (name === undefined) refuseRow(row, 'write the names as in an export list');
    const formerName = renamed ?? name;
    if (aliases.some((alias) => alias.formerName === formerName)) refuseRow(row, `list ${formerName} only once`);
    aliases.push({ formerName, module, name, isType: type !== undefined });
  }
}

function refuseRow(row: string, advice: string): never {
  throw new Error(`src/former-paths.txt has the wrong row "${row.replaceAll(/ +/gu, ' ')}": ${advice}`);
}

/** The name of the generated module of a former import path. */
export const forwarderOf = (path: string): string => path.replace('orrery', forwardersFolder);

/** The text of a generated module: JavaScript that imports a checkout's sources or the package, or its declarations. */
export function forwarderText(former: FormerPath, kind: 'checkout' | 'package' | 'declarations'): string {
  const from = (module: string): string =>
    `from '${posix.relative(posix.dirname(former.forwarder), module)}.${kind === 'checkout' ? 'ts' : 'js'}';\n`;
  let text = former.module === undefined ? 'export {};\n' : `export * ${from(former.module)}`;
  for (const { formerName, module, name, isType } of former.aliases) {
    if (isType && kind !== 'declarations') continue;
    const comment = `/** @deprecated Kept for earlier programs. Orrery's source has it as \`${name}\` in ${module}. */`;
    text += `export {\n  ${comment}\n  ${isType ? 'type ' : ''}${name} as ${formerName},\n} ${from(module)}`;
  }
  return text;
}

/** The module that a former import path loads. A path without aliases of values needs no generated one. */
export function moduleBehind({ forwarder, module, aliases }: FormerPath): string {
  return module !== undefined && aliases.every(({ isType }) => isType) ? module : forwarder;
}

/** Private folders and modules that have moved. The package never exported them, but a checkout has them by path. */
const privateMoves: ReadonlyMap<string, string> = new Map([
  // The files of the framework have left this folder and `protocols`. A system's module is still found at its old place.
  ['actors', 'authoring/actors'],
  ['actors/learning/aggregator/reseating', 'actors/learning/aggregator/committee-members'],
  ['actors/learning/aggregator/site-errands', 'actors/learning/aggregator/site-requests'],
  ['actors/learning/aggregator/waiting', 'actors/learning/aggregator/describe-wait'],
  ['capture', 'apps/tunnels/capture'],
  ['cli/capture', 'apps/tunnels/cli/capture'],
  ['cli/chain', 'apps/chain/cli'],
  ['cli/command-refused', 'terminal/command-refused'],
  ['cli/engine', 'terminal/engine'],
  ['cli/examples', 'terminal/examples'],
  ['cli/exit-codes', 'terminal/exit-codes'],
  ['cli/http-limits-option', 'terminal/http-limits-option'],
  ['cli/infer', 'apps/inference/cli/infer'],
  ['cli/interruption', 'terminal/interruption'],
  ['cli/launch', 'apps/launch'],
  ['cli/market', 'apps/market/cli/market'],
  ['cli/peer', 'apps/peers/cli'],
  ['cli/privacy', 'apps/learning/cli/privacy'],
  ['cli/receipts', 'apps/inference/cli/receipts'],
  ['cli/scenario-names', 'terminal/scenario-names'],
  ['cli/serve', 'apps/inference/cli/serve'],
  ['cli/surroundings', 'terminal/surroundings'],
  ['cli/terminal', 'terminal/terminal'],
  ['cli/tunnel', 'apps/tunnels/cli/tunnel'],
  ['cli/verbs/data', 'apps/learning/cli/data/data'],
  ['cli/verbs/data-show', 'apps/learning/cli/data/data-show'],
  ['cli/verbs/data-words', 'apps/learning/cli/data/data-words'],
  ['cli/verbs/dataset-named', 'apps/learning/cli/data/dataset-named'],
  ['cli/verbs/deployment-folder', 'terminal/deployment-folder'],
  ['cli/verbs/deployment-record', 'terminal/deployment-record'],
  ['cli/verbs/init-service', 'cli/verbs/init/service'],
  ['cli/vm', 'apps/market/cli/vm'],
  ['client', 'live/client'],
  ['client/node-client', 'apps/launch/node-client'],
  ['compute/webgpu', 'apps/learning/webgpu'],
  ['inference', 'apps/inference'],
  ['live/client/node-client', 'apps/launch/node-client'],
  ['node', 'live/node'],
  ['peer', 'apps/peers'],
  ['platform/programs', 'platform/subprocesses'],
  ['platform/webgpu', 'apps/learning/webgpu/node-gpu'],
  ['protocols', 'authoring/protocols'],
  // The import path of this name leads to an adapter instead.
  ['protocols/round-commit/messages', 'protocols/learning/round-commit/messages'],
  ['release', 'platform/release'],
  ['scenario/data/data-catalogue', 'apps/learning/data/data-catalogue'],
  ['scenario/data/fetch', 'platform/download'],
  ['scenario/data/fetch/fetch-data', 'apps/learning/data/fetch-data'],
  ['scenario/data/folder-reading', 'apps/learning/data/folder-reading'],
  ['scenario/data/image-decoding', 'apps/learning/data/image-decoding'],
  ['scenario/data/image-orientation', 'apps/learning/data/image-orientation'],
  ['scenario/language-models', 'apps/inference/language-models'],
  ['server', 'explorer'],
  ['server/explorer', 'explorer'],
  ['service', 'live/service'],
  ['tunnel', 'apps/tunnels'],
]);

/** Folders whose modules once stood directly in them, and are now in subfolders under the same file names. */
export const dividedFolders: readonly string[] = [
  'authoring/protocols',
  'cli/verbs',
  'kernel',
  'live/service',
  'protocols/market',
  'scenario',
  'simulator',
];

/** Today's name of a module that has moved, by itself or with a folder. */
export function movedModule(formerName: string): string | undefined {
  const former = formerPaths().get(`orrery/${formerName}`);
  const listed = privateMoves.get(formerName) ?? (former && moduleBehind(former));
  if (listed !== undefined) return listed;
  for (let end = formerName.lastIndexOf('/'); end > 0; end = formerName.lastIndexOf('/', end - 1)) {
    const moved = privateMoves.get(formerName.slice(0, end));
    if (moved !== undefined) return moved + formerName.slice(end);
  }
  return undefined;
}
