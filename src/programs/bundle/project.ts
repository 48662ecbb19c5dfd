/** The project of a program, and the paths under which the program sees its files. */
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join, posix, relative, sep } from 'node:path';
import { programFolder } from '../program.ts';

/** The nearest folder above a program's first file that has a package.json; without one, the folder of that file. */
export function projectRootOf(file: string): string {
  const own = dirname(realpathSync(file));
  for (let folder = own; folder !== dirname(folder); folder = dirname(folder)) {
    if (existsSync(join(folder, 'package.json'))) return folder;
  }
  return own;
}

/** The way to packages outside of the project, which is another one on each machine. */
export const outsidePattern = String.raw`(?:\.\./)+(?:[^"\n]*?/)??(?=node_modules/)`;
const leadingOutsidePattern = new RegExp(`^${outsidePattern}`, 'u');

export const withoutOutside = (name: string): string => name.replace(leadingOutsidePattern, '');

/** The name of a file in stacks and source maps. */
export const nameIn = (root: string, path: string): string => withoutOutside(relative(root, path).split(sep).join('/'));

/** The absolute path of a file on the simulated machine. */
export const simulatedPath = (root: string, path: string): string => posix.join(programFolder, nameIn(root, path));
