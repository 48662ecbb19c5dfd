/** Finds the CSV and Parquet files of a table in a folder, and reads them into the entries of a packed folder. */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { limits } from '../../../kernel/limits.ts';
import { fileEndings, type OwnFormat } from '../../../ml/data/own-options.ts';
import { fewOf } from '../../../ml/data/own-samples.ts';
import type { FolderEntry } from '../../../ml/data/packed-folder.ts';
import { hasWord, testWords, trainWords } from '../../../ml/data/split-names.ts';
import { isPartFile, isPartitionFolder } from '../../../ml/data/table/partition-keys.ts';
import { isFolder } from '../../../platform/site-folders.ts';
import { listFolder, type ListedFile, type Listing, type Neighbours } from './folder-listing.ts';

export const isTableName = (name: string): boolean => fileEndings.csv.test(name) || fileEndings.parquet.test(name);

/** Whether a folder holds the parts of one table, as Spark and PyArrow write them. */
export function holdsParts(folder: string): boolean {
  try {
    const isPart = (name: string): boolean =>
      isPartFile(name) || (isPartitionFolder(name) && isFolder(join(folder, name)));
    return readdirSync(folder).some(isPart);
  } catch {
    return false;
  }
}

/** Whether a folder is named for training or for testing. */
export const namesSplit = (name: string): boolean => hasWord(basename(name), [...trainWords, ...testWords]);

/** Spark and Delta Lake keep their own files in folders that begin with "_". */
const isOfJob = (name: string): boolean => /^_[^=]*$/u.test(basename(name));
const isPartition = (name: string): boolean => isPartitionFolder(basename(name));

/** Partitions are always read. Other folders are if no file lies beside them, and beside a table only as splits. */
function foldersOfTable({ files, folders }: Neighbours): readonly string[] {
  if (files.length > 0) return folders.filter(isPartition);
  const isTable = (name: string): boolean => isPartition(name) || isTableName(name);
  const hasTable = folders.some((name) => isTable(name) && (isPartition(name) || !namesSplit(name)));
  return hasTable ? folders.filter((name) => isTable(name) || namesSplit(name)) : folders;
}

/** Lists the files of a table. `atTop` chooses the folders at the top, in place of the usual rule. */
export function listTable(
  root: string,
  formats: readonly OwnFormat[],
  atTop: (neighbours: Neighbours) => readonly string[] = foldersOfTable,
): Promise<Listing> {
  return listFolder(root, formats, ({ files, folders }) => {
    const choose = folders[0]?.includes('/') === true ? foldersOfTable : atTop;
    return choose({ files, folders: folders.filter((name) => !isOfJob(name)) });
  });
}

/** The files as entries, of which some may have a problem, and notes on what they leave out. */
export interface TableEntries {
  readonly entries: readonly FolderEntry[];
  readonly notes: readonly string[];
}

const unreadEntry = (name: string, problem: string): FolderEntry => ({ name, bytes: new Uint8Array(), problem });

/** An error that concerns one file, in words without its path. Any other error is thrown. */
function problemOf(error: unknown): string {
  const { code, name, message } = error as NodeJS.ErrnoException;
  if (name === 'ParquetRefused') return `cannot be read as Parquet, because ${message}`;
  if (code === undefined) throw error;
  return `cannot be read (${code})`;
}

/** Reads the footers alone, and finds the Parquet files that are too large, alone or with the others of their table. */
async function findOversized(
  files: readonly ListedFile[],
  tableOf: (name: string) => string,
): Promise<Map<ListedFile, string>> {
  const problems = new Map<ListedFile, string>();
  if (files.length === 0) return problems;
  const { readExtent, requireExtent } = await import('./parquet/footer.ts');
  const attempt = (parts: readonly ListedFile[], check: () => void): void => {
    try {
      check();
    } catch (error) {
      for (const file of parts) if (!problems.has(file)) problems.set(file, problemOf(error));
    }
  };

  for (const parts of Map.groupBy(files, ({ name }) => tableOf(name)).values()) {
    const total = { rows: 0, values: 0 };
    for (const file of parts) {
      attempt([file], () => {
        const { rows, values } = readExtent(file.path);
        total.rows += rows;
        total.values += values;
      });
    }
    attempt(parts, () => requireExtent(total, 'with the other parts of its table it has'));
  }
  return problems;
}

/** `tableOf` gives the same name to files that are certainly read together, and share the limits of a table. */
export async function readTableFiles(
  files: readonly ListedFile[],
  tableOf: (name: string) => string = () => '',
): Promise<TableEntries> {
  const problems = await findOversized(
    files.filter(({ format }) => format === 'parquet'),
    tableOf,
  );
  const entries: FolderEntry[] = [];
  const leftOut = new Set<string>();
  let roomBytes = limits.dataFileBytesMax;

  const read = async ({ name, path, format }: ListedFile): Promise<FolderEntry> => {
    try {
      if (format !== 'parquet') return { name, bytes: readFileSync(path) };
      const { decodeParquet } = await import('./parquet/decoding.ts');
      const table = decodeParquet(readFileSync(path));
      for (const column of table.leftOut) leftOut.add(column);
      return { name, bytes: table.bytes };
    } catch (error) {
      return unreadEntry(name, problemOf(error));
    }
  };

  for (const file of files) {
    await nextTurn(); // Signals and heartbeats are served meanwhile.
    const oversize = file.bytes > roomBytes ? 'makes the table larger than 2 GiB' : undefined;
    const problem = problems.get(file) ?? oversize;
    const entry = problem === undefined ? await read(file) : unreadEntry(file.name, problem);
    roomBytes -= entry.bytes.length;
    entries.push(entry);
  }

  const note = `Columns of bytes, maps, lists of records or lists of differing lengths are left out: ${fewOf([...leftOut])}.`;
  return { entries, notes: leftOut.size === 0 ? [] : [note] };
}
