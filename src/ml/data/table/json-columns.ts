/** Collects the values of one key of JSON Lines, and gives them the types that the same table has in Parquet. */
import { otherListText, usualListLength, type Cell, type TypedColumn } from './typed-table.ts';
import { isMissing } from './values.ts';

export type Json = string | number | boolean | null | readonly Json[] | JsonObject;
export type JsonObject = { readonly [key: string]: Json };

/** A column is sparse if fewer than this share of the rows have it. It then takes no memory for the others. */
const sparseShareMax = 1 / 8;

/** The values of one key, without its gaps. */
export class KeyValues {
  readonly #values: Json[] = [];
  /** The row of each value. It is undefined as long as no row has lacked the key. */
  #rows: number[] | undefined;

  add(row: number, value: Json): void {
    const { length } = this.#values;
    // The key "a.b" and the key "b" of an object "a" are one column, whose first value counts.
    if (value === null || row === (this.#rows?.at(-1) ?? length - 1)) return;
    if (row > length) this.#rows ??= [...this.#values.keys()];
    this.#rows?.push(row);
    this.#values.push(value);
  }

  toColumn(name: string, rowCount: number): TypedColumn {
    const [values, rows] = [this.#values, this.#rows];
    const placeOf = (row: number): number => (rows === undefined ? row : findPlace(rows, row));
    const isSparse = values.length < sparseShareMax * rowCount;
    return {
      ...makeColumn(name, values, { placeOf }),
      ...(isSparse && { filledRows: rows ?? [...values.keys()] }),
      readItems: () => readItems(name, values, placeOf),
    };
  }
}

/** The place of a row among ascending rows, or −1. */
function findPlace(rows: readonly number[], row: number): number {
  let low = 0;
  let high = rows.length - 1;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (rows[middle]! < row) low = middle + 1;
    else high = middle;
  }
  return rows[low] === row ? low : -1;
}

interface ValueAccess {
  /** The place of a row's value. */
  readonly placeOf: (row: number) => number;
  /** Takes the column's own part of a value. */
  readonly pick?: (value: Json) => Json;
}

function makeColumn(
  name: string,
  values: readonly Json[],
  { placeOf, pick = (value) => value }: ValueAccess,
): TypedColumn {
  let numbers = 0;
  let truths = 0;
  let others = 0;
  let gapMarks = 0;
  for (const whole of values) {
    const value = pick(whole);
    if (typeof value === 'number') numbers += 1;
    else if (typeof value === 'boolean') truths += 1;
    else if (value !== null) others += 1;
    if (typeof value === 'string' && isMissing(value)) gapMarks += 1;
  }
  const type = truths + others === 0 ? 'number' : numbers + others === 0 ? 'truth' : 'category';
  const cellAt = (row: number): Cell => {
    const value = pick(values[placeOf(row)] ?? null);
    if (value === null || typeof value === 'string') return value;
    // A number beyond the doubles is a gap like Python's Infinity, whatever the other rows make of the column.
    if (typeof value === 'number' && !Number.isFinite(value)) return null;
    return type === 'category' ? JSON.stringify(value) : Number(value) + 0;
  };
  return { name, type, cellAt, isMostlyNumbers: numbers > truths + others - gapMarks };
}

const isNumberList = (value: Json): value is readonly Json[] =>
  Array.isArray(value) && value.some((item) => typeof item === 'number' || typeof item === 'boolean');

/** The columns of the items of a list of numbers. Undefined if the values are no such lists. */
function readItems(name: string, values: readonly Json[], placeOf: ValueAccess['placeOf']): TypedColumn[] | undefined {
  const lists = values.filter((value): value is readonly Json[] => Array.isArray(value));
  if (2 * lists.length <= values.length || !lists.some(isNumberList)) return undefined;

  const length = usualListLength(lists.map((list) => list.length));
  if (length === undefined) {
    return [
      { ...makeColumn(name, values, { placeOf }), whyUnused: 'it holds lists of differing or too great lengths' },
    ];
  }
  const itemOf = (value: Json, item: number): Json => {
    if (value === null || typeof value === 'string') return value;
    return Array.isArray(value) && value.length === length ? value[item] : otherListText;
  };
  return Array.from({ length }, (_, item) =>
    makeColumn(`${name}[${item}]`, values, { placeOf, pick: (value) => itemOf(value, item) }),
  );
}
