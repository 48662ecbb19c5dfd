/** Writes values as EDN, the data notation of Clojure. */
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { printableJson } from '../../../kernel/text/plain-words.ts';
import { isRecord, isTypedArray } from '../../../kernel/values/rich-values.ts';

/** A name that is written as a keyword, such as `:read`, or as a string if it has other characters. */
export class Keyword {
  readonly name: string;

  constructor(name: string) {
    this.name = name;
  }
}

const keywordText = (name: string): string => (/^[A-Za-z][\w.-]*$/u.test(name) ? `:${name}` : printableJson(name));

/** A rich value on one line. The fields of objects become keywords, texts stay strings, and bytes become `"0x…"`. */
export function toEdn(value: unknown): string {
  if (value instanceof Keyword) return keywordText(value.name);
  if (typeof value === 'string') return printableJson(value);
  if (typeof value === 'number' && !Number.isFinite(value)) return `##${String(value).replace('Infinity', 'Inf')}`;
  if (value instanceof Uint8Array) return `"0x${toHex(value)}"`;
  if (Array.isArray(value) || isTypedArray(value)) return `[${[...value].map(toEdn).join(' ')}]`;
  // A reader refuses equal members and keys, which JavaScript allows if they are objects.
  if (value instanceof Set) return `#{${[...new Set([...value].map(toEdn))].join(' ')}}`;
  if (value instanceof Map) return mapText([...new Map([...value].map(([key, part]) => [toEdn(key), part]))]);
  if (isRecord(value)) return mapText(Object.entries(value).map(([key, part]) => [keywordText(key), part]));
  return String(value ?? 'nil');
}

const mapText = (entries: readonly (readonly [key: string, value: unknown])[]): string =>
  `{${entries.map(([key, value]) => `${key} ${toEdn(value)}`).join(', ')}}`;
