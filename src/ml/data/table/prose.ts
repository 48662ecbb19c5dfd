/**
 * Reads a CSV or TSV file that has free text in a column. Such a file differs from one of numbers and categories: spaces
 * belong to its values, a row may begin with "#" or "Total", it may have a single column, and its quotes may mean nothing.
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
    const lines = (rest + piece).split('\n');
    rest = lines.pop()!;
    yield* lines;
  }
  yield rest;
}

function* filledLines(text: TableText): Generator<string> {
  for (const line of splitLines(text)) if (line.trim() !== '') yield line;
}

/** Whether all lines that are not blank have the same number of tabs, and at least one. */
function hasTabbedLines(text: TableText): boolean {
  let width: number | undefined;
  for (const line of filledLines(text)) {
    const { length } = line.split('\t');
    width ??= length;
    if (width < 2 || length !== width) return false;
  }
  return true;
}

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
      if (fields.length !== width) return undefined;
      if (fields.some((field) => field.includes('\n'))) joined ??= line;
    }
    return joined;
  } catch (error) {
    if (error instanceof DatasetRefused) return undefined;
    throw error;
  }
}

const quote = (field: string): string => `"${field.replaceAll('"', '""')}"`;
/** Whether a field has the quoting of RFC 4180. */
export const isQuoted = (field: string): boolean => /^"[^"]*(?:""[^"]*)*"$/u.test(field);
const ensureQuoted = (field: string): string => (isQuoted(field) ? field : quote(field));
export const unquoted = (field: string): string => (isQuoted(field) ? field.slice(1, -1).replaceAll('""', '"') : field);

function* quoteFields(text: TableText): Generator<string> {
  for (const line of splitLines(text)) {
    const fields = line.split('\t').map((field) => (field.includes('"') ? ensureQuoted(field) : field));
    yield fields.join('\t');
  }
}

function* quoteLines(text: TableText): Generator<string> {
  for (const line of splitLines(text)) yield ensureQuoted(line);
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
 * Gives a text the quoting of RFC 4180. Many TSV files, such as those of GLUE, have one row a line and no quoting, so a
 * text that begins with a quote would swallow the following rows. Throws `DatasetRefused` if the rows are ambiguous.
 *
 * A field within a line loses its quotes by its own form alone, and lines that could each be a row are never joined.
 */
export function withQuoting(name: string, text: TableText, textColumns: readonly string[]): TableText {
  const rewritten = (rewrite: typeof quoteLines): TableText => ({ ...text, pieces: () => joinLines(rewrite(text)) });
  const isSingle = hasSingleColumn(text, textColumns);
  if (isSingle && /\.csv(?:\.gz)?$/iu.test(name)) return rewritten(quoteBareLines);
  if (!isSingle && !hasTabbedLines(text)) return text;

  refuseJoinedLines(name, text, { isSingleColumn: isSingle, fromLine: 1 });
  return rewritten(isSingle ? quoteLines : quoteFields);
}

/** Before a text is read as one row a line: throws `DatasetRefused` if its quotes may join lines. */
export function refuseJoinedLines(
  name: string,
  text: TableText,
  { isSingleColumn, fromLine }: { readonly isSingleColumn: boolean; readonly fromLine: number },
): void {
  const joined = findJoinedLines(text, fromLine);
  if (joined === undefined) return;
  const remedy = `save the table as JSON Lines${isSingleColumn ? ', or name the file .csv if its quotes enclose texts' : ''}`;
  throw new DatasetRefused(
    `${name}:${joined}`,
    `a quote here may enclose a text of several lines, or each line may be a row: ${remedy}`,
  );
}

/** Whether a row that has a field for each column is, in spite of that, the header again, as in files that were joined. */
export const repeatsHeader = (fields: readonly string[], { columns, headerLine }: Layout): boolean =>
  headerLine !== null && columns.length > 1 && columns.every((column, at) => fields[at]!.trim() === column);
