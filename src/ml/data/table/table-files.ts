/**
 * Reads the files of a table into one set of cells. Each file has its own layout; its columns are matched with the
 * first's by name.
 */
import { DatasetRefused } from '../dataset.ts';
import type { Gunzip } from '../datasets.ts';
import type { DataFile } from '../own-samples.ts';
import { TableCells } from './cells.ts';
import { columnsNamed } from './columns.ts';
import { columnNamed, layoutOf, plainLayoutOf, type Layout } from './layout.ts';
import type { TableOptions } from './reading.ts';
import { recordsOf } from './records.ts';
import { rowsOf } from './rows.ts';
import { openText, type Encoding, type TableText } from './text.ts';
import { decimalShownBy, quoted, type Decimal } from './values.ts';

export interface ReadTable {
  readonly cells: TableCells;
  /** Layout, encoding and decimal mark are those of the first file. */
  readonly layout: Layout;
  readonly encoding: Encoding;
  readonly decimal: Decimal;
  /** The columns that are learned, and the one that names clients. */
  readonly outputs: readonly number[];
  readonly client: number | undefined;
  /** The number of rows from training files, which come first. */
  readonly trainingRows: number;
  /** Columns of the first file that another one lacks, each with such a file. Test data need no clients. */
  readonly lacking: ReadonlyMap<number, string>;
  /** Columns that only later files have. */
  readonly surplus: readonly string[];
}

interface ColumnUses extends Pick<ReadTable, 'outputs' | 'client'> {
  readonly ignored: readonly number[];
  /** The columns whose cells stay text even where they look like numbers. */
  readonly texts: readonly number[];
}

/** Finds the columns that the options name. */
function columnUsesOf(fileName: string, layout: Layout, options: TableOptions): ColumnUses {
  const furtherLabels = [options.label ?? []].flat().slice(1);
  const named = (names: readonly string[] | undefined): number[] => [...columnsNamed(fileName, layout.columns, names)];
  const outputs = [...new Set([layout.label, ...named(furtherLabels)])];
  const clients = named([options.partitionBy ?? []].flat());
  const [client] = clients;
  if (options.predict === 'numbers' && outputs.some((column) => column === client)) {
    throw new DatasetRefused(
      fileName,
      'training.partitionBy names a column of the numbers to predict: name that of the clients',
    );
  }
  const ignored = named(options.ignore).filter((column) => !outputs.includes(column) && column !== client);
  const texts = [...(options.predict === 'numbers' ? [] : outputs), ...clients, ...named(options.categories)];
  return { outputs, client, ignored, texts };
}

/** Throws `DatasetRefused`. */
export function readTable(name: string, files: readonly DataFile[], options: TableOptions, gunzip: Gunzip): ReadTable {
  const first = files[0]!;
  const [label] = [options.label ?? []].flat();
  const text = openText(first, gunzip);
  const findLayout = options.isDecoded === true ? plainLayoutOf : layoutOf;
  const layout = findLayout(first.name, text.pieces, label);
  const { outputs, client, ignored, texts } = columnUsesOf(first.name, layout, options);
  const cells = new TableCells(
    name,
    layout.columns,
    layout.columns.map((_, column) => texts.includes(column)),
    client,
    layout.label,
  );
  const decimals: Decimal[] = [];
  const [lacking, surplus] = [new Map<number, string>(), new Set<string>()];
  let trainingRows = 0;
  for (const file of files) {
    const ownText = file === first ? text : openText(file, gunzip);
    const own = file === first ? layout : findLayout(file.name, ownText.pieces, layout.columns[layout.label]);
    const order = layout.columns.map((column, at) =>
      own.columns[at] === column ? at : columnNamed(file.name, own.columns, column),
    );
    for (const [column, at] of order.entries()) {
      if (at < 0 && !(file.isTest && column === client)) lacking.set(column, file.name);
    }
    const matched = new Set([...order, ...own.index]);
    for (const [at, column] of own.columns.entries()) if (!matched.has(at)) surplus.add(column);
    if (own.headerLine === null && own.columns.length !== order.length) {
      throw new DatasetRefused(
        file.name,
        `${own.columns.length} columns without names do not match the ${order.length} of ${first.name}`,
      );
    }
    const withoutNumbers = new Set([...texts, ...ignored].map((column) => order[column]!));
    decimals.push(options.decimal ?? decimalOf(file.name, ownText, own, withoutNumbers));
    const before = cells.rows;
    cells.beginFile({ name: file.name, decimal: decimals.at(-1)!, order });
    for (const row of recordsOf(file.name, ownText, own, (line) => cells.addRemark(line))) cells.add(row);
    const needed = files.length === 1 && options.predict !== 'numbers' ? '; at least 2 classes are needed' : '';
    if (cells.rows === before) throw new DatasetRefused(file.name, `there are no rows${needed}`);
    if (!file.isTest) trainingRows = cells.rows;
  }
  return {
    cells,
    layout,
    encoding: text.encoding,
    decimal: decimals[0]!,
    outputs,
    client,
    trainingRows,
    lacking,
    surplus: [...surplus],
  };
}

/**
 * Detects the decimal mark from the first unambiguous number. Throws if there are only ambiguous ones such as 1.234,
 * except that in a comma-separated file such a point is taken as the decimal mark.
 */
export function decimalOf(name: string, text: TableText, layout: Layout, withoutNumbers: ReadonlySet<number>): Decimal {
  const { separator, firstLine } = layout;
  const mayTell = (piece: string): boolean => (separator === 'comma' ? piece.includes('"') : /\d[.,]/u.test(piece));
  if (!hasPiece(text, mayTell)) return 'point';
  let unclear: DatasetRefused | undefined;
  for (const { line, fields } of rowsOf(name, text.pieces(), separator)) {
    if (line < firstLine) continue;
    for (const [column, cell] of fields.entries()) {
      const shown = withoutNumbers.has(column) ? undefined : decimalShownBy(cell);
      if (shown === undefined) continue;
      if (shown !== 'either') return shown;
      if (separator === 'comma' && !cell.includes(',')) continue;
      const [asPoint, asComma] = cell.includes('.') ? ['a fraction', 'thousands'] : ['thousands', 'a fraction'];
      unclear ??= new DatasetRefused(
        `${name}:${line}`,
        `${quoted(cell.trim())} could be ${asPoint} or ${asComma}, and no other number tells: say training.decimal: point, or comma`,
      );
    }
  }
  if (unclear !== undefined) throw unclear;
  return 'point';
}

/** Whether any chunk of the text satisfies the predicate; only one chunk is in memory at a time. */
function hasPiece({ pieces }: TableText, isSuch: (piece: string) => boolean): boolean {
  for (const piece of pieces()) if (isSuch(piece)) return true;
  return false;
}
