/** A sketch is a small copy of a value, for comparing and showing: Maps are objects, Sets lists, and bytes a text. */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { isList } from '../../../kernel/collections/sparse-tree.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { abridged, truncated } from '../../../kernel/text/plain-words.ts';
import { readBigIntDigits, isRecord, withoutTrees } from '../../../kernel/values/rich-values.ts';

const partsMax = 256;
const lettersMax = 80;
const bytesShown = 6;

/** A number, text, boolean or null, with the name of the nearest field around it. */
export type Leaf = {
  readonly name: string;
  readonly value: string | number | boolean | null;
  /** The object of which it is a field, if any. */
  readonly holder?: ValueMap | undefined;
};

/** A long list keeps its end, where logs grow. `room` counts the parts that may still be copied. */
export function sketchOf(value: Value | undefined, room = { parts: partsMax }): Value {
  room.parts -= 1;
  if (typeof value === 'string') return value.length <= lettersMax ? value : sketchOfLong(value);
  if (typeof value !== 'object' || value === null) return value ?? null;
  if (value instanceof Uint8Array) {
    return `0x${toHex(value.subarray(0, bytesShown))}${value.length > bytesShown ? '…' : ''}`;
  }
  if (room.parts <= 0) return '…';
  if (!isList(value)) {
    return value['$rich'] === undefined ? sketchOfFields(Object.entries(value), room) : sketchOfRich(value, room);
  }
  const items: Value[] = [];
  while (items.length < value.length && room.parts > 0) items.push(sketchOf(value.at(-1 - items.length), room));
  if (items.length < value.length) items.push('…');
  return items.toReversed();
}

/** A copy, because a part of a long text would keep all of it in memory. */
const sketchOfLong = (text: string): string => structuredClone(`${truncated(text, lettersMax)}…${text.length}`);

function sketchOfFields(fields: readonly (readonly [string, Value | undefined])[], room: { parts: number }): ValueMap {
  return Object.fromEntries(fields.slice(-partsMax).map(([key, part]) => [key, sketchOf(part, room)]));
}

function sketchOfRich(tagged: ValueMap, room: { parts: number }): Value {
  const digits = readBigIntDigits(tagged);
  if (digits !== undefined) return Number.isSafeInteger(Number(digits)) ? Number(digits) : sketchOf(digits);
  const flat = 'root' in tagged ? withoutTrees(tagged) : tagged;
  if (!isRecord(flat)) return sketchOf(flat, room);
  const { entries, items, bytes } = flat;
  return isList(entries)
    ? sketchOfFields(fieldsOfEntries(entries.slice(-partsMax)), room)
    : sketchOf(items ?? bytes, room);
}

/** The entries of a Map, with their keys as texts. */
export const fieldsOfEntries = (entries: readonly Value[]): [string, Value][] =>
  entries.filter(isList).map(([key, part = null]) => [keyText(key), part]);

export const keyText = (key: Value | undefined): string =>
  typeof key === 'object' ? JSON.stringify(sketchOf(key)) : String(key);

/** Whether a key is a name that a programmer wrote, unlike `node-01` or `7`. */
export const isFieldName = (key: string): boolean => /^[a-zA-Z_$]+$/u.test(key);

/** A key that is data, as a leaf of its table. */
export const leafOfKey = (name: string, key: string): Leaf => ({
  name,
  value: /^\d{1,15}$/u.test(key) ? Number(key) : key,
});

export function leavesOf(sketch: Value | undefined, name = '', leaves: Leaf[] = [], holder?: ValueMap): Leaf[] {
  if (isList(sketch)) {
    for (const item of sketch) leavesOf(item, name, leaves);
  } else if (isRecord(sketch)) {
    for (const [key, part] of Object.entries(sketch)) {
      const isName = isFieldName(key);
      if (!isName) leaves.push(leafOfKey(name, key));
      leavesOf(part, isName ? key : name, leaves, sketch);
    }
  } else if (sketch !== undefined && sketch !== '…' && !(sketch instanceof Uint8Array)) {
    leaves.push({ name, value: sketch, holder });
  }
  return leaves;
}

/** Tells whether a part of a sketch, under its name, has to be shown. */
export type Matters = (part: Value, name: string) => boolean;

/** The room for the parts that do not matter. It halves with each level. */
const fieldLettersMax = 48;
const listLettersMax = 36;
const matteringPartsMax = 3;

/** A sketch as text. Where that is long, the parts that matter are kept. */
export function sketchWords(sketch: Value, matters: Matters, name = '', room = fieldLettersMax): string {
  if (typeof sketch === 'string') {
    return sketch === '' ? '""' : abridged(sketch, /^[\da-f]{32,}$/u.test(sketch) ? 9 : 28);
  }
  if (isRecord(sketch)) return `{${fieldWords(sketch, matters, name, room)}}`;
  if (!isList(sketch)) return String(sketch);
  const parts = sketch.map((item) => ({ words: sketchWords(item, matters, name, room), stays: matters(item, name) }));
  const isPlain = lengthOf(parts) <= listLettersMax || parts.length === 1;
  if (isPlain || parts.some(({ stays }) => stays)) return `[${fitParts(parts, isPlain ? listLettersMax : 0)}]`;
  return sketch[0] === '…' ? '[…]' : `[${parts.length} items]`;
}

/** The fields of a sketch, as `term=2 entries=[a b]`. */
export function fieldWords(sketch: Value, matters: Matters, table = '', room = fieldLettersMax): string {
  if (!isRecord(sketch)) return sketch === null ? '' : sketchWords(sketch, matters);
  const parts = Object.entries(sketch).map(([key, part = null]) => ({
    words: `${abridged(key, 28)}=${sketchWords(part, matters, isFieldName(key) ? key : table, room / 2)}`,
    stays: matters({ [key]: part }, table),
  }));
  const mattersAsWhole = parts.every(({ stays }) => !stays) && matters(sketch, table);
  return fitParts(parts, mattersAsWhole ? fieldLettersMax : room);
}

type Part = { readonly words: string; readonly stays: boolean };

const lengthOf = (parts: readonly Part[]): number => parts.reduce((sum, { words }) => sum + words.length + 1, -1);

/** The parts that matter, which take half of the room, and the shortest of the others. */
function fitParts(parts: readonly Part[], room: number): string {
  const kept = new Set(parts.filter(({ stays }) => stays).slice(-matteringPartsMax));
  let length = Math.min(room / 2, lengthOf([...kept]));
  for (const part of parts.filter(({ stays }) => !stays).sort((a, b) => a.words.length - b.words.length)) {
    length += part.words.length + 1;
    if (length <= room || kept.size === 0) kept.add(part);
  }
  const texts = parts.map((part) => (kept.has(part) ? part.words : '…'));
  return texts.filter((text, place) => text !== '…' || place === texts.indexOf('…')).join(' ');
}
