/** Texts, layouts and cells of small tables, built without the search for a layout. */
import { TableCells } from '../../../../src/ml/data/table/cells.ts';
import type { Layout } from '../../../../src/ml/data/table/layout.ts';
import type { Separator } from '../../../../src/ml/data/table/rows.ts';
import type { TableText } from '../../../../src/ml/data/table/text.ts';

export const textOf = (...pieces: string[]): TableText => ({ encoding: 'UTF-8', packed: false, pieces: () => pieces });

/** The layout of a table whose first line is its header. */
export function layoutOf(columns: readonly string[], separator: Separator = 'comma'): Layout {
  return { separator, headerLine: 1, firstLine: 2, columns, label: -1, index: new Set() };
}

export const repeat = <Item>(length: number, itemAt: (row: number) => Item): Item[] =>
  Array.from({ length }, (_, row) => itemAt(row));

/** The cells of a file a.csv that has these columns below a header. */
export function cellsOf(columns: Readonly<Record<string, readonly (string | number)[]>>): TableCells {
  const names = Object.keys(columns);
  const values = Object.values(columns);
  const cells = new TableCells('a.csv', names, [], undefined);
  cells.beginFile({ name: 'a.csv', decimal: 'point', order: [...names.keys()], isTyped: false, client: '' });
  for (const row of values[0]!.keys()) cells.add({ line: row + 2, fields: values.map((column) => `${column[row]}`) });
  return cells;
}
