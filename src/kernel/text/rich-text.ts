/** Plain values as text for people, with tagged ones (rich-values.ts) shown as what they stand for. */
import { fromPlain, isTypedArray } from '../values/rich-values.ts';

type BytesText = (bytes: Uint8Array) => unknown;

/**
 * The text of `JSON.stringify`, but with `Map{"a":1}`, `Set[1]`, `Float32Array[0.5]` and `5n`. `formatBytes` gives what is
 * written in place of a Uint8Array.
 */
export function jsonText(plain: unknown, formatBytes: BytesText = (bytes) => bytes): string {
  return textOf(fromPlain(plain), formatBytes);
}

function textOf(value: unknown, formatBytes: BytesText): string {
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value) ?? 'null';
  if (value instanceof Uint8Array) return JSON.stringify(formatBytes(value));
  if (isTypedArray(value)) return `${value[Symbol.toStringTag]}[${String(value)}]`;
  const partText = (part: unknown): string => textOf(part, formatBytes);
  const entryText = (entry: readonly unknown[]): string => entry.map(partText).join(':');
  if (Array.isArray(value)) return `[${value.map(partText).join()}]`;
  if (value instanceof Set) return `Set[${Array.from(value, partText).join()}]`;
  if (value instanceof Map) return `Map{${Array.from(value, entryText).join()}}`;
  const fields = Object.entries(value).filter(([, part]) => part !== undefined);
  return `{${fields.map(entryText).join()}}`;
}
