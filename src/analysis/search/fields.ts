/** Reads the state of a node as a flat list of counters, enums, ids and collections, without knowing what they mean. */
import { memoizeByIdentity, memoizeByText } from '../../authoring/protocols/remembered.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { isList, itemsFrom } from '../../kernel/collections/sparse-tree.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import { hashOfName, mixHash } from './hashes.ts';

/** What one field of one node holds. */
export interface Reading {
  readonly raw: Value | undefined;
  /**
   * A `counter` is ordered, and a collection counts as one by its size. An `enum` has one of a few values, such as a
   * phase. An `id` can only be equal to another or not.
   */
  readonly kind: 'counter' | 'enum' | 'id';
  /** The value of a counter, the size of a collection, or the hash of an enum's value or an id. */
  readonly number: number;
  /** The highest value that this counter has ever had at this node, also before a restart. */
  readonly highest: number;
  /** For a list, the hash of each of its prefixes. For a table, its entries by the hash of their keys. */
  readonly content: readonly number[] | Table | undefined;
}

/** `key` and `hash` are the hashes of the entry's key and value. */
export type TableEntry = { readonly key: number; readonly value: Value; readonly hash: number };
type Table = Map<number, TableEntry>;

/** The state of one node: a reading for each field, at the field's index. */
export type Readings = readonly (Reading | undefined)[];

/** A place in the state of a role, and what has been seen there. */
export interface Field {
  readonly index: number;
  readonly key: string;
  readonly hash: number;
  readonly depth: number;
  readonly parts: Field[];
  readonly enumValues: Set<string>;
  /** Whether the field is an enum that has had more than one value. */
  isPhase: boolean;
  isList: boolean;
  /** Whether the field is part of a list's last item. */
  isOfItem: boolean;
  /** Whether the field is a collection of nodes, such as votes. */
  isOfNodes: boolean;
  rises: number;
  falls: number;
}

/** The most fields that are read from the state of one role. */
export const fieldsMax = 64;
/** Values that are nested deeper than this are not read. */
export const depthMax = 3;
/** A field that has held more different strings than this is an id, and no enum. */
const enumValuesMax = 8;
/** Larger numbers are taken for times or nonces, whose order is noise. */
const counterMax = 100_000;
/** Of larger collections only the size is read. */
const itemsMax = 512;
/** Of a table only the latest entries are compared. */
const entriesMax = 12;
const textLengthMax = 64;

/** The reading of a field that a node's state does not have. */
export const absent: Reading = { raw: undefined, kind: 'enum', number: 0, highest: 0, content: undefined };

/** Whether a value is an integer that is small enough to count something. */
export const isCounter = (value: unknown): value is number =>
  typeof value === 'number' && Number.isInteger(value) && Math.abs(value) < counterMax;

/**
 * Whether a string looks like an id or a value because of its digits. A phase has at most one digit, as `phase1` does.
 */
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
      enumValues: new Set(),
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
    if (after.number !== before.number || after.kind !== before.kind || hasConflict(before, after)) {
      this.#changed.push(field);
    }
  }

  #readingOf(field: Field, raw: Value | undefined, before: Reading): Reading {
    if (isCounter(raw) && field.parts.length === 0) return createReading(raw, before, 'counter', raw);
    const collection = field.depth === 0 ? undefined : collectionOf(raw);
    const items = collection?.items;
    this.#readParts(
      field,
      collection === undefined ? raw : collection.isList ? items?.[Math.max(0, items.length - 1)] : undefined,
      items !== undefined,
    );
    if (collection !== undefined) {
      // Entries about peers differ from node to node even in a healthy run, so only their number is read.
      const first = items?.[0];
      const name = isList(first) ? first[0] : first;
      if (typeof name === 'string' && this.#nodes.has(name)) {
        field.isOfNodes = true;
        return createReading(raw, before, 'counter', collection.size);
      }
      field.isList = collection.isList;
      return createReading(
        raw,
        before,
        'counter',
        collection.size,
        items && (collection.isList ? prefixesOf(items, before) : tableOf(items, before)),
      );
    }
    const number = isRecord(raw) && raw['$rich'] === 'BigInt' ? Number(raw['digits']) : raw;
    if (isCounter(number)) return createReading(raw, before, 'counter', number);
    if (typeof raw !== 'string') {
      return createReading(raw, before, 'enum', raw === undefined || raw === null || raw === false ? 0 : 1);
    }
    const text = raw.slice(0, textLengthMax);
    if (this.#nodes.has(text) || isNumbered(text)) return createReading(raw, before, 'id', hashOfName(text));
    if (field.enumValues.size <= enumValuesMax) field.enumValues.add(text);
    field.isPhase = field.enumValues.size > 1;
    return createReading(raw, before, field.enumValues.size > enumValuesMax ? 'id' : 'enum', hashOfName(text));
  }

  /** Reads the fields of an object. Of a list's last item only counters are read, such as the term of a log entry. */
  #readParts(field: Field, raw: Value | undefined, onlyCounters: boolean): void {
    const parts = isRecord(raw) && raw['$rich'] === undefined && field.depth < depthMax ? raw : undefined;
    const known = field.parts;
    if (parts !== undefined && hasKeysOf(known, parts)) {
      // The engine reads fields fastest in a loop of this form.
      let index = 0;
      for (const key in parts) this.#read(known[index++]!, parts[key]);
      return;
    }
    if (parts !== undefined) this.#addParts(field, parts, onlyCounters);
    for (const part of known) this.#read(part, parts?.[part.key]);
  }

  #addParts(field: Field, parts: ValueMap, onlyCounters: boolean): void {
    for (const key in parts) {
      if (this.all.length >= fieldsMax) return;
      // Once a third of the fields are taken, a value that has not changed, such as an option, gets no field.
      const isSkipped = onlyCounters
        ? !isCounter(parts[key])
        : this.all.length >= fieldsMax / 3 && this.#isUnchanged(field, key, parts[key]);
      if (isSkipped || field.parts.some((known) => known.key === key)) continue;

      const part = this.#add(key, mixHash(field.hash, hashOfName(key)), field.depth + 1);
      part.isOfItem = onlyCounters;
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
  kind: Reading['kind'],
  number: number,
  content?: Reading['content'],
): Reading {
  return {
    raw,
    kind,
    number,
    highest: kind === 'counter' ? Math.max(before.highest, number) : before.highest,
    content,
  };
}

