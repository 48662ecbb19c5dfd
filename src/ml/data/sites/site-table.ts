/** Reads a site's table by the columns that the scenario declares. Nothing is inferred from its rows. */
import { DatasetRefused } from '../dataset.ts';
import type { Gunzip } from '../datasets.ts';
import { inputsOf, placedColumns, type Encoding } from '../encoding.ts';
import { labelsOf } from '../labels.ts';
import { fileEndings } from '../own-options.ts';
import { fewOf, type DataFile, type OwnSamples } from '../own-samples.ts';
import { wordsOf } from '../split-names.ts';
import { missing, type TableCells } from '../table/cells.ts';
import { gapsOf } from '../table/columns.ts';
import { columnNamed, layoutOf, plainLayoutOf } from '../table/layout.ts';
import { NamedColumns, openTableFile, type ColumnValues, type WantedColumn } from '../table/named-columns.ts';
import type { TableOptions } from '../table/reading.ts';
import { readTable, type ReadTable } from '../table/table-files.ts';
import { openText } from '../table/text.ts';
import { categoryText, quoted } from '../table/values.ts';
import { SiteRefused } from './site-refused.ts';

/** Equal for the ways to write one category: pandas writes True, R writes TRUE, and Parquet gives true. */
export const categoryKey = (name: string): string =>
  /^(?:true|false)$/iu.test(name) ? name.toLowerCase() : categoryText(name, 'point');

export type { WantedColumn };

/**
 * A site's own values of a column. Its `categories` are exact enough for ids, so that 007 is not 7, while 12.0 is 12
 * and True is true. Compare them with declared categories by `categoryKey`, which several of them may share.
 */
export type SiteColumn = ColumnValues;

/** All rows of a site's files, in an order that no scenario changes. Rows of test files come last. */
export interface SiteTable {
  readonly rows: number;
  /** The first row of the test files; undefined where there are none. */
  readonly firstTested: number | undefined;
  /** In the order of the request. A Parquet index or a partition key can be asked for by its name. */
  readonly columns: readonly SiteColumn[];
  /** Columns that were not asked for, and whose name and repeated values suggest that they name persons. */
  readonly likelyPersonColumns: readonly string[];
  /** File and line or row, for the site's owner. */
  readonly placeOf: (row: number) => string;
}

const personWord =
  /^(?:patient|pat|person|subject|participant|individual|user|customer|member|student|employee)(?:en|s)?(?:id|nr)?$|^(?:mrn|pid|usubjid|subjid)$/u;
const idWord = /^(?:id|uuid|identifier|no|nr|nbr|num|number|nummer|key|code|name|ref|hash|pseudonym)$/u;

/** Whether a column is called like one of persons: `patient_id`, `MRN` or `id`, but not `patient_age`. */
export function isNamedForPersons(column: string): boolean {
  const words = wordsOf(column);
  const others = words.filter((word) => !idWord.test(word));
  return others.length === 0 ? /^(?:id|pseudonym)$/u.test(words.join()) : others.every((word) => personWord.test(word));
}

function hasRepeats({ categories, values }: SiteColumn): boolean {
  const filled = values.reduce((count, value) => (Number.isNaN(value) ? count : count + 1), 0);
  return categories.length > 1 && categories.length < filled;
}

/** Joins the values that differ only in how a program wrote them. */
function withOneSpelling({ categories, values }: ColumnValues): SiteColumn {
  const places = new Map<string, number>();
  const merged = categories.map((category) => {
    const name = /^(?:true|false)$/iu.test(category)
      ? category.toLowerCase()
      : category.replace(/^(-?\d+)\.0*$/u, '$1');
    if (!places.has(name)) places.set(name, places.size);
    return places.get(name)!;
  });
  const isMerged = places.size < categories.length;
  return { categories: [...places.keys()], values: isMerged ? values.map((at) => merged[at] ?? Number.NaN) : values };
}

