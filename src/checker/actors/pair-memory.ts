/**
 * A cache whose keys are pairs of 32-bit words, such as the numbers of a node's state and of a frame.
 *
 * The checker looks up pairs at every step. A Map would need one key for both words, which V8 would store as an object:
 * about 80 bytes for each pair, against 17 to 34 here. The table uses open addressing with linear probing, is at most
 * 70 % full, and never removes an entry.
 */

const wordsInSlot = 3;

export class PairMemory<Kept> {
  /** First word, second word, and 1 + the place of what is kept; 0 there says that a slot is free. */
  #slots = new Int32Array(8 * wordsInSlot);
  readonly #kept: Kept[] = [];

  /** The cached value of a pair, computed on first use. */
  of(first: number, second: number, work: () => Kept): Kept {
    const place = this.placeOf(first, second);
    return this.#kept[place < 0 ? this.keep(first, second, work()) : place]!;
  }

  /** The place of what was kept for a pair, counted from 0 in the order of keeping; −1 when nothing was. */
  placeOf(first: number, second: number): number {
    return this.#slots[this.#slotOf(first, second) + 2]! - 1;
  }

  at(place: number): Kept {
    return this.#kept[place]!;
  }

  /** Keeps something for a pair that has nothing yet, and gives its place. */
  keep(first: number, second: number, kept: Kept): number {
    if ((this.#kept.length + 1) * wordsInSlot > this.#slots.length * 0.7) this.#grow();
    this.#kept.push(kept);
    this.#fill(first, second, this.#kept.length);
    return this.#kept.length - 1;
  }

  #fill(first: number, second: number, entry: number): void {
    const slot = this.#slotOf(first, second);
    this.#slots[slot] = first;
    this.#slots[slot + 1] = second;
    this.#slots[slot + 2] = entry;
  }

  /** Where a pair is stored, or the free slot where it belongs. */
  #slotOf(first: number, second: number): number {
    const slots = this.#slots;
    const mask = slots.length / wordsInSlot - 1;
    let slot = hashPair(first, second) & mask;
    for (;;) {
      const at = slot * wordsInSlot;
      if (slots[at + 2] === 0 || (slots[at] === first && slots[at + 1] === second)) return at;
      slot = (slot + 1) & mask;
    }
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(old.length * 2);
    for (let at = 0; at < old.length; at += wordsInSlot) {
      if (old[at + 2] !== 0) this.#fill(old[at]!, old[at + 1]!, old[at + 2]!);
    }
  }
}

/** Part numbers are small and in a row; their products with odd numbers differ in the low bits, too. */
function hashPair(first: number, second: number): number {
  const product = Math.imul(first, 0x9e3779b1) ^ Math.imul(second, 0x85ebca6b);
  return product ^ (product >>> 15);
}
