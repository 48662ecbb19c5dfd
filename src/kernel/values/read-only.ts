/** Rich values (rich-values.ts) that throw when a user's code changes them in place. */
import { freezeDeep, freezeTopOfRich, holdsRich } from './plain-values.ts';
import { fromPlain, isPlainMap, isRecord, isSet, isTypedArray, statePartOf, type TypedArray } from './rich-values.ts';

/** `isChangeOfFrozen` of user-calls.ts knows these words, so callers add their advice. */
export const readOnlyError = (what: string): TypeError => new TypeError(`this ${what} is read-only`);

/** `Object.freeze` does not stop the methods of a Map or Set, so a frozen one gets a prototype that does. */
function createReadOnlyPrototype({ name, prototype }: MapConstructor | SetConstructor): object {
  const value = (): never => {
    throw readOnlyError(name);
  };
  const methods = ['set', 'add', 'delete', 'clear', 'getOrInsert', 'getOrInsertComputed'];
  const descriptors = methods.filter((method) => method in prototype).map((method) => [method, { value }]);
  return Object.create(prototype, Object.fromEntries(descriptors));
}

const frozenMapPrototype = createReadOnlyPrototype(Map);
const frozenSetPrototype = createReadOnlyPrototype(Set);

/** Whether a frozen value differs from its plain form. */
export function isRich(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return typeof value === 'bigint';
  if (ArrayBuffer.isView(value)) return !(value instanceof Uint8Array);
  return holdsRich(value) || statePartOf(value) !== undefined;
}

/** Freezes a rich value in depth. Typed arrays cannot be frozen: `onTypedArray` gets them. */
export function freezeRich<Given>(value: Given, onTypedArray?: (array: TypedArray) => void): Given {
  if (typeof value !== 'object' || value === null || statePartOf(value) !== undefined) return value;
  if (isTypedArray(value)) {
    onTypedArray?.(value);
  } else if (Object.isFrozen(value)) {
    return value;
  } else if (isPlainMap(value) || isSet(value)) {
    freezeTopOfRich(Object.setPrototypeOf(value, isPlainMap(value) ? frozenMapPrototype : frozenSetPrototype));
    for (const part of value.values()) freezeRich(part, onTypedArray);
  } else if (Array.isArray(value) || isRecord(value)) {
    const parts = Object.values(value);
    for (const part of parts) freezeRich(part, onTypedArray);
    if (parts.some(isRich) || '$rich' in value) freezeTopOfRich(value);
    else freezeDeep(value, 'state');
  }
  return value;
}

/** What a handler gets for a plain value, such as a message: its rich form, frozen. `field` names it in errors. */
export function readOnlyFromPlain(plain: object, field: string): object;
export function readOnlyFromPlain(plain: unknown, field: string): unknown;
export function readOnlyFromPlain(plain: unknown, field: string): unknown {
  const rich = fromPlain(freezeDeep(plain, field));
  return rich === plain ? rich : freezeRich(rich);
}
