/**
 * The role files of a run, copied into its folder, so that it can be replayed where the project is not.
 *
 * A copy keeps its text, and with it the run's id. The `package.json` beside the copies says where the originals stood,
 * and where Orrery's own modules were as seen from there. As long as the originals are unchanged they are what is
 * imported; the copies serve a run whose project has changed, moved or gone (stored-role-imports.ts).
 */
import { existsSync, readFileSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as Option from 'effect/Option';
import * as Schema from 'effect/Schema';
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { limits } from '../../kernel/limits.ts';
import { IgnoreRules } from '../../platform/ignored-files.ts';
import { shellWord } from '../../platform/user-shell.ts';

/** The folder of a run with copies of the scenario's own roles. */
export const rolesFolder = 'roles';

const manifestName = 'package.json';

const Manifest = Schema.Struct({
  /** The `type` in the project's package.json, by which Node knows what a .js or .ts file is. */
  type: Schema.optionalKey(Schema.Literals(['module', 'commonjs'])),
  orrery: Schema.Struct({
    format: Schema.Literal(1),
    /** The folder of the originals, as seen from that of the copies. */
    from: Schema.String,
    /** The folder of Orrery's modules, as seen from that of the originals. */
    source: Schema.String,
  }),
});

/** Copies in a run folder. */
export interface StoredRoles {
  readonly folder: string;
  /** Absolute, as the paths in the copies mean it: where the originals stood. */
  readonly from: string;
  /** Where the copies look for Orrery's modules when they import them by path. */
  readonly source: string;
}

export const sourceRoot = realpathSync(fileURLToPath(new URL('../..', import.meta.url)));

/** A relative path with forward slashes. */
export const toWebForm = (path: string): string => path.split(sep).join('/') || '.';

export const isInside = (folder: string, path: string): boolean =>
  path === folder || path.startsWith(join(folder, sep));

/** The copies that a path belongs to; undefined for any other file. */
export function storedRolesAt(path: string): StoredRoles | undefined {
  for (let folder = dirname(path); folder !== dirname(folder); folder = dirname(folder)) {
    if (basename(folder) !== rolesFolder || !existsSync(join(folder, manifestName))) continue;
    const text = readFileSync(join(folder, manifestName), 'utf8');
    const manifest = Option.getOrUndefined(Schema.decodeUnknownOption(Schema.fromJsonString(Manifest))(text));
    if (manifest === undefined) continue;
    const { from, source } = manifest.orrery;
    return { folder, from: resolve(folder, from), source: resolve(folder, source) };
  }
  return undefined;
}

/** Names of the copies, as seen from their folder. */
const namesIn = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
    .filter((name) => name !== manifestName)
    .sort();

/** Where the original of a role file stands, if it and all that was copied with it are as they were. */
export function unchangedOriginal(path: string, { folder, from }: StoredRoles): string | undefined {
  const isUnchanged = (name: string): boolean => {
    const original = join(from, name);
    return (
      statSync(original, { throwIfNoEntry: false })?.isFile() === true &&
      equalBytes(readFileSync(original), readFileSync(join(folder, name)))
    );
  };
  return namesIn(folder).every(isUnchanged) ? join(from, relative(folder, path)) : undefined;
}

/** Says which roles a scenario in a run folder means, where they are no longer those of the project. */
export function notesOnStoredRoles(roles: Readonly<Record<string, string>>, scenarioFile: string): string[] {
  const others = Object.entries(roles).flatMap(([name, written]) => {
    const path = resolve(dirname(scenarioFile), written);
    const stored = storedRolesAt(path);
    if (stored === undefined || unchangedOriginal(path, stored) !== undefined) return [];
    return [{ name, original: join(stored.from, relative(stored.folder, path)) }];
  });
  if (others.length === 0) return [];
  const names = others.map(({ name }) => name).join(', ');
  const said = `These roles are the copies that the run was made with, in ${relative('.', dirname(scenarioFile)) || '.'}: ${names}.`;
  if (!others.every(({ original }) => existsSync(original))) return [said];
  const words = others
    .map(({ name, original }) => `${name}: ${toWebForm(relative(dirname(scenarioFile), original))}`)
    .join(', ');
  return [said, `The project's files have changed since; to use them, pass ${shellWord(`--set=roles={ ${words} }`)}.`];
}

export interface CopiedFile {
  /** As seen from the run folder. */
  readonly name: string;
  readonly bytes: Uint8Array;
}

export interface RoleCopies {
  readonly files: readonly CopiedFile[];
  /** By role, the path as the run's scenario says it; empty where nothing was copied. */
  readonly paths: Readonly<Record<string, string>>;
  /** What a replay elsewhere would lack, a sentence each. */
  readonly notes: readonly string[];
  /** The files that the run has read although git ignores them, by absolute path. */
  readonly ignored?: readonly string[];
}

const nothing: RoleCopies = { files: [], paths: {}, notes: [] };

/** What the run folder at `place` gets of its roles' files, which are named by absolute paths. */
export function copiesOfRoles(
  roles: Readonly<Record<string, string>>,
  place: string,
  scenarioFile: string,
): RoleCopies {
  const files = Object.entries(roles).map(([name, path]) => [name, realpathSync(path)] as const);
  if (files.length === 0) return nothing;
  const target = join(place, rolesFolder);
  const stored = storedRolesAt(files[0]![1]);
  if (stored !== undefined && files.every(([, path]) => isInside(stored.folder, path))) {
    const copies = namesIn(stored.folder).map((name) => join(stored.folder, name));
    return copiesFrom(
      stored.folder,
      copies.map((path) => [path, readFileSync(path)]),
      files,
      {
        type: packageAt(stored.folder).type,
        from: relative(target, stored.from),
        source: relative(stored.folder, stored.source),
      },
    );
  }
  const { found, left, ignored } = filesBehind(
    files.map(([, path]) => path),
    projectOf(scenarioFile),
  );
  const list = [...left]
    .slice(0, 3)
    .map(([path, why]) => `${relative('.', path)} (${why})`)
    .join(', ');
  const said = `Not copied into the run folder, which a replay elsewhere will lack: ${list}${left.size > 3 ? ' and others' : ''}.`;
  const notes = left.size === 0 ? [] : [said];
  if (files.some(([, path]) => !found.has(path))) return { ...nothing, notes, ignored };
  const root = commonFolder([...found.keys()]);
  const manifest = { type: packageAt(root).type, from: relative(target, root), source: relative(root, sourceRoot) };
  return { ...copiesFrom(root, [...found], files, manifest), notes, ignored };
}

interface ManifestWords {
  readonly type: 'module' | 'commonjs' | undefined;
  readonly from: string;
  readonly source: string;
}

function copiesFrom(
  root: string,
  found: readonly (readonly [path: string, bytes: Uint8Array])[],
  roles: readonly (readonly [name: string, path: string])[],
  { type, from, source }: ManifestWords,
): RoleCopies {
  const nameOf = (path: string): string => `${rolesFolder}/${toWebForm(relative(root, path))}`;
  const manifest = {
    ...(type === undefined ? {} : { type }),
    orrery: { format: 1, from: toWebForm(from), source: toWebForm(source) },
  };
  const files = found.map(([path, bytes]) => ({ name: nameOf(path), bytes }));
  return {
    files: [
      ...files,
      { name: `${rolesFolder}/${manifestName}`, bytes: Buffer.from(`${JSON.stringify(manifest, null, 2)}\n`) },
    ],
    paths: Object.fromEntries(roles.map(([name, path]) => [name, `./${nameOf(path)}`])),
    notes: [],
  };
}

/** The nearest folder at or above a path that has one of some entries. */
function nearestWith(path: string, entry: string): string | undefined {
  for (let folder = path; ; folder = dirname(folder)) {
    if (existsSync(join(folder, entry))) return folder;
    if (folder === dirname(folder)) return undefined;
  }
}

/** The project of a scenario: nothing outside of it is copied. */
function projectOf(scenarioFile: string): string {
  const folder = realpathSync(dirname(scenarioFile));
  const here = realpathSync('.');
  return nearestWith(folder, '.git') ?? nearestWith(folder, manifestName) ?? (isInside(here, folder) ? here : folder);
}

/** What the package of a folder says of its modules. */
function packageAt(folder: string): { readonly type: ManifestWords['type'] } {
  const owner = nearestWith(folder, manifestName);
  if (owner === undefined) return { type: undefined };
  try {
    const { type } = JSON.parse(readFileSync(join(owner, manifestName), 'utf8')) as { type?: unknown };
    return { type: type === 'module' || type === 'commonjs' ? type : undefined };
  } catch {
    return { type: undefined }; // Node says what is wrong with it.
  }
}

/** The deepest folder that has all of these files. */
export function commonFolder(paths: readonly string[]): string {
  let folder = dirname(paths[0]!);
  while (!paths.every((path) => isInside(folder, path))) folder = dirname(folder);
  return folder;
}

/** File names that usually hold secrets. */
const secretPattern = new RegExp(
  [
    String.raw`^\.(?!sequelizerc$)|^id_|secret|credential|passw(?:or)?d|passphrase|private|api[-_]?key|service[-_]?account`,
    // A language model's tokenizer.json, added_tokens.json and special_tokens_map.json are its vocabulary.
    String.raw`^(?!added_tokens\.json$|special_tokens_map\.json$).*token(?!i[sz])`,
    String.raw`(?:^|[._-])env(?:[._-]|$)|\.(?:pem|key|p12|pfx|jks|kdbx)$`,
  ].join('|'),
  'iu',
);
/**
 * The names of modules that look secret. This pattern is narrower, because a module may well be about tokens or the
 * sharing of secrets.
 */
const secretModulePattern = /^\.|(?:^|[._-])(?:secrets?|credentials?|passwords?|api[-_]?keys?)\.[^.]+$/iu;
const modulePattern = /\.[cm]?[jt]s$/u;

/** Whether the name of a file suggests that it holds a secret. */
export const isSecret = (name: string): boolean =>
  (modulePattern.test(name) ? secretModulePattern : secretPattern).test(name);

/** Role files and all that they load by path, with what is left out and why. */
function filesBehind(
  roleFiles: readonly string[],
  project: string,
): { found: Map<string, Uint8Array>; left: Map<string, string>; ignored: string[] } {
  const rules = new IgnoreRules();
  const found = new Map<string, Uint8Array>();
  const left = new Map<string, string>();
  let bytesLeft: number = limits.storedRoleBytesMax;
  const refusalOf = (path: string): string | undefined => {
    if (!isInside(project, path)) return `outside of ${project}`;
    if (path.split(sep).includes('node_modules')) return 'a package';
    if (wasRead.get(path) === false) return 'git ignores it, and importing the roles did not read it';
    if (!roleFiles.includes(path) && isSecret(basename(path))) return 'its name suggests a secret';
    if (found.size >= limits.storedRoleFilesMax || statSync(path).size > bytesLeft) {
      return 'it exceeds the limit on copies';
    }
    return undefined;
  };
  const waiting = roleFiles.toReversed();
  for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
    if (found.has(path) || left.has(path)) continue;
    const refusal = refusalOf(path);
    if (refusal !== undefined) {
      left.set(path, refusal);
      continue;
    }
    const bytes = readFileSync(path);
    bytesLeft -= bytes.length;
    found.set(path, bytes);
    if (modulePattern.test(path)) waiting.push(...filesNamedBy(path, new TextDecoder().decode(bytes), 'loads'));
  }
  const ignored = [...found.keys(), ...left.keys()].filter(
    (path) => wasRead.get(path) !== false && rules.ignores(path),
  );
  return { found, left, ignored };
}

