/** Reads the CSV, Parquet and JSON Lines files of one site, and marks those that seem not to belong to its table. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { DatasetRefused } from '../../../ml/data/dataset.ts';
import { fileEndings, tableFormats, type OwnFormat } from '../../../ml/data/own-options.ts';
import type { FolderEntry } from '../../../ml/data/packed-folder.ts';
import { testFilesAmong } from '../../../ml/data/sites/file-roles.ts';
import { hasWord } from '../../../ml/data/split-names.ts';
import { columnNamed } from '../../../ml/data/table/layout.ts';
import { isPartFile, isPartitionFolder, partitionKeysOf } from '../../../ml/data/table/partition-keys.ts';
import { splitLines } from '../../../ml/data/table/prose.ts';
import { isText, openTableFile, type TableFile } from '../../../ml/data/table/table-file.ts';
import { gunzipData } from '../../../platform/gunzip.ts';
import { isPolicyFile } from '../../../platform/site-folders.ts';
import { beginsAsParquet, type ListedFile, type Listing, type Neighbours } from './folder-listing.ts';
import { holdsParts, listTable, namesSplit, readTableFiles, type TableEntries } from './table-reading.ts';

/** The files that a site's table may have, for messages. */
export const tableFileWords = '.csv, .tsv or .parquet file';

/** What exports call the tables that describe the data. */
const describingWords = ['codebook', 'dictionary', 'readme', 'schema', 'meta', 'lookup'];

/** The file or inner folder at the top of a site that a path belongs to; '' for the site's own parts and partitions. */
function topOf(name: string): string {
  const top = name.split('/')[0]!;
  return isPartFile(top) || (top !== name && isPartitionFolder(top)) ? '' : top;
}

const withoutEnding = (name: string): string =>
  tableFormats.reduce((rest, format) => rest.replace(fileEndings[format], ''), name);

const formatNames: Partial<Record<OwnFormat, string>> = { csv: 'CSV', parquet: 'Parquet', jsonl: 'JSON Lines' };

/** Makes the test of whether one of these files may hold the site's rows for training. */
function mainFilesAmong(names: readonly string[]): (name: string) => boolean {
  const isNamedTest = testFilesAmong(names);
  return (name) => !isNamedTest(name) && !hasWord(name, describingWords);
}

/** What chooses between the tables of a folder, before their sizes do. A site never chooses by a scenario's columns. */
export interface TableChoice {
  readonly format?: OwnFormat;
  readonly columns?: readonly string[];
}

type ReadFile = ListedFile & { readonly entry: FolderEntry };

/** Opens a file as a table and applies `find` to it. Returns undefined if the file is not a table. */
function inspect<Found>({ entry }: ReadFile, find: (table: TableFile) => Found): Found | undefined {
  try {
    return find(openTableFile({ ...entry, isTest: false, keys: partitionKeysOf(entry.name) }, null, gunzipData));
  } catch (error) {
    if (error instanceof DatasetRefused) return undefined;
    throw error;
  }
}

const ownColumnsOf = ({ layout, ownColumns }: TableFile): readonly string[] => layout.columns.slice(0, ownColumns);

/** The first line of a text, if it has several fields and may therefore be the header. */
function findFirstFields(table: TableFile): string | undefined {
  const [line = ''] = isText(table) ? splitLines(table.text) : [];
  return /[^,;\t|][,;\t|][^,;\t|]/u.test(line) ? line : undefined;
}

function countRows(table: TableFile): number {
  if (!isText(table)) return table.rows;
  let rows = 0;
  for (const _ of table.records()) rows += 1;
  return rows;
}

/** Undefined for a file that is no table. */
const hasColumns = (file: ReadFile, names: readonly string[]): boolean | undefined =>
  inspect(file, ({ layout }) => names.every((name) => columnNamed(file.name, layout.columns, name) >= 0));

/** Whether at least half of the columns of the narrower table are in the other. */
function areAlike(a: readonly string[], b: readonly string[]): boolean {
  const has = (name: string): boolean => b.some((other) => columnNamed('', [other], name) === 0);
  return 2 * a.filter(has).length > Math.min(a.length, b.length);
}

/** Equal for files that are read together: those of one format at the top, in partitions, or in one inner folder. */
function groupOf({ name, format }: ListedFile): string {
  if (name.includes('/')) return `${format} ${topOf(name)}/`;
  return `${format} ${hasWord(name, describingWords) ? name : ''}`;
}

