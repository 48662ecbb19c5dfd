/**
 * Maps, Sets, BigInts and typed arrays ("rich" values) as tagged plain values, and back.
 *
 * They are converted at the edge of a user's code, so hosts, traces, journals and the checker see plain values only.
 *
 * - `{ $rich: 'Map', entries: [[key, value], …] }` and `{ $rich: 'Set', items: […] }`, in insertion order
 * - `{ $rich: 'BigInt', digits: '-12' }`
 * - `{ $rich: 'Float32Array', bytes }`, little-endian, and likewise the other typed arrays except Uint8Array
 * - `{ $rich: 'Object', entries }` for an object that has a field `$rich` of its own
 * - `LargeArray`, `LargeMap` and `LargeSet`, which hold a tree (sparse-tree.ts), in a role's state only
 */
import type { Value, ValueMap } from '../codec.ts';
import { heightMax, isList, itemsFrom } from '../collections/sparse-tree.ts';
import { limits } from '../limits.ts';
import { knownConstant } from './constant-values.ts';

/** A draft or a view of a role's state has its `StatePart` under this key. */
export const statePart = Symbol('state part');

export interface StatePart {
  /** The present content as a plain value, which never changes. */
  stored(): Value;
}

export const statePartOf = (value: object & { readonly [statePart]?: StatePart }): StatePart | undefined =>
  value[statePart];

export interface TypedArray extends ArrayBufferView, Iterable<number | bigint> {
  [index: number]: number | bigint;
  readonly length: number;
  readonly [Symbol.toStringTag]: string;
}

export interface TypedArrayClass {
  new (buffer: ArrayBuffer): TypedArray;
  readonly name: string;
  readonly BYTES_PER_ELEMENT: number;
}

/** Only newer engines have it. */
declare const Float16Array: TypedArrayClass | undefined;

/** By name. */
export const typedArrayClasses: ReadonlyMap<unknown, TypedArrayClass> = new Map(
  [
    Int8Array,
    Uint8Array,
    Uint8ClampedArray,
    Int16Array,
    Uint16Array,
    Int32Array,
    Uint32Array,
    BigInt64Array,
    BigUint64Array,
    Float32Array,
    Float64Array,
    ...(typeof Float16Array === 'undefined' ? [] : [Float16Array]),
  ].map((Class) => [Class.name, Class]),
);

export const isTypedArray = (value: unknown): value is TypedArray =>
  ArrayBuffer.isView(value) && !(value instanceof DataView);

