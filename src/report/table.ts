/**
 * Tables as text for spreadsheets and as rows for vega.
 *
 * Every chart of a report is drawn from tables of this shape, and the same tables are written as its CSV
 * files, so that a chart and its numbers always agree.
 */
import Papa from 'papaparse';
import { assert } from '../kernel/assert.ts';
import { printable, printableLines } from '../kernel/plain-words.ts';
import type { Cell, Table } from '../kernel/table.ts';

/**
 * Texts that a spreadsheet would execute as a formula when a file is opened (OWASP, "CSV Injection"). Texts
 * may come from an untrusted run; a number stays a number, with any sign.
 */
const formulaForm = /^(?:[=@\t\r]|[+-](?![\d.]+$))/u;

/**
 * The table as comma-separated values with a line of names (RFC 4180, CRLF); null is an empty field, and a text
 * that looks like a formula has an apostrophe before it.
 */
export function csvOf({ columns, rows }: Table): string {
  for (const row of rows) assert(row.length === columns.length, 'a row has a cell for each column');
  const data = rows.map((row) => row.map((cell) => (typeof cell === 'string' ? printableLines(cell) : cell)));
  const text = Papa.unparse({ fields: columns.map(printable), data }, { escapeFormulae: formulaForm });
  // papaparse omits the line break after the last row, unless there are no rows.
  return rows.length === 0 ? text : `${text}\r\n`;
}

/** The rows as objects with a key for each column, in the form for vega. */
export function recordsOf({ columns, rows }: Table): Record<string, Cell>[] {
  return rows.map((row) => Object.fromEntries(columns.map((column, index) => [column, row[index] ?? null])));
}
