/** Describes what a bundle depends on: the files in it, and the places that decide which file an import means. */
import { hash } from 'node:crypto';
import { readFileSync, readdirSync, readlinkSync, statSync, type Dirent } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { readTsconfig, withReferenced } from './tsconfig.ts';

const configNames = ['tsconfig.json', 'jsconfig.json', '.swcrc'];

/** Whether a path lies in a node_modules folder. */
export const isOfPackage = (path: string): boolean => path.split(sep).includes('node_modules');

/** A path that is missing or cannot be read has a stamp too. */
function orMissing(stamp: () => string): string {
  try {
    return stamp();
  } catch {
    return 'missing';
  }
}

/** Packages have thousands of files, so only the user's own are read. */
function stampOfFile(path: string): string {
  return orMissing(() => {
    const status = statSync(path, { throwIfNoEntry: false });
    if (status === undefined) return 'missing';
    const { ino, size, mtimeMs, ctimeMs } = status;
    return isOfPackage(path) ? `${ino} ${size} ${mtimeMs} ${ctimeMs}` : hash('sha256', readFileSync(path), 'base64');
  });
}

function namesIn(folder: string, counts: (entry: Dirent) => boolean): string {
  const nameOf = (entry: Dirent): string => {
    const path = join(folder, entry.name);
    if (entry.isSymbolicLink()) return `${entry.name}>${readlinkSync(path)}`;
    return entry.name.startsWith('@') && entry.isDirectory() ? `${entry.name}(${namesIn(path, counts)})` : entry.name;
  };
  return orMissing(() => readdirSync(folder, { withFileTypes: true }).filter(counts).map(nameOf).sort().join('/'));
}

/** A new `a.ts` takes the place of `a.js`. */
const isImportable = (entry: Dirent): boolean => entry.isSymbolicLink() || /\.(?:[cm]?[jt]sx?|json)$/u.test(entry.name);
const isPackage = ({ name }: Dirent): boolean => !name.startsWith('.');

function foldersAbove(files: readonly string[]): Set<string> {
  const folders = new Set<string>();
  for (const file of files) {
    for (let folder = dirname(file); !folders.has(folder); folder = dirname(folder)) folders.add(folder);
  }
  return folders;
}

/** A text that changes if a bundle of these files may have to be made again. */
export function stampOfInputs(files: readonly string[]): string {
  const stamps = files.map(stampOfFile);
  const own = files.filter((file) => !isOfPackage(file));
  const holders = new Set(own.map((file) => dirname(file)));
  for (const folder of foldersAbove(files)) {
    const configs = isOfPackage(folder) ? [] : configNames.flatMap((name) => withReferenced(join(folder, name)));
    const settings = [join(folder, 'package.json'), ...configs.flatMap((config) => readTsconfig(config).files)];
    stamps.push(...settings.map(stampOfFile));
    const packages = join(folder, 'node_modules');
    if (isFolder(packages)) stamps.push(namesIn(packages, isPackage));
    const isAboveAll = own.every((file) => file.startsWith(join(folder, sep)));
    if (holders.has(folder) || !(isOfPackage(folder) || isAboveAll)) stamps.push(namesIn(folder, isImportable));
  }
  return hash('sha256', stamps.join('\n'), 'base64');
}

const isFolder = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
