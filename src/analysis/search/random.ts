/** The seeded random numbers of a search. */
import { drawUniform, numberedKey, purposes, seedKey, type DrawKey } from '../../kernel/draws.ts';

/**
 * A stream of random numbers. A run keys each draw by its subject; a search need not, as it never replays part of a
 * stream.
 */
export class Random {
  readonly #key: DrawKey;
  #count = 0;

  /** `earlierRuns` keeps a resumed search from repeating itself. */
  constructor(seed: number, lane = 0, earlierRuns = 0) {
    this.#key = numberedKey(seedKey(seed, 0), lane, earlierRuns);
  }

  /** A number in [0, 1). */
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

  /** Draws a seed for another `Random`. */
  salt(): number {
    return this.between(1, 0x7fff_ffff);
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.between(0, items.length - 1)]!;
  }
}
