/** Reads the state of a node as a list of counts, words and collections, without knowing what they mean. */
import { memoizeByIdentity, memoizeByText } from '../../authoring/protocols/remembered.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { isList, itemsFrom } from '../../kernel/collections/sparse-tree.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import { hashOfName, mix } from './choices.ts';

/** What one field of one node holds. */
export interface Reading {
  readonly raw: Value | undefined;
  /** A `count` is ordered. A `word` is one of a few, such as a phase. A `name` is only equal to another, or not. */
  readonly sort: 'count' | 'word' | 'name';
  /** The count, the size of a collection, or the hash of a word or name. */
  readonly number: number;
  /** The highest count that the node ever had here, also before a restart. */
  readonly highest: number;
  /** Of a list, the hash of each prefix. Of a table, each value by the hash of its key. */
  readonly content: readonly number[] | Table | undefined;
}

/** `key` and `hash` are the hashes of the entry's key and value. */
export type TableEntry = { readonly key: number; readonly value: Value; readonly hash: number };
type Table = Map<number, TableEntry>;

/** By the index of each field. */
export type Readings = readonly (Reading | undefined)[];

/** A place in the state of a role, and what has been seen there. */
export interface Field {
  readonly index: number;
  readonly key: string;
  readonly hash: number;
  readonly depth: number;
  readonly parts: Field[];
  readonly words: Set<string>;
  /** Whether it has held more than one word. */
  isPhase: boolean;
  isList: boolean;
  /** Whether it is part of a list's last item. */
  isOfItem: boolean;
  /** Whether it is a collection of nodes, such as votes. */
  isOfNodes: boolean;
  rises: number;
  falls: number;
}

export const fieldsMax = 64;
export const depthMax = 3;
/** A field with more different texts holds names. */
const wordsMax = 8;
/** Larger numbers are taken for times or nonces, whose order is noise. */
const countMax = 100_000;
/** Of larger collections only the size is read. */
const itemsMax = 512;
/** Of a table only the latest entries are compared. */
const entriesMax = 12;
const textLengthMax = 64;

export const absent: Reading = { raw: undefined, sort: 'word', number: 0, highest: 0, content: undefined };

export const isCount = (value: unknown): value is number =>
  typeof value === 'number' && Number.isInteger(value) && Math.abs(value) < countMax;

/** Ids and values have numbers in them. A phase has at most one digit, as `phase1` does. */
export const isNumbered: (text: string) => boolean = memoizeByText(
  4_096,
  (text) => /\d.*\d|\d$/u.test(text) && !/^[a-z]{4,}.?\d$/iu.test(text),
);

const isFieldName = memoizeByText(4_096, (key) => /^[a-zA-Z]+$/u.test(key));

function firstKeyOf(record: ValueMap): string {
  for (const key in record) return key;
  return '';
}

/** The fields of one role, in the order in which they were met. */
export class Fields {
  readonly all: Field[] = [];
  readonly #root: Field;
  readonly #topFields = new Map<string, Field>();
  readonly #nodes: ReadonlySet<NodeId>;
  #readings: (Reading | undefined)[] = [];
  #changed: Field[] = [];

  constructor(role: string, nodes: ReadonlySet<NodeId>) {
    this.#nodes = nodes;
    this.#root = this.#add(role, hashOfName(role), 0);
  }

