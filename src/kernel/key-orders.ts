/**
 * The order in which the keys of a map stand in canonical bytes, worked out once for maps of one kind.
 *
 * Such maps have the same keys, written down in the same order, and come by the thousand. Their row of keys is found
 * key by key, as a word is found letter by letter in a trie, which is cheaper than to compare its keys anew.
 */
import { assert } from './assert.ts';
import { compareBytes } from './bytes.ts';

/** The keys of a map as they are to be written. */
export interface OrderedKeys<Encoded = Uint8Array> {
  readonly keys: readonly string[];
  /** Each key as CBOR text; left out where the row is not remembered. */
  readonly encoded?: readonly Encoded[];
  /** Where each key stands among those of the map as it was written down; left out with `encoded`. */
  readonly places?: readonly number[];
}

/** Maps with more keys are mostly tables, whose keys seldom come again. */
const keysMax = 12;

/** Longer keys are no names of fields. A peer may send 65 kB of them in each frame, and none is to stay here. */
const keyLengthMax = 64;

/** Steps that are remembered in all; past it the memory starts anew. */
const stepsMax = 16_384;

/** Steps behind one step that are searched in a list; keys are the engine's own objects, which it compares at once. */
const listedMax = 12;

class Step<Encoded> {
  readonly #key: string;
  /** The head of the list; once there is a Map, the step that was asked for last. */
  #first: Step<Encoded> | undefined;
  #sibling: Step<Encoded> | undefined;
  #listed = 0;
  #byKey: Map<string, Step<Encoded>> | undefined;
  /** The order of the keys that end here, once it was asked for. */
  order: OrderedKeys<Encoded> | undefined;

  constructor(key: string) {
    this.#key = key;
  }

  after(key: string): Step<Encoded> | undefined {
    if (this.#byKey !== undefined && this.#first!.#key !== key) {
      const found = this.#byKey.get(key);
      if (found !== undefined) this.#first = found;
      return found;
    }
    let step = this.#first;
    while (step !== undefined && step.#key !== key) step = step.#sibling;
    return step;
  }

  add(key: string): Step<Encoded> {
    const added = new Step<Encoded>(key);
    added.#sibling = this.#first;
    this.#first = added;
    this.#byKey?.set(key, added);
    this.#listed += 1;
    if (this.#listed === listedMax) {
      this.#byKey = new Map();
      for (let step: Step<Encoded> | undefined = added; step !== undefined; step = step.#sibling) this.#byKey.set(step.#key, step);
    }
    return added;
  }
}

export class KeyOrders<Encoded = Uint8Array> {
  readonly #encode: (key: string) => Encoded;
  #first = new Step<Encoded>('');
  #steps = 0;

  constructor(encode: (key: string) => Encoded) {
    this.#encode = encode;
  }

  /**
   * The keys of a plain object in order. Throws `InvariantViolation` where one of them has no canonical encoding.
   * The values of a remembered row are left in `values`, for `places` to find: the engine reads them fastest within this loop.
   */
  of(value: object, values: unknown[] = []): OrderedKeys<Encoded> {
    let step = this.#first;
    let count = 0;
    // Unlike Object.keys, this makes no list.
    for (const key in value) {
      if (count === keysMax || key.length > keyLengthMax || !Object.prototype.hasOwnProperty.call(value, key)) {
        return { keys: inOrder(Object.keys(value)) };
      }
      values[count] = (value as Record<string, unknown>)[key];
      count += 1;
      step = step.after(key) ?? this.#add(step, key);
    }
    return (step.order ??= this.#ordered(value));
  }

  #ordered(value: object): OrderedKeys<Encoded> {
    const written = Object.keys(value);
    const keys = inOrder(written);
    return { keys, encoded: keys.map(this.#encode), places: keys.map((key) => written.indexOf(key)) };
  }

  #add(before: Step<Encoded>, key: string): Step<Encoded> {
    if (this.#steps === stepsMax) {
      this.#first = new Step('');
      this.#steps = 0;
    }
    this.#steps += 1;
    return before.add(key);
  }
}

function inOrder(keys: readonly string[]): readonly string[] {
  // A reader that assigns it would set the prototype of the object that it builds.
  assert(!keys.includes('__proto__'), 'a map may not have the key __proto__');
  return areInOrder(keys) ? keys : [...keys].sort(compareKeys);
}

/** Whether keys stand in order already, as they do in most tables. */
function areInOrder(keys: readonly string[]): boolean {
  for (let index = 1; index < keys.length; index += 1) {
    if (compareKeys(keys[index - 1]!, keys[index]!) >= 0) return false;
  }
  return true;
}

const utf8 = new TextEncoder();

/** Bytewise order of encoded text keys: shorter first, then by UTF-8 bytes (RFC 8949 §4.2.1). */
export function compareKeys(a: string, b: string): number {
  if (isAscii(a) && isAscii(b)) return a.length !== b.length ? a.length - b.length : a < b ? -1 : a > b ? 1 : 0;
  const left = utf8.encode(a);
  const right = utf8.encode(b);
  return left.length - right.length || compareBytes(left, right);
}

function isAscii(text: string): boolean {
  for (let index = 0; index < text.length; index += 1) if (text.charCodeAt(index) > 127) return false;
  return true;
}
