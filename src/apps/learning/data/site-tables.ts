/** Reads the CSV and Parquet files of one site, and marks those that seem not to belong to its table. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { DatasetRefused } from '../../../ml/data/dataset.ts';
import { fileEndings, type OwnFormat } from '../../../ml/data/own-options.ts';
import type { FolderEntry } from '../../../ml/data/packed-folder.ts';
import { testFilesAmong } from '../../../ml/data/sites/file-roles.ts';
import { hasWord, testWords, trainWords } from '../../../ml/data/split-names.ts';
import { columnNamed } from '../../../ml/data/table/layout.ts';
import { isPartFile, isPartitionFolder } from '../../../ml/data/table/partition-keys.ts';
import { openTableFile } from '../../../ml/data/table/table-file.ts';
import { gunzipData } from '../../../platform/gunzip.ts';
import { isPolicyFile } from '../../../platform/site-folders.ts';
import { beginsAsParquet, type ListedFile } from './folder-listing.ts';
import { holdsParts, listTable, readTableFiles, type TableEntries } from './table-reading.ts';

/** The files that a site's table may have, for messages. */
export const tableFileWords = '.csv, .tsv or .parquet file';

/** What exports call the tables that describe the data. */
const describingWords = ['codebook', 'dictionary', 'readme', 'schema', 'meta', 'lookup'];

/** The file or inner folder at the top of a site that a path belongs to; '' for the site's own parts and partitions. */
function topOf(name: string): string {
  const top = name.split('/')[0]!;
  return isPartFile(top) || (top !== name && isPartitionFolder(top)) ? '' : top;
}

const withoutEnding = (name: string): string => name.replace(fileEndings.csv, '').replace(fileEndings.parquet, '');
const isNamedTest = (name: string): boolean => testFilesAmong([name])(name);
const isMain = (name: string): boolean => !isNamedTest(name) && !hasWord(name, describingWords);

/** Undefined for a file that is no table. */
function columnsIn(entry: FolderEntry): readonly string[] | undefined {
  try {
    return openTableFile({ ...entry, isTest: false }, null, gunzipData).layout.columns;
  } catch (error) {
    if (error instanceof DatasetRefused) return undefined;
    throw error;
  }
}

/** Whether at least half of the columns of the narrower table are in the other. */
function areAlike(a: readonly string[], b: readonly string[]): boolean {
  const has = (name: string): boolean => b.some((other) => columnNamed('', [other], name) === 0);
  return 2 * a.filter(has).length > Math.min(a.length, b.length);
}

/**
 * Marks copies in the other format, and tables with other columns than the main one. That is at the top of the site
 * and in the `wanted` format, if there is such a file. Files of its format beside it are never marked.
 */
function markOtherTables(
  files: readonly ListedFile[],
  entries: readonly FolderEntry[],
  wanted: OwnFormat,
): FolderEntry[] {
  const stemsOfText = new Set(files.filter(({ format }) => format === 'csv').map(({ name }) => withoutEnding(name)));
  const isCopy = ({ name, format }: ListedFile): boolean =>
    format === 'parquet' && stemsOfText.has(withoutEnding(topOf(name) || name));
  const isAtTop = ({ name }: ListedFile): boolean => !name.includes('/');

  const candidates = files.filter((file) => isMain(file.name) && !isCopy(file));
  const main =
    candidates.find((file) => isAtTop(file) && file.format === wanted) ?? candidates.find(isAtTop) ?? candidates[0];
  if (main === undefined) return [...entries];

  const groupOf = (file: ListedFile): string =>
    `${file.format} ${isAtTop(file) && !hasWord(file.name, describingWords) ? '' : topOf(file.name)}`;
  const needsCheck = (file: ListedFile): boolean => groupOf(file) !== groupOf(main);
  const columns = files.some(needsCheck) ? columnsIn(entries[files.indexOf(main)]!) : undefined;
  return entries.map((entry, at) => {
    const file = files[at]!;
    if (isCopy(file)) return { ...entry, aside: 'a CSV file has the same name' };
    const own = columns !== undefined && needsCheck(file) ? columnsIn(entry) : undefined;
    return own === undefined || areAlike(own, columns!)
      ? entry
      : { ...entry, aside: `its columns are not those of ${main.name}` };
  });
}

/** The entries of a site, and the files in its folder that are no tables. */
export interface SiteTables extends TableEntries {
  readonly strays: readonly string[];
}

/** Reads a file or folder under `parent`. Throws `DatasetRefused`, and the errors of the file system. */
export async function readSiteTables(parent: string, name: string, wanted: OwnFormat): Promise<SiteTables> {
  const root = join(parent, name);
  const stats = statSync(root);
  if (stats.isFile()) {
    const format = fileEndings.parquet.test(name) || beginsAsParquet(root) ? 'parquet' : 'csv';
    return { ...(await readTableFiles([{ name, path: root, bytes: stats.size, format }])), strays: [] };
  }

  const enters = (inner: string): boolean =>
    hasWord(inner, [...trainWords, ...testWords]) || holdsParts(join(root, inner));
  const { files, strays } = await listTable(root, ['csv', 'parquet'], { enters, isMain });
  const { entries, notes } = await readTableFiles(files, topOf);
  return {
    entries: markOtherTables(files, entries, wanted),
    notes,
    strays: strays.filter((one) => !isPolicyFile(one)),
  };
}
