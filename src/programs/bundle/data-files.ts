/**
 * Reads the files that a program's option `files` names. Run folders get copies of these files, so secrets must not be
 * included by accident.
 */
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { isAbsolute, join, relative, resolve, sep } from 'node:path';
import { groupDigits } from '../../kernel/text/plain-words.ts';
import { programLimits } from '../limits.ts';
import { simulatedPath } from './project.ts';

/** Hidden files, packages and keys. They are included only if `files` names them directly. */
const leftOutPattern = /^\.|^node_modules$|^id_(?:rsa|dsa|ecdsa|ed25519)|\.(?:env|pem|key|p12|pfx|jks|keystore)$/iu;

/** Whether a file of this name is left out of a folder or a pattern. */
export const isLeftOut = (name: string): boolean => leftOutPattern.test(name);

/** Yields all files below a folder, without following links. */
function* filesBelow(folder: string): Generator<string> {
  const entries = readdirSync(folder, { withFileTypes: true }).filter(({ name }) => !isLeftOut(name));
  for (const entry of entries) {
    if (entry.isDirectory()) yield* filesBelow(join(folder, entry.name));
    else if (entry.isFile()) yield join(folder, entry.name);
  }
}

/** The files that one entry of `files` names, or why the entry is invalid. */
function filesAt(root: string, written: string): Iterable<string> | string {
  const path = resolve(root, written);
  const relativePath = relative(root, path);
  if (relativePath === '') return 'is the whole project: name its files or folders';
  if (isAbsolute(relativePath) || relativePath.split(sep)[0] === '..') {
    return `is outside of the project ${root}: copy it there`;
  }
  const status = statSync(path, { throwIfNoEntry: false });
  if (status?.isDirectory() === true) return filesBelow(path);
  return status?.isFile() === true ? [path] : `does not exist: paths begin at the project's folder, ${root}`;
}

/** Whether an entry of `files` is below node_modules. An image already has such files among its packages. */
export const namesPackage = (written: string): boolean => /^(?:\.\/)?node_modules\/[^.]/u.test(written);

/**
 * The files of the project that `list` names. Invalid entries are skipped here, and reported when the files are read.
 */
export function listDataFiles(root: string, list: readonly string[]): string[] {
  const pathsByEntry = list
    .filter((entry) => !namesPackage(entry) && existsSync(resolve(root, entry)))
    .map((entry) => filesAt(root, entry));
  return pathsByEntry.flatMap((paths) => (typeof paths === 'string' ? [] : [...paths])).sort();
}

function readDataFiles(root: string, list: readonly string[], inputs: Set<string>): Record<string, string> | string {
  const { dataFilesMax, dataFileBytesMax } = programLimits;
  const sizes = new Map<string, number>();
  for (const written of list) {
    const paths = filesAt(root, written);
    if (typeof paths === 'string') return `"${written}" ${paths}`;
    for (const path of paths) {
      sizes.set(path, statSync(path).size);
      if (sizes.size > dataFilesMax) return `there are over ${groupDigits(dataFilesMax)} files: name fewer`;
    }
  }
  if ([...sizes.values()].reduce((sum, size) => sum + size, 0) > dataFileBytesMax) {
    return `they have over ${dataFileBytesMax / 2 ** 20} MiB: name fewer`;
  }
  const paths = [...sizes.keys()].sort();
  for (const path of paths) inputs.add(path);
  return Object.fromEntries(paths.map((path) => [simulatedPath(root, path), readFileSync(path, 'base64')]));
}

/**
 * Returns the files as a bundle stores them, and adds their paths to `inputs`. On failure it returns the reason, as the
 * end of a sentence.
 */
export function dataFilesOf(
  root: string,
  list: readonly string[],
  inputs: Set<string>,
): Record<string, string> | string {
  let files: ReturnType<typeof readDataFiles>;
  try {
    files = readDataFiles(root, list, inputs);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    files = (error as Error).message;
  }
  return typeof files === 'string' ? `cannot be given its \`files\`: ${files}` : files;
}
