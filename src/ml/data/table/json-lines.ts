/**
 * Reads JSON Lines as a table with typed columns: each line is an object, and each key a column. A file that holds one
 * array of objects is read too, because pandas and many exports write that under the same names.
 *
 * A key of an inner object becomes a column such as `meta.site`, and a list stays JSON text. A key that a row lacks is a
 * gap, and so are null and the NaN that Python writes.
 */
import { DatasetRefused, samplesMax } from '../dataset.ts';
import { cellsMax } from './cells.ts';
import type { TableText } from './text.ts';
import type { Cell, TypedColumn, TypedTable } from './typed-table.ts';

type Json = string | number | boolean | null | readonly Json[] | JsonObject;
type JsonObject = { readonly [key: string]: Json };

const isObject = (value: Json): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Objects that lie deeper stay JSON text. */
const depthMax = 4;
/** An array is parsed at once, and so is a line. */
const parsedCharactersMax = 256 * 1024 * 1024;

const mayNeedRepair = /NaN|Infinity|\d{16}/u;
const token = /"[^"\\]*(?:\\.[^"\\]*)*"|NaN|-?Infinity|-?\d[\d.eE+-]*/gu;

/** Turns Python's NaN into null, and an integer that a double would round, such as a long id, into a text. */
function repairToken(found: string): string {
  if (/^(?:NaN|-?Infinity)$/u.test(found)) return 'null';
  return /^-?\d+$/u.test(found) && !Number.isSafeInteger(Number(found)) ? `"${found}"` : found;
}

/** Parses JSON, after repairing its tokens where necessary. Returns undefined if the text is not JSON. */
function parseJson(text: string): Json | undefined {
  try {
    return JSON.parse(mayNeedRepair.test(text) ? text.replaceAll(token, repairToken) : text) as Json;
  } catch {
    return undefined;
  }
}

/** Yields the lines with their numbers, or the whole text as line 1 if it begins as an array does. */
function* splitLines(name: string, { pieces }: TableText): Generator<readonly [number, string]> {
  let line = 1;
  let rest = '';
  let isArray: boolean | undefined;
  for (const piece of pieces()) {
    rest += piece;
    if (rest.length > parsedCharactersMax) {
      throw new DatasetRefused(`${name}:${line}`, 'this JSON value is longer than 256 MiB: write one object a line');
    }
    isArray ??= rest.trimStart().startsWith('[');
    if (isArray || !piece.includes('\n')) continue;
    const lines = rest.split('\n');
    rest = lines.pop()!;
    for (const text of lines) yield [line++, text];
  }
  yield [line, rest];
}

function* readObjects(name: string, text: TableText): Generator<JsonObject> {
  for (const [line, written] of splitLines(name, text)) {
    // Files that were joined keep the byte order mark of each part, which `trim` removes too.
    const trimmed = written.trim();
    if (trimmed === '') continue;
    const value = parseJson(trimmed);
    const objects: readonly (Json | undefined)[] = Array.isArray(value) ? value : [value];
    for (const object of objects) {
      if (object !== undefined && isObject(object)) yield object;
      else throw new DatasetRefused(`${name}:${line}`, explainUnfit(trimmed, value));
    }
  }
}

function explainUnfit(written: string, value: Json | undefined): string {
  const what = written.startsWith('[') ? 'the array that begins here' : 'this';
  const form = 'JSON Lines have one whole object a line, such as {"text": "…", "label": "…"}';
  return value === undefined ? `${what} is no valid JSON; ${form}` : `this value is no object; ${form}`;
}

function* flatten(object: JsonObject, prefix = '', depth = 1): Generator<readonly [string, Json]> {
  for (const [key, value] of Object.entries(object)) {
    if (isObject(value) && depth < depthMax) yield* flatten(value, `${prefix}${key}.`, depth + 1);
    else yield [prefix + key, value];
  }
}

function makeColumn(name: string, values: readonly (Json | undefined)[]): TypedColumn {
  const areAll = (type: string): boolean => values.every((value) => value === null || typeof value === type);
  const type = areAll('number') ? 'number' : areAll('boolean') ? 'truth' : 'category';
  const cellAt = (row: number): Cell => {
    const value = values[row] ?? null;
    if (value === null || typeof value === 'string') return value;
    // A number beyond the doubles is a gap like Python's Infinity, whatever the other rows make of the column.
    if (typeof value === 'number' && !Number.isFinite(value)) return null;
    return type === 'category' ? JSON.stringify(value) : Number(value) + 0;
  };
  return { name, type, cellAt };
}

/** Reads JSON Lines as a table with one column for each flattened key. Throws `DatasetRefused`. */
export function readJsonLines(name: string, text: TableText): TypedTable {
  // The list of a column has holes for the rows that lack its key, which `every` skips.
  const columns = new Map<string, Json[]>();
  let rows = 0;
  for (const object of readObjects(name, text)) {
    for (const [key, value] of flatten(object)) {
      if (!columns.has(key)) columns.set(key, []);
      columns.get(key)![rows] = value;
    }
    rows += 1;
    if (rows > samplesMax || rows * columns.size > cellsMax) {
      throw new DatasetRefused(name, `the table has more than ${samplesMax} rows or ${cellsMax} values: take fewer`);
    }
  }
  if (columns.size === 0) throw new DatasetRefused(name, 'is empty; JSON Lines were expected');
  return { rows, columns: Array.from(columns, ([key, values]) => makeColumn(key, values)) };
}
