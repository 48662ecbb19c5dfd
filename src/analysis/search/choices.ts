/** The random choices of a search, and the hash of its situations. */
import { memoizeByText } from '../../authoring/protocols/remembered.ts';
import { drawUniform, numberedKey, purposes, seedKey, type DrawKey } from '../../kernel/draws.ts';
import { hashOfText } from '../../kernel/hashing/short-hash.ts';

/** Folds a number into a hash of 32 bits, with the finalizer of MurmurHash3. */
export function mix(hash: number, value: number): number {
  const once = Math.imul((Math.imul(hash, 0x9e3779b1) + value + 1) ^ (hash >>> 15), 0x85ebca6b);
  const twice = Math.imul(once ^ (once >>> 13), 0xc2b2ae35);
  return twice ^ (twice >>> 16);
}

/** The hash of a name that recurs. */
export const hashOfName: (name: string) => number = memoizeByText(4_096, (name) => hashOfText(name) | 0);

/** A sequence of draws. Unlike those of a run, they are not keyed by their subject: nothing replays a part of them. */
export class Choices {
  readonly #key: DrawKey;
  #count = 0;

  /** `earlierRuns` keeps a resumed search from repeating itself. */
  constructor(seed: number, lane = 0, earlierRuns = 0) {
    this.#key = numberedKey(seedKey(seed, 0), lane, earlierRuns);
  }

  /** In [0, 1). */
  uniform(): number {
    this.#count += 1;
    return drawUniform(numberedKey(this.#key, 0, this.#count), purposes.selection);
  }

  chance(probability: number): boolean {
    return probability > 0 && this.uniform() < probability;
  }

  /** A whole number from `min` to `max`, both included. */
  between(min: number, max: number): number {
    return Math.floor(min + this.uniform() * (max - min + 1));
  }

  /** A seed for other choices. */
  salt(): number {
    return this.between(1, 0x7fff_ffff);
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.between(0, items.length - 1)]!;
  }
}
