/**
 * Lists the code of a scenario without running any: its files, all that they import but Orrery, and one digest of them.
 *
 * Imports are found by their text. One that this misses, such as an import of a computed name, is not in the list, and
 * approved-code.ts then refuses to load it.
 */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { compareText } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { decodeText } from '../../kernel/text/text-encoding.ts';
import { isModulePath } from '../../kernel/user-code/modules.ts';
import { parseJson } from '../../kernel/values/plain-values.ts';
import { FolderRefused, orRefuse } from '../../platform/refused.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { nodeAt, type SourceNode } from '../text/source.ts';
import { listCommandFiles, type ListedCommand } from './command-files.ts';
import { commonFolder, isInside, sourceRoot, storedRolesAt, toWebForm } from './stored-roles.ts';

/** One file of the code. */
export interface ListedFile {
  /** Its real path. */
  readonly path: string;
  /** The name under which it counts for the digest. It is the same wherever the project lies. */
  readonly name: string;
  readonly sha256: string;
  /** `NAME@VERSION`, if it belongs to a package. */
  readonly package?: string;
}

/** The code of a scenario. */
export interface CodeListing {
  /** In the order of their names. */
  readonly files: readonly ListedFile[];
  /** The modules of Node, such as `node:fs`, that the scenario's own files import. */
  readonly nodeModules: readonly string[];
  /** The names of the packages that those files import, without Orrery. */
  readonly importedPackages: readonly string[];
  /** The folders of the imported packages that are Orrery's own dependencies, and so are not listed. */
  readonly foldersOfOrrery: readonly string[];
  /** The SHA-256 of the lines `SHA256  NAME` of all files, and then of a line `SHA256  -` for the text of each command. */
  readonly digest: string;
}

const hashFile = (path: string): string => toHex(sha256Node(orRefuse('read', path, () => readFileSync(path))));

/** All texts among the values of a node. */
export function listTexts(node: SourceNode): string[] {
  if (node.kind === 'scalar') return typeof node.value === 'string' ? [node.value] : [];
  const parts = node.kind === 'list' ? node.items : Array.from(node.entries.values(), (entry) => entry.node);
  return parts.flatMap(listTexts);
}

/** The real path of a file; undefined if there is none. */
export function findRealFile(path: string): string | undefined {
  return existsSync(path) && statSync(path).isFile() ? realpathSync(path) : undefined;
}

/** The role files and the modules that a scenario names. Throws `FolderRefused` for code that has no such files. */
export function listEntryFiles(root: SourceNode, scenarioFile: string): string[] {
  const roles = nodeAt(root, ['roles']);
  const entries = roles?.kind === 'map' ? roles.entries : new Map<string, never>();
  const roleEntries = Array.from(entries, ([name, { node }]) => {
    if (node.kind !== 'scalar') {
      throw new FolderRefused(`the role ${name} is a program, and only role files can be approved`, scenarioFile);
    }
    const path = resolve(dirname(scenarioFile), String(node.value));
    if (storedRolesAt(path) !== undefined) {
      throw new FolderRefused(`${path} is a copy in a run's folder: name the file of the project`, path);
    }
    return orRefuse('read', path, () => realpathSync(path));
  });
  // Any text of the scenario that is the path of an existing module counts. If that path is also a key of `roles`, the
  // file which that key names is loaded in its place, and is in the list already.
  const modules = listTexts(root).filter((text) => isModulePath(text) && !entries.has(text));
  const moduleFiles = modules.flatMap((text) => findRealFile(resolve(dirname(scenarioFile), text)) ?? []);
  return [...new Set([...roleEntries, ...moduleFiles])];
}

