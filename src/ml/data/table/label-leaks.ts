/**
 * Finds the columns that give the label away: its copies, and the row numbers of a table that is sorted by it. A model
 * that learns from one scores well on the test rows, and fails on new ones.
 */
import { wordsOf } from '../split-names.ts';
import type { TableCells } from './cells.ts';
import { quoted } from './values.ts';

/** In fewer rows, a column may follow the label by chance. */
const rowsMin = 20;
/** With fewer rows for each class, any column of different values maps onto the classes. */
const rowsPerClassMin = 5;

/** Such a column can rise by 1 in each row and still be a measurement. */
const measuredWord = /^(?:x|y|z|t|years?|months?|weeks?|days?|hours?|time|age|dose|step|period|jahr|tag|alter)$/u;

/** The value of a cell, which is equal for equal cells of a column. Undefined for a gap. */
function valueAt(cells: TableCells, column: number, row: number): number | string | undefined {
  const code = cells.texts[column]?.at(row) ?? 0;
  return code === 0 ? cells.numberAt(row, column) : cells.texts[column]!.texts[code - 1];
}

interface Mapping {
  /** The rows in which both columns have a value, and the number of different values. */
  readonly rows: number;
  readonly values: number;
  readonly isIdentity: boolean;
}

/** How a column maps one to one onto the label; undefined if it does not. */
function findMapping(cells: TableCells, column: number, label: number): Mapping | undefined {
  const labelOf = new Map<string, string>();
  const taken = new Set<string>();
  let rows = 0;
  for (let row = 0; row < cells.rows; row += 1) {
    const value = valueAt(cells, column, row)?.toString();
    const learned = valueAt(cells, label, row)?.toString();
    if (value === undefined || learned === undefined) continue;
    if (labelOf.has(value) ? labelOf.get(value) !== learned : taken.has(learned)) return undefined;
    labelOf.set(value, learned);
    taken.add(learned);
    rows += 1;
  }
  return { rows, values: labelOf.size, isIdentity: [...labelOf].every(([value, learned]) => value === learned) };
}

/** Whether a column is the label under another name or in other words. */
function isCopy(cells: TableCells, column: number, label: number): boolean {
  const mapping = findMapping(cells, column, label);
  if (mapping === undefined || mapping.rows < rowsMin || mapping.values < 2) return false;
  const [name, labelName] = [cells.columns[column]!, cells.columns[label]!];
  const hasClasses = mapping.rows >= rowsPerClassMin * mapping.values;
  const labelWords = wordsOf(labelName);
  const isNamedAlike = labelWords.length > 0 && labelWords.every((word) => wordsOf(name).includes(word));
  // Two columns of 0 and 1 are equal more easily than two of names or amounts.
  const areFlags = mapping.values === 2 && cells.numbers[column]! > 0;
  // A column of another name and other values may be a feature that is simply always right.
  return (mapping.isIdentity && !areFlags) || (hasClasses && isNamedAlike);
}

/** Whether a column's number rises by 1 from each row to the next. */
export function countsRows(cells: TableCells, column: number): boolean {
  for (let row = 1; row < cells.rows; row += 1) {
    if (cells.numberAt(row, column) !== cells.numberAt(row - 1, column) + 1) return false;
  }
  return cells.rows > 4 && Number.isInteger(cells.numberAt(0, column));
}

/** Whether the label is sorted, or changes between neighbouring rows less than half as often as in a random order. */
function isInOrder(cells: TableCells, label: number): boolean {
  const values = Array.from({ length: cells.rows }, (_, row) => valueAt(cells, label, row));
  const counts = [...Map.groupBy(values, (value) => value).values()].map(({ length }) => length);
  const changesByChance = counts.reduce((sum, count) => sum + count * (1 - count / values.length), 0);
  const changes = values.filter((value, row) => row > 0 && value !== values[row - 1]).length;

  const numbers = values.filter((value) => typeof value === 'number');
  const steps = new Set(numbers.slice(1).map((value, at) => Math.sign(value - numbers[at]!)));
  return 2 * changes < changesByChance || steps.has(1) !== steps.has(-1);
}

/** The `candidates` that give one of the `outputs` away, each with the reason. */
export function findLabelLeaks(
  cells: TableCells,
  candidates: readonly number[],
  outputs: readonly number[],
): Map<number, string> {
  const leaks = new Map<number, string>();
  // Nobody overlooks the only feature of a table.
  if (cells.rows < rowsMin || candidates.length < 2) return leaks;
  for (const column of candidates) {
    // R calls the column of row names X.
    const name = cells.columns[column]!;
    const mayBeMeasured = name !== 'X' && wordsOf(name).some((word) => measuredWord.test(word));
    const isCounter = !mayBeMeasured && countsRows(cells, column);
    if (isCounter && outputs.some((label) => isInOrder(cells, label))) {
      leaks.set(column, 'it only counts the rows, and their order gives the label away');
      continue;
    }
    const copied = outputs.find((label) => isCopy(cells, column, label));
    if (copied !== undefined) leaks.set(column, `it is a copy of ${quoted(cells.columns[copied]!)}, which is learned`);
  }
  return leaks;
}
