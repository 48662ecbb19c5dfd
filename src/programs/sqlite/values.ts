/** Moves values between JavaScript and SQLite. */
import type { Pointer, Wasm } from './wasm.ts';

/** An INTEGER is a bigint, and a REAL is a number. */
export type SqlValue = null | bigint | number | string | Uint8Array;

const types = { integer: 1, real: 2, text: 3, blob: 4 } as const;
/** SQLITE_TRANSIENT, which makes SQLite copy the bytes. */
const transient = -1;

/** Reads an `sqlite3_value`. */
export function readValue(wasm: Wasm, value: Pointer): SqlValue {
  switch (wasm.call('sqlite3_value_type', value)) {
    case types.integer:
      return wasm.call<bigint>('sqlite3_value_int64', value);
    case types.real:
      return wasm.call<number>('sqlite3_value_double', value);
    case types.text: {
      const start = wasm.call('sqlite3_value_text', value);
      const sizeBytes = wasm.call('sqlite3_value_bytes', value);
      return wasm.heap.toString('utf8', start, start + sizeBytes);
    }
    case types.blob:
      return wasm.copyOut(wasm.call('sqlite3_value_blob', value), wasm.call('sqlite3_value_bytes', value));
    default:
      return null;
  }
}

/** Reads the arguments of a function. */
export const readValues = (wasm: Wasm, count: number, array: Pointer): SqlValue[] =>
  Array.from({ length: count }, (_, index) => readValue(wasm, wasm.readInt(array, index)));

/** Binds a parameter, whose `place` is a statement and an index, or sets a result, whose `place` is a context. */
export function writeValue(wasm: Wasm, use: 'bind' | 'result', place: readonly number[], value: SqlValue): number {
  if (value === null) return wasm.call(`sqlite3_${use}_null`, ...place);
  if (typeof value === 'bigint') return wasm.call(`sqlite3_${use}_int64`, ...place, value);
  if (typeof value === 'number') return wasm.call(`sqlite3_${use}_double`, ...place, value);
  const type = typeof value === 'string' ? 'text' : 'blob';
  return wasm.call(`sqlite3_${use}_${type}`, ...place, value, Buffer.byteLength(value), transient);
}

/** A copy of a program's value; undefined if SQLite has no such type, or if a bigint has more than 64 bits. */
export function toSqlValue(value: unknown): SqlValue | undefined {
  if (value === null || typeof value === 'number' || typeof value === 'string') return value;
  if (typeof value === 'bigint') return BigInt.asIntN(64, value) === value ? value : undefined;
  return ArrayBuffer.isView(value)
    ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength).slice()
    : undefined;
}
