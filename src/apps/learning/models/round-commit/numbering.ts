/**
 * Interns values as small numbers, and caches results by pairs of such numbers. Both keep this model's states short.
 *
 * A committee has few different members, channels and memories, in many combinations. Each is identified once by a key,
 * and is a number from then on.
 */

/** Values and their numbers, in the order of their first appearance. */
export class Numbering<T> {
  readonly #numbers = new Map<string, number>();
  readonly #values: T[] = [];

  /** The number of the value with this key; `make` is asked for the value when the key is new. */
  number(key: string, make: () => T): number {
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    const number = this.#values.length;
    this.#numbers.set(key, number);
    this.#values.push(make());
    return number;
  }

  value(number: number): T {
    return this.#values[number]!;
  }
}

/** A function between numbers from 0, which computes each result once. */
export class NumberTable {
  readonly #compute: (number: number) => number;
  /** Each result one higher, so that 0 means unknown. */
  #results = new Int32Array(1 << 10);

  constructor(compute: (number: number) => number) {
    this.#compute = compute;
  }

  get(number: number): number {
    const known = number < this.#results.length ? this.#results[number]! : 0;
    return known === 0 ? this.#add(number) : known - 1;
  }

  #add(number: number): number {
    const result = this.#compute(number);
    if (number >= this.#results.length) {
      const larger = new Int32Array(number * 2);
      larger.set(this.#results);
      this.#results = larger;
    }
    this.#results[number] = result + 1;
    return result;
  }
}

/** Three words to a slot: the pair, its first number one higher so that 0 means free, and the result. */
const wordsInSlot = 3;

/** Results for pairs of numbers from 0, each computed once. Open addressing, linear probes, at most 60 % full. */
export class PairTable {
  #slots = new Int32Array(wordsInSlot << 10);
  #mask = (1 << 10) - 1;
  #count = 0;

  /** The result for a pair, a 32-bit integer. `compute` may ask for other pairs of the same table. */
  get(first: number, second: number, compute: (first: number, second: number) => number): number {
    const at = this.#find(first, second);
    if (this.#slots[at] !== 0) return this.#slots[at + 2]!;
    const result = compute(first, second);
    this.#put(first, second, result);
    return result;
  }

  #put(first: number, second: number, result: number): void {
    if (this.#count * wordsInSlot > this.#slots.length * 0.6) this.#grow();
    const at = this.#find(first, second);
    if (this.#slots[at] === 0) this.#count += 1;
    this.#slots[at] = first + 1;
    this.#slots[at + 1] = second;
    this.#slots[at + 2] = result;
  }

  /** Where a pair stands, or the free slot where it belongs. */
  #find(first: number, second: number): number {
    const slots = this.#slots;
    const mask = this.#mask;
    let mixed = Math.imul(first + 1, 0x9e3779b1) ^ Math.imul(second, 0x85ebca6b);
    mixed = Math.imul(mixed ^ (mixed >>> 15), 0xc2b2ae35);
    for (let slot = (mixed ^ (mixed >>> 13)) & mask; ; slot = (slot + 1) & mask) {
      const at = slot * wordsInSlot;
      if (slots[at] === 0 || (slots[at] === first + 1 && slots[at + 1] === second)) return at;
    }
  }

  #grow(): void {
    const before = this.#slots;
    this.#slots = new Int32Array(before.length * 2);
    this.#mask = this.#mask * 2 + 1;
    for (let at = 0; at < before.length; at += wordsInSlot) {
      if (before[at] === 0) continue;
      const to = this.#find(before[at]! - 1, before[at + 1]!);
      for (let word = 0; word < wordsInSlot; word += 1) this.#slots[to + word] = before[at + word]!;
    }
  }
}
