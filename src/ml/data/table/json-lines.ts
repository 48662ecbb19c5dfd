/**
 * Reads JSON Lines as a table with typed columns: each line is an object, and each key a column. A file that holds one
 * array of objects is read too, because pandas and many exports write that under the same names.
 *
 * A key of an inner object becomes a column such as `meta.site`. A list of numbers can give a column for each item
 * (json-columns.ts), and any other list stays JSON text. A key that a row lacks is a gap, and so are null and the NaN
 * that Python writes.
 */
import { groupDigits } from '../../../kernel/text/plain-words.ts';
import { DatasetRefused, samplesMax } from '../dataset.ts';
import { cellsMax } from './cells.ts';
import { KeyValues, type Json, type JsonObject } from './json-columns.ts';
import type { TableText } from './text.ts';
import { columnDepthMax, nestingMax, type TypedTable } from './typed-table.ts';

const isObject = (value: Json | undefined): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** The different keys of a file, those of inner objects included. */
const keysMax = 1_000_000;
/** A line is held as one text, and so is an array. */
const parsedCharactersMax = 256 * 1024 * 1024;

const mayNeedRepair = /NaN|Infinity|(?<![\d.])\d{16}/u;
const token = /"[^"\\]*(?:\\.[^"\\]*)*"?|NaN|-?Infinity|-?\d[\d.eE+-]*/gu;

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

/** Yields the lines with their numbers. From a first line that begins as an array does, the text is yielded whole. */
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

/**
 * Cuts a text at the commas of its outermost array, and yields each part with its line. A text that is no array is one
 * part. Throws `DatasetRefused` for deep nesting, before any memory is taken for it.
 */
function* splitValues(name: string, firstLine: number, text: string): Generator<readonly [number, string]> {
  const isArray = text.trimStart().startsWith('[');
  const rowDepth = isArray ? 1 : 0;
  let line = firstLine;
  let depth = 0;
  let isInString = false;
  let start: { readonly at: number; readonly line: number } | undefined;
  for (let at = 0; at < text.length; at += 1) {
    const character = text[at]!;
    if (character === '\n') line += 1;
    if (isInString) {
      if (character === '\\') at += 1;
      else isInString = character !== '"';
      continue;
    }
    if (character.trim() === '') continue;

    const endsValue = isArray && depth === 1 && (character === ',' || character === ']');
    if (endsValue && start !== undefined) yield [start.line, text.slice(start.at, at)];
    if (endsValue) start = undefined;
    else if (depth >= rowDepth || character !== '[') start ??= { at, line };

    if (character === '"') isInString = true;
    else if (character === '[' || character === '{') depth += 1;
    else if (character === ']' || character === '}') depth -= 1;
    if (depth - rowDepth > nestingMax) {
      throw new DatasetRefused(`${name}:${line}`, `objects and lists are nested more than ${nestingMax} deep here`);
    }
  }
  if (start !== undefined) yield [start.line, text.slice(start.at)];
  if (isArray && depth > 0) {
    throw new DatasetRefused(`${name}:${line}`, 'the array has no end: the file may be cut off');
  }
}

/** Most lines are no arrays and have too few brackets to be nested deeply, and so are parsed without `splitValues`. */
const needsSplitting = new RegExp(String.raw`^\s*\[|^(?:[^[{]*[[{]){${nestingMax + 1}}`, 'u');

function parseObject(name: string, line: number, written: string): JsonObject {
  // Files that were joined keep the byte order mark of each part, which `trim` removes too.
  const value = parseJson(written.trim());
  if (isObject(value)) return value;
  const problem = value === undefined ? 'this is no valid JSON' : 'this value is no object';
  const form = 'a file has one whole object a line, such as {"text": "…", "label": "…"}, or one array of objects';
  throw new DatasetRefused(`${name}:${line}`, `${problem}; ${form}`);
}

/** Reads JSON Lines as a table with one column for each flattened key. Throws `DatasetRefused`. */
export function readJsonLines(name: string, text: TableText): TypedTable {
  const keys = new Map<string, KeyValues>();
  let rows = 0;
  let values = 0;
  const addObject = (object: JsonObject, prefix: string, depth: number): void => {
    for (const key in object) {
      const value = object[key]!;
      const column = prefix + key;
      if (isObject(value) && depth < columnDepthMax) {
        addObject(value, `${column}.`, depth + 1);
        continue;
      }
      if (!keys.has(column)) keys.set(column, new KeyValues());
      if (keys.size > keysMax) {
        throw new DatasetRefused(name, `it has more than ${groupDigits(keysMax)} different keys`);
      }
      keys.get(column)!.add(rows, value);
      values += 1;
    }
  };
  const addRow = (line: number, written: string): void => {
    addObject(parseObject(name, line, written), '', 1);
    rows += 1;
    if (rows > samplesMax || values > cellsMax) {
      throw new DatasetRefused(name, `the table has more than ${samplesMax} rows or ${cellsMax} values: take fewer`);
    }
  };

  for (const [line, written] of splitLines(name, text)) {
    if (needsSplitting.test(written)) for (const part of splitValues(name, line, written)) addRow(...part);
    else if (written.trim() !== '') addRow(line, written);
  }
  if (keys.size === 0) throw new DatasetRefused(name, 'is empty; JSON Lines were expected');
  return { rows, columns: Array.from(keys, ([key, own]) => own.toColumn(key, rows)) };
}
