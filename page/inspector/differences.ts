/** What changed between two values, part by part. */
import { entriesOf, isBranch, type Json } from './values.ts';

/** A part that changed, itself or somewhere inside. `before` or `after` is undefined where the part was not there. */
export interface Change {
  readonly key: string;
  readonly before: Json | undefined;
  readonly after: Json | undefined;
  /** The changes inside, where both values have parts. */
  readonly inside: readonly Change[];
  /** The number of unchanged sibling parts. */
  readonly unchanged: number;
}

/** Compares two values; undefined when they are equal. */
export function compareValues(key: string, before: Json | undefined, after: Json | undefined): Change | undefined {
  if (!isBranch(before) || !isBranch(after) || Array.isArray(before) !== Array.isArray(after)) {
    return JSON.stringify(before) === JSON.stringify(after)
      ? undefined
      : { key, before, after, inside: [], unchanged: 0 };
  }
  const [old, fresh] = [new Map(entriesOf(before)), new Map(entriesOf(after))];
  const keys = [...new Set([...old.keys(), ...fresh.keys()])];
  const inside = keys
    .map((name) => compareValues(name, old.get(name), fresh.get(name)))
    .filter((change) => change !== undefined);
  return inside.length === 0 ? undefined : { key, before, after, inside, unchanged: keys.length - inside.length };
}

/** The number of single values that differ. */
export function countChanges({ inside }: Change): number {
  return inside.length === 0 ? 1 : inside.reduce((sum, change) => sum + countChanges(change), 0);
}
