/**
 * Finds the header and the rows of a text file for a training with differential privacy.
 *
 * The stated ε holds only if no row changes how another is read. So the header line alone gives the separator and the
 * columns, and each row is parsed by itself. Where the usual reader would ask the other rows, the file is refused.
 */
import { DatasetRefused } from '../dataset.ts';
import { columnNamed, headerLayoutOf, layoutOf, type Layout } from './layout.ts';
import { asSingleColumn, isQuoted, refuseJoinedLines, splitLines, unquoted } from './prose.ts';
import { refuseSwallowedRows, searchQuotes, withLiteralQuotes } from './quoting.ts';
import { isBlank, rowCharactersMax, rowsOf, type Row, type Separator } from './rows.ts';
import type { TableText } from './text.ts';

/** A file, and the columns that the scenario and the owner declare. */
export interface PrivateFile {
  readonly name: string;
  readonly text: TableText;
  readonly declaredColumns: readonly string[];
  readonly textColumns: readonly string[];
}

/** How the text of a file is cut into rows and fields. */
interface Cutting {
  readonly separator: Separator;
  readonly isSingleColumn: boolean;
  /** The first line that is read. */
  readonly fromLine: number;
}

/** The text of one row, and the line in which it begins. */
interface Written {
  readonly line: number;
  readonly text: string;
}

const unclosedQuote = (name: string, line: number): DatasetRefused =>
  new DatasetRefused(
    `${name}:${line}`,
    'a quote here has no partner, and could join the rows of several persons: ' +
      'put the field in quotes and write its own quote twice, as in "5"""',
  );

/**
 * A row ends with the first line after which it has an even number of quotes. If a change of one row opens a quote,
 * the number in the whole file becomes odd, so that the file is refused and no other row is swallowed.
 */
function* writtenRowsOf({ name, text }: PrivateFile, fromLine: number, hasQuoting: boolean): Generator<Written> {
  let open: Written | undefined;
  let line = 0;
  for (const own of splitLines(text)) {
    line += 1;
    if (line < fromLine) continue;

    const row = open === undefined ? { line, text: own } : { line: open.line, text: `${open.text}\n${own}` };
    const hasOddQuotes = hasQuoting && own.split('"').length % 2 === 0;
    open = hasOddQuotes === (open === undefined) ? row : undefined;
    if (open === undefined) yield row;
    else if (open.text.length > rowCharactersMax) break;
  }
  if (open !== undefined) throw unclosedQuote(name, open.line);
}

function parseRow(name: string, { line, text }: Written, separator: Separator, keepsSpaces: boolean): Row {
  const rows = [...rowsOf(name, [`${text}\n`], separator, { firstLine: line, keepsSpaces })];
  if (rows.length !== 1) throw unclosedQuote(name, line);
  return rows[0]!;
}

/** Files of free text often have one row a line and no quoting (prose.ts), unless they are CSV. */
function hasRowALine({ name, textColumns }: PrivateFile, { separator, isSingleColumn }: Cutting): boolean {
  if (textColumns.length === 0) return false;
  return isSingleColumn ? !/\.csv(?:\.gz)?$/iu.test(name) : separator === 'tab';
}

function* cutRows(file: PrivateFile, cutting: Cutting): Generator<Row> {
  const { name, textColumns } = file;
  const isByLine = hasRowALine(file, cutting);
  for (const written of writtenRowsOf(file, cutting.fromLine, !isByLine)) {
    const { line, text } = written;
    if (cutting.isSingleColumn) {
      if (text.includes('\n') && !isQuoted(text)) throw unclosedQuote(name, line);
      yield { line, fields: [unquoted(text)] };
    } else if (isByLine) {
      yield { line, fields: text.split('\t').map(unquoted) };
    } else {
      // Misplaced quotes are slow to refuse if spaces are kept, so the first parse refuses them.
      const row = parseRow(name, written, cutting.separator, false);
      yield textColumns.length === 0 ? row : parseRow(name, written, cutting.separator, true);
    }
  }
}

const cuttingOf = ({ separator, columns, headerLine, firstLine }: Layout): Cutting => ({
  separator,
  isSingleColumn: columns.length === 1,
  fromLine: headerLine ?? firstLine,
});

/** All rows from the header on, empty ones included. Throws `DatasetRefused`. */
export const privateRowsOf = (file: PrivateFile, layout: Layout): Generator<Row> => cutRows(file, cuttingOf(layout));

