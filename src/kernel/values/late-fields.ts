/**
 * Fields of plain objects whose value is computed when it is first read.
 *
 * They serve for values that follow from others, are slow to compute and are rarely read:
 * signatures and public keys. Code that lists, copies, compares or encodes such an object finds
 * them like all other fields.
 */
import { present } from '../assert.ts';

/** Gives the value of a field from its object and its name, the same whenever it is asked. */
type Make<Given> = (given: Given, name: string) => unknown;

/** A constructor that returns an object makes that object the `this` of its subclass. */
export const Adopting = function adopt(given: object): object {
  return given;
} as unknown as new (given: object) => object;

/**
 * Keeps the function that computes late fields in a private field of their object: no copy has it, and a WeakMap is
 * slower.
 */
class Makers extends Adopting {
  #make: Make<never> | undefined;

  static set(given: object, make: Make<never>): void {
    (#make in given ? given : new Makers(given)).#make = make;
  }

  static of(given: object): Make<never> | undefined {
    return #make in given ? given.#make : undefined;
  }
}

/**
 * One function per name: objects that differ in their functions would differ in shape, and every look-up of a field
 * would be slow.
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

/** Adds fields to an object that no other code holds yet and that has no late fields. */
export function addLate<Given extends object, Name extends string, Made>(
  given: Given,
  names: readonly Name[],
  make: (given: Given, name: Name) => Made,
): Given & { readonly [Field in Name]: Made } {
  Makers.set(given, make as unknown as Make<never>);
  for (const name of names) {
    Object.defineProperty(given, name, { enumerable: true, configurable: true, get: getterOf(name) });
  }
  return given as Given & { readonly [Field in Name]: Made };
}

/** Marks the tables of `makeLateTexts`, in the way of `Makers`. */
class TextTables extends Adopting {
  #holdsTexts = true;

  static has(given: object): boolean {
    return #holdsTexts in given && given.#holdsTexts;
  }
}

/** Makes a table with a late text for each of many names. */
export function makeLateTexts(
  names: readonly string[],
  make: (name: string) => string,
): Readonly<Record<string, string>> {
  // Without a prototype V8 begins with a hash table. It would otherwise rebuild the hidden classes of all later names
  // whenever one is read, which takes seconds for 1,000 names.
  const table = addLate(Object.create(null) as object, names, (_table, name) => make(name));
  Object.setPrototypeOf(table, Object.prototype);
  return new TextTables(table) as object as typeof table;
}

/** Whether an object comes from `makeLateTexts`, so that a search for anything but texts need not compute it. */
export const isLateTexts = (given: object): boolean => TextTables.has(given);

/**
 * The function that computes the late fields of an object, to reuse it for another one; undefined where it has none.
 */
export function makerOf<Given extends object>(given: Given): Make<Given> | undefined {
  return Makers.of(given) as Make<Given> | undefined;
}
