/** A table of named columns: what a chart shows, and what its reader gets as CSV. */

/** One value; null where there is none. */
export type TableCell = string | number | boolean | null;

export interface Table {
  /** Names of the columns, each once. */
  readonly columns: readonly string[];
  /** One array per row, with a cell for each column. */
  readonly rows: readonly (readonly TableCell[])[];
}

/** Makes a table of records; a column that a record lacks holds null. */
export function tableOf(columns: readonly string[], records: Iterable<Readonly<Record<string, TableCell>>>): Table {
  return { columns, rows: Array.from(records, (record) => columns.map((column) => record[column] ?? null)) };
}

/** A table for a terminal. Columns of numbers are aligned to the right. */
export function alignedLines({ columns, rows }: Table): string[] {
  const texts = [columns, ...rows].map((row) => row.map((cell) => String(cell ?? '')));
  const pads = columns.map((_, column) => {
    const width = Math.max(...texts.map((row) => row[column]!.length));
    return (text: string): string =>
      rows.some((row) => typeof row[column] === 'number') ? text.padStart(width) : text.padEnd(width);
  });
  return texts.map((row) =>
    row
      .map((text, column) => pads[column]!(text))
      .join('  ')
      .trimEnd(),
  );
}
