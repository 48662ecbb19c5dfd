/** Reads the cells of a typed column as numbers or as categories, whichever its use needs. */
import { countsTicks, spellingFor, type ModelColumn } from './earlier-model.ts';
import { textOfCell, type Cell, type TypedColumn } from './typed-table.ts';
import { isMissing, isWeaklyMissing, visibleText, writtenNumber } from './values.ts';

/** Gives the cell of a row. */
export type CellReader = (row: number) => Cell;

/** A text is read as in a CSV file, and stays a text if it is no number. */
export function numberReader({ cellAt }: TypedColumn, factor: number = 1): CellReader {
  return (row) => {
    const cell = cellAt(row);
    if (typeof cell !== 'string') return cell === null ? null : factor * cell;
    const [value, text] = [writtenNumber(cell, 'point'), visibleText(cell)];
    if (!Number.isNaN(value)) return value;
    return isMissing(text) || isWeaklyMissing(text) ? null : cell;
  };
}

/** An empty text is a gap. With a `model`, categories are spelled as it knows them. */
export function categoryReader(column: TypedColumn, model?: ModelColumn): CellReader {
  const spell = model === undefined ? undefined : spellingFor(model);
  return (row) => {
    const cell = column.cellAt(row);
    if (cell === null) return null;
    const text = visibleText(textOfCell(cell, column));
    if (text === '') return null;
    return spell === undefined ? text : spell(text);
  };
}

/** A typed column of one of the files of a table. */
export interface ColumnPart {
  readonly rows: number;
  readonly column: TypedColumn;
}

/** What the seconds of a duration are multiplied by for a model: 1, unless it counts the ticks of the file. */
export function durationFactor(parts: readonly ColumnPart[], model: ModelColumn | undefined): number {
  const ticksPerSecond = parts[0]?.column.ticksPerSecond;
  if (model === undefined || ticksPerSecond === undefined) return 1;

  let longestSeconds = 0;
  for (const { rows, column } of parts) {
    for (let row = 0; row < rows; row += 1) {
      longestSeconds = Math.max(longestSeconds, Math.abs(Number(column.cellAt(row))));
    }
  }
  return countsTicks(model, longestSeconds, ticksPerSecond) ? ticksPerSecond : 1;
}
