/** Copies and freezes plain values, so that a change in place by a user's code reaches no other node or state. */
import { limits } from '../limits.ts';
import { isObject, UserMistake, describeValue } from '../user-code/user-calls.ts';
import { knownConstant } from './constant-values.ts';

function isPlainObject(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

/** A new array or object with `change` applied to each part. Bytes are copied, and instances of classes are kept. */
function mapParts<Given>(value: Given, change: (part: unknown) => unknown): Given;
function mapParts(value: unknown, change: (part: unknown) => unknown): unknown {
  // Buffer's own `slice` shares its memory.
  if (value instanceof Uint8Array) return Uint8Array.prototype.slice.call(value);
  if (Array.isArray(value)) return value.map(change);
  if (!isObject(value) || !isPlainObject(value)) return value;
  const copy = { ...value };
  for (const key in copy) {
    const part = copy[key];
    if (!isObject(part)) continue;
    const changed = change(part);
    if (changed !== part) copy[key] = changed;
  }
  return copy;
}

/** A deep copy. Parts that nest too deep to be encoded are shared, so that a cycle ends. */
export const copyOf = <Given>(value: Given): Given => copyAt(value, 0);

function copyAt<Given>(value: Given, depth: number): Given {
  if (typeof value !== 'object' || depth > limits.valueDepthMax) return value;
  return mapParts(value, (part) => copyAt(part, depth + 1));
}

/** A deep copy that shares the frozen parts. */
export function copyOfUnfrozen<Given>(value: Given): Given {
  return !isObject(value) || Object.isFrozen(value) ? value : mapParts(value, copyOfUnfrozen);
}

/** An event with a copy of the data that its sender, a disk or a cache of results may hold too. */
export function withOwnData<Event extends object>(event: Event): Event {
  if ('message' in event) return { ...event, message: copyOf(event.message) };
  if ('records' in event) return { ...event, records: copyOf(event.records) };
  if ('results' in event) return { ...event, results: copyOf(event.results) };
  return 'result' in event ? { ...event, result: copyOf(event.result) } : event;
}

/** The charts that `role` has made. They change no context in place, and copy the top of each message. */
export const handlerCharts = new WeakSet<object>();

/** `withOwnData` for one of the `handlerCharts`, which needs no copy of a message without arrays and objects. */
export function withOwnParts<Event extends { readonly type: string; readonly message?: unknown }>(event: Event): Event {
  const { message } = event;
  if (!isObject(message)) return withOwnData(event);
  for (const key in message) if (isObject(message[key])) return { ...event, message: copyOfEncoded(message) };
  return event;
}

/** `copyOf` for a value with a canonical encoding. Unlike a spread and `map`, its loops are fast on frozen values. */
function copyOfEncoded(value: unknown): unknown {
  if (!isObject(value)) return value;
  if (value instanceof Uint8Array) return copyOf(value);
  if (Array.isArray(value)) {
    const items: unknown[] = [];
    for (let index = 0; index < value.length; index += 1) items.push(copyOfEncoded(value[index]));
    return items;
  }
  const fields: Record<string, unknown> = {};
  for (const key in value) fields[key] = copyOfEncoded(value[key]);
  return fields;
}

/** Bits for bytes, which cannot be frozen, for BigInts, and for the other rich values (rich-values.ts). */
const bytesBit = 1;
const bigIntBit = 2;
const richBit = 4;

function bitOfTag(tag: unknown): number {
  if (tag === undefined) return 0;
  return tag === 'BigInt' ? bigIntBit : richBit;
}

/** What frozen arrays and objects hold at any depth. Those that hold none of these are left out. */
const contents = new WeakMap<object, number>();

function contentOf(value: unknown): number {
  if (!isObject(value)) return typeof value === 'bigint' ? bigIntBit : 0;
  if (value instanceof Uint8Array) return bytesBit;
  // A large collection is frozen at its tag only, and has no entry.
  return contents.get(value) ?? bitOfTag(value['$rich']);
}

/** Whether a value that this module has frozen holds bytes. */
export const holdsBytes = (value: unknown): boolean => (contentOf(value) & bytesBit) !== 0;

/** Whether a value that this module has frozen holds rich values or their tags. */
export const holdsRich = (value: unknown): boolean => (contentOf(value) & (bigIntBit | richBit)) !== 0;

/** Like `holdsRich`, but BigInts do not count. */
export const holdsCollections = (value: unknown): boolean => (contentOf(value) & richBit) !== 0;

/** Freezes only the top of a value that is or holds rich values, so that `freezeDeep` does not look into it. */
export function freezeTopOfRich<Given extends object>(value: Given): Given {
  contents.set(value, richBit);
  return Object.freeze(value);
}

/**
 * Freezes a plain value in depth, so that a change in place throws. Frozen parts are skipped: a step pays for what is
 * new. `field` names the value in the error about one that is not plain.
 */
export function freezeDeep<Given>(value: Given, field: string): Given {
  if (!isObject(value)) {
    if (!isPlainScalar(value)) throw new Error(describeNotPlain(field, value));
    return value;
  }
  if (value instanceof Uint8Array || Object.isFrozen(value)) return value;
  let content = 0;
  if (Array.isArray(value)) {
    for (const part of Object.values(value)) {
      if (typeof part === 'number' || typeof part === 'string') continue;
      if (!isObject(part) || knownConstant(part) === undefined) content |= contentOf(freezeDeep(part, field));
    }
  } else if (isPlainObject(value) || value.constructor?.name === 'Object') {
    content = bitOfTag(value['$rich']);
    const isTagged = content !== 0;
    // The engine reads fields fastest in a loop of this form.
    for (const key in value) {
      const part = value[key];
      if (typeof part === 'number' || typeof part === 'string' || part === null || !Object.hasOwn(value, key)) continue;
      content |= contentOf(freezeDeep(part, isTagged ? field : key));
    }
  } else {
    throw new Error(describeNotPlain(field, value));
  }
  if (content !== 0) contents.set(value, content);
  return Object.freeze(value);
}

/** Like `freezeDeep`, but the result has its own copy of all bytes. A value without bytes is not copied. */
export function freezeWithOwnBytes<Given>(value: Given, field: string): Given {
  const own = withOwnBytes(freezeDeep(value, field));
  return own === value ? value : freezeDeep(own, field);
}

/** Copies the bytes of a frozen value, and the arrays and objects that lead to them. */
export function withOwnBytes<Given>(value: Given): Given {
  return holdsBytes(value) ? mapParts(value, withOwnBytes) : value;
}

/** A BigInt may stay in a chart's state, as long as nothing encodes it. */
const isPlainScalar = (value: unknown): boolean => value !== undefined && typeof value !== 'function';

export function describeNotPlain(field: string, value: unknown): string {
  const remedy =
    typeof value === 'bigint'
      ? 'convert it with Number(…) or String(…)'
      : 'use plain objects, arrays, numbers, strings, booleans or null';
  return `"${field}" holds ${describeValue(value)}, which cannot be stored: ${remedy}`;
}

/** Names the first field of a value that has no canonical encoding, with the remedy; undefined if there is none. */
export function unencodableIn(value: unknown, path: string, depth = 0): string | undefined {
  if (value === null || value instanceof Uint8Array || depth > limits.valueDepthMax) return undefined;
  if (typeof value === 'number' || typeof value === 'string' || typeof value === 'boolean') return undefined;
  if (!isObject(value) || !(Array.isArray(value) || isPlainObject(value))) return describeNotPlain(path, value);
  if (depth === limits.valueDepthMax) return `"${path}" nests too deep, or contains itself: flatten it`;
  for (const [key, part] of Object.entries(value)) {
    const found = unencodableIn(part, Array.isArray(value) ? `${path}[${key}]` : `${path}.${key}`, depth + 1);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Replaces the error of an encoder by one that names the field of `value`, if a field is the cause. */
export function nameFieldInError(error: unknown, value: unknown, path: string, remark = ''): unknown {
  const found = unencodableIn(value, path);
  return found === undefined ? error : new UserMistake(`${found}${remark}`, {}, { cause: error });
}

/** The value of a JSON text, or undefined if the text is missing or is not JSON. */
export function parseJson(text: string | undefined): unknown {
  try {
    return JSON.parse(text ?? '');
  } catch {
    return undefined;
  }
}
