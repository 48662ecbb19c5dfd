/** Copies of an immutable record with some fields changed, as roles make them at every step. */
import { compileFunction, isPlainIdentifier, usesBeforeGeneration } from '../compiling/generated-code.ts';

type Merge = (before: object, changes: object) => object;

const keysMax = 64;

/** `{ ...before, ...changes }`. A second spread would define each field again, where this only stores into it. */
export function merged<Whole extends object>(before: Whole, changes: Partial<Whole>): Whole {
  const after = { ...before };
  for (const key in changes) {
    if (key === '__proto__') return { ...before, ...changes };
    after[key] = changes[key]!;
  }
  return after;
}

/**
 * A faster `merged` for one caller, which mostly changes the same keys of one shape. After some uses it compiles a
 * function for those keys (generated-code.ts), which saves 5 % of a hunt's time.
 */
export class Merger {
  #merge: Merge = merged;
  #uses = 0;
  readonly #keys = new Set<string>();

  merge<Whole extends object>(before: Whole, changes: Partial<Whole>): Whole {
    if (this.#uses < usesBeforeGeneration) this.#learn(changes);
    return this.#merge(before, changes) as Whole;
  }

  #learn(changes: object): void {
    for (const key in changes) if (this.#keys.size < keysMax && isPlainIdentifier(key)) this.#keys.add(key);
    this.#uses += 1;
    if (this.#uses < usesBeforeGeneration) return;
    this.#merge =
      compileFunction<Merge>(
        {},
        `return function merge(before, changes) {
      const after = { ...before };
      for (const key in changes) {
        const value = changes[key];
        ${[...this.#keys].map((key) => `if (key === '${key}') after.${key} = value; else`).join('\n')}
        if (key === '__proto__') return { ...before, ...changes }; else after[key] = value;
      }
      return after;
    }`,
      ) ?? merged;
  }
}
