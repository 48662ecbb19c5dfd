/**
 * A table whose columns have types, as a Parquet file gives it and a packed folder holds it. So a stored run does not
 * depend on a decoder.
 *
 * Layout: "ORDT", u32 length of the header, the header as JSON, then for each column its texts as JSON, if it has any,
 * and one little-endian float for each row. NaN is a gap.
 */
import * as Schema from 'effect/Schema';
import { isoTextOf } from '../../../kernel/time.ts';
import { DatasetRefused, sampleSideMax, type NamedFile } from '../dataset.ts';
import { periodText } from './periods.ts';

const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0));
const meaning = {
  name: Schema.String,
  /** A duration is in seconds, and a time in seconds since 1970. A truth value is 0 or 1. */
  type: Schema.Literals(['number', 'category', 'truth', 'duration', 'time']),
  /** Set where it is the index of a DataFrame. */
  isIndex: Schema.optionalKey(Schema.Boolean),
  /** Of a duration: how many of the file's own units make a second. */
  ticksPerSecond: Schema.optionalKey(Count),
  /** Of a time that is a pandas Period: its frequency. The values then count such periods, and not seconds. */
  period: Schema.optionalKey(Schema.String),
  /** Set where it is a field of a record. */
  isInner: Schema.optionalKey(Schema.Boolean),
  /** Of the item of a list: set where Infinity stands for a row whose list has another length. */
  hasOtherLists: Schema.optionalKey(Schema.Boolean),
};
const StoredColumn = Schema.Struct({ ...meaning, textBytes: Count, floatBytes: Schema.Literals([4, 8]) });
const Header = Schema.Struct({ rows: Count, columns: Schema.Array(StoredColumn) });

/** What a column holds. */
export type ColumnMeaning = Schema.Struct<typeof meaning>['Type'];

/** A column to pack. With `texts`, each value is a place in them: categories, or integers that no double can hold. */
export interface DecodedColumn extends ColumnMeaning {
  readonly values: Float64Array;
  readonly texts?: readonly string[] | undefined;
}

/** A cell: a number, a text, or null for a gap. */
export type Cell = number | string | null;

/** A column that is read where it is stored. */
export interface TypedColumn extends ColumnMeaning {
  readonly cellAt: (row: number) => Cell;
  /** Set for a column of JSON in which most values are numbers, so that a stray text does not make categories of them. */
  readonly isMostlyNumbers?: boolean;
  /** Set where few rows have a value: those rows. */
  readonly filledRows?: readonly number[];
  /** The columns that take its place as features, if it holds lists of numbers as JSON text. */
  readonly readItems?: () => readonly TypedColumn[] | undefined;
  /** Why it is no feature. */
  readonly whyUnused?: string;
}

export interface TypedTable {
  readonly rows: number;
  readonly columns: readonly TypedColumn[];
}

/** The fields of records down to this depth are columns, such as `meta.site`. */
export const columnDepthMax = 4;
/** A file whose records and lists are nested deeper is refused. */
export const nestingMax = 100;

/** The cell of an item in a row whose list has another length than the others. It is no number, so it is refused. */
export const otherListText = 'a list of another length';
/** Up to this share of the lists, or a single one, may have another length by mistake. */
const otherListsShareMax = 0.05;
const usualListsMin = 3;

/** The length of nearly all lists, which then give a column for each item. Undefined if they give no columns. */
export function usualListLength(lengths: ArrayLike<number> & Iterable<number>): number | undefined {
  const counts = new Map<number, number>();
  for (const length of lengths) counts.set(length, (counts.get(length) ?? 0) + 1);
  const [usual, count] = [...counts].reduce((most, entry) => (entry[1] > most[1] ? entry : most), [0, 0]);
  const othersMax = count < usualListsMin ? 0 : Math.max(1, otherListsShareMax * lengths.length);
  return usual > 0 && usual <= sampleSideMax && lengths.length - count <= othersMax ? usual : undefined;
}

const mark = [0x4f, 0x52, 0x44, 0x54];
const headerAt = 8;
const jsonBytes = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value));
const parsedJson = (bytes: Uint8Array): unknown => JSON.parse(new TextDecoder().decode(bytes));