/** The first file of the table that suits the choice; of several such tables, of the one with most rows. */
function mainFileOf(files: readonly ReadFile[], { format, columns }: TableChoice): ReadFile | undefined {
  const isMain = mainFilesAmong(files.map(({ name }) => name));
  const tables = [
    ...Map.groupBy(
      files.filter(({ name }) => isMain(name)),
      groupOf,
    ).values(),
  ];
  if (tables.length <= 1) return tables[0]?.[0];

  const suited = tables.filter(([first]) => (columns ? hasColumns(first!, columns) : first!.format === format));
  if (suited.length === 1) return suited[0]![0];

  const sized = (suited.length === 0 ? tables : suited).map((table) => ({
    first: table[0]!,
    rows: table.reduce((sum, file) => sum + (inspect(file, countRows) ?? 0), 0),
  }));
  return sized.reduce((best, table) => (table.rows > best.rows ? table : best)).first;
}

/** The files that have the name of a file or folder in the format that is `kept`, and are in the other one. */
function copiesAmong(files: readonly ReadFile[], kept: OwnFormat): ReadonlySet<ReadFile> {
  const originals = files.filter(({ format }) => format === kept);
  const stems = new Set(originals.map(({ name }) => withoutEnding(name)));
  const tops = new Set(originals.map(({ name }) => withoutEnding(topOf(name))));
  const isCopy = (name: string): boolean =>
    stems.has(withoutEnding(name)) || stems.has(withoutEnding(topOf(name))) || tops.has(withoutEnding(name));
  return new Set(files.filter(({ name, format }) => format !== kept && isCopy(name)));
}

/** Marks copies in the other format, and tables with other columns than the main one. Its own group is never marked. */
function markOtherTables(files: readonly ReadFile[], main: ReadFile, choice: TableChoice): FolderEntry[] {
  const kept = choice.format ?? main.format;
  const copies = copiesAmong(files, kept);
  const needsCheck = (file: ReadFile): boolean => groupOf(file) !== groupOf(main);
  if (copies.size === 0 && !files.some(needsCheck)) return files.map(({ entry }) => entry);

  const columns = inspect(main, ownColumnsOf);
  const needed = choice.columns && hasColumns(main, choice.columns) === true ? choice.columns : undefined;
  const firstFields = inspect(main, findFirstFields);
  const isOther = (file: ReadFile): boolean => {
    // One odd cell can hide the header from the usual reader, and must not take a whole file out of a private training.
    if (firstFields !== undefined && inspect(file, findFirstFields) === firstFields) return false;
    if (needed !== undefined) return hasColumns(file, needed) === false;
    return columns !== undefined && inspect(file, (table) => areAlike(ownColumnsOf(table), columns)) === false;
  };
  return files.map((file) => {
    const { entry } = file;
    if (copies.has(file)) return { ...entry, aside: `a ${formatNames[kept]} file has the same name` };
    return needsCheck(file) && isOther(file) ? { ...entry, aside: `its columns are not those of ${main.name}` } : entry;
  });
}

/** Reads the folders that are named or laid out like data, and all folders if that finds no rows for training. */
async function listSite(root: string, formats: readonly OwnFormat[]): Promise<Listing> {
  const foldersOfData = ({ files, folders }: Neighbours): readonly string[] => {
    const mainFiles = files.filter(mainFilesAmong(files));
    const unusedEndings = formats
      .map((format) => fileEndings[format])
      .filter((ending) => !mainFiles.some((name) => ending.test(name)));
    const isOnlyTable = (name: string): boolean => unusedEndings.some((ending) => ending.test(name));
    return folders.filter(
      (name) => isPartitionFolder(name) || namesSplit(name) || isOnlyTable(name) || holdsParts(join(root, name)),
    );
  };
  const near = await listTable(root, formats, foldersOfData);
  const names = near.files.map(({ name }) => name);
  return names.some(mainFilesAmong(names)) ? near : listTable(root, formats, ({ folders }) => folders);
}

/** The entries of a site, and the files in its folder that are no tables. */
export interface SiteTables extends TableEntries {
  readonly strays: readonly string[];
  /** The format of the main table; undefined if there is no file. */
  readonly format: OwnFormat | undefined;
}

/** Reads a file or folder under `parent`. Throws `DatasetRefused`, and the errors of the file system. */
export async function readSiteTables(parent: string, name: string, choice: TableChoice): Promise<SiteTables> {
  const root = join(parent, name);
  const stats = statSync(root);
  if (stats.isFile()) {
    const format = fileEndings.parquet.test(name) || beginsAsParquet(root) ? 'parquet' : 'csv';
    return { ...(await readTableFiles([{ name, path: root, bytes: stats.size, format }])), strays: [], format };
  }

  // Logs are often JSON Lines, so such files count only if the choice asks for that format.
  const { files, strays } = await listSite(root, choice.format === 'jsonl' ? tableFormats : ['csv', 'parquet']);
  const { entries, notes } = await readTableFiles(files, topOf);
  const read = files.map((file, at) => ({ ...file, entry: entries[at]! }));
  const main = mainFileOf(read, choice);
  return {
    entries: main === undefined ? entries : markOtherTables(read, main, choice),
    notes,
    strays: strays.filter((one) => !isPolicyFile(one)),
    format: (main ?? files[0])?.format,
  };
}
