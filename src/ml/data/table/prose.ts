/**
 * Reads a CSV or TSV file that has free text in a column. Such a file differs from one of numbers and categories: spaces
 * belong to its values, a row may begin with "#" or "Total", and it may have a single column. quoting.ts reads its quotes.
 */
import { DatasetRefused } from '../dataset.ts';
import { folded, namesAny, type Layout } from './layout.ts';
import { isBlank, rowsOf } from './rows.ts';
import { joinLines, type TableText } from './text.ts';
import { visibleText } from './values.ts';

/** The lines of a text, without their ends. */
export function* splitLines({ pieces }: TableText): Generator<string> {
  let rest = '';
  for (const piece of pieces()) {
    const lines = piece.split('\n');
    lines[0] = rest + lines[0];
    rest = lines.pop()!;
    yield* lines;
  }
  yield rest;
}

/** The lines that are not blank. */
export function* filledLines(text: TableText): Generator<string> {
  for (const line of splitLines(text)) if (line.trim() !== '') yield line;
}

/** The text with the lines that `rewrite` makes of it. */
export const rewritten = (text: TableText, rewrite: (text: TableText) => Iterable<string>): TableText => ({
  ...text,
  pieces: () => joinLines(rewrite(text)),
});

/** Whether the first line is the name of a text column. In another spelling, it may also be a title above the header. */
function hasSingleColumn(text: TableText, textColumns: readonly string[]): boolean {
  const [first = '', second = ''] = filledLines(text);
  const header = visibleText(first).replace(/^"(.*)"$/u, '$1');
  if (textColumns.includes(header)) return true;
  const names = textColumns.map(folded);
  return namesAny([header], names) && !namesAny(second.split(/[,;\t|"]/u), names);
}

/** The line of the first row that spans lines, if the text is a valid table when quotes enclose fields. */
function findJoinedLines(text: TableText, fromLine: number): number | undefined {
  let width: number | undefined;
  let joined: number | undefined;
  try {
    for (const { line, fields } of rowsOf('', text.pieces(), 'tab')) {
      if (line < fromLine || isBlank(fields)) continue;
      width ??= fields.length;
      // A remark, such as the source of the table, does not make it invalid.
      if (fields.length === 1 && width > 1 && !fields[0]!.includes('\n')) continue;
      if (fields.length !== width) return undefined;
      if (fields.some((field) => field.includes('\n'))) joined ??= line;
    }
    return joined;
  } catch (error) {
    if (error instanceof DatasetRefused) return undefined;
    throw error;
  }
}

/** A field with the quoting of RFC 4180. */
export const quote = (field: string): string => `"${field.replaceAll('"', '""')}"`;
/** Whether a field has the quoting of RFC 4180. */
export const isQuoted = (field: string): boolean => /^"[^"]*(?:""[^"]*)*"$/u.test(field);
/** A text without the backslashes that escape a quote or a backslash. */
export const unescaped = (text: string): string => text.replaceAll(/\\(["\\])/gu, '$1');

/** A field without its quotes, if they enclose it and each inner one is doubled or escaped. */
export function unquoted(field: string): string {
  if (isQuoted(field)) return field.slice(1, -1).replaceAll('""', '"');
  return /^"[^"\\]*(?:\\.[^"\\]*)*"$/u.test(field) ? unescaped(field.slice(1, -1)) : field;
}

function* quoteLines(text: TableText): Generator<string> {
  for (const line of splitLines(text)) yield quote(unquoted(line));
}

/** Quotes the lines that are no part of a quoted text, so that their commas and tabs separate nothing. */
function* quoteBareLines(text: TableText): Generator<string> {
  let isOpen = false;
  for (const line of splitLines(text)) {
    const isBare: boolean = !isOpen && !line.startsWith('"');
    if (!isBare && line.split('"').length % 2 === 0) isOpen = !isOpen;
    yield isBare ? quote(line) : line;
  }
}

/**
 * Gives a file of a single column the quoting of RFC 4180, and returns undefined for any other file. Unless it is CSV,
 * each line is a row. Throws `DatasetRefused` if the rows are ambiguous.
 */
export function asSingleColumn(name: string, text: TableText, textColumns: readonly string[]): TableText | undefined {
  if (textColumns.length === 0 || !hasSingleColumn(text, textColumns)) return undefined;
  if (/\.csv(?:\.gz)?$/iu.test(name)) return rewritten(text, quoteBareLines);

  refuseJoinedLines(name, text, { isSingleColumn: true, fromLine: 1 });
  return rewritten(text, quoteLines);
}

/** The refusal of a file whose quotes may or may not join lines. */
export const ambiguousLines = (place: string, furtherRemedy: string = ''): DatasetRefused =>
  new DatasetRefused(
    place,
    `a quote here may enclose a text of several lines, or each line may be a row: save the table as JSON Lines${furtherRemedy}`,
  );

/** Before a text is read as one row a line: throws `DatasetRefused` if its quotes may join lines. */
export function refuseJoinedLines(
  name: string,
  text: TableText,
  { isSingleColumn, fromLine }: { readonly isSingleColumn: boolean; readonly fromLine: number },
): void {
  const joined = findJoinedLines(text, fromLine);
  if (joined === undefined) return;
  throw ambiguousLines(
    `${name}:${joined}`,
    isSingleColumn ? ', or name the file .csv if its quotes enclose texts' : '',
  );
}

/** Whether a row that has a field for each column is, in spite of that, the header again, as in files that were joined. */
export const repeatsHeader = (fields: readonly string[], { columns, headerLine }: Layout): boolean =>
  headerLine !== null && columns.length > 1 && columns.every((column, at) => fields[at]!.trim() === column);
