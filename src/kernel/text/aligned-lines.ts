/** Aligns the columns of a table for a terminal, where some letters take two places and others none. */
import stringWidth from 'fast-string-width';
import type { Table, TableCell } from './table.ts';

/** A line for each row, with each column as wide as its widest cell. `isRight` says which columns align to the right. */
export function alignRows(
  rows: readonly (readonly TableCell[])[],
  isRight: (column: number) => boolean = () => false,
): string[] {
  const texts = rows.map((row) => row.map((cell) => String(cell ?? '')));
  const widths: number[] = [];
  for (const row of texts) {
    for (const [column, text] of row.entries()) widths[column] = Math.max(widths[column] ?? 0, stringWidth(text));
  }

  const pads = widths.map((width, column) => {
    const isOnRight = isRight(column);
    return (text: string): string => {
      const gap = ' '.repeat(width - stringWidth(text));
      return isOnRight ? gap + text : text + gap;
    };
  });
  return texts.map((row) =>
    row
      .map((text, column) => pads[column]!(text))
      .join('  ')
      .trimEnd(),
  );
}

/** A table with its header. Columns of numbers are aligned to the right. */
export function alignedLines({ columns, rows }: Table): string[] {
  return alignRows([columns, ...rows], (column) => rows.some((row) => typeof row[column] === 'number'));
}
