/** Compares two readings of one field: those of two nodes, or of one node before and after a step. */
import type { Value } from '../../kernel/codec.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import {
  collectionOf,
  depthMax,
  hashOf,
  isCounter,
  isNumbered,
  lastDifference,
  type Reading,
  type TableEntry,
} from './fields.ts';
import { hashOfName, mixHash } from './hashes.ts';

const countersMax = 4;
const comparedItemsMax = 8;

/**
 * Hashes how two tables differ in their latest conflicting entry: which counters are higher, and which other values
 * differ.
 */
export function hashOfEntryChange({ content: a }: Reading, { content: b }: Reading): number {
  const pair = a instanceof Map && b instanceof Map ? lastDifference(a, b) : undefined;
  return pair === undefined ? 0 : relationOf(pair[0], pair[1], depthMax);
}

/** A part of a table's entry, and where it was. */
export interface Part {
  readonly key: number;
  readonly path: readonly string[];
  readonly value: Value | undefined;
}

/** Finds the part of a table's entry in which a counter has fallen, and returns that part as it was before. */
export function fallenEntry({ content: before }: Reading, { content: after }: Reading): Part | undefined {
  const difference = before instanceof Map && after instanceof Map ? lastDifference(before, after) : undefined;
  return difference && fallenPart({ key: difference[2], path: [], value: difference[0] }, difference[1]);
}

const hasFallen = (before: Value | undefined, after: Value | undefined): boolean =>
  isCounter(before) && isCounter(after) && after < before;

function fallenPart(part: Part, after: Value | undefined): Part | undefined {
  const { key, path, value } = part;
  if (!isRecord(value) || path.length >= depthMax) return hasFallen(value, after) ? part : undefined;
  if (!isRecord(after) || Object.keys(value).some((name) => hasFallen(value[name], after[name]))) return part;
  for (const name in value) {
    const inner = fallenPart({ key, path: [...path, name], value: value[name] }, after[name]);
    if (inner !== undefined) return inner;
  }
  return undefined;
}

/** Whether a table has the same part in the same place. */
export function holds({ content }: Reading, { key, path, value }: Part): boolean {
  let own = content instanceof Map ? content.get(key)?.value : undefined;
  for (const name of path) own = isRecord(own) ? own[name] : undefined;
  return hashOf(own, depthMax) === hashOf(value, depthMax);
}

/** Whether two tables hold different values under equal counters, such as two commands with one ballot. */
export function isTied({ content: a }: Reading, { content: b }: Reading): boolean {
  const difference = a instanceof Map && b instanceof Map ? lastDifference(a, b) : undefined;
  return difference !== undefined && hasTie(difference[0], difference[1], depthMax);
}

function hasTie(a: Value | undefined, b: Value | undefined, depth: number): boolean {
  if (!isRecord(a) || !isRecord(b) || depth === 0) return false;
  const keys = Object.keys(a);
  if (keys.some((key) => hasTie(a[key], b[key], depth - 1))) return true;
  const counters = keys.filter((key) => isCounter(a[key]));
  const textDiffers = keys.some((key) => typeof a[key] === 'string' && typeof b[key] === 'string' && a[key] !== b[key]);
  return textDiffers && counters.length > 0 && counters.every((key) => a[key] === b[key]);
}

/** Hashes the order of the counters in the table entry that a step wrote, such as a promised and an accepted ballot. */
export function orderInEntry({ content: before }: Reading, { content: after }: Reading): number {
  if (!(after instanceof Map)) return 0;
  let written: TableEntry | undefined;
  for (const entry of after.values()) {
    if (!(before instanceof Map) || before.get(entry.key)?.hash !== entry.hash) written = entry;
  }
  if (written === undefined) return 0;

  const counters: number[] = [];
  collectCounters(written.value, depthMax, counters);
  // An entry often repeats its own key, which says nothing about the order.
  if (counters[0] === written.key) counters.shift();
  return counters.reduce((hash, count) => mixHash(hash, counters.filter((other) => other < count).length), 0);
}

/** Adds the counters in a value to `counters`, until that has `countersMax`. */
function collectCounters(value: Value | undefined, depth: number, counters: number[]): void {
  if (counters.length === countersMax) return;
  if (isCounter(value)) counters.push(value);
  else if (depth > 0 && isRecord(value)) for (const key in value) collectCounters(value[key], depth - 1, counters);
}

function itemsOf({ raw }: Reading, first: number, end: number): readonly Value[] {
  const all = collectionOf(raw)?.items ?? [];
  // `slice` is slow on a frozen array.
  const items: Value[] = [];
  for (let index = first; index < Math.min(end, first + comparedItemsMax, all.length); index += 1) {
    items.push(all[index]!);
  }
  return items;
}

/** Whether two lists differ by at most one counter in each item, as when a command is repeated in a later term. */
export function areAlike(a: Reading, b: Reading, first: number, end: number): boolean {
  const others = itemsOf(b, first, end);
  return itemsOf(a, first, end).every((item, index) => {
    const other = others[index];
    if (!isRecord(item) || !isRecord(other)) return false;
    let differences = 0;
    for (const key in item) {
      if (item[key] === other[key] || hashOf(item[key], 2) === hashOf(other[key], 2)) continue;
      differences += 1;
      if (differences > 1 || !isCounter(item[key])) return false;
    }
    return true;
  });
}

/**
 * Hashes which kinds of items a list has between two indexes. An item's kind consists of its keys, and of its string
 * under `kind`, `type` or `_tag`.
 */
export function shapesIn(list: Reading, first: number, end: number): number {
  const shapes: number[] = [];
  let sum = 0;
  for (const item of itemsOf(list, first, end)) {
    const shape = shapeOf(item);
    if (shapes.includes(shape)) continue;
    shapes.push(shape);
    sum = (sum + shape) | 0;
  }
  return sum;
}

function shapeOf(item: Value): number {
  if (!isRecord(item)) return 0;
  const tag = item['kind'] ?? item['type'] ?? item['_tag'];
  let hash = typeof tag === 'string' && !isNumbered(tag) ? hashOfName(tag) : 0;
  for (const key in item) if (item[key] !== null && item[key] !== undefined) hash += hashOfName(key);
  return hash | 0;
}

function relationOf(a: Value | undefined, b: Value | undefined, depth: number): number {
  if (isCounter(a) && isCounter(b)) return Math.sign(a - b);
  if (!isRecord(a) || !isRecord(b) || depth === 0) {
    return hashOf(a, 1) === hashOf(b, 1) ? 0 : 2 + Number(a === null) + 2 * Number(b === null);
  }
  let hash = 0;
  for (const key in a) hash = mixHash(hash, relationOf(a[key], b[key], depth - 1));
  return hash;
}
