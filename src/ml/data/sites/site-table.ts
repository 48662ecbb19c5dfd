/** Reads a site's table by the columns that the scenario declares. Nothing is inferred from its rows. */
import { DatasetRefused } from '../dataset.ts';
import type { Gunzip } from '../datasets.ts';
import { inputsOf, placedColumns, type Encoding } from '../encoding.ts';
import { labelsOf } from '../labels.ts';
import { fileEndings } from '../own-options.ts';
import { fewOf, type DataFile, type OwnSamples } from '../own-samples.ts';
import { missing, type TableCells } from '../table/cells.ts';
import { gapsOf } from '../table/columns.ts';
import { columnNamed, layoutOf, plainLayoutOf } from '../table/layout.ts';
import type { TableOptions } from '../table/reading.ts';
import { readTable, type ReadTable } from '../table/table-files.ts';
import { openText } from '../table/text.ts';
import { categoryText, quoted } from '../table/values.ts';
import { SiteRefused } from './site-refused.ts';

/** Equal for the ways to write one category: pandas writes True, R writes TRUE, and Parquet gives true. */
export const categoryKey = (name: string): string =>
  /^(?:true|false)$/iu.test(name) ? name.toLowerCase() : categoryText(name, 'point');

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
