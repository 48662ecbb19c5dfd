/**
 * The former places and names of what Orrery's modules export (src/former-paths.txt and src/former-names.txt). A
 * module's name is its path below the sources, without the extension.
 *
 * A former import path, such as `orrery/kernel/time`, has a fixed list of names. An import of a checkout's file by its
 * path gets all that the file exports today, and the former names too.
 */
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';

/** A name in an export list. */
export interface ExportedName {
  readonly name: string;
  readonly isType: boolean;
}

/** An exported name that was moved or renamed. */
export interface Alias extends ExportedName {
  readonly formerName: string;
  readonly module: string;
}

/** What a former import path exports. */
export interface FormerPath {
  /** The name of its generated module. */
  readonly forwarder: string;
  /** The module that has the names which were neither moved nor renamed. */
  module?: string;
  /** The names that were neither moved nor renamed. */
  readonly keptNames: ExportedName[];
  readonly aliases: Alias[];
}

/** The folder of the generated modules for import paths. Only the package has it on disk. */
export const forwardersFolder = 'former-paths';

/** The folder of the generated modules for imports of files. It is never on disk. */
export const fileForwardersFolder = 'former-files';

/** The files of the table, which lie at the top of the sources. */
export const tableFiles = { paths: 'former-paths.txt', names: 'former-names.txt' } as const;

const rowPattern = /^[^#\r\n].*/gmu;

let table: ReadonlyMap<string, FormerPath> | undefined;

/** The table, by former import path such as `orrery/protocols/simplex/rules`. Read on first use. */
export function formerPaths(): ReadonlyMap<string, FormerPath> {
  const read = (file: string): string => readFileSync(new URL(`../${file}`, import.meta.url), 'utf8');
  return (table ??= parseFormerPaths(read(tableFiles.paths), read(tableFiles.names)));
}

/** Parses the texts of the table's two files. Throws for a row of paths that is malformed or contradicts another. */
export function parseFormerPaths(pathsText: string, namesText = ''): Map<string, FormerPath> {
  const paths = new Map<string, FormerPath>();
  const synonyms: { row: string; path: string; other: string }[] = [];
  for (const [row] of pathsText.matchAll(rowPattern)) {
    const [, path, other, module, names] = /^(orrery\/\S+) +(?:(orrery\/\S+)|src\/(\S+)\.ts( .+)?)$/u.exec(row) ?? [];
    if (path === undefined) refuseRow(row, 'write it as the head of the file shows');
    if (module === undefined) {
      synonyms.push({ row, path, other: other! });
      continue;
    }
    const former = paths.get(path) ?? { forwarder: forwarderOf(path), keptNames: [], aliases: [] };
    paths.set(path, former);
    if (names !== undefined) addAliases(former, module, names, row);
    else if (former.module === undefined) former.module = module;
    else refuseRow(row, 'the path has a whole file already, so list the names');
  }
  for (const { row, path, other } of synonyms) {
    if (paths.has(path)) refuseRow(row, `give the path's other rows to ${other}`);
    paths.set(path, paths.get(other) ?? refuseRow(row, 'name a path that leads to a file'));
  }
  for (const [row] of namesText.matchAll(rowPattern)) {
    const [path, names] = row.split('  ') as [string, string];
    const former = paths.get(path);
    if (former?.module !== undefined) addKeptNames(former, names);
  }
  return paths;
}

function addKeptNames({ keptNames, aliases }: FormerPath, names: string): void {
  for (const item of names.split(', ')) {
    const name = item.replace(/^type /u, '');
    const hasAlias = aliases.some(({ formerName }) => formerName === name);
    if (!hasAlias) keptNames.push({ name, isType: name !== item });
  }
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

/** The extension of the modules that a generated module imports, and whether it lists types. */
export interface ForwarderForm {
  readonly extension: string;
  readonly hasTypes: boolean;
}

/** The text of the generated module of an import path: JavaScript, or with types its declarations. */
export function forwarderText(former: FormerPath, form: ForwarderForm): string {
  const names = former.keptNames.filter(({ isType }) => form.hasTypes || !isType);
  const list = names.map(({ name, isType }) => (isType ? `type ${name}` : name)).join(', ');
  const source = former.module === undefined ? '' : ` ${formatSource(former, former.module, form)}`;
  return `export { ${list} }${source};\n${formatAliases(former, form)}`;
}

/** The JavaScript of the generated module for an import of a file: all that the file exports, and its former names. */
export function fileForwarderText(former: FormerPath, extension: string): string {
  const form = { extension, hasTypes: false };
  const whole = former.module === undefined ? 'export {}' : `export * ${formatSource(former, former.module, form)}`;
  return `${whole};\n${formatAliases(former, form)}`;
}

function formatAliases(former: FormerPath, form: ForwarderForm): string {
  const aliases = former.aliases.filter(({ isType }) => form.hasTypes || !isType);
  const exports = aliases.map(({ formerName, module, name, isType }) => {
    const comment = `/** @deprecated Kept for earlier programs. Orrery's source has it as \`${name}\` in ${module}. */`;
    const item = `${isType ? 'type ' : ''}${name} as ${formerName}`;
    return `export {\n  ${comment}\n  ${item},\n} ${formatSource(former, module, form)};\n`;
  });
  return exports.join('');
}

/** Both folders of generated modules lie at the top of the sources, so the same relative path serves both. */
function formatSource({ forwarder }: FormerPath, module: string, { extension }: ForwarderForm): string {
  return `from '${posix.relative(posix.dirname(forwarder), module)}${extension}'`;
}

/** The module that an import of a former file loads. A file without aliases of values needs no generated one. */
export function moduleBehind({ forwarder, module, aliases }: FormerPath): string {
  if (module !== undefined && aliases.every(({ isType }) => isType)) return module;
  return forwarder.replace(forwardersFolder, fileForwardersFolder);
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
