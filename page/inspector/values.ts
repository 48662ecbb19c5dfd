/**
 * Formats the JSON values of snapshots and messages. Bytes arrive as `{"$bytes": hex}`, non-finite numbers as
 * `{"$number": "NaN"}`, and large values as digest and length (src/kernel/storage/blobs.ts); all three are shown as
 * leaves. So are BigInts and typed arrays (src/kernel/values/rich-values.ts), while a Map or Set has its entries as
 * parts.
 */
import { fromHex } from '../../src/kernel/encoding/bytes.ts';
import { withTimerNames } from '../../src/kernel/node/timer-names.ts';
import { abridged } from '../../src/kernel/text/plain-words.ts';
import { typedArrayClasses } from '../../src/kernel/values/rich-values.ts';

export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };

type Branch = Exclude<Json, null | boolean | number | string>;

const textMax = 300;
const summaryMax = 64;
/** A preview cuts no leaf below this length. */
const previewMin = 16;
const elementsMax = 16;

/** Whether a value has parts to be opened. */
export function isBranch(value: Json | undefined): value is Branch {
  return typeof value === 'object' && value !== null && specialText(value) === undefined && sizeOf(value) > 0;
}

/** The parts of a value by name; a list's are numbered. */
export function entriesOf(value: Branch): [string, Json][] {
  const collection = collectionOf(value);
  if (collection === undefined) return Object.entries(value as Record<string, Json>);
  const { kind, parts } = collection;
  if (kind === 'Set') return Object.entries(parts);
  return parts.filter(Array.isArray).map(([key, part]) => [keyText(key), part]);
}

/** Texts keep their quotes, because a Map may have both 1 and "1". */
const keyText = (key: Json): string => (isBranch(key) || typeof key === 'string' ? JSON.stringify(key) : leafText(key));

/** In JSON the tag's key has a second `$`. */
function collectionOf(value: object): { readonly kind: string; readonly parts: readonly Json[] } | undefined {
  const kind: unknown = Reflect.get(value, '$$rich');
  const parts: unknown = Reflect.get(value, kind === 'Set' ? 'items' : 'entries');
  return typeof kind === 'string' && Array.isArray(parts) ? { kind, parts } : undefined;
}

const sizeOf = (value: object): number => (collectionOf(value)?.parts ?? Object.keys(value)).length;

/** A BigInt, an empty Map or Set, or the beginning of a typed array. */
function richText(value: object): string | undefined {
  const { $$rich: kind, digits, bytes } = Object.fromEntries(Object.entries(value));
  if (kind === 'BigInt') return leafText(`${digits}n`);
  if (collectionOf(value)?.parts.length === 0) return `${kind}(0)`;
  // A long one arrives as a text with its first digits, its size and a hash (src/kernel/text/abridged-values.ts).
  const [hex = '', remark = ''] = String(bytes?.$bytes ?? bytes).split('…');
  const Class = typedArrayClasses.get(kind);
  if (Class === undefined || !/^[0-9a-f]*$/u.test(hex)) return undefined;
  if (hex.length % (2 * Class.BYTES_PER_ELEMENT) !== 0) return undefined;
  const elements = [...new Class(fromHex(hex).slice().buffer)];
  const isCut = remark !== '' || elements.length > elementsMax;
  const size = remark === '' ? `(${elements.length})` : remark;
  return `${kind}${size} [${elements.slice(0, elementsMax).join(', ')}${isCut ? ', …' : ''}]`;
}

function specialText(value: object): string | undefined {
  if ('$$rich' in value) return richText(value);
  const { $bytes: bytes, $number: number, blob, bytes: length, ...rest } = value as Record<string, unknown>;
  if (typeof blob === 'string' && typeof length === 'number' && Object.keys(rest).length === 0) {
    return `blob ${blob.slice(0, 12)}… (${length.toLocaleString('en')} bytes)`;
  }
  if (typeof bytes === 'string') {
    return bytes.length <= 64 ? `0x${bytes}` : `0x${bytes.slice(0, 24)}… (${bytes.length / 2} bytes)`;
  }
  return typeof number === 'string' ? number : undefined;
}

/** A value without parts. */
export function leafText(value: Json | undefined): string {
  if (value === undefined) return '–';
  if (typeof value === 'object' && value !== null) return specialText(value) ?? (Array.isArray(value) ? '[]' : '{}');
  if (typeof value !== 'string') return String(value);
  return value.length > textMax ? `${value.slice(0, textMax)}… (${value.length} characters)` : value;
}

/** The beginning of a value in one line, for a branch that is closed. */
export function summaryText(value: Branch): string {
  if (Array.isArray(value)) return value.length === 1 ? '1 entry' : `${value.length} entries`;
  const collection = collectionOf(value);
  if (collection !== undefined) return `${collection.kind}(${collection.parts.length})`;
  const parts = entriesOf(value).map(([key, inner]) => (isBranch(inner) ? key : `${key}: ${leafText(inner)}`));
  const text = withTimerNames(parts.join(', '));
  return text.length > summaryMax ? `${text.slice(0, summaryMax)}…` : text;
}

/** A value with its parts in about `lengthMax` characters. A long list shows its end, because logs grow there. */
export function previewText(value: Json, lengthMax: number): string {
  if (!isBranch(value)) return value === '' ? '""' : abridged(leafText(value), Math.max(lengthMax, previewMin));
  const isList = Array.isArray(value);
  const kind = collectionOf(value)?.kind;
  const entries = isList ? entriesOf(value).toReversed() : entriesOf(value);
  // Counters and flags say the most in the least space.
  if (!isList && kind === undefined) entries.sort(([, a], [, b]) => Number(isBranch(a)) - Number(isBranch(b)));
  const parts: string[] = [];
  let room = lengthMax - 2;
  for (const [key, inner] of entries) {
    const name = isList || kind === 'Set' ? '' : `${key}: `;
    if (name.length >= room) break;
    const part = name + previewText(inner, parts.length === 0 ? room - name.length : lengthMax - 2);
    const fits = parts.length === 0 || part.length <= room;
    if (!fits && (isList || kind !== undefined)) break;
    if (!fits) continue;
    parts.push(part);
    room -= part.length + 2;
  }
  const isCut = parts.length < entries.length;
  if (isCut) parts.push('…');
  const size = isCut && (isList || kind !== undefined) ? `(${entries.length}) ` : '';
  return isList ? `${size}[${parts.toReversed().join(', ')}]` : `${size}{${parts.join(', ')}}`;
}
