/** The sites of a run: the folders in one folder, or its files if it has no folders. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { inNaturalOrder } from '../kernel/natural-order.ts';

export const isFolder = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

/** Hidden files, and what Python and archivers leave behind. */
export const isLitter = (name: string): boolean => /^(?:\.|__pycache__$|__MACOSX$)/u.test(name);

/** The names of the sites, in the order in which nodes get them. Throws the errors of the file system. */
export function siteNamesIn(folder: string, isData: (name: string) => boolean = () => true): string[] {
  const names = inNaturalOrder(readdirSync(folder).filter((name) => !isLitter(name)));
  const folders = names.filter((name) => isFolder(join(folder, name)));
  return folders.length > 0 ? folders : names.filter(isData);
}
