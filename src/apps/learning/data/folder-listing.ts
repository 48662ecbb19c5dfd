/** Lists the data files of a folder, in an order that depends on no file system. */
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { readdir, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { compareText } from '../../../kernel/ids.ts';
import { DatasetRefused } from '../../../ml/data/dataset.ts';
import { fileEndings, isTableFormat, type OwnFormat } from '../../../ml/data/own-options.ts';
import { isPartFile } from '../../../ml/data/table/partition-keys.ts';
import { isJobMarker } from '../../../platform/site-folders.ts';
import { readSparkLog } from './spark-log.ts';

const entriesMax = 500_000;
/** What operating systems and editors leave behind, and no user needs to be told of. */
const litter = /^(?:\.|~\$|__MACOSX$|Thumbs\.db$|desktop\.ini$)/iu;
/** Hive writes Parquet files without an ending, and the manual of pandas with that of their codec. */
const mayBeParquet = /^[^.]*$|\.parquet\.(?:gzip|gz|snappy|zstd)$/iu;

export interface ListedFile {
  /** Its path in the folder, with "/" and in Unicode NFC. */
  readonly name: string;
  readonly path: string;
  readonly bytes: number;
  readonly format: OwnFormat;
}

export interface Listing {
  readonly files: readonly ListedFile[];
  /** Files of other formats, and inner folders that were not entered. Among tables these end in "/". */
  readonly strays: readonly string[];
}

/** What lies in one folder, by the paths in the listed one. */
export interface Neighbours {
  readonly files: readonly string[];
  readonly folders: readonly string[];
}

/** Whether a file begins with Parquet's magic bytes. A file that cannot be read does not. */
export function beginsAsParquet(path: string): boolean {
  const head = Buffer.alloc(4);
  try {
    const file = openSync(path, 'r');
    try {
      readSync(file, head, 0, head.length, 0);
    } finally {
      closeSync(file);
    }
  } catch {
    return false;
  }
  return head.toString('latin1') === 'PAR1';
}

/** The files from `first` on lie in `folder`. If Spark keeps a log there, only those that it lists stay. */
function dropUncommitted(files: ListedFile[], first: number, folder: string, prefix: string): void {
  const isCommitted = readSparkLog(folder);
  if (isCommitted === undefined) return;
  for (const file of files.splice(first)) if (isCommitted(file.name.slice(prefix.length))) files.push(file);
}

/**
 * The files of some formats in the order of their names, and the others. `entered` chooses the inner folders that are
 * read, from what lies in each folder. Throws `DatasetRefused`, and the errors of the file system.
 */
export async function listFolder(
  root: string,
  formats: readonly OwnFormat[],
  entered: (neighbours: Neighbours) => readonly string[],
): Promise<Listing> {
  const files: ListedFile[] = [];
  const strays: string[] = [];
  const hasTables = formats.some(isTableFormat);
  const isIgnored = (own: string): boolean => litter.test(own) || (hasTables && isJobMarker(own));
  let seen = 0;

  const walk = async (folder: string, prefix: string, above: readonly string[]): Promise<void> => {
    const real = await realpath(folder);
    if (above.includes(real)) return; // A link that leads back up.
    const names = await readdir(folder);
    seen += names.length;
    if (seen > entriesMax) throw new DatasetRefused(root, `it has more than ${entriesMax} files`);

    const folders: { name: string; path: string }[] = [];
    const filesBefore = files.length;
    for (const own of names.filter((one) => !isIgnored(one))) {
      const name = prefix + own.normalize('NFC');
      const path = join(folder, own);
      const named = formats.find((format) => fileEndings[format].test(own));
      const stats = statSync(path, { throwIfNoEntry: named !== undefined });
      if (stats?.isDirectory() === true) {
        folders.push({ name, path });
        continue;
      }

      const isFile = stats?.isFile() === true;
      if (isFile && stats.size === 0 && hasTables && isPartFile(own)) continue;
      const isUnnamed = isFile && formats.includes('parquet') && mayBeParquet.test(own) && beginsAsParquet(path);
      const format = isUnnamed ? 'parquet' : named;
      if (isFile && format !== undefined) files.push({ name, path, bytes: stats.size, format });
      else strays.push(name);
    }

    const ownFiles = files.slice(filesBefore).map(({ name }) => name);
    const chosen = new Set(entered({ files: ownFiles, folders: folders.map(({ name }) => name) }));
    for (const { name, path } of folders) {
      if (chosen.has(name)) await walk(path, `${name}/`, [...above, real]);
      else strays.push(hasTables ? `${name}/` : name);
    }
    if (hasTables) dropUncommitted(files, filesBefore, folder, prefix);
  };
  await walk(root, '', []);
  return {
    files: files.sort((a, b) => compareText(a.name, b.name) || compareText(a.path, b.path)),
    strays: strays.sort(compareText),
  };
}
