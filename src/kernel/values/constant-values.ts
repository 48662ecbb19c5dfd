/**
 * Recognises *constant* values: those that are frozen in depth, have a canonical encoding, and hold neither bytes nor
 * rich values (rich-values.ts). They need no copy and no conversion, and their size never changes.
 *
 * Large constants and their parts are remembered, so a log that is saved again costs one look-up for each old entry.
 */
import { limits } from '../limits.ts';

export interface Constant {
  /** The levels of arrays and objects in it. */
  readonly height: number;
  /** Its `encodedSize`, once that has been measured. */
  sizeBytes: number | undefined;
}

const constants = new WeakMap<object, Constant>();

/** An array or object with fewer parts is examined again faster than it is remembered. */
const rememberedPartsMin = 12;
/** A constant can still be encoded inside a command. */
const heightMax = limits.valueDepthMax / 2;

/** What `isConstant` has remembered of a value. */
export const knownConstant = (value: object): Constant | undefined => constants.get(value);

export const isConstant = (value: unknown): boolean => heightOf(value, 0, false) <= heightMax;

/** Infinity for a value that is not constant. */
function heightOf(value: unknown, depth: number, isInLarge: boolean): number {
  if (typeof value === 'number' || typeof value === 'boolean' || value === null) return 0;
  if (typeof value === 'string') return value.isWellFormed() ? 0 : Infinity;
  if (typeof value !== 'object' || depth === heightMax) return Infinity;
  const known = constants.get(value);
  if (known !== undefined) return known.height;
  if (!Object.isFrozen(value)) return Infinity;
  if (Array.isArray(value)) return heightOfList(value, depth, isInLarge);
  return hasNoClass(value) ? heightOfRecord(value, depth, isInLarge) : Infinity;
}

const hasNoClass = (value: object): value is Readonly<Record<string, unknown>> =>
  Object.getPrototypeOf(value) === Object.prototype;

function heightOfList(list: readonly unknown[], depth: number, isInLarge: boolean): number {
  const isLarge = list.length >= rememberedPartsMin;
  let height = 1;
  for (let index = 0; index < list.length; index += 1) {
    height = Math.max(height, 1 + heightOf(list[index], depth + 1, isLarge));
    if (height > heightMax) return Infinity;
  }
  if (isLarge || isInLarge) constants.set(list, { height, sizeBytes: undefined });
  return height;
}

function heightOfRecord(record: Readonly<Record<string, unknown>>, depth: number, isInLarge: boolean): number {
  let height = 1;
  let fields = 0;
  for (const key in record) {
    if (key === '$rich' || key === '__proto__' || !key.isWellFormed()) return Infinity;
    fields += 1;
    height = Math.max(height, 1 + heightOf(record[key], depth + 1, fields >= rememberedPartsMin));
    if (height > heightMax) return Infinity;
  }
  if (fields >= rememberedPartsMin || isInLarge) constants.set(record, { height, sizeBytes: undefined });
  return height;
}