/** The first rows that are not blank, as far as they can be read with this separator. */
function firstRowsOf(file: PrivateFile, cutting: Cutting, count: number): Row[] {
  const rows: Row[] = [];
  try {
    for (const row of cutRows(file, cutting)) {
      if (!isBlank(row.fields)) rows.push(row);
      if (rows.length === count) break;
    }
  } catch (error) {
    if (!(error instanceof DatasetRefused)) throw error;
  }
  return rows;
}

/** The header, and the two rows that an export of Qualtrics has below it. */
const headerRowsMax = 3;
/** A name may hold a comma, as in "weight, kg", so the comma comes last. */
const separatorOrder = ['tab', 'semicolon', 'bar', 'comma'] as const;

const hasDeclaredColumns = ({ name, declaredColumns }: PrivateFile, { columns }: Layout): boolean =>
  declaredColumns.every((declared) => columns.some((column) => columnNamed(name, [column], declared) === 0));

/** The layout that the first row from `fromLine` on gives, if it has several fields and names the declared columns. */
function layoutFrom(file: PrivateFile, fromLine: number): Layout | undefined {
  const layoutsWith = (separator: Separator): Layout[] => {
    const rows = firstRowsOf(file, { separator, isSingleColumn: false, fromLine }, headerRowsMax);
    return rows.length === 0 ? [] : [headerLayoutOf(file.name, separator, rows)];
  };
  const isWide = ({ columns }: Layout): boolean => columns.length > 1;
  const usual = separatorOrder.flatMap(layoutsWith).filter(isWide);
  const layouts = usual.length > 0 || file.textColumns.length > 0 ? usual : layoutsWith('spaces').filter(isWide);
  return layouts.find((layout) => hasDeclaredColumns(file, layout));
}

/**
 * Finds the header below a title, or that of a single column. The usual reader proposes a line, because a scenario that
 * could choose among all lines would learn which values occur. The other rows can sway that proposal only to a line
 * that lacks the declared columns, or that is refused here.
 */
function proposedLayoutOf(file: PrivateFile): Layout {
  const { name, text, textColumns } = file;
  const { pieces } = asSingleColumn(name, text, textColumns) ?? withLiteralQuotes(text);
  const proposed = layoutOf(name, pieces, null, textColumns);
  const { headerLine } = proposed;
  if (headerLine === null) {
    throw new DatasetRefused(name, 'no line names the columns, which differential privacy needs: add a header line');
  }
  if (!hasDeclaredColumns(file, proposed)) return proposed;

  const above = firstLinesOf(text, headerLine - 1);
  const earlier = above.findIndex((line) => namesDeclaredColumns(file, line));
  const isSingle = proposed.columns.length === 1;
  const layout = isSingle ? { ...proposed, firstLine: headerLine + 1 } : layoutFrom(file, headerLine);
  if (layout !== undefined && earlier < 0) return layout;
  throw new DatasetRefused(
    `${name}:${headerLine}`,
    'it is unclear whether this is the header: make that the first line',
  );
}

function firstLinesOf(text: TableText, count: number): string[] {
  const lines: string[] = [];
  for (const line of splitLines(text)) {
    if (lines.length === count) break;
    lines.push(line);
  }
  return lines;
}

/** Whether a line could be the header too, alone or with several fields. */
function namesDeclaredColumns(file: PrivateFile, line: string): boolean {
  const { name, declaredColumns } = file;
  const isOnlyName = declaredColumns.length === 1 && columnNamed(name, [unquoted(line)], declaredColumns[0]!) === 0;
  const alone = { ...file, text: { ...file.text, pieces: () => [line] } };
  return isOnlyName || (declaredColumns.length > 0 && layoutFrom(alone, 1) !== undefined);
}

/** The layout, without a label. The caller refuses one that lacks a declared column. Throws `DatasetRefused`. */
export function privateLayoutOf(file: PrivateFile): Layout {
  return (file.declaredColumns.length > 0 ? layoutFrom(file, 1) : undefined) ?? proposedLayoutOf(file);
}

/** Throws `DatasetRefused` if quotes may or may not join the lines of several persons. */
export function refuseUnclearRows(file: PrivateFile, layout: Layout): void {
  const cutting = cuttingOf(layout);
  if (hasRowALine(file, cutting)) refuseJoinedLines(file.name, file.text, cutting);
  else if (!cutting.isSingleColumn && searchQuotes(file.name, file.text).hasOpenField) {
    refuseSwallowedRows(file.name, cutRows(file, cutting), layout);
  }
}
