/**
 * *Late fields*: fields of plain objects whose value is computed lazily, when it is first read.
 *
 * They suit derived values that are slow to compute and rarely read, such as signatures and public keys. Code that
 * lists, copies, compares or encodes such an object sees them as ordinary fields.
 */
import { present } from '../assert.ts';

/** Computes a field's value from the object and the field's name. It must always return the same value. */
type Make<Given> = (object: Given, name: string) => unknown;

/**
 * A base class whose constructor returns its argument, which thereby becomes the `this` of a subclass. A subclass can
 * so add private fields to an existing object.
 */
export const Adopting = function adopt(object: object): object {
  return object;
} as unknown as new (object: object) => object;

/**
 * Stores the function that computes an object's late fields in a private field of that object. Copies of the object do
 * not get the field, and it is faster than a WeakMap.
 */
class Makers extends Adopting {
  #make: Make<never> | undefined;

  static set(object: object, make: Make<never>): void {
    (#make in object ? object : new Makers(object)).#make = make;
  }

  static of(object: object): Make<never> | undefined {
    return #make in object ? object.#make : undefined;
  }
}

/**
 * One shared getter for each field name. Objects with different getters would have different hidden classes in V8,
 * which would slow every look-up of a field.
 */
const getters = new Map<string, () => unknown>();

function getterOf(name: string): () => unknown {
  let getter = getters.get(name);
  if (getter === undefined) {
    getter = function read(this: object): unknown {
      const value = present(Makers.of(this), `the function that computes the field ${name}`)(this as never, name);
      Reflect.defineProperty(this, name, { value, enumerable: true }); // From now on it is a field like all others.
      return value;
    };
    getters.set(name, getter);
  }
  return getter;
}

/** Adds late fields to an object. No other code may hold the object yet, and it must not already have late fields. */
export function addLate<Given extends object, Name extends string, Made>(
  object: Given,
  names: readonly Name[],
  make: (object: Given, name: Name) => Made,
): Given & { readonly [Field in Name]: Made } {
  Makers.set(object, make as unknown as Make<never>);
  for (const name of names) {
    Object.defineProperty(object, name, { enumerable: true, configurable: true, get: getterOf(name) });
  }
  return object as Given & { readonly [Field in Name]: Made };
}

/** Marks the tables of `makeLateTexts` with a private field, as `Makers` does. */
class TextTables extends Adopting {
  #holdsTexts = true;

  static has(object: object): boolean {
    return #holdsTexts in object && object.#holdsTexts;
  }
}

/** Makes a table with a late text for each of many names. */
export function makeLateTexts(
  names: readonly string[],
  make: (name: string) => string,
): Readonly<Record<string, string>> {
  // V8 stores an object without a prototype as a hash table. With a prototype, each read would rebuild the hidden
  // classes of all later names, which takes seconds for 1,000 names.
  const table = addLate(Object.create(null) as object, names, (_table, name) => make(name));
  Object.setPrototypeOf(table, Object.prototype);
  return new TextTables(table) as object as typeof table;
}

/**
 * Whether an object comes from `makeLateTexts`. A search for anything but texts can skip it without computing its
 * fields.
 */
export const isLateTexts = (object: object): boolean => TextTables.has(object);

/** The function that computes an object's late fields, for reuse on another object; undefined without late fields. */
export function makerOf<Given extends object>(object: Given): Make<Given> | undefined {
  return Makers.of(object) as Make<Given> | undefined;
}