/** The place of each name among the columns of a file. Throws `SiteRefused`. */
function requireColumns(file: string, columns: readonly string[], names: readonly string[]): number[] {
  const places = names.map((name) => columnNamed(file, columns, name));
  const lacking = [...new Set(names.filter((_, at) => places[at]! < 0))];
  const spellings = Map.groupBy(new Set(names), (name) => columnNamed(file, columns, name));
  const doubled = [...spellings].find(([place, alike]) => place >= 0 && alike.length > 1);
  if (doubled !== undefined) throw new SiteRefused(`its table has only one column for ${fewOf(doubled[1])}`);
  if (lacking.length === 0) return places;

  const others = columns.filter((_, place) => !places.includes(place));
  const detail = `The other columns of ${file} are: ${fewOf(others) || 'none'}.`;
  throw new SiteRefused(`its table lacks the ${lacking.length === 1 ? 'column' : 'columns'} ${fewOf(lacking)}`, detail);
}

/**
 * Throws `SiteRefused` for a missing column and `DatasetRefused` for a file that is no table. No single cell, and no
 * choice of columns or options, makes it refuse or leaves out a row. A column may be asked for twice.
 */
export function readSiteTable(
  files: readonly DataFile[],
  wanted: readonly WantedColumn[],
  options: TableOptions,
  gunzip: Gunzip,
): SiteTable {
  const names = wanted.map(({ name }) => name);
  const first = openTableFile(files[0]!, gunzip);
  const taken = new Set(requireColumns(first.file.name, first.layout.columns, names));
  const suspects = first.layout.columns.filter((column, at) => !taken.has(at) && isNamedForPersons(column));

  const read = new NamedColumns([...wanted, ...suspects.map((name) => ({ name, as: 'category' }) as const)]);
  let firstTested: number | undefined;
  for (const file of files) {
    const table = file === first.file ? first : openTableFile(file, gunzip);
    const { columns } = table.layout;
    const order = [...requireColumns(file.name, columns, names), ...suspects.map((name) => columns.indexOf(name))];
    if (file.isTest) firstTested ??= read.rows;
    read.addFile(table, order, options.decimal);
  }

  const columns = read.columns.map(withOneSpelling);
  return {
    rows: read.rows,
    firstTested,
    columns: columns.slice(0, wanted.length),
    likelyPersonColumns: suspects.filter((_, at) => hasRepeats(columns[wanted.length + at]!)),
    placeOf: (row) => read.placeOf(row),
  };
}

/** Gives the number in a row, or the index of its category; NaN where the value is missing. */
type ColumnReader = (row: number) => number;

/** `categories` is empty for a column of numbers. The reader throws `SiteRefused`. */
function columnReader(cells: TableCells, name: string, categories: readonly string[]): ColumnReader {
  const column = columnNamed(cells.name, cells.columns, name);
  const texts = cells.texts[column];
  const places = new Map(categories.map((category, place) => [categoryKey(category), place]));
  const gaps = gapsOf(texts, categories.length === 0);
  const values = texts?.texts.map(
    (text, at) => places.get(categoryKey(text)) ?? (gaps.has(at + 1) ? Number.NaN : undefined),
  );
  const wanted = categories.length === 0 ? 'a number' : `one of ${fewOf(categories)}`;
  return (row) => {
    const code = texts?.at(row) ?? 0;
    if (code === 0) return cells.numberAt(row, column);
    const value = code === missing ? Number.NaN : values![code - 1];
    if (value !== undefined) return value;
    const place = cells.placeOf(cells.lineOf(row));
    throw new SiteRefused(`its column ${quoted(name)} has a value that is not ${wanted}`, `The first is at ${place}.`);
  };
}

function completeRows({ cells }: ReadTable, readers: readonly ColumnReader[], options: TableOptions): number[] {
  const rows: number[] = [];
  let firstGap: number | undefined;
  for (let row = 0; row < cells.rows; row += 1) {
    if (readers.every((read) => !Number.isNaN(read(row)))) rows.push(row);
    else firstGap ??= row;
  }
  const isTolerated = options.missing === undefined ? 2 * rows.length >= cells.rows : options.missing === 'skip';
  if (firstGap === undefined || isTolerated) return rows;
  throw new SiteRefused(
    'values are missing in its rows; training.missing: skip leaves such rows out',
    `These are ${cells.rows - rows.length} of ${cells.rows} rows, the first at ${cells.placeOf(cells.lineOf(firstGap))}.`,
  );
}

