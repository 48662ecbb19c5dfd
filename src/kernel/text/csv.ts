/** Writes comma-separated values (RFC 4180). Every CSV file of Orrery is made of these rows. */
import type { TableCell } from './table.ts';

/** How a text begins that a spreadsheet may compute as a formula (OWASP, "CSV Injection"). */
const formulaStart = /^(?:[\t\r]|\s*[=@+-])/u;

/** A number with a sign, or a sign alone. Neither is computed, and an apostrophe would make the number a text. */
const signedNumber = /^ *[+-](?:[\d.,]+(?:e[+-]?\d+)?%?)? *$/iu;

/** Spreadsheets also split at tabs and semicolons, and some readers drop outer spaces and a byte order mark. */
const needsQuotes = /[",;\t\r\n\uFEFF]|^ | $/u;

const quote = (text: string): string => `"${text.replaceAll('"', '""')}"`;

function formatField(cell: TableCell | undefined): string {
  if (typeof cell !== 'string') return String(cell ?? '');
  if (formulaStart.test(cell) && !signedNumber.test(cell)) return quote(`'${cell}`);
  return needsQuotes.test(cell) ? quote(cell) : cell;
}

/** One row, without a line end. A text keeps all its characters; one that looks like a formula gets an apostrophe. */
export function formatCsvRow(cells: readonly (TableCell | undefined)[]): string {
  return cells.map(formatField).join(',');
}