  #add(key: string, hash: number, depth: number): Field {
    const field: Field = {
      index: this.all.length,
      key,
      hash,
      depth,
      parts: [],
      words: new Set(),
      isPhase: false,
      isList: false,
      isOfItem: false,
      isOfNodes: false,
      rises: 0,
      falls: 0,
    };
    this.all.push(field);
    return field;
  }

  /** A field at the top of the state. */
  named(key: string): Field | undefined {
    return this.#topFields.get(key);
  }

  /** Reads a state, and adds the fields that differ from `before` to `changed`. */
  read(state: Value, before: Readings, changed: Field[]): Readings {
    if (before[0]?.raw === state) return before;
    this.#readings = before.slice();
    this.#changed = changed;
    this.#read(this.#root, state);
    return this.#readings;
  }

  #read(field: Field, raw: Value | undefined): void {
    const before = this.#readings[field.index] ?? absent;
    if (before.raw === raw) return;
    const after = this.#readingOf(field, raw, before);
    this.#readings[field.index] = after;
    if (after.number !== before.number || after.sort !== before.sort || conflict(before, after)) {
      this.#changed.push(field);
    }
  }

  #readingOf(field: Field, raw: Value | undefined, before: Reading): Reading {
    if (isCount(raw) && field.parts.length === 0) return createReading(raw, before, 'count', raw);
    const collection = field.depth === 0 ? undefined : collectionOf(raw);
    const items = collection?.items;
    this.#readParts(
      field,
      collection === undefined ? raw : collection.isList ? items?.[Math.max(0, items.length - 1)] : undefined,
      items !== undefined,
    );
    if (collection !== undefined) {
      // What a node knows about each peer differs from node to node.
      const first = items?.[0];
      const name = isList(first) ? first[0] : first;
      if (typeof name === 'string' && this.#nodes.has(name)) {
        field.isOfNodes = true;
        return createReading(raw, before, 'count', collection.size);
      }
      field.isList = collection.isList;
      return createReading(
        raw,
        before,
        'count',
        collection.size,
        items && (collection.isList ? prefixesOf(items, before) : tableOf(items, before)),
      );
    }
    const number = isRecord(raw) && raw['$rich'] === 'BigInt' ? Number(raw['digits']) : raw;
    if (isCount(number)) return createReading(raw, before, 'count', number);
    if (typeof raw !== 'string') {
      return createReading(raw, before, 'word', raw === undefined || raw === null || raw === false ? 0 : 1);
    }
    const text = raw.slice(0, textLengthMax);
    if (this.#nodes.has(text) || isNumbered(text)) return createReading(raw, before, 'name', hashOfName(text));
    if (field.words.size <= wordsMax) field.words.add(text);
    field.isPhase = field.words.size > 1;
    return createReading(raw, before, field.words.size > wordsMax ? 'name' : 'word', hashOfName(text));
  }

  /** Reads the fields of an object. Of a list's last item only counts are read, such as the term of a log entry. */
  #readParts(field: Field, raw: Value | undefined, onlyCounts: boolean): void {
    const parts = isRecord(raw) && raw['$rich'] === undefined && field.depth < depthMax ? raw : undefined;
    const known = field.parts;
    if (parts !== undefined && hasKeysOf(known, parts)) {
      // The engine reads fields fastest in a loop of this form.
      let index = 0;
      for (const key in parts) this.#read(known[index++]!, parts[key]);
      return;
    }
    if (parts !== undefined) this.#addParts(field, parts, onlyCounts);
    for (const part of known) this.#read(part, parts?.[part.key]);
  }

  #addParts(field: Field, parts: ValueMap, onlyCounts: boolean): void {
    for (const key in parts) {
      if (this.all.length >= fieldsMax) return;
      // A field that never changes, such as an option, takes no place once they get scarce.
      const isSkipped = onlyCounts
        ? !isCount(parts[key])
        : this.all.length >= fieldsMax / 3 && this.#isUnchanged(field, key, parts[key]);
      if (isSkipped || field.parts.some((known) => known.key === key)) continue;

      const part = this.#add(key, mix(field.hash, hashOfName(key)), field.depth + 1);
      part.isOfItem = onlyCounts;
      field.parts.push(part);
      if (field === this.#root) this.#topFields.set(key, part);
    }
  }

  #isUnchanged({ index }: Field, key: string, value: Value | undefined): boolean {
    const before = this.#readings[index]?.raw;
    return before === undefined || (isRecord(before) && before[key] === value);
  }
}

/** Whether an object has exactly the keys of some fields, in their order. */
function hasKeysOf(fields: readonly Field[], parts: ValueMap): boolean {
  let index = 0;
  for (const key in parts) if (fields[index++]?.key !== key) return false;
  return index === fields.length;
}

function createReading(
  raw: Value | undefined,
  before: Reading,
  sort: Reading['sort'],
  number: number,
  content?: Reading['content'],
): Reading {
  return { raw, sort, number, highest: sort === 'count' ? Math.max(before.highest, number) : before.highest, content };
}

interface Collection {
  readonly isList: boolean;
  readonly size: number;
  /** The items of a list, or the entries of a table; of a set only the first. Undefined if there are too many. */
  readonly items: readonly Value[] | undefined;
}

const flat = (items: readonly Value[], isListed: boolean): Collection => ({
  isList: isListed,
  size: items.length,
  items: items.length > itemsMax ? undefined : items,
});