interface Collection {
  readonly isList: boolean;
  readonly size: number;
  /** The items of a list, or the entries of a table; of a set only the first. Undefined if there are too many. */
  readonly items: readonly Value[] | undefined;
}

const createCollection = (items: readonly Value[], isListed: boolean): Collection => ({
  isList: isListed,
  size: items.length,
  items: items.length > itemsMax ? undefined : items,
});

/**
 * Reads a value as a list, set or table, if it is one. An object is a table unless its first key looks like a field's
 * name.
 */
export function collectionOf(raw: Value | undefined): Collection | undefined {
  if (typeof raw !== 'object') return undefined;
  if (isList(raw)) return createCollection(raw, true);
  if (!isRecord(raw)) return undefined;
  const tag = raw['$rich'];
  if (tag === undefined) {
    return isFieldName(firstKeyOf(raw)) ? undefined : createCollection(Object.entries(raw), false);
  }
  const { entries } = raw;
  if (isList(entries)) return createCollection(entries, false);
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
    prefixes.push(mixHash(index === 0 ? 0 : prefixes[index - 1]!, hash));
  }
  return prefixes;
}

/**
 * Caching the hash of an item costs more than computing it once. It pays only if more items than this must be hashed
 * again.
 */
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

/** Hashes a value down to a depth. It ignores bytes, and numbers that are no counters, because they are noise. */
export function hashOf(value: Value | undefined, depth: number): number {
  if (typeof value === 'string') return hashOfName(value.slice(0, textLengthMax));
  if (typeof value !== 'object' || value === null) return isCounter(value) ? value : Number(value === true);
  if (depth === 0 || value instanceof Uint8Array) return 0;
  let hash = 0;
  if (isList(value)) {
    const length = Math.min(value.length, fieldsMax);
    for (let index = 0; index < length; index += 1) hash = mixHash(hash, hashOf(value[index], depth - 1));
  } else for (const key in value) hash = (hash + mixHash(hashOfName(key), hashOf(value[key], depth - 1))) | 0;
  return hash;
}

/** The length of the common prefix of two lists. For other readings, it is the smaller of the two numbers. */
export function commonLengthOf(
  { content: a, number: countA }: Reading,
  { content: b, number: countB }: Reading,
): number {
  let length = Math.min(countA, countB);
  if (Array.isArray(a) && Array.isArray(b)) while (length > 0 && a[length - 1] !== b[length - 1]) length -= 1;
  return length;
}

/** Whether two collections hold different values in one place. */
export function hasConflict(a: Reading, b: Reading): boolean {
  if (a.content === undefined || b.content === undefined || a === b) return false;
  if (!(a.content instanceof Map && b.content instanceof Map)) {
    return commonLengthOf(a, b) < Math.min(a.number, b.number);
  }
  return lastDifference(a.content, b.content) !== undefined;
}

type Difference = readonly [a: Value, b: Value, key: number];

/** The latest entry under whose key two tables hold different values. */
export function lastDifference(a: Table, b: Table): Difference | undefined {
  let last: Difference | undefined;
  for (const { key, value, hash } of a.values()) {
    const other = b.get(key);
    if (other !== undefined && other.hash !== hash) last = [value, other.value, key];
  }
  return last;
}
