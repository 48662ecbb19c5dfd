/**
 * The rows of a text file that hold data, without its header, empty lines, remarks and totals. They follow from the
 * text and its layout, and from whether a column is read as free text.
 */
import { DatasetRefused } from '../dataset.ts';
import { isNumber, type Layout } from './layout.ts';
import { privateRowsOf, type PrivateFile } from './private-rows.ts';
import { repeatsHeader } from './prose.ts';
import { isBlank, rowsOf, type Row } from './rows.ts';
import type { TableText } from './text.ts';
import { looksLikeTotal, Totals } from './totals.ts';
import { isMissing } from './values.ts';

/** This many lines tell whether the first column has numbers. Then a row that begins with "#" is a comment. */
const inspectedLines = 1_000;

/** Hears of the lines below the header that are no rows. */
export interface OmittedLines {
  /** A remark or a total. */
  readonly onRemark?: (line: number) => void;
  /** A line that has separators and no value. */
  readonly onEmptyRow?: (line: number) => void;
}

/** Yields the data rows of a table, without rows of totals. Throws `DatasetRefused`. */
export function* recordsOf(name: string, text: TableText, layout: Layout, omitted: OmittedLines = {}): Generator<Row> {
  const readRows = (): Iterable<Row> => rowsOf(name, text.pieces(), layout.separator);
  const totals = new Totals(() => filledRowsOf(name, readRows(), layout, {}));
  for (const row of filledRowsOf(name, readRows(), layout, omitted)) {
    if (totals.isTotal(row)) omitted.onRemark?.(row.line);
    else yield row;
  }
}

/**
 * The same for a file with free text, whose spaces are kept. Any row that has all fields is a row of data, unless it
 * repeats the header. A lone text between two rows may be a part of either, so it is refused. Throws `DatasetRefused`.
 */
export function* recordsOfProse(
  name: string,
  text: TableText,
  layout: Layout,
  omitted: OmittedLines = {},
): Generator<Row> {
  // Misplaced quotes are slow to refuse if spaces are kept, so this pass refuses them first.
  for (const _ of rowsOf(name, text.pieces(), layout.separator));
  const rows = rowsOf(name, text.pieces(), layout.separator, { keepsSpaces: true });
  let loneText: Row | undefined;
  const rules: RowRules = { ...omitted, keepsFullRows: true, onLoneText: (row) => (loneText ??= row) };
  for (const row of filledRowsOf(name, rows, layout, rules)) {
    const isHeader = repeatsHeader(row.fields, layout);
    if (loneText !== undefined && !isHeader) throw misfit(name, loneText, layout);
    loneText = undefined;
    if (isHeader) omitted.onRemark?.(row.line);
    else yield row;
  }
}

/**
 * The same under differential privacy. A line is left out only by its own form. One that only the other rows show to be
 * a comment or a total is refused: it can be neither left out nor kept, as a total depends on every person.
 */
export function* privateRecordsOf(file: PrivateFile, layout: Layout, omitted: OmittedLines = {}): Generator<Row> {
  const { name } = file;
  const hasProse = file.textColumns.length > 0;
  const isNoData = ({ fields }: Row): boolean =>
    repeatsHeader(fields, layout) || (!hasProse && (looksLikeTotal(fields) || looksLikeComment(fields)));
  function* readRows(listener: OmittedLines): Generator<Row> {
    for (const row of filledRowsOf(name, privateRowsOf(file, layout), layout, { ...listener, keepsFullRows: true })) {
      if (isNoData(row)) listener.onRemark?.(row.line);
      else yield row;
    }
  }
  if (hasProse) return yield* readRows(omitted);

  const refusal = ({ line }: Row, what: string): DatasetRefused =>
    new DatasetRefused(
      `${name}:${line}`,
      `this line seems to be ${what}, which differential privacy does not allow: delete it`,
    );
  const totals = new Totals(() => readRows({}));
  let beginsWithNumbers = false;
  for (const row of readRows(omitted)) {
    const first = row.fields[0]!;
    if (beginsWithNumbers && hasCommentMark(first)) throw refusal(row, 'a row that is commented out');
    if (totals.isTotal(row)) throw refusal(row, 'the total of other rows');
    beginsWithNumbers ||= isNumber(first);
    yield row;
  }
}

