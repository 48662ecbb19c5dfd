/**
 * Finds what the quotes of a CSV or TSV file mean, and gives its text the quoting of RFC 4180. Writers have three ways:
 *
 * - Spreadsheets, pandas and PostgreSQL double a quote within a field, as RFC 4180 says.
 * - Spark, MySQL and R's `write.table` put a backslash before it.
 * - Many TSV files, such as those of GLUE, have one row a line, and their quotes are ordinary characters.
 *
 * A way counts only if it makes the whole file a table. Where two ways give different rows, the file is refused.
 */
import { DatasetRefused } from '../dataset.ts';
import { isNumber, type Layout } from './layout.ts';
import { ambiguousLines, filledLines, quote, rewritten, splitLines, unescaped, unquoted } from './prose.ts';
import { rowsOf, separators, type Row, type Separator } from './rows.ts';
import type { TableText } from './text.ts';

/** A file as it is written, and how its layout is found. */
export interface WrittenTable {
  readonly name: string;
  readonly text: TableText;
  readonly hasProse: boolean;
  readonly findLayout: (text: TableText) => Layout;
  /** The rows of data, by the rules for free text or by the usual ones. */
  readonly readRecords: (text: TableText, layout: Layout, asProse: boolean) => Iterable<Row>;
}

/** Whether a file is named as Spark names the parts of a table. */
export const isNamedBySpark = (name: string): boolean => /(?:^|\/)part-\d{5}[^/]*\.csv(?:\.gz)?$/u.test(name);

/**
 * Rewrites the escapes `\"` and `\\`, and MySQL's backslash before a line end. Spark escapes nothing outside quotes.
 * Python does, so such a field is rewritten if it has an escaped quote, unless tabs suggest a file without quoting.
 */
export function* doubleEscapedQuotes(name: string, text: TableText, separator: Separator): Generator<string> {
  const mark = separators[separator];
  const field = new RegExp(String.raw`"([^"\\]*(?:\\.[^"\\]*)*)("|\\?$)|(?:[^"\\${mark}]+|\\[^${mark}]?)+`, 'gsu');
  let isOpen = false;
  let number = 0;
  for (const own of splitLines(text)) {
    number += 1;
    const continued: string = isOpen ? '"' : '';
    const line = continued + own;
    const rewrite = (found: string, inner: string | undefined, end: string | undefined, at: number): string => {
      if (inner === undefined && !found.includes('\\"')) return found;
      const isMisplaced = inner === undefined ? separator === 'tab' : at > 0 && !`${mark}"`.includes(line[at - 1]!);
      if (isMisplaced) throw new DatasetRefused(`${name}:${number}`, 'a quote stands in the middle of a field');

      isOpen = inner !== undefined && end !== '"';
      const enclosed = quote(unescaped(inner ?? found));
      return isOpen ? enclosed.slice(0, -1) : enclosed;
    };
    yield line.replaceAll(field, rewrite).slice(continued.length);
  }
}

/** Reads each line as a row. A field loses its quotes by its own form alone. */
function* quoteTabbedFields(text: TableText): Generator<string> {
  for (const line of splitLines(text)) {
    const fields = line.split('\t').map((field) => (field.includes('"') ? quote(unquoted(field)) : field));
    yield fields.join('\t');
  }
}

/** The lines above the first match are titles. A comma before a space is no separator. */
const separatorPattern = /[;\t|]|,\S/u;

function hasQuotedTitle(text: TableText): boolean {
  for (const line of splitLines(text)) {
    if (separatorPattern.test(line)) break;
    if (line.includes('"')) return true;
  }
  return false;
}

/** Makes one field without inner quotes of each title. */
function* quoteTitles(text: TableText): Generator<string> {
  let isTitle = true;
  for (const line of splitLines(text)) {
    isTitle &&= !separatorPattern.test(line);
    yield isTitle && line.includes('"') ? quote(line.replaceAll('"', "'")) : line;
  }
}

const inspectedLines = 200;

