/** Shows the result of any operation as text: a line for each value, and a table for each list of records. */
import { alignRows } from '../../../kernel/text/aligned-lines.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import type { Json } from '../routes.ts';

const isRecord = (value: unknown): value is Json =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** One line, so that a peer's text cannot pass for a further row. */
function cell(value: unknown): string {
  if (typeof value === 'number') return String(Number.isInteger(value) ? value : +value.toPrecision(4));
  if (Array.isArray(value)) return value.map(cell).join('; ') || '-';
  if (isRecord(value)) {
    return (
      Object.entries(value)
        .map(([key, inner]) => `${printable(key)}=${cell(inner)}`)
        .join(' ') || '-'
    );
  }
  return printable(String(value ?? '-').replaceAll(/\r?\n/gu, '↵'));
}

/** Leaves out keys beside their fingerprints, because they would fill the screen. */
function table(records: readonly Json[]): string[] {
  const all = new Set(records.flatMap((record) => Object.keys(record)));
  const columns = [...all].filter((column) => column !== 'key' || !all.has('fingerprint'));
  const rows = [columns.map(printable), ...records.map((record) => columns.map((column) => cell(record[column])))];
  return alignRows(rows);
}

export function resultLines(result: Json): string[] {
  return Object.entries(result).flatMap(([key, value]) => {
    if (!Array.isArray(value) || value.length === 0) return [`${key}: ${cell(value)}`];
    return [`${key}:`, ...(value.every(isRecord) ? table(value) : value.map(cell)).map((line) => `  ${line}`)];
  });
}
