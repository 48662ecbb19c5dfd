/** Reads the cells of a typed column as numbers or as categories, whichever its use needs. */
import { durationUnitFor, makeSpellingMatcher, type DurationUnit, type ModelColumn } from './earlier-model.ts';
import { textOfCell, type Cell, type TypedColumn } from './typed-table.ts';
import { isMissing, isWeaklyMissing, visibleText, writtenNumber } from './values.ts';

/** Gives the cell of a row. */
export type CellReader = (row: number) => Cell;

/** A text is read as in a CSV file, and stays a text if it is no number. */
export function numberReader({ cellAt }: TypedColumn, factor: number = 1): CellReader {
  return (row) => {
    const cell = cellAt(row);
    if (typeof cell !== 'string') return cell === null ? null : factor * cell;
    const value = writtenNumber(cell, 'point');
    const text = visibleText(cell);
    if (!Number.isNaN(value)) return value;
    return isMissing(text) || isWeaklyMissing(text) ? null : cell;
  };
}

/** An empty text is a gap. With a `model`, categories are spelled as it knows them. */
export function categoryReader(
  column: TypedColumn,
  model?: ModelColumn,
  known: ReadonlySet<string> = new Set(model?.texts),
): CellReader {
  const spell = model === undefined ? undefined : makeSpellingMatcher(model);
  return (row) => {
    const cell = column.cellAt(row);
    if (cell === null) return null;
    // Earlier models and scenarios know a period by its ordinal.
    if (column.period !== undefined && known.has(String(cell))) return String(cell);
    const text = visibleText(textOfCell(cell, column));
    if (text === '') return null;
    return spell === undefined ? text : spell(text);
  };
}

/** The unit for a model of a column, given as it is in each file. Undefined if it holds no durations. */
export function durationUnitOf(
  parts: readonly TypedColumn[],
  model: ModelColumn | undefined,
): DurationUnit | undefined {
  const ticksPerSecond = parts[0]?.ticksPerSecond;
  return ticksPerSecond === undefined ? undefined : durationUnitFor(model, ticksPerSecond);
}