function hasMostlyTabs(text: TableText): boolean {
  let lines = 0;
  let tabbed = 0;
  for (const line of filledLines(text)) {
    lines += 1;
    if (line.includes('\t')) tabbed += 1;
    if (lines === inspectedLines) break;
  }
  return 2 * tabbed > lines;
}

/** The text with its stray quotes as ordinary characters: all between tabs, and otherwise those of its titles. */
export const withLiteralQuotes = (text: TableText): TableText =>
  rewritten(text, hasMostlyTabs(text) ? quoteTabbedFields : quoteTitles);

/** A field that begins with a quote, and does not end with its partner in the same line. */
const openField = /(?:^|[,;\t|])"(?![^"\n]*(?:""[^"\n]*)*"(?:[,;\t|]|$))/mu;
const openTabbedField = /(?:^|\t)"(?![^"\n\t]*(?:""[^"\n\t]*)*"(?:\t|$))/mu;
/** Two quotes that are neither an empty field, nor an escaped quote at the end of a field. */
const doubledQuote = /[^\\,;\t|\n ]""|""[^,;\t|\n ]/u;

/** What a text has that needs a second look at its quotes. */
interface QuoteMarks {
  readonly hasOpenField: boolean;
  /** Whether it has escapes, and no doubled quote. */
  readonly hasEscapes: boolean;
}

/** Searches whole pieces, which is many times faster than parsing them. Most files then need no second reading. */
export function searchQuotes(name: string, text: TableText): QuoteMarks {
  const open = hasMostlyTabs(text) ? openTabbedField : openField;
  const escape = isNamedBySpark(name) ? /\\["\\]/u : /\\"/u;
  let hasOpenField = false;
  let hasEscapes = false;
  let hasDoubled = false;
  const search = (lines: string): void => {
    if (!lines.includes('"')) return;
    hasOpenField ||= open.test(lines);
    hasEscapes ||= escape.test(lines);
    hasDoubled ||= lines.includes('""') && doubledQuote.test(lines);
  };

  let rest = '';
  for (const piece of text.pieces()) {
    const end = piece.lastIndexOf('\n') + 1;
    if (end > 0) search(rest + piece.slice(0, end));
    rest = end > 0 ? piece.slice(end) : rest + piece;
  }
  search(rest);
  return { hasOpenField, hasEscapes: hasEscapes && !hasDoubled };
}

/** A reading of the whole file. `lines` has the line of each row. */
type Trial = { readonly text: TableText; readonly lines: readonly number[] } & (
  | { readonly layout: Layout; readonly problem?: undefined }
  | { readonly layout?: undefined; readonly problem: DatasetRefused }
);

function tryReading({ hasProse, findLayout, readRecords }: WrittenTable, text: TableText): Trial {
  const lines: number[] = [];
  try {
    const layout = findLayout(text);
    for (const { line } of readRecords(text, layout, hasProse)) lines.push(line);
    return { text, lines, layout };
  } catch (error) {
    if (error instanceof DatasetRefused) return { text, lines, problem: error };
    throw error;
  }
}

function tryEscapes(table: WrittenTable): Trial {
  const { name, text, findLayout } = table;
  function* dropEscapes(): Generator<string> {
    for (const line of splitLines(text)) yield line.replaceAll(/\\./gu, '_');
  }
  const { separator } = findLayout(rewritten(text, dropEscapes));
  const doubled = rewritten(text, () => doubleEscapedQuotes(name, text, separator));
  return tryReading(table, doubled);
}

function refuseDifferentRows(name: string, one: Trial, other: Trial): void {
  const rows = Math.max(one.lines.length, other.lines.length);
  for (let row = 0; row < rows; row += 1) {
    if (one.lines[row] === other.lines[row]) continue;
    const why = 'a backslash before a quote may escape it, as Spark writes, or end the field, and the rows differ';
    throw new DatasetRefused(`${name}:${one.lines[row - 1] ?? 1}`, `${why}: save the table as JSON Lines`);
  }
}

/** This many values of each column tell whether a line looks like the rows. */
const knownValuesMax = 1_000;
const kindOf = (cell: string): string => (isNumber(cell) ? '0' : cell);

/**
 * Throws `DatasetRefused` if the only rows of several lines may be rows that two stray quotes have joined. Between
 * other separators than tabs, quoting is the rule. There, no other field may need its quotes, and the lines must have
 * a column's usual values. Returns whether the quotes are needed.
 */
export function refuseSwallowedRows(name: string, rows: Iterable<Row>, { separator, columns }: Layout): boolean {
  const mark = separators[separator];
  const known = columns.map(() => new Set<string>());
  const suspects: { readonly line: number; readonly parts: readonly string[][] }[] = [];
  for (const { line, fields } of rows) {
    const lines = fields.join(mark).split('\n');
    if (lines.length === 1) {
      if (separator !== 'tab' && fields.some((field) => field.includes(mark))) return true;
      for (const [at, values] of known.entries()) {
        if (values.size < knownValuesMax && fields[at]) values.add(kindOf(fields[at]));
      }
      continue;
    }
    const filled = lines.filter((part) => part !== '').map((part) => part.split(mark));
    const parts = filled.filter(({ length }) => length === columns.length);
    if (parts.length < 2 || 2 * parts.length <= filled.length) return true;
    suspects.push({ line, parts });
  }

  const hasUsualValues = (parts: readonly string[][]): boolean =>
    known.some((values, at) => parts.every((cells) => values.has(kindOf(cells[at]!))));
  const swallowing = suspects.find(({ parts }) => separator === 'tab' || hasUsualValues(parts));
  if (swallowing !== undefined) throw ambiguousLines(`${name}:${swallowing.line}`);
  return suspects.length > 0;
}

const lineOf = ({ file }: DatasetRefused): number => Number(/:(\d+)$/u.exec(file)?.[1] ?? 0);

/** The text with the quoting of RFC 4180. Throws `DatasetRefused` if no reading is valid, or two differ. */
export function withUsualQuoting(table: WrittenTable): TableText {
  try {
    return chooseReading(table);
  } catch (error) {
    // The quotes of a title need not follow the way of the table.
    if (!(error instanceof DatasetRefused) || !hasQuotedTitle(table.text)) throw error;
    return chooseReading({ ...table, text: rewritten(table.text, quoteTitles) });
  }
}

function chooseReading(table: WrittenTable): TableText {
  const { name, text } = table;
  const { hasOpenField, hasEscapes } = searchQuotes(name, text);
  if (!hasOpenField && !hasEscapes) return text;

  const usual = tryReading(table, text);
  const escaped = hasEscapes ? tryEscapes(table) : usual;
  if (usual.layout && escaped.layout) refuseDifferentRows(name, usual, escaped);
  const quoted = escaped.layout ? escaped : usual;
  if (quoted.layout) {
    const { separator } = quoted.layout;
    const needsQuotes = refuseSwallowedRows(name, rowsOf(name, quoted.text.pieces(), separator), quoted.layout);
    if (needsQuotes || separator !== 'tab' || quoted !== usual) return quoted.text;
  }

  // The rules of free text refuse a line that is a part of a row, so that no quoted text is torn apart.
  const isTabbed = hasMostlyTabs(text);
  const literal = tryReading({ ...table, hasProse: table.hasProse || isTabbed }, withLiteralQuotes(text));
  const keepsColumns = !quoted.layout || quoted.layout.columns.length === literal.layout?.columns.length;
  if (literal.layout && keepsColumns && (!isTabbed || literal.layout.separator === 'tab')) return literal.text;
  if (quoted.layout) return quoted.text;

  // The reading that came furthest is the likeliest, so its problem is the real one.
  const problems = [usual, escaped, literal].flatMap(({ problem }) => problem ?? []);
  throw problems.reduce((best, problem) => (lineOf(problem) > lineOf(best) ? problem : best));
}
