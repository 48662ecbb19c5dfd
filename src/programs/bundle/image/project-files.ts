/** Finds the modules, manifests and installed packages of a project on the real disk. */
import { existsSync, readFileSync, readdirSync, statSync, type Dirent } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { programLimits } from '../../limits.ts';

/** Why a program cannot be prepared. The message is the end of a sentence about it. */
export class ProgramRefused extends Error {}

type Table = Readonly<Record<string, string>>;

/** What is read of a package.json. */
export interface Manifest {
  readonly name?: string;
  readonly version?: string;
  readonly type?: string;
  readonly main?: string;
  readonly bin?: string | Table;
  readonly scripts?: Table;
  readonly config?: unknown;
  readonly dependencies?: Table;
  readonly devDependencies?: Table;
  readonly peerDependencies?: Table;
  readonly optionalDependencies?: Table;
}

/** Whether a path leads to a file. */
export const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();

/** Whether the name of a file is that of JavaScript or TypeScript with code. */
export const isModuleName = (name: string): boolean => /(?<!\.d)\.(?:[cm]?[jt]s|[jt]sx)$/u.test(name);

/** Whether a module must be compiled before Node can run it. */
export const needsCompiler = (name: string): boolean => /\.(?:[cm]?ts|[jt]sx)$/u.test(name);

/** The fields of a JSON file, and none if it is missing. */
export function readJson<Fields>(path: string): Partial<Fields> {
  if (!isFile(path)) return {};
  try {
    return (JSON.parse(readFileSync(path, 'utf8').trim()) as Fields | null) ?? {};
  } catch {
    throw new ProgramRefused(`cannot be bundled: ${path} is not valid JSON`);
  }
}

/** The package.json in a folder. */
export const readManifest = (folder: string): Manifest => readJson<Manifest>(join(folder, 'package.json'));

/** The path of `name` in a folder, or in the nearest folder above it that has it. */
export function findAbove(folder: string, name: string): string | undefined {
  if (existsSync(join(folder, name))) return join(folder, name);
  return folder === dirname(folder) ? undefined : findAbove(dirname(folder), name);
}

/** The folder in which Node finds a package from `folder`. It may be a link. */
export const findPackage = (folder: string, name: string): string | undefined =>
  findAbove(folder, join('node_modules', name));

/** The file of a command that a package declares. */
export function findCommandIn(folder: string, command: string): string | undefined {
  const { bin = {} } = readManifest(folder);
  const file = (typeof bin === 'string' ? { [basename(folder)]: bin } : bin)[command];
  return typeof file === 'string' ? join(folder, file) : undefined;
}

/** The entries of a folder except hidden ones, in the order of their names. A folder that cannot be read has none. */
export function listFolder(folder: string): Dirent[] {
  try {
    const entries = readdirSync(folder, { withFileTypes: true }).filter(({ name }) => !name.startsWith('.'));
    return entries.sort((a, b) => (a.name < b.name ? -1 : 1));
  } catch {
    return [];
  }
}

/** The names of the packages in a node_modules folder. */
export function listPackages(folder: string): string[] {
  return listFolder(folder).flatMap(({ name }) =>
    name.startsWith('@') ? listFolder(join(folder, name)).map((inner) => `${name}/${inner.name}`) : name,
  );
}

/** Folders at the top of a project that its program does not load. */
const unloadedFolders = new Set(['runs', 'coverage', 'test', 'tests']);
/** A folder with one of these is a run, or another project. */
const foreignMarks = new Set(['scenario.resolved.yaml', 'verdict.json', 'node_modules', 'pyvenv.cfg']);
/** The settings of PM2, which no program loads, and which often hold the variables of production. */
const deploymentPattern = /^(?:ecosystem|pm2)\.(?:\w+\.)?config\./u;

/** The modules of a project outside of its packages; undefined if there are too many. */
export function listOwnModules(root: string): string[] | undefined {
  const modules: string[] = [];
  const folders = [root];
  for (const folder of folders) {
    const entries = listFolder(folder);
    if (folder !== root && entries.some(({ name }) => foreignMarks.has(name))) continue;

    for (const entry of entries) {
      const path = join(folder, entry.name);
      if (entry.name === 'node_modules' || (folder === root && unloadedFolders.has(entry.name))) continue;
      if (entry.isDirectory()) folders.push(path);
      else if (isModuleName(entry.name) && !deploymentPattern.test(entry.name) && isFile(path)) modules.push(path);
    }
    if (modules.length > programLimits.ownModulesMax || folders.length > programLimits.ownFoldersMax) return undefined;
  }
  return modules;
}