/** Whether bytes are a packed table. No text begins so, as the length of a header ends in a zero byte. */
export const isTypedTable = (bytes: Uint8Array): boolean =>
  mark.every((byte, at) => bytes[at] === byte) && bytes[headerAt - 1] === 0;

/** A column in its stored form, in which values take 4 bytes each if that loses nothing. */
export interface PackedColumn {
  readonly stored: typeof StoredColumn.Type;
  readonly bytes: Uint8Array;
}

/**
 * Encodes a column as its texts in JSON, followed by its values. Values take 4 bytes each if that loses nothing, else
 * 8.
 */
export function packColumn({ values, texts, ...named }: DecodedColumn): PackedColumn {
  const text = texts === undefined ? new Uint8Array() : jsonBytes(texts);
  const floatBytes = values.every((value) => Math.fround(value) === value || Number.isNaN(value)) ? 4 : 8;
  const bytes = new Uint8Array(text.length + floatBytes * values.length);
  bytes.set(text);

  const view = new DataView(bytes.buffer, text.length);
  for (let row = 0; row < values.length; row += 1) {
    // NaN has many bit patterns, and the bytes must not depend on the machine.
    const value = values[row]!;
    if (Number.isNaN(value)) view.setUint32(floatBytes * (row + 1) - 4, 0x7f_f8_00_00, true);
    else if (floatBytes === 4) view.setFloat32(4 * row, value, true);
    else view.setFloat64(8 * row, value, true);
  }
  return { stored: { ...named, textBytes: text.length, floatBytes }, bytes };
}

/** Packs a table into one byte array: a mark, the length of a JSON header, the header, and each column's bytes. */
export function packTable(rows: number, columns: readonly PackedColumn[]): Uint8Array {
  const header = jsonBytes({ rows, columns: columns.map(({ stored }) => stored) });
  const parts = [header, ...columns.map(({ bytes }) => bytes)];
  const packed = new Uint8Array(parts.reduce((sum, { length }) => sum + length, headerAt));
  packed.set(mark);
  new DataView(packed.buffer).setUint32(mark.length, header.length, true);

  let at = headerAt;
  for (const part of parts) {
    packed.set(part, at);
    at += part.length;
  }
  return packed;
}

/** The columns, without copying their values. Throws `DatasetRefused`, and so may `cellAt`. */
export function unpackTable({ name, bytes }: NamedFile): TypedTable {
  const decode = <Value>(schema: Schema.Codec<Value>, from: number, length: number): Value => {
    try {
      return Schema.decodeUnknownSync(schema)(parsedJson(bytes.subarray(from, from + length)));
    } catch {
      throw damageError(name);
    }
  };
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const headerBytes = view.getUint32(mark.length, true);
  const { rows, columns: stored } = decode(Header, headerAt, headerBytes);

  let end = headerAt + headerBytes;
  const columns = stored.map(({ textBytes, floatBytes, ...named }): TypedColumn => {
    const begin = end + textBytes;
    end = begin + floatBytes * rows;
    let texts: readonly string[] | undefined;
    const cellAt = (row: number): Cell => {
      const value = floatBytes === 4 ? view.getFloat32(begin + 4 * row, true) : view.getFloat64(begin + 8 * row, true);
      if (Number.isNaN(value)) return null;
      if (value === Infinity && named.hasOtherLists === true) return otherListText;
      if (textBytes === 0) return value;
      texts ??= decode(Schema.Array(Schema.String), begin - textBytes, textBytes);
      return texts[value] ?? null;
    };
    return { ...named, cellAt };
  });
  if (end !== bytes.length || columns.length === 0) throw damageError(name);
  return { rows, columns };
}

const damageError = (name: string): DatasetRefused =>
  new DatasetRefused(name, 'this stored copy of a table is damaged');

/** A cell as the name of a category. A time is written as in ISO 8601. */
export function textOfCell(cell: number | string, { type, period }: ColumnMeaning): string {
  if (typeof cell === 'string') return cell;
  if (period !== undefined) return periodText(cell, period);
  if (type === 'truth') return cell === 0 ? 'false' : 'true';
  return type === 'time' ? isoTextOf(Math.round(1_000 * cell)) : String(cell);
}