const hasCommentMark = (first: string): boolean => first.startsWith('#') && !isMissing(first);
const looksLikeComment = ([first = '', ...others]: readonly string[]): boolean =>
  hasCommentMark(first) && (/^#+\s/u.test(first) || isBlank(others));

interface RowRules extends OmittedLines {
  /** Whether a row that has all fields is kept even if it begins with "#" among numbers. */
  readonly keepsFullRows?: boolean;
  /** Hears of a remark that has no comment mark. */
  readonly onLoneText?: (row: Row) => void;
}

/** The rows below the header that have a field for each column. */
function* filledRowsOf(
  name: string,
  rows: Iterable<Row>,
  layout: Layout,
  { onRemark, onEmptyRow, onLoneText, keepsFullRows = false }: RowRules,
): Generator<Row> {
  const width = layout.columns.length;
  // By how many the numbers outnumber the texts in the first column.
  let numbersAhead = 0;
  for (const row of rows) {
    const { line, fields } = row;
    const first = fields[0]!;
    if (line < layout.firstLine) continue;
    if (first.trim() === '' && isBlank(fields)) {
      if (fields.length > 1) onEmptyRow?.(line);
      continue;
    }

    const fits = fields.length === width || (fields.length > width && isBlank(fields.slice(width)));
    // A comment may have many commas. With too many tabs, it is a row that begins with a value such as #ff0000.
    const isTorn = layout.separator === 'tab' && !fits && fields.length > width;
    const isComment = first.startsWith('#') && !isTorn && (!fits || isCommentAmong(numbersAhead, first));
    if (isComment || (!fits && isRemark(fields))) {
      if (!isComment) onLoneText?.(row);
      onRemark?.(line);
      continue;
    }

    if (!fits) throw misfit(name, row, layout);
    const isInspected = !keepsFullRows && line <= layout.firstLine + inspectedLines && !isMissing(first);
    if (isInspected) numbersAhead += isNumber(first) ? 1 : -1;
    yield row;
  }
}

/** Whether a full row is commented out. A single number must not make comments of codes such as #ff0000. */
const isCommentAmong = (numbersAhead: number, first: string): boolean =>
  !isMissing(first) && numbersAhead >= (/^#+\s/u.test(first) ? 1 : 2);

/** A single text in a table of several columns is a remark, as exports write them below their rows. */
function isRemark(fields: readonly string[]): boolean {
  const filled = fields.filter((field) => field.trim() !== '');
  return filled.length === 1 && !isNumber(filled[0]!);
}

function misfit(
  name: string,
  { line, fields }: Row,
  { columns: { length }, separator, firstLine }: Layout,
): DatasetRefused {
  const maySplitNumber = separator === 'comma' && fields.length > length && fields.some(isSplitNumber);
  const mayNameRow = maySplitNumber || (line === firstLine && fields.length === length + 1);
  const fixes = [...(maySplitNumber ? [splitNumberFix] : []), ...(mayNameRow ? [rowNameFix] : [])];
  const fix = fixes.length === 0 ? '' : `: ${fixes.join('; ')}`;
  return new DatasetRefused(`${name}:${line}`, `${fields.length} fields, but the table has ${length} columns${fix}`);
}

/** Whether this field and the next could be one number, such as 1,5, split at its decimal comma. */
const isSplitNumber = (field: string, at: number, fields: readonly string[]): boolean =>
  /^\s*-?\d+$/u.test(field) && /^\d+\s*$/u.test(fields[at + 1] ?? '');
const splitNumberFix = 'put numbers with a decimal comma in quotes ("1,5"), or semicolons between the fields';
const rowNameFix = 'if a field names the row, name its column in the header';
