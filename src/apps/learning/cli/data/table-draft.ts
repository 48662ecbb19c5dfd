/** Chooses what the draft of `orrery data show --sites` leaves out of a table, and whether it fills gaps. */
import { fewOf } from '../../../../ml/data/own-samples.ts';
import { packFolder } from '../../../../ml/data/packed-folder.ts';
import { assignFileRoles } from '../../../../ml/data/sites/file-roles.ts';
import { wordsOf } from '../../../../ml/data/split-names.ts';
import type { TableReading } from '../../../../ml/data/table/reading.ts';
import { isTypedTable } from '../../../../ml/data/table/typed-table.ts';
import type { ReadingOptions } from '../../../../protocols/data-sets/words.ts';
import type { FoundFile } from '../../../../scenario/services.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { readGivenTables } from './given-tables.ts';

/**
 * Whether a column is named like an id, such as `visit_id`, or the row numbers that pandas leaves behind.
 */
function namesIds(column: string): boolean {
  if (/^(?:unnamed: ?\d+|index|level_\d+)$/iu.test(column)) return true;
  return /^(?:id|uuid|guid)$/u.test(wordsOf(column).at(-1) ?? '');
}

/**
 * The training files of a site's folder, packed as a data set. If it has two formats, the format with more rows is
 * used.
 */
export async function packSiteFolder(path: string): Promise<FoundFile & { readonly format: 'csv' | 'parquet' }> {
  const given = await readGivenTables(path, {});
  const { files, notes } = assignFileRoles(given.entries);
  const unread = files.find(({ problem }) => problem !== undefined);
  if (unread !== undefined) throw new CommandRefused(`${unread.name} ${unread.problem}`);

  const isParquet = given.format === 'parquet';
  const trainingFiles = files.filter(({ isTest, bytes }) => !isTest && isTypedTable(bytes) === isParquet);
  return {
    bytes: packFolder(trainingFiles.map(({ name, bytes }) => ({ name, bytes }))),
    notes: [...given.notes, ...notes],
    format: isParquet ? 'parquet' : 'csv',
  };
}

interface Loaded {
  readonly reading: TableReading | undefined;
  readonly notes: readonly string[];
}

/**
 * Loads a table without its columns of ids and of consent, and with any gaps filled. Options that the user gave are
 * kept.
 */
export async function loadDraft<Read extends Loaded>(
  given: ReadingOptions,
  load: (words: ReadingOptions) => Promise<Read>,
): Promise<{ readonly words: ReadingOptions; readonly read: Read }> {
  const mayFill = given.missing === undefined && given.features !== 'tokens' && given.text === undefined;
  const filling: ReadingOptions = mayFill ? { ...given, missing: 'fill' } : given;
  const whole = await load(filling);

  const features = whole.reading!.features.map(({ column }) => column);
  const requestedColumns = new Set([...(given.categories ?? []), ...(given.verbatim ?? [])]);
  const idLikeColumns = features.filter((column) => namesIds(column) && !requestedColumns.has(column));
  const ids = idLikeColumns.length < features.length ? idLikeColumns : [];
  const ignore = [...(given.ignore ?? []), ...ids];
  const filled = ids.length === 0 ? whole : await load({ ...filling, ignore });

  const { rowsFilled } = filled.reading!;
  const { rows: gaps = 0, of: rows = 0 } = rowsFilled ?? {};
  const fills = mayFill && gaps > 0;
  const words = { ...(fills ? filling : given), ignore };
  const read = mayFill && !fills ? await load(words) : filled;

  const notes = [...read.notes];
  if (ids.length > 0) notes.push(`Columns that are named like ids are left out: ${fewOf(ids)}.`);
  if (fills) notes.push(`The draft says missing: fill, because ${gaps} of ${rows} rows would be lost without it.`);
  return { words, read: { ...read, notes } };
}
