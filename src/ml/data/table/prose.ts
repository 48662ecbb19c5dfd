/**
 * Reads a CSV or TSV file that has free text in a column. Such a file differs from one of numbers and categories: spaces
 * belong to its values, a row may begin with "#" or "Total", it may have a single column, and its quotes may mean nothing.
 */
import { DatasetRefused } from '../dataset.ts';
import type { Layout } from './layout.ts';
import { isBlank, rowsOf } from './rows.ts';
import type { TableText } from './text.ts';

function* splitLines({ pieces }: TableText): Generator<string> {
  let rest = '';
  for (const piece of pieces()) {
    const lines = (rest + piece).split('\n');
    rest = lines.pop()!;
    yield* lines;
  }
  yield rest;
}

/** The number of lines that are not blank, if all have the same number of tabs and at least one. */
function countTabbedLines(text: TableText): number | undefined {
  let width: number | undefined;
  let lines = 0;
  for (const line of splitLines(text)) {
    const fields = line.split('\t');
    if (isBlank(fields)) continue;
    width ??= fields.length;
    if (width < 2 || fields.length !== width) return undefined;
    lines += 1;
  }
  return lines;
}

/** The number of rows if quotes enclose fields; undefined if the text then has no rows of one width. */
function countQuotedRows(text: TableText): number | undefined {
  let width: number | undefined;
  let rows = 0;
  try {
    for (const { fields } of rowsOf('', text.pieces(), 'tab')) {
      if (isBlank(fields)) continue;
      width ??= fields.length;
      if (fields.length !== width) return undefined;
      rows += 1;
    }
    return rows;
  } catch (error) {
    if (error instanceof DatasetRefused) return undefined;
    throw error;
  }
}

const quoteField = (field: string): string => (field.includes('"') ? `"${field.replaceAll('"', '""')}"` : field);

/**
 * Many TSV files, such as those of GLUE, have one row a line and no quoting. A text that begins with a quote would then
 * swallow the following rows. The result of this function has the quoting that such a file lacks.
 */
export function withQuoting(text: TableText): TableText {
  const lines = countTabbedLines(text);
  if (lines === undefined || lines === countQuotedRows(text)) return text;
  function* pieces(): Generator<string> {
    for (const line of splitLines(text)) yield `${line.split('\t').map(quoteField).join('\t')}\n`;
  }
  return { ...text, pieces };
}

/** Whether a row that has a field for each column is, in spite of that, the header again, as in files that were joined. */
export const repeatsHeader = (fields: readonly string[], { columns, headerLine }: Layout): boolean =>
  headerLine !== null && columns.length > 1 && columns.every((column, at) => fields[at]!.trim() === column);
