/** Reads the files that a program's `files` names. Run folders get copies of them, so nothing is taken by accident. */
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { isAbsolute, join, relative, resolve, sep } from 'node:path';
import { groupDigits } from '../../kernel/text/plain-words.ts';
import { programLimits } from '../limits.ts';
import { simulatedPath } from './project.ts';

/** Hidden files, packages and keys: these are taken only by their own names. */
const leftOutPattern = /^\.|^node_modules$|^id_(?:rsa|dsa|ecdsa|ed25519)|\.(?:env|pem|key|p12|pfx|jks|keystore)$/iu;

/** Whether a file of this name is left out of a folder or a pattern. */
export const isLeftOut = (name: string): boolean => leftOutPattern.test(name);

/** Links are not followed. */
function* filesBelow(folder: string): Generator<string> {
  const entries = readdirSync(folder, { withFileTypes: true }).filter(({ name }) => !isLeftOut(name));
  for (const entry of entries) {
    if (entry.isDirectory()) yield* filesBelow(join(folder, entry.name));
    else if (entry.isFile()) yield join(folder, entry.name);
  }
}

function filesAt(root: string, written: string): Iterable<string> | string {
  const path = resolve(root, written);
  const inside = relative(root, path);
  if (inside === '') return 'is the whole project: name its files or folders';
  if (isAbsolute(inside) || inside.split(sep)[0] === '..') return `is outside of the project ${root}: copy it there`;
  const status = statSync(path, { throwIfNoEntry: false });
  if (status?.isDirectory() === true) return filesBelow(path);
  return status?.isFile() === true ? [path] : `does not exist: paths begin at the project's folder, ${root}`;
}

/** Whether an entry of `files` lies below node_modules. An image has those among its packages. */
export const namesPackage = (written: string): boolean => /^(?:\.\/)?node_modules\/[^.]/u.test(written);

/** The files of the project that `list` names. Its mistakes are reported when the files are read. */
export function listDataFiles(root: string, list: readonly string[]): string[] {
  const found = list
    .filter((one) => !namesPackage(one) && existsSync(resolve(root, one)))
    .map((one) => filesAt(root, one));
  return found.flatMap((paths) => (typeof paths === 'string' ? [] : [...paths])).sort();
}

function read(root: string, list: readonly string[], inputs: Set<string>): Record<string, string> | string {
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

/** The files as a bundle has them, or what is wrong, as the end of a sentence. They are added to `inputs`. */
export function dataFilesOf(
  root: string,
  list: readonly string[],
  inputs: Set<string>,
): Record<string, string> | string {
  let files: ReturnType<typeof read>;
  try {
    files = read(root, list, inputs);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    files = (error as Error).message;
  }
  return typeof files === 'string' ? `cannot be given its \`files\`: ${files}` : files;
}
