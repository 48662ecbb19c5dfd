/** Compares the values of two nodes regardless of the order of their Sets and Maps, and says where they first differ. */
import { valueText } from '../../judge/first-difference.ts';
import { encode, type Value } from '../../kernel/codec.ts';
import { isList } from '../../kernel/collections/sparse-tree.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { compareText } from '../../kernel/ids.ts';
import { isRecord, withoutTrees } from '../../kernel/values/rich-values.ts';

/** What does not count as a difference. */
export interface Tolerance {
  /** Whether the order of lists does not matter. How often an item occurs still does. */
  readonly unordered?: boolean;
  /** Names of fields that are left out, at any depth. */
  readonly ignore?: readonly string[];
}

/** The first difference between two values. `left` and `right` follow the name of a node, as in "has 3". */
export interface ValueDifference {
  /** Such as `.items[2]`; empty for the whole value. */
  readonly path: string;
  readonly left: string;
  readonly right: string;
}

type Entry = readonly [key: Value, value: Value];

/** A text that is equal for equal values, in whichever order their objects have their fields. */
export const identityOf = (value: Value | undefined): string => (value === undefined ? '' : toHex(encode(value)));

const isEntry = (value: Value): value is Entry => isList(value) && value.length === 2;

/** The items of a tagged Set; undefined for any other value. */
const setItemsOf = (value: Value | undefined): readonly Value[] | undefined =>
  isRecord(value) && value['$rich'] === 'Set' && isList(value['items']) ? value['items'] : undefined;

/** The entries of a tagged Map; undefined for any other value. */
const mapEntriesOf = (value: Value | undefined): readonly Entry[] | undefined =>
  isRecord(value) && value['$rich'] === 'Map' && isList(value['entries'])
    ? value['entries'].filter(isEntry)
    : undefined;

function sortValues(values: readonly Value[]): Value[] {
  const keyed = values.map((value) => ({ value, key: identityOf(value) }));
  return keyed.sort((a, b) => compareText(a.key, b.key)).map(({ value }) => value);
}

/** The one form of all plain values that count as equal. */
export function normalize(value: Value, { unordered = false, ignore = [] }: Tolerance): Value {
  const visit = (part: Value): Value => {
    if (isList(part)) return unordered ? sortValues(part.map(visit)) : part.map(visit);
    if (!isRecord(part)) return part;

    const items = setItemsOf(part);
    const entries = mapEntriesOf(part);
    if (items !== undefined) return { $rich: 'Set', items: sortValues(items.map(visit)) };
    if (entries !== undefined) return { $rich: 'Map', entries: sortValues(entries.map((entry) => entry.map(visit))) };
    if (part['$rich'] !== undefined) return part;

    const kept = Object.entries(part).filter(([field, inner]) => inner !== undefined && !ignore.includes(field));
    return Object.fromEntries(kept.map(([field, inner]) => [field, visit(inner!)]));
  };
  return visit(withoutTrees(value));
}

/** The first difference between two results of `normalize`; undefined if they are equal. */
export function findDifference(
  left: Value | undefined,
  right: Value | undefined,
  tolerance: Tolerance,
  path = '',
): ValueDifference | undefined {
  if (identityOf(left) === identityOf(right)) return undefined;

  const [leftItems, rightItems] = [left, right].map((one) =>
    tolerance.unordered && isList(one) ? one : setItemsOf(one),
  );
  const missing = leftItems && rightItems && findMissingItem(leftItems, rightItems, path);
  if (missing !== undefined) return missing;

  const leftParts = partsOf(left);
  const rightParts = partsOf(right);
  if (leftParts !== undefined && rightParts !== undefined) {
    for (const step of new Set([...leftParts.keys(), ...rightParts.keys()])) {
      const below = findDifference(leftParts.get(step), rightParts.get(step), tolerance, path + step);
      if (below !== undefined) return below;
    }
  }

  const describe = (value: Value | undefined): string => `has ${value === undefined ? 'nothing' : valueText(value)}`;
  return { path, left: describe(left), right: describe(right) };
}

/** The parts of a list, a Map or an object, by the step of a path that leads to each. */
function partsOf(value: Value | undefined): Map<string, Value | undefined> | undefined {
  if (isList(value)) return new Map(value.map((item, index) => [`[${index}]`, item]));
  const entries = mapEntriesOf(value);
  if (entries !== undefined) return new Map(entries.map(([key, part]) => [`[${valueText(key)}]`, part]));
  if (!isRecord(value) || value['$rich'] !== undefined) return undefined;
  return new Map(
    Object.keys(value)
      .sort(compareText)
      .map((field) => [`.${field}`, value[field]]),
  );
}

function findMissingItem(left: readonly Value[], right: readonly Value[], path: string): ValueDifference | undefined {
  const leftGroups = Map.groupBy(left, identityOf);
  const rightGroups = Map.groupBy(right, identityOf);
  for (const [identity, [item]] of [...leftGroups, ...rightGroups]) {
    const leftCount = leftGroups.get(identity)?.length ?? 0;
    const rightCount = rightGroups.get(identity)?.length ?? 0;
    const describe = (count: number): string =>
      `${count === 0 ? 'lacks' : 'has'} ${valueText(item)}${count > 1 ? ` ${count} times` : ''}`;
    if (leftCount !== rightCount) return { path, left: describe(leftCount), right: describe(rightCount) };
  }
  return undefined;
}
