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
