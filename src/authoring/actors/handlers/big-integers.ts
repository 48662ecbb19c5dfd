/**
 * A state whose only rich values are BigInts, in its two forms: with tags for the context, and without for a handler.
 *
 * Both are frozen and share their bytes. Each part is converted once, so it keeps its identity and a step pays only for
 * what is new.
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

export function withBigInts(tagged: object): object {
  if (!holdsRich(tagged)) return tagged;
  if (!untaggedForms.has(tagged)) link(tagged, withParts(tagged, untaggedPart, 0));
  return untaggedForms.get(tagged)!;
}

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
