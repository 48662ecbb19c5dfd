/**
 * Draws that are keyed by what they decide. A run with fewer accounts, jobs or blocks keeps the other draws, so
 * shrinking works.
 */
import { childKey, drawUniform, type DrawKey } from '../../../src/kernel/draws.ts';

export class Luck {
  readonly #key: DrawKey;

  constructor(key: DrawKey) {
    this.#key = key;
  }

  of(name: string): Luck {
    return new Luck(childKey(this.#key, name));
  }

  below(name: string, bound: number): number {
    return Math.floor(drawUniform(childKey(this.#key, name), 0) * bound);
  }

  happens(name: string, percent: number): boolean {
    return this.below(name, 100) < percent;
  }

  pick<Item>(name: string, items: readonly Item[]): Item {
    return items[this.below(name, items.length)]!;
  }
}
