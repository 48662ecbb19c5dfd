/**
 * Converts a state in which BigInts are the only values that need tags (kernel/values/rich-values.ts) between its two
 * forms: with tags in the chart's context, and with real BigInts for a handler.
 *
 * Both forms are frozen, and share their bytes. Each part is converted once, so it keeps its identity, and a step pays
 * only for what is new.
 */
import { isObject } from '../../../kernel/user-code/user-calls.ts';
import { freezeDeep, holdsRich } from '../../../kernel/values/plain-values.ts';
import { escaped, fromPlain, isRecord, toPlain, withParts } from '../../../kernel/values/rich-values.ts';

const untaggedForms = new WeakMap<object, object>();
const taggedForms = new WeakMap<object, object>();

function link(tagged: object, untagged: object): void {
  untaggedForms.set(tagged, freezeDeep(untagged, 'state'));
  taggedForms.set(untagged, freezeDeep(tagged, 'state'));
}

/** The form of a state that a handler reads, with real BigInts. */
export function withBigInts(tagged: object): object {
  if (!holdsRich(tagged)) return tagged;
  if (!untaggedForms.has(tagged)) link(tagged, withParts(tagged, untaggedPart, 0));
  return untaggedForms.get(tagged)!;
}

/** The form of a state that the context holds, with tags in place of BigInts. */
export function withBigIntTags(untagged: object): object {
  if (!holdsRich(untagged)) return untagged;
  if (!taggedForms.has(untagged)) {
    const parts = withParts(untagged, taggedPart, 0);
    link(isRecord(parts) ? escaped(parts) : parts, untagged);
  }
  return taggedForms.get(untagged)!;
}

const untaggedPart = (part: unknown): unknown =>
  isObject(part) && part['$rich'] === undefined ? withBigInts(part) : fromPlain(part);
const taggedPart = (part: unknown): unknown => (isObject(part) ? withBigIntTags(part) : toPlain(part));
