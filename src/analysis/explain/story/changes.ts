/** What a step changed in the state of its node. States share their unchanged parts, which are not looked into. */
import { isDeepStrictEqual } from 'node:util';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { isList, spanAt } from '../../../kernel/collections/sparse-tree.ts';
import { summaryIn } from '../../../kernel/user-code/program-chart.ts';
import { isRecord, withoutTrees } from '../../../kernel/values/rich-values.ts';
import { fieldsOfEntries, isFieldName, keyText, sketchOf } from './sketches.ts';

/** Fields and keys as texts, and the indexes of lists as numbers. */
export type Path = readonly (string | number)[];

/** The values are sketches; undefined where there was, or is, no such part. */
export interface Change {
  readonly path: Path;
  readonly before: Value | undefined;
  readonly after: Value | undefined;
}

/** Further changes of one field in one step are left out. */
export const changesMax = 256;

type Parts = Map<string | number, Value | undefined>;

/** The state of a node: `state` of a handler role, and else the context and the active states of its chart. */
export function stateOf({ value, context }: { readonly value: Value; readonly context: Value }): ValueMap {
  if (!isRecord(context)) return { chart: value };
  const { state } = context;
  if (isRecord(state) && 'periods' in context && 'saving' in context) return state;
  return summaryIn(context) ?? { chart: value, ...context, incarnation: 0 };
}

export function changesBetween(before: ValueMap, after: ValueMap): Change[] {
  if (before === after) return [];
  return Object.keys({ ...before, ...after }).flatMap((field) => compare([field], before[field], after[field], []));
}

function compare(path: Path, before: Value | undefined, after: Value | undefined, changes: Change[]): Change[] {
  if (Object.is(before, after) || changes.length === changesMax) return changes;
  const isEntry = typeof path.at(-1) === 'number' || (path[0] !== 'chart' && isTuple(before) && isTuple(after));
  const parts = isEntry ? undefined : differingParts(before, after);
  if (parts !== undefined) {
    const [old, now] = parts;
    for (const key of new Set([...old.keys(), ...now.keys()])) {
      if (old.get(key) !== now.get(key)) compare([...path, key], old.get(key), now.get(key), changes);
    }
  } else if (!isDeepStrictEqual(before, after)) {
    const [was, is] = [before, after].map((value) => (value === undefined ? undefined : sketchOf(value)));
    changes.push({ path, before: was, after: is });
  }
  return changes;
}

/** The parts of two collections of one kind that may differ; undefined for values that are shown whole. */
function differingParts(before: Value | undefined, after: Value | undefined): [Parts, Parts] | undefined {
  if (isShortList(before) && isShortList(after)) return undefined;
  if (isTree(before) && isTree(after) && before['height'] === after['height']) {
    return [partsOfTree(before, after), partsOfTree(after, before)];
  }
  const [old, now] = [before, after].map((value) => (isTree(value) ? withoutTrees(value) : value));
  if (isList(old) && isList(now)) return differingItems(old, now);
  const oldFields = fieldsOf(old);
  const fields = fieldsOf(now);
  return oldFields && fields && [oldFields, fields];
}

/** A small object, such as a ballot, which means something only as a whole. */
function isTuple(value: Value | undefined): boolean {
  if (!isRecord(value)) return false;
  const fields = Object.keys(value);
  return (
    fields.length > 0 &&
    fields.length <= 3 &&
    fields.every((field) => isFieldName(field) && typeof value[field] !== 'object')
  );
}

function isShortList(value: Value | undefined): boolean {
  const items = isRecord(value) && value['$rich'] === 'Set' ? value['items'] : value;
  return isList(items) && items.length <= 4 && items.every((item) => typeof item !== 'object');
}

const isTree = (value: Value | undefined): value is ValueMap & { readonly root: Value } =>
  isRecord(value) && '$rich' in value && 'root' in value;

function fieldsOf(value: Value | undefined): Parts | undefined {
  if (!isRecord(value)) return undefined;
  const { $rich: tag, entries, items } = value;
  if (tag === undefined) return new Map(Object.entries(value));
  if (isList(entries)) return new Map(fieldsOfEntries(entries));
  return isList(items) ? new Map(items.map((item) => [keyText(item), item])) : undefined;
}

/** Leaves out the common beginning and end, so that taking the first item of a queue is one change. */
function differingItems(old: readonly Value[], now: readonly Value[]): [Parts, Parts] {
  const shorter = Math.min(old.length, now.length);
  let head = 0;
  let tail = 0;
  while (head < shorter && old[head] === now[head]) head += 1;
  while (head + tail < shorter && old.at(-1 - tail) === now.at(-1 - tail)) tail += 1;
  const middleOf = (items: readonly Value[]): Parts =>
    new Map(items.slice(head, items.length - tail).map((item, place) => [head + place, item]));
  return [middleOf(old), middleOf(now)];
}

/** The items of a large collection that another one of the same height does not have in the same position. */
function partsOfTree({ $rich: tag, root, height, start = 0 }: ValueMap, other: ValueMap): Parts {
  const parts: Parts = new Map();
  const walk = (node: Value | undefined, twin: Value | undefined, level: number, position: number): void => {
    if (node === twin || node === null) return;
    if (level < 0 && tag === 'LargeArray') return void parts.set(position - Number(start), node);
    if (!isList(node)) return;
    if (level < 0) return void parts.set(keyText(node[0]), node[tag === 'LargeSet' ? 0 : 1]);
    for (const [digit, child] of node.entries()) {
      walk(child, isList(twin) ? twin[digit] : undefined, level - 1, position + digit * spanAt(level));
    }
  };
  walk(root, other['root'], Number(height), 0);
  return parts;
}