/** An object is a table unless its keys look like the names of fields. */
export function collectionOf(raw: Value | undefined): Collection | undefined {
  if (typeof raw !== 'object') return undefined;
  if (isList(raw)) return flat(raw, true);
  if (!isRecord(raw)) return undefined;
  const tag = raw['$rich'];
  if (tag === undefined) {
    return isFieldName(firstKeyOf(raw)) ? undefined : flat(Object.entries(raw), false);
  }
  const { entries } = raw;
  if (isList(entries)) return flat(entries, false);
  const { items, height, root, start = 0, end, size } = raw;
  if (isList(items)) return { isList: false, size: items.length, items: items.slice(0, 1) };
  if (!isList(root)) return undefined;
  const count = Number(size ?? Number(end) - Number(start));
  const isRead = count <= itemsMax && tag !== 'LargeSet';
  const stored = isRead ? itemsFrom({ height: Number(height), root }, Number(start)) : undefined;
  return { isList: tag === 'LargeArray', size: count, items: stored };
}

function prefixesOf(items: readonly Value[], { raw, content }: Reading): number[] {
  let shared = 0;
  const isKnown = isList(raw) && Array.isArray(content);
  const sharedMax = isKnown ? Math.min(items.length, raw.length) : 0;
  if (isKnown) while (shared < sharedMax && items[shared] === raw[shared]) shared += 1;
  const prefixes: number[] = isKnown ? content.slice(0, shared) : [];
  const isLong = items.length - shared > rehashedItemsMax;
  for (let index = shared; index < items.length; index += 1) {
    const item = items[index];
    const hash = isLong && typeof item === 'object' && item !== null ? hashOfItem(item) : hashOf(item, depthMax);
    prefixes.push(mix(index === 0 ? 0 : prefixes[index - 1]!, hash));
  }
  return prefixes;
}

/** Remembering a hash costs more than computing it, and pays only where a long list shifts its items. */
const rehashedItemsMax = 24;
const hashOfItem = memoizeByIdentity((item: Value & object) => hashOf(item, depthMax));

function tableOf(entries: readonly Value[], { content }: Reading): Table {
  const table: Table = new Map();
  for (let index = Math.max(0, entries.length - entriesMax); index < entries.length; index += 1) {
    const entry = entries[index];
    if (!isList(entry)) continue;
    const key = hashOf(entry[0], 1);
    const value = entry[1]!;
    const known = content instanceof Map ? content.get(key) : undefined;
    const isUnchanged = known !== undefined && known.value === value;
    table.set(key, isUnchanged ? known : { key, value, hash: hashOf(value, depthMax) });
  }
  return table;
}

export function hashOf(value: Value | undefined, depth: number): number {
  if (typeof value === 'string') return hashOfName(value.slice(0, textLengthMax));
  if (typeof value !== 'object' || value === null) return isCount(value) ? value : Number(value === true);
  if (depth === 0 || value instanceof Uint8Array) return 0;
  let hash = 0;
  if (isList(value)) {
    const length = Math.min(value.length, fieldsMax);
    for (let index = 0; index < length; index += 1) hash = mix(hash, hashOf(value[index], depth - 1));
  } else for (const key in value) hash = (hash + mix(hashOfName(key), hashOf(value[key], depth - 1))) | 0;
  return hash;
}

/** How far two counts agree: the length of the common prefix of lists, and otherwise the smaller one. */
export function agreed({ content: a, number: countA }: Reading, { content: b, number: countB }: Reading): number {
  let length = Math.min(countA, countB);
  if (Array.isArray(a) && Array.isArray(b)) while (length > 0 && a[length - 1] !== b[length - 1]) length -= 1;
  return length;
}

/** Whether two collections hold different values in one place. */
export function conflict(a: Reading, b: Reading): boolean {
  if (a.content === undefined || b.content === undefined || a === b) return false;
  if (!(a.content instanceof Map && b.content instanceof Map)) return agreed(a, b) < Math.min(a.number, b.number);
  return lastDifference(a.content, b.content) !== undefined;
}

type Difference = readonly [a: Value, b: Value, key: number];

/** The latest entry that two tables dispute. */
export function lastDifference(a: Table, b: Table): Difference | undefined {
  let last: Difference | undefined;
  for (const { key, value, hash } of a.values()) {
    const other = b.get(key);
    if (other !== undefined && other.hash !== hash) last = [value, other.value, key];
  }
  return last;
}
