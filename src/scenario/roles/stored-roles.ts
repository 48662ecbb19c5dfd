/**
 * Copies the role files of a run into its folder, so that the run can be replayed without its project.
 *
 * A copy has the same text as its original, so the run keeps its id. The `package.json` beside the copies records the
 * folder of the originals, and the path from there to Orrery's modules. The originals, or the same files in the working
 * folder, are imported as long as they are unchanged. Otherwise the copies are used (stored-role-imports.ts).
 */
import { existsSync, readFileSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as Option from 'effect/Option';
import * as Schema from 'effect/Schema';
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { limits } from '../../kernel/limits.ts';
import { decodeText } from '../../kernel/text/text-encoding.ts';
import { IgnoreRules } from '../../platform/ignored-files.ts';
import { listOriginalPlaces } from '../../platform/original-places.ts';
import { shellWord } from '../../platform/user-shell.ts';

/** The subfolder of a run that holds the copies of the scenario's own roles. */
export const rolesFolder = 'roles';

const manifestName = 'package.json';

const Manifest = Schema.Struct({
  /** The `type` in the project's package.json, by which Node knows what a .js or .ts file is. */
  type: Schema.optionalKey(Schema.Literals(['module', 'commonjs'])),
  orrery: Schema.Struct({
    format: Schema.Literal(1),
    /** The folder of the originals, relative to the folder of the copies. */
    from: Schema.String,
    /** The folder of Orrery's modules, relative to the folder of the originals. */
    source: Schema.String,
  }),
});

/** The absolute paths that belong to a run's copies. `folder` holds the copies. */
export interface StoredRoles {
  readonly folder: string;
  /** The folder that holds the unchanged originals, or else the one that held them. */
  readonly from: string;
  /** The folder to which a copy's imports of Orrery's modules by path lead. It need not exist. */
  readonly source: string;
}

export const sourceRoot = realpathSync(fileURLToPath(new URL('../..', import.meta.url)));

/** A relative path with forward slashes. */
export const toWebForm = (path: string): string => path.split(sep).join('/') || '.';

export const isInside = (folder: string, path: string): boolean =>
  path === folder || path.startsWith(join(folder, sep));

/** The folder of copies that contains a path; undefined if the path is not a copy. */
export function storedRolesAt(path: string): StoredRoles | undefined {
  for (let folder = dirname(path); folder !== dirname(folder); folder = dirname(folder)) {
    if (basename(folder) !== rolesFolder || !existsSync(join(folder, manifestName))) continue;
    const text = readFileSync(join(folder, manifestName), 'utf8');
    const manifest = Option.getOrUndefined(Schema.decodeUnknownOption(Schema.fromJsonString(Manifest))(text));
    if (manifest === undefined) continue;
    const { from, source } = manifest.orrery;
    const originals = listOriginalPlaces(folder, from).find(
      (place) => !isInside(dirname(folder), place) && hasSameFiles(place, folder),
    );
    return { folder, from: originals ?? resolve(folder, from), source: resolve(folder, source) };
  }
  return undefined;
}

/** The paths of the copies, relative to their folder. */
const namesIn = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
    .filter((name) => name !== manifestName)
    .sort();

/** Whether every copy in `folder` has an equal original in `from`. */
function hasSameFiles(from: string, folder: string): boolean {
  const isUnchanged = (name: string): boolean => {
    const original = join(from, name);
    return (
      existsSync(original) &&
      statSync(original).isFile() &&
      equalBytes(readFileSync(original), readFileSync(join(folder, name)))
    );
  };
  return namesIn(folder).every(isUnchanged);
}

/** The path of a copy's original, provided that all originals still equal their copies. */
export function unchangedOriginal(path: string, { folder, from }: StoredRoles): string | undefined {
  return hasSameFiles(from, folder) ? join(from, relative(folder, path)) : undefined;
}

/**
 * Notes for the user that name the roles for which a run's scenario uses the copies, because the originals differ or
 * are gone.
 */
export function notesOnStoredRoles(roles: Readonly<Record<string, string>>, scenarioFile: string): string[] {
  const changedRoles = Object.entries(roles).flatMap(([name, written]) => {
    const path = resolve(dirname(scenarioFile), written);
    const stored = storedRolesAt(path);
    if (stored === undefined || unchangedOriginal(path, stored) !== undefined) return [];
    return [{ name, original: join(stored.from, relative(stored.folder, path)) }];
  });
  if (changedRoles.length === 0) return [];
  const names = changedRoles.map(({ name }) => name).join(', ');
  const note = `These roles are the copies that the run was made with, in ${relative('.', dirname(scenarioFile)) || '.'}: ${names}.`;
  if (!changedRoles.every(({ original }) => existsSync(original))) return [note];
  const overrides = changedRoles
    .map(({ name, original }) => `${name}: ${toWebForm(relative(dirname(scenarioFile), original))}`)
    .join(', ');
  return [
    note,
    `The project's files have changed since; to use them, pass ${shellWord(`--set=roles={ ${overrides} }`)}.`,
  ];
}

export interface CopiedFile {
  /** The path relative to the run folder. */
  readonly name: string;
  readonly bytes: Uint8Array;
}

export interface RoleCopies {
  readonly files: readonly CopiedFile[];
  /** By role, the path that the run's scenario gives for it. The record is empty if nothing was copied. */
  readonly paths: Readonly<Record<string, string>>;
  /** Sentences on the files that a replay elsewhere would lack. */
  readonly notes: readonly string[];
  /** The files that the run has read although git ignores them, by absolute path. */
  readonly ignored?: readonly string[];
}

const noCopies: RoleCopies = { files: [], paths: {}, notes: [] };

/** The copies to write into the run folder `runFolder`. `roles` has the absolute path of each role's file. */
export function copiesOfRoles(
  roles: Readonly<Record<string, string>>,
  runFolder: string,
  scenarioFile: string,
): RoleCopies {
  const files = Object.entries(roles).map(([name, path]) => [name, realpathSync(path)] as const);
  if (files.length === 0) return noCopies;
  const target = join(runFolder, rolesFolder);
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
  const { found, skipped, ignored } = collectFiles(
    files.map(([, path]) => path),
    projectOf(scenarioFile),
  );
  const list = [...skipped]
    .slice(0, 3)
    .map(([path, why]) => `${relative('.', path)} (${why})`)
    .join(', ');
  const note = `Not copied into the run folder, which a replay elsewhere will lack: ${list}${skipped.size > 3 ? ' and others' : ''}.`;
  const notes = skipped.size === 0 ? [] : [note];
  if (files.some(([, path]) => !found.has(path))) return { ...noCopies, notes, ignored };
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

/** The nearest folder at or above a path that contains `entry`. */
function nearestWith(path: string, entry: string): string | undefined {
  for (let folder = path; ; folder = dirname(folder)) {
    if (existsSync(join(folder, entry))) return folder;
    if (folder === dirname(folder)) return undefined;
  }
}

/** The root folder of a scenario's project. Nothing outside it is copied. */
function projectOf(scenarioFile: string): string {
  const folder = realpathSync(dirname(scenarioFile));
  const workingFolder = realpathSync('.');
  return (
    nearestWith(folder, '.git') ??
    nearestWith(folder, manifestName) ??
    (isInside(workingFolder, folder) ? workingFolder : folder)
  );
}

/** The `type` in the package.json that governs a folder. */
function packageAt(folder: string): { readonly type: ManifestWords['type'] } {
  const packageFolder = nearestWith(folder, manifestName);
  if (packageFolder === undefined) return { type: undefined };
  try {
    const { type } = JSON.parse(decodeText(readFileSync(join(packageFolder, manifestName))).text) as { type?: unknown };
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

/**
 * Reads the role files and all files that they load by path. `skipped` has the files that are left out, with the
 * reason.
 */
function collectFiles(
  roleFiles: readonly string[],
  project: string,
): { found: Map<string, Uint8Array>; skipped: Map<string, string>; ignored: string[] } {
  const rules = new IgnoreRules();
  const found = new Map<string, Uint8Array>();
  const skipped = new Map<string, string>();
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
    if (found.has(path) || skipped.has(path)) continue;
    const refusal = refusalOf(path);
    if (refusal !== undefined) {
      skipped.set(path, refusal);
      continue;
    }
    const bytes = readFileSync(path);
    bytesLeft -= bytes.length;
    found.set(path, bytes);
    if (modulePattern.test(path)) waiting.push(...filesNamedBy(path, new TextDecoder().decode(bytes), 'loads'));
  }
  const ignored = [...found.keys(), ...skipped.keys()].filter(
    (path) => wasRead.get(path) !== false && rules.ignores(path),
  );
  return { found, skipped, ignored };
}

/** For the ignored files that roles name, whether this process has read them while it imported a role. */
const wasRead = new Map<string, boolean>();

/** Calls `importRole`, and notes which of the ignored files that the role's code names are really read. */
export async function noteIgnoredReads<Module>(roleFile: string, importRole: () => Promise<Module>): Promise<Module> {
  const rolePath = realpathSync(roleFile);
  wasRead.set(rolePath, true);
  const namedFiles = new Set([rolePath]);
  for (const path of namedFiles) {
    const text = modulePattern.test(path) ? readFileSync(path, 'utf8') : '';
    for (const other of filesNamedBy(path, text, 'loads')) namedFiles.add(other);
  }
  const rules = new IgnoreRules();
  const ignored = [...namedFiles].filter((path) => path !== rolePath && rules.ignores(path));
  if (ignored.length === 0 || storedRolesAt(rolePath) !== undefined) return importRole();

  const reads = new Set<string>();
  const module = await (await import('../../platform/file-reads.ts')).collectFileReads(reads, importRole);
  for (const path of reads) wasRead.set(path, true);
  // Node reads no file for a module that it has imported before, so an import without reads proves nothing.
  if (reads.has(rolePath)) for (const path of ignored) wasRead.set(path, wasRead.get(path) ?? false);
  return module;
}

const patternOfPathAfter = (overrides: string): RegExp =>
  new RegExp(
    String.raw`\b(?:${overrides})\s*\(?\s*(?<quote>['"])(?<path>(?:\.{1,2}\/|\/|file:)[^'"\n]+)\k<quote>`,
    'gu',
  );

/**
 * Patterns by which a module names a file by its path. They also match in comments and texts, since a false match does
 * no harm.
 */
const pathPatterns = {
  imports: patternOfPathAfter('from|import'),
  loads: patternOfPathAfter(String.raw`from|import|require|new\s+URL`),
} as const;

/** The files that a module imports by path, or loads in any way, except for Orrery's own files and missing files. */
export function filesNamedBy(file: string, text: string, how: keyof typeof pathPatterns): string[] {
  return [...text.matchAll(pathPatterns[how])].flatMap(({ groups }) => {
    const path = groups!['path']!;
    try {
      const loaded = realpathSync(path.startsWith('file:') ? fileURLToPath(path) : resolve(dirname(file), path));
      return isInside(sourceRoot, loaded) || !statSync(loaded).isFile() ? [] : [loaded];
    } catch {
      return [];
    }
  });
}