/** Such a file was decoded to text where it was read. */
const isParquet = ({ name }: DataFile): boolean => fileEndings.parquet.test(name);

/** The file's columns beside the declared ones, of which the first is learned. Throws `SiteRefused` if it lacks one. */
function otherColumns(file: DataFile, declared: readonly string[], gunzip: Gunzip): string[] {
  const { pieces } = openText(file, gunzip);
  let columns: readonly string[];
  try {
    ({ columns } = (isParquet(file) ? plainLayoutOf : layoutOf)(file.name, pieces, declared[0]));
  } catch (error) {
    if (!(error instanceof DatasetRefused)) throw error;
    throw new SiteRefused(`it has no table with the column ${quoted(declared[0]!)}`, error.message);
  }
  const places = declared.map((column) => columnNamed(file.name, columns, column));
  const doubled = places.find((place, at) => place >= 0 && places.indexOf(place) < at);
  if (doubled !== undefined) {
    const names = fewOf(declared.filter((_, at) => places[at] === doubled));
    throw new SiteRefused(`its table has only one column for ${names}`);
  }
  const others = columns.filter((_, place) => !places.includes(place));
  const lacking = declared.filter((_, at) => places[at]! < 0);
  if (lacking.length === 0) return others;
  const detail = `The other columns of ${file.name} are: ${fewOf(others) || 'none'}.`;
  throw new SiteRefused(`its table lacks the ${lacking.length === 1 ? 'column' : 'columns'} ${fewOf(lacking)}`, detail);
}

/** Throws `SiteRefused` or `DatasetRefused`. */
export function siteTable(
  files: readonly DataFile[],
  encoding: Encoding,
  options: TableOptions,
  gunzip: Gunzip,
): OwnSamples {
  const { outputs, predicts: predict } = encoding;
  const columns = [...placedColumns(encoding.columns!).values()];
  const label = predict === 'numbers' ? outputs : [encoding.label!];
  const declared = [...label, ...columns.map(({ column }) => column)];
  const categories = columns.filter(({ kind }) => kind !== 'number').map(({ column }) => column);
  const { name } = files[0]!;
  const [ignore] = files.map((file) => otherColumns(file, declared, gunzip));
  const form: TableOptions = isParquet(files[0]!)
    ? { decimal: 'point', isDecoded: true }
    : { decimal: options.decimal };
  const table = readTable(name, files, { ...form, predict, label, categories, ignore }, gunzip);
  const { cells, trainingRows } = table;
  const learned = label.map((column) => columnReader(cells, column, predict === 'numbers' ? [] : outputs));
  const features = columns.map((column) => ({ ...column, read: columnReader(cells, column.column, column.texts) }));
  const rows = completeRows(table, [...learned, ...features.map(({ read }) => read)], options);
  const lost = cells.rows - rows.length;
  return {
    name,
    kind: 'columns',
    shape: { channels: 1, height: 1, width: inputsOf(encoding) },
    classes: outputs.length,
    outputs,
    labels: labelsOf(outputs.length, rows, (row) => (predict === 'numbers' ? 0 : learned[0]!(row))),
    readRow(index, into) {
      into.fill(0);
      for (const { kind, slot, read } of features) {
        if (kind === 'texts') into[slot + read(rows[index]!)] = 1;
        else into[slot] = read(rows[index]!);
      }
    },
    readTargets:
      predict === 'numbers' ? (index, into) => into.set(learned.map((read) => read(rows[index]!))) : undefined,
    featureName: (feature) => `column ${quoted(columns.findLast(({ slot }) => slot <= feature)!.column)}`,
    firstTested: trainingRows < cells.rows ? rows.filter((row) => row < trainingRows).length : undefined,
    clients: undefined,
    notes: lost === 0 ? [] : [`${lost} of ${cells.rows} rows are left out, because values are missing.`],
  };
}
