/**
 * The order in which the keys of a map appear in canonical bytes, computed once for maps of one kind.
 *
 * Such maps have the same keys, written down in the same order, and come by the thousand. Their row of keys is found
 * key by key, as a word is found letter by letter in a trie, which is cheaper than to compare its keys again.
 */
import { assert } from '../assert.ts';
import { compareBytes } from './bytes.ts';

/** The keys of a map as they are to be written. */
export interface OrderedKeys<Encoded = Uint8Array> {
  readonly keys: readonly string[];
  /** Each key as CBOR text; left out where the row is not remembered. */
  readonly encoded?: readonly Encoded[];
}

/** Maps with more keys are mostly tables, whose keys seldom come again. */
const keysMax = 12;
const longKeysMax = 48;

/** Longer keys are not field names and are never cached: a peer may send 65 kB of them in each frame. */
const keyLengthMax = 64;

/** Maximum number of cached trie steps; past it the cache is cleared. */
const stepsMax = 16_384;

class Step<Encoded> {
  readonly #next = new Map<string, Step<Encoded>>();
  /** The key that was asked for last, and what it leads to: mostly it is asked for again. */
  #lastKey: string | undefined;
  #last: Step<Encoded> | undefined;
  /** The order of the keys that end here, once it was asked for. */
  order: OrderedKeys<Encoded> | undefined;

  after(key: string): Step<Encoded> | undefined {
    if (key === this.#lastKey) return this.#last;
    const next = this.#next.get(key);
    if (next !== undefined) {
      this.#lastKey = key;
      this.#last = next;
    }
    return next;
  }

  add(key: string, step: Step<Encoded>): void {
    this.#next.set(key, step);
  }
}

export class KeyOrders<Encoded = Uint8Array> {
  readonly #encode: (key: string) => Encoded;
  #first = new Step<Encoded>();
  #steps = 0;
  /** By its number of keys, the latest row that is too long for the trie. */
  readonly #long: ({ readonly written: readonly string[]; readonly order: OrderedKeys<Encoded> } | undefined)[] = [];

  constructor(encode: (key: string) => Encoded) {
    this.#encode = encode;
  }

  /** The keys of a plain object in order. Throws `InvariantViolation` where one of them has no canonical encoding. */
  of(value: object): OrderedKeys<Encoded> {
    let step = this.#first;
    let count = 0;
    // Unlike Object.keys, this makes no list.
    for (const key in value) {
      if (count === keysMax || key.length > keyLengthMax) return this.#orderManyKeys(Object.keys(value));
      count += 1;
      step = step.after(key) ?? this.#add(step, key);
    }
    return (step.order ??= this.#ordered(value));
  }

  /**
   * Orders keys that are too many or too long for the trie. The last list of each length is cached, as records recur.
   */
  #orderManyKeys(written: readonly string[]): OrderedKeys<Encoded> {
    const last = this.#long[written.length];
    if (last?.written.every((key, index) => key === written[index]) === true) return last.order;
    const order = { keys: inOrder(written) };
    if (written.length <= longKeysMax && written.every((key) => key.length <= keyLengthMax)) {
      this.#long[written.length] = { written, order };
    }
    return order;
  }

  #ordered(value: object): OrderedKeys<Encoded> {
    const keys = inOrder(Object.keys(value));
    return { keys, encoded: keys.map(this.#encode) };
  }

  #add(before: Step<Encoded>, key: string): Step<Encoded> {
    if (this.#steps === stepsMax) {
      this.#first = new Step<Encoded>();
      this.#steps = 0;
    }
    this.#steps += 1;
    const step = new Step<Encoded>();
    before.add(key, step);
    return step;
  }
}

function inOrder(keys: readonly string[]): readonly string[] {
  // A reader that assigns it would set the prototype of the object that it builds.
  assert(!keys.includes('__proto__'), 'a map may not have the key __proto__');
  return areInOrder(keys) ? keys : [...keys].sort(compareKeys);
}

/** Whether keys are in order already, as in most tables. */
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