/** For the ignored files that roles name, whether this process has read them while it imported a role. */
const wasRead = new Map<string, boolean>();

/** Calls `importRole`, and notes which of the ignored files that the role's code names are really read. */
export async function noteIgnoredReads<Module>(roleFile: string, importRole: () => Promise<Module>): Promise<Module> {
  const own = realpathSync(roleFile);
  wasRead.set(own, true);
  const named = new Set([own]);
  for (const path of named) {
    const text = modulePattern.test(path) ? readFileSync(path, 'utf8') : '';
    for (const other of filesNamedBy(path, text, 'loads')) named.add(other);
  }
  const rules = new IgnoreRules();
  const ignored = [...named].filter((path) => path !== own && rules.ignores(path));
  if (ignored.length === 0 || storedRolesAt(own) !== undefined) return importRole();

  const reads = new Set<string>();
  const module = await (await import('../../platform/file-reads.ts')).collectFileReads(reads, importRole);
  for (const path of reads) wasRead.set(path, true);
  // Node reads nothing for a module that it has imported before.
  if (reads.has(own)) for (const path of ignored) wasRead.set(path, wasRead.get(path) ?? false);
  return module;
}

const pathBehind = (words: string): RegExp =>
  new RegExp(String.raw`\b(?:${words})\s*\(?\s*(?<quote>['"])(?<path>(?:\.{1,2}\/|\/|file:)[^'"\n]+)\k<quote>`, 'gu');

/** How a module names a file by its path, wherever in the text that stands: one too many does no harm. */
const namings = {
  imports: pathBehind('from|import'),
  loads: pathBehind(String.raw`from|import|require|new\s+URL`),
} as const;

/** Files that a module imports by path, or loads in any way, but for Orrery's own and for those that are not there. */
export function filesNamedBy(file: string, text: string, how: keyof typeof namings): string[] {
  return [...text.matchAll(namings[how])].flatMap(({ groups }) => {
    const path = groups!['path']!;
    try {
      const loaded = realpathSync(path.startsWith('file:') ? fileURLToPath(path) : resolve(dirname(file), path));
      return isInside(sourceRoot, loaded) || !statSync(loaded).isFile() ? [] : [loaded];
    } catch {
      return [];
    }
  });
}