/** Whether a value is an object of no class, from any realm. */
export function isRecord(value: Value | undefined): value is ValueMap;
export function isRecord(value: unknown): value is Readonly<Record<string, unknown>>;
export function isRecord(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  if (value.constructor === Object) return true;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** Subclasses are left out: their methods and fields would be lost. */
export const isPlainMap = (value: unknown): value is Map<unknown, unknown> =>
  value instanceof Map && value.constructor === Map;
export const isSet = (value: unknown): value is Set<unknown> => value instanceof Set && value.constructor === Set;

/** An array or object with `change` applied to its objects and BigInts; the same one if none of them changes. */
export function withParts<Given>(value: Given, change: (part: never, depth: number) => unknown, depth: number): Given;
export function withParts(value: unknown, change: Function, depth: number): unknown {
  if (Array.isArray(value)) {
    let items: unknown[] | undefined;
    for (let index = 0; index < value.length; index += 1) {
      const part: unknown = value[index];
      if (typeof part !== 'object' && typeof part !== 'bigint') continue;
      const changed: unknown = change(part, depth + 1);
      if (changed !== part) (items ??= [...value])[index] = changed;
    }
    return items ?? value;
  }
  if (!isRecord(value)) return value;
  let fields: Record<string, unknown> | undefined;
  for (const key in value) {
    const part = value[key];
    if (typeof part !== 'object' && typeof part !== 'bigint') continue;
    const changed: unknown = change(part, depth + 1);
    if (changed !== part) (fields ??= { ...value })[key] = changed;
  }
  return fields ?? value;
}

/** Far deeper than the codec allows, and far from the end of the stack. */
const walkDepthMax = 1_000;

export function checkDepth(depth: number): void {
  if (depth > walkDepthMax) throw new Error('a value nests too deep, or contains itself: refer to its parts by an id');
}

/**
 * A value with its Maps, Sets, BigInts and typed arrays as tagged plain values, which charts and adversaries can send.
 * A value without them is returned as it is. Handlers of `role` need no conversion.
 *
 * @example
 * ```ts
 * import { toPlain } from 'orrery';
 *
 * toPlain(new Set(['a'])); // => { $rich: 'Set', items: ['a'] }
 * ```
 */
export function toPlain(rich: Readonly<Record<string, unknown>>): ValueMap;
export function toPlain(rich: unknown): Value;
export function toPlain(rich: unknown): unknown {
  return plainAt(rich, 0);
}

/** What has no plain form, such as a Date, stays: `freezeDeep` and the codec name its field. */
function plainAt(rich: unknown, depth: number): unknown {
  if (typeof rich === 'bigint') return plainBigInt(rich);
  if (typeof rich !== 'object' || rich === null || knownConstant(rich) !== undefined) return rich;
  checkDepth(depth);
  const part = statePartOf(rich);
  if (part !== undefined) return withoutTrees(part.stored());
  if (Array.isArray(rich)) return withParts(rich, plainAt, depth);
  if (isRecord(rich)) return escaped(withParts(rich, plainAt, depth));
  if (isPlainMap(rich)) return { $rich: 'Map', entries: withParts([...rich], plainAt, depth) };
  if (isSet(rich)) return { $rich: 'Set', items: withParts([...rich], plainAt, depth) };
  return isTypedArray(rich) && !(rich instanceof Uint8Array) ? plainTypedArray(rich) : rich;
}

/** The plain form of an object whose fields are plain already. */
export function escaped<Part>(
  fields: Readonly<Record<string, Part>>,
): Readonly<Record<string, Part | string | [string, Part][]>> {
  if (fields['$rich'] === undefined) return fields;
  return { $rich: 'Object', entries: Object.entries(fields).sort(([a], [b]) => (a < b ? -1 : 1)) };
}

function plainBigInt(integer: bigint): ValueMap {
  const digits = String(integer);
  if (digits.length > limits.bigIntDigitsMax) {
    throw new Error(`a BigInt has more than ${limits.bigIntDigitsMax} digits: keep it as a Uint8Array`);
  }
  return { $rich: 'BigInt', digits };
}

function plainTypedArray(array: TypedArray): ValueMap {
  const name = array[Symbol.toStringTag];
  const bytes = new Uint8Array(array.buffer, array.byteOffset, array.byteLength).slice();
  if (name.startsWith('Float')) {
    // Processors differ in the bits of a computed NaN.
    const copy = new (typedArrayClasses.get(name)!)(bytes.buffer);
    for (let index = 0; index < copy.length; index += 1) if (Number.isNaN(copy[index])) copy[index] = NaN;
  }
  return { $rich: name, bytes };
}

/** A plain value with each large collection in the flat form of a small one. */
export function withoutTrees(value: Value): Value {
  return withParts(isRecord(value) ? (flatFormOf(value) ?? value) : value, withoutTrees, 0);
}

/** The fields of large collections. */
export const treeFields: readonly string[] = ['$rich', 'height', 'root', 'start', 'end', 'size'];

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0;
const isPair = (value: Value): value is readonly [Value, Value] => isList(value) && value.length === 2;

/** Converts a large collection from its tree form to its flat form. Returns undefined for any other value. */
function flatFormOf(tagged: ValueMap): Value | undefined {
  if (tagged['$rich'] === undefined) return undefined;
  const { $rich: tag, height, root, start = 0 } = tagged;
  if (!Object.keys(tagged).every((key) => treeFields.includes(key))) return undefined;
  if (!isCount(height) || height > heightMax || !isList(root) || !isCount(start)) return undefined;
  const items = itemsFrom({ height, root }, start);
  if (tag === 'LargeArray') return items;
  if (tag === 'LargeMap') return { $rich: 'Map', entries: items.filter(isPair) };
  return tag === 'LargeSet' ? { $rich: 'Set', items: items.filter(isPair).map(([key]) => key) } : undefined;
}

/**
 * The reverse of `toPlain`, with new Maps, Sets and typed arrays. A value without tags is returned as it is. A
 * malformed tag stays an object, which the schema of a Map or a BigInt refuses.
 *
 * @example
 * ```ts
 * import { fromPlain, toPlain } from 'orrery';
 *
 * fromPlain(toPlain({ total: 5n })); // => { total: 5n }
 * ```
 */
export function fromPlain(value: unknown): unknown {
  return richAt(value, 0);
}

/** `fromPlain` for a user's function or test whose published type says `Value`. */
export function richAs<Plain>(value: Plain): Plain;
export function richAs(value: unknown): unknown {
  return richAt(value, 0);
}

/** The digits of a tagged BigInt; undefined for other values. */
export function readBigIntDigits(value: Value | undefined): string | undefined {
  const digits = isRecord(value) && value['$rich'] === 'BigInt' ? value['digits'] : undefined;
  return typeof digits === 'string' ? digits : undefined;
}

/** A number, or the nearest one to a tagged BigInt; undefined for other values. */
export function toNearestNumber(value: Value | undefined): number | undefined {
  if (typeof value === 'number') return value;
  const digits = readBigIntDigits(value);
  return digits === undefined ? undefined : Number(digits);
}

function richAt(value: unknown, depth: number): unknown {
  if (typeof value !== 'object' || value === null || depth > walkDepthMax) return value;
  if (knownConstant(value) !== undefined) return value;
  return isTagged(value) ? (richOfTagged(value, depth) ?? value) : withParts(value, richAt, depth);
}

const isTagged = (value: unknown): value is ValueMap => isRecord(value) && value['$rich'] !== undefined;

/** The BigInt of a text in its one decimal spelling. */
export function bigIntOf(digits: unknown): bigint | undefined {
  if (typeof digits !== 'string' || digits.length > limits.bigIntDigitsMax) return undefined;
  return /^(?:0|-?[1-9]\d*)$/u.test(digits) ? BigInt(digits) : undefined;
}

/**
 * Rebuilds the Map, Set, BigInt, typed array or escaped object that a `$rich` tag encodes, or undefined if it is
 * malformed.
 */
function richOfTagged(tagged: ValueMap, depth: number): unknown {
  if (Object.keys(tagged).length !== 2) return richAt(flatFormOf(tagged), depth);
  const { $rich: tag, entries, items, digits, bytes } = tagged;
  if (tag === 'BigInt') return bigIntOf(digits);
  if (tag === 'Set' && isList(items)) {
    const set = new Set(withParts(items, richAt, depth));
    return set.size === items.length ? set : undefined;
  }
  if (isList(entries) && entries.every(isPair)) {
    const map = new Map(withParts(entries, richAt, depth));
    if (map.size !== entries.length) return undefined;
    if (tag === 'Map') return map;
    const isEscaped = tag === 'Object' && map.has('$rich') && entries.every(([key]) => typeof key === 'string');
    return isEscaped && !map.has('__proto__') ? Object.fromEntries(map) : undefined;
  }
  const Class = tag === 'Uint8Array' ? undefined : typedArrayClasses.get(tag);
  if (Class === undefined || !(bytes instanceof Uint8Array)) return undefined;
  return bytes.length % Class.BYTES_PER_ELEMENT === 0 ? new Class(new Uint8Array(bytes).buffer) : undefined;
}
