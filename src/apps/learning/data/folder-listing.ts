/** Lists the data files of a folder, in an order that depends on no file system. */
import { closeSync, openSync, readdirSync, readSync, statSync } from 'node:fs';
import { readdir, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { compareText } from '../../../kernel/ids.ts';
import { DatasetRefused } from '../../../ml/data/dataset.ts';
import { fileEndings, isTableFormat, tableFormats, type OwnFormat } from '../../../ml/data/own-options.ts';
import { isPartFile } from '../../../ml/data/table/partition-keys.ts';
import { isJobMarker } from '../../../platform/site-folders.ts';
import { readSparkLog } from './spark-log.ts';

const entriesMax = 500_000;
/** Files that operating systems and editors leave behind. They are skipped without a note. */
const litter = /^(?:\.|~\$|__MACOSX$|Thumbs\.db$|desktop\.ini$)/iu;
/** Hive writes Parquet files without an extension, and the manual of pandas adds the extension of the codec. */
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
  /**
   * Files of other formats, and inner folders that were not entered. In a listing of tables, such folders end in "/".
   */
  readonly strays: readonly string[];
}

/** The files and folders directly in one folder, by their paths relative to the root of the listing. */
export interface Neighbours {
  readonly files: readonly string[];
  readonly folders: readonly string[];
}

/** The first bytes of a file as a text, which is empty if the file cannot be read. */
function readHead(path: string, bytes: number): string {
  const head = Buffer.alloc(bytes);
  try {
    const file = openSync(path, 'r');
    try {
      readSync(file, head, 0, head.length, 0);
    } finally {
      closeSync(file);
    }
  } catch {
    return '';
  }
  return head.toString();
}

/** Whether a file begins with Parquet's magic bytes. A file that cannot be read does not. */
export const beginsAsParquet = (path: string): boolean => readHead(path, 4) === 'PAR1';

const jsonHeadBytes = 256;

/**
 * The `.json` files of a folder that are tables. Settings have that ending too, so a file must begin as an array of
 * objects or as JSON Lines do, and no file of the folder may be a table by its ending.
 */
export function findJsonTables(folder: string): string[] {
  const names = readdirSync(folder).filter((name) => !litter.test(name));
  if (names.some((name) => tableFormats.some((format) => fileEndings[format].test(name)))) return [];
  const beginsAsRows = (name: string): boolean =>
    /^\s*(?:\[\s*\{|\{")/u.test(readHead(join(folder, name), jsonHeadBytes));
  return names.filter((name) => /\.json\.gz$/iu.test(name) || (/\.json$/iu.test(name) && beginsAsRows(name)));
}

/**
 * If Spark keeps a commit log in `folder`, removes the files that it does not list. The folder's files begin at the
 * index `first`.
 */
function dropUncommitted(files: ListedFile[], first: number, folder: string, prefix: string): void {
  const isCommitted = readSparkLog(folder);
  if (isCommitted === undefined) return;
  for (const file of files.splice(first)) if (isCommitted(file.name.slice(prefix.length))) files.push(file);
}

/**
 * Lists the files of the given formats in the order of their names, and all other files as `strays`. `entered` gets the
 * contents of each folder, and returns the inner folders to read. Throws `DatasetRefused`, and the errors of the file
 * system.
 */
export async function listFolder(
  root: string,
  formats: readonly OwnFormat[],
  entered: (neighbours: Neighbours) => readonly string[],
): Promise<Listing> {
  const files: ListedFile[] = [];
  const strays: string[] = [];
  const hasTables = formats.some(isTableFormat);
  const isIgnored = (entryName: string): boolean => litter.test(entryName) || (hasTables && isJobMarker(entryName));
  let entryCount = 0;

  const walk = async (folder: string, prefix: string, ancestors: readonly string[]): Promise<void> => {
    const real = await realpath(folder);
    if (ancestors.includes(real)) return; // A link that leads back up.
    const names = await readdir(folder);
    entryCount += names.length;
    if (entryCount > entriesMax) throw new DatasetRefused(root, `it has more than ${entriesMax} files`);

    const folders: { name: string; path: string }[] = [];
    const filesBefore = files.length;
    const jsonTables = new Set(formats.includes('jsonl') ? findJsonTables(folder) : []);
    for (const entryName of names.filter((name) => !isIgnored(name))) {
      const name = prefix + entryName.normalize('NFC');
      const path = join(folder, entryName);
      const formatByExtension = jsonTables.has(entryName)
        ? 'jsonl'
        : formats.find((format) => fileEndings[format].test(entryName));
      const stats = formatByExtension === undefined ? statSync(path, { throwIfNoEntry: false }) : statSync(path);
      if (stats?.isDirectory() === true) {
        folders.push({ name, path });
        continue;
      }

      const isFile = stats?.isFile() === true;
      if (isFile && stats.size === 0 && hasTables && isPartFile(entryName)) continue;
      const isParquetByContent =
        isFile && formats.includes('parquet') && mayBeParquet.test(entryName) && beginsAsParquet(path);
      const format = isParquetByContent ? 'parquet' : formatByExtension;
      if (isFile && format !== undefined) files.push({ name, path, bytes: stats.size, format });
      else strays.push(name);
    }

    const ownFiles = files.slice(filesBefore).map(({ name }) => name);
    const enteredFolders = new Set(entered({ files: ownFiles, folders: folders.map(({ name }) => name) }));
    for (const { name, path } of folders) {
      if (enteredFolders.has(name)) await walk(path, `${name}/`, [...ancestors, real]);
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