const importPattern = /\b(?:from|import|require)\s*\(?\s*(['"`])([^'"`\n]+)\1/gu;

const isPath = (specifier: string): boolean => /^(?:\.{0,2}\/|file:)/u.test(specifier);

/** `require` also finds a file without its ending, and the index of a folder. */
function findImportedFile(importer: string, specifier: string): string | undefined {
  try {
    const path = specifier.startsWith('file:') ? fileURLToPath(specifier) : specifier;
    return findRealFile(createRequire(importer).resolve(path));
  } catch {
    return undefined;
  }
}

/** The real folder of the package with this name, as Node finds it from a folder. */
export function findPackage(from: string, name: string): string | undefined {
  for (let folder = from; ; folder = dirname(folder)) {
    const candidate = join(folder, 'node_modules', name);
    if (existsSync(join(candidate, 'package.json'))) return realpathSync(candidate);
    if (folder === dirname(folder)) return undefined;
  }
}

type Manifest = { readonly name?: string; readonly version?: string; readonly imports?: object } & {
  readonly [Kind in 'dependencies' | 'optionalDependencies' | 'peerDependencies']?: object;
};

function readManifest(folder: string): Manifest {
  const path = join(folder, 'package.json');
  return Object(parseJson(decodeText(orRefuse('read', path, () => readFileSync(path))).text)) as Manifest;
}

const listTargets = (target: unknown): string[] =>
  typeof target === 'string' ? [target] : Object.values(target ?? {}).flatMap(listTargets);

/** What a name such as `#rate` stands for in the nearest package.json, under any condition, and that file's path. */
function findSubpathImports(importer: string, specifier: string): { manifest: string; targets: string[] } {
  let folder = dirname(importer);
  while (!existsSync(join(folder, 'package.json')) && folder !== dirname(folder)) folder = dirname(folder);
  const manifest = join(folder, 'package.json');
  const { imports = {} } = existsSync(manifest) ? readManifest(folder) : {};
  const targets = Object.entries(imports).flatMap(([pattern, target]) => {
    const [start = '', end] = pattern.split('*');
    if (end === undefined) return pattern === specifier ? listTargets(target) : [];
    if (!specifier.startsWith(start) || !specifier.endsWith(end)) return [];
    const part = specifier.slice(start.length, specifier.length - end.length);
    return listTargets(target).map((path) => path.replaceAll('*', () => part));
  });
  return { manifest, targets: targets.filter((target) => !target.startsWith('#')) };
}

/** Collects the files behind some entry files. */
class CodeCollector {
  readonly ownFiles = new Set<string>();
  readonly packageFolders = new Set<string>();
  readonly nodeModules = new Set<string>();
  readonly importedPackages = new Set<string>();
  readonly foldersOfOrrery = new Set<string>();
  readonly #dependenciesOfOrrery = readManifest(dirname(sourceRoot)).dependencies ?? {};

  addFile(path: string): void {
    if (this.ownFiles.has(path)) return;
    this.ownFiles.add(path);
    if (path.endsWith('.json')) return;
    const text = orRefuse('read', path, () => readFileSync(path, 'utf8'));
    for (const [, , specifier] of text.matchAll(importPattern)) this.#addImport(path, specifier!);
  }

  #addImport(importer: string, specifier: string): void {
    if (isBuiltin(specifier)) return void this.nodeModules.add(specifier.replace(/^(?:node:)?/u, 'node:'));
    if (specifier.startsWith('#')) {
      const { manifest, targets } = findSubpathImports(importer, specifier);
      for (const target of targets) this.#addImport(manifest, target);
      return;
    }
    const name = /^(?:@[^/]+\/)?[^/]*/u.exec(specifier)![0];
    // A project may also import its own files by its own name, which no folder of packages has.
    const isPackage = !isPath(specifier) && (name === 'orrery' || findPackage(dirname(importer), name) !== undefined);
    if (isPackage && name !== 'orrery') this.importedPackages.add(name);
    if (isPackage) return this.#addPackage(dirname(importer), name);
    const file = findImportedFile(importer, specifier);
    if (file !== undefined && !isInside(sourceRoot, file)) this.addFile(file);
  }

  #addPackage(from: string, name: string): void {
    const folder = name === 'orrery' ? undefined : findPackage(from, name);
    if (folder === undefined || this.packageFolders.has(folder)) return;
    const isOfOrrery = Object.hasOwn(this.#dependenciesOfOrrery, name) && folder === findPackage(sourceRoot, name);
    if (isOfOrrery) return void this.foldersOfOrrery.add(folder);

    this.packageFolders.add(folder);
    const { dependencies, optionalDependencies, peerDependencies } = readManifest(folder);
    for (const needed of Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies })) {
      this.#addPackage(folder, needed);
    }
  }
}

/** The packages within a package are listed by themselves, if it depends on them. */
function listPathsIn(folder: string): string[] {
  return orRefuse('read', folder, () => readdirSync(folder, { withFileTypes: true })).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : listPathsIn(path);
    return entry.isFile() ? [path] : [];
  });
}

function listPackageFiles(folder: string): Omit<ListedFile, 'sha256'>[] {
  const { name, version } = readManifest(folder);
  const title = `${name}@${version}`;
  return listPathsIn(folder).map((path) => ({
    path,
    name: `node_modules/${title}/${toWebForm(relative(folder, path))}`,
    package: title,
  }));
}

/** Lists `entryFiles`, which are real paths, and the files of `commands`, with all that they import. Throws `FolderRefused`. */
export function listCode(entryFiles: readonly string[], commands: readonly ListedCommand[]): CodeListing {
  const commandFiles = commands.flatMap(listCommandFiles);
  const collector = new CodeCollector();
  for (const path of [...entryFiles, ...commandFiles.filter(isModulePath)]) collector.addFile(path);
  const ownPaths = [...new Set([...collector.ownFiles, ...commandFiles])];
  const root = ownPaths.length === 0 ? '' : commonFolder(ownPaths);
  const found = [
    ...ownPaths.map((path) => ({ path, name: toWebForm(relative(root, path)) })),
    ...[...collector.packageFolders].flatMap(listPackageFiles),
  ];
  if (found.length > limits.approvedFilesMax) {
    const sizes = `the code has ${found.length} files with its packages, and a digest covers ${limits.approvedFilesMax}`;
    throw new FolderRefused(`${sizes}: import fewer packages`, root);
  }

  const files = found
    .map((file) => ({ ...file, sha256: hashFile(file.path) }))
    .sort((a, b) => compareText(a.name, b.name) || compareText(a.sha256, b.sha256));
  const lines = [
    ...files.map(({ sha256, name }) => `${sha256}  ${name}\n`),
    ...commands.map(({ command }) => `${toHex(sha256Node(Buffer.from(command)))}  -\n`),
  ];
  return {
    files,
    nodeModules: [...collector.nodeModules].sort(),
    importedPackages: [...collector.importedPackages].sort(),
    foldersOfOrrery: [...collector.foldersOfOrrery],
    digest: toHex(sha256Node(Buffer.from(lines.join('')))),
  };
}
