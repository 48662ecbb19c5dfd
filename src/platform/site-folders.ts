/** The sites of a run: the folders and data files in one folder. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { inNaturalOrder } from '../kernel/text/natural-order.ts';

export const isFolder = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

/** Hidden files, and what Python and archivers leave behind. */
export const isLitter = (name: string): boolean => /^(?:\.|__pycache__$|__MACOSX$)/u.test(name);

/** Whether a file is that in which an owner says what may leave a site. It is neither data nor a site. */
export const isPolicyFile = (name: string): boolean => /^policy\.ya?ml$/u.test(name);

/** What Spark, Hadoop and PyArrow write beside the parts of a table. */
export const isJobMarker = (name: string): boolean =>
  /^_(?:SUCCESS|temporary|(?:common_|spark_)?metadata|(?:started|committed)_\w+)$/u.test(name);

/** Whether a file holds a table or arrays, by its ending. */
const isDataFile = (name: string): boolean => /\.(?:[ct]sv(?:\.gz)?|parquet|parq|pq|np[yz]|safetensors)$/iu.test(name);

/**
 * The names of the sites, in the order in which nodes get them: the folders, and then the files for which `isData`
 * holds. By default these are all files where there is no folder. Throws the errors of the file system.
 */
export function siteNamesIn(folder: string, isData?: (name: string) => boolean): string[] {
  const isSite = (name: string): boolean => !isLitter(name) && !isJobMarker(name) && !isPolicyFile(name);
  const names = inNaturalOrder(readdirSync(folder).filter(isSite));
  const folders = new Set(names.filter((name) => isFolder(join(folder, name))));
  if (folders.size === 0) return names.filter((name) => isData?.(name) ?? true);

  // Folders that are all named like files, as Spark writes `north.parquet`, are sorted among the files.
  const files = names.filter((name) => !folders.has(name) && (isData ?? isDataFile)(name));
  return isData !== undefined && [...folders].every(isData)
    ? inNaturalOrder([...folders, ...files])
    : [...folders, ...files];
}
