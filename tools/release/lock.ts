/** What users install with Orrery, read from package-lock.json, which lists the packages of all platforms. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { neededBy, type Needs } from '../../src/platform/release/installed-dependencies.ts';

export interface Locked extends Needs {
  /** Only where the folder has another name. */
  readonly name?: string;
  readonly version: string;
  readonly integrity?: string;
  readonly license?: string;
  readonly link?: boolean;
  readonly optional?: boolean;
  readonly hasInstallScript?: boolean;
  readonly os?: string | readonly string[];
  readonly cpu?: string | readonly string[];
  readonly libc?: readonly string[];
}

/** Packages by their folders, such as `node_modules/a/node_modules/b`. Orrery's own is ''. */
export type Lock = Readonly<Record<string, Locked>>;

export const readLock = (root: string): Lock =>
  (JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as { readonly packages: Lock }).packages;

export const nameAt = (lock: Lock, folder: string): string =>
  lock[folder]!.name ?? folder.split('node_modules/').at(-1)!;
export const idAt = (lock: Lock, folder: string): string => `${nameAt(lock, folder)}@${lock[folder]!.version}`;

/** The folder of the package that `from` gets under this name. Searches upwards, as Node does. */
export function folderOf(lock: Lock, name: string, from: string): string | undefined {
  const folder = from === '' ? `node_modules/${name}` : `${from}/node_modules/${name}`;
  if (folder in lock) return folder;
  return from === '' ? undefined : folderOf(lock, name, from.slice(0, Math.max(0, from.lastIndexOf('/node_modules/'))));
}

/**
 * The folders of a package's direct dependencies. npm leaves an optional one out of the lock if it cannot fetch it,
 * which throws here.
 */
export function dependenciesAt(lock: Lock, from: string, wanted: 'all' | 'required' = 'all'): string[] {
  return [...neededBy(lock[from]!)]
    .filter(([, { isOptional }]) => wanted === 'all' || !isOptional)
    .map(([name]) => {
      const folder = folderOf(lock, name, from);
      if (folder === undefined) {
        throw new Error(`package-lock.json lacks ${name}, which ${idAt(lock, from)} needs: run "npm install".`);
      }
      return folder;
    });
}

/** The folders, and all that `dependenciesOf` leads to from them. */
export function withDependencies(
  folders: readonly string[],
  dependenciesOf: (folder: string) => string[],
): Set<string> {
  const all = new Set(folders);
  for (const folder of all) for (const next of dependenciesOf(folder)) all.add(next);
  return all;
}

function reached(lock: Lock, wanted: 'all' | 'required'): Set<string> {
  return withDependencies(dependenciesAt(lock, '', wanted), (folder) => dependenciesAt(lock, folder, wanted));
}

/**
 * The folders that an installation has, in order. npm's marks do not tell them, because they count workspaces and
 * optional peers.
 */
export function installedIn(lock: Lock): Map<string, { readonly isOptional: boolean }> {
  const required = reached(lock, 'required');
  return new Map([...reached(lock, 'all')].sort().map((folder) => [folder, { isOptional: !required.has(folder) }]));
}

const without = (entry: object, keys: readonly string[]): object =>
  Object.fromEntries(Object.entries(entry).filter(([key]) => !keys.includes(key)));

/**
 * package.json and package-lock.json of a project in which `npm ci` installs the tarball with exactly the locked
 * dependencies.
 */
export function pinnedProject(lock: Lock, tarball: string, integrity: string): Readonly<Record<string, object>> {
  const [name, resolved] = ['orrery-installation', `file:${tarball}`];
  const dependencies = { orrery: resolved };
  const installed = [...installedIn(lock)].map(([folder, { isOptional }]) => [
    folder,
    {
      ...without(lock[folder]!, ['dev', 'devOptional', 'optional', 'peer']),
      ...(isOptional ? { optional: true } : {}),
    },
  ]);
  const packages = {
    '': { name, dependencies },
    'node_modules/orrery': { ...without(lock['']!, ['name', 'workspaces', 'devDependencies']), resolved, integrity },
    ...Object.fromEntries(installed),
  };
  return {
    'package.json': { name, private: true, type: 'module', dependencies },
    'package-lock.json': { name, lockfileVersion: 3, requires: true, packages },
  };
}
