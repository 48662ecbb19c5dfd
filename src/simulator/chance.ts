/**
 * Derives the keys of the simulator's random draws from the run's seed.
 *
 * The simulator has no stream of random numbers. Each draw is a hash of a key that names its subject, such as one save
 * of one node, so removing an event changes no unrelated draw. A reseed changes the root of all later keys, except for
 * the *fixed* ones, which describe what stays the same for a whole run.
 */
import type { Value } from '../kernel/codec.ts';
import {
  childKey,
  drawDice,
  numberedKey,
  seedKey,
  withBuggify,
  type BuggifyRun,
  type Dice,
  type DrawKey,
} from '../kernel/draws.ts';
import type { NodeId } from '../kernel/ids.ts';
import { buggifyRunFrom } from '../kernel/node/buggify.ts';

export class Chance {
  #seed: number;
  #salt: number;
  readonly #firstSalt: number;
  #root: DrawKey;
  readonly #fixedRoot: DrawKey;
  #buggify: BuggifyRun | undefined;

  /** `buggify` is the share of buggify points that are enabled; none by default. */
  constructor(seed: number, salt: number, buggify?: number) {
    this.#seed = seed;
    this.#salt = salt;
    this.#firstSalt = salt;
    this.#root = seedKey(seed, salt);
    this.#fixedRoot = this.#root;
    this.#buggify = buggify === undefined ? undefined : buggifyRunFrom(this.#root, buggify);
  }

  /** The dice of an input. */
  dice(key: DrawKey): Dice {
    const dice = drawDice(key);
    return this.#buggify === undefined ? dice : withBuggify(dice, this.#buggify);
  }

  /** The root of the draws that stay the same for the whole run. */
  get fixedRoot(): DrawKey {
    return this.#fixedRoot;
  }

  /** The key of something that stays the same for the whole run, also after a reseed: a device, a region. */
  fixedKey(name: string): DrawKey {
    return childKey(this.#fixedRoot, name);
  }

  get root(): DrawKey {
    return this.#root;
  }

  /** Everything created from now on draws from the new salt. */
  reseed(salt: number): void {
    this.#salt = salt;
    this.#root = seedKey(this.#seed, salt);
  }

  /**
   * Continues with another seed, which also selects the enabled buggify points. Draws that are fixed for the whole run
   * stay.
   */
  branch(seed: number): void {
    this.#seed = seed;
    this.reseed(this.#salt);
    this.#buggify &&= buggifyRunFrom(seedKey(seed, this.#firstSalt), this.#buggify.share);
  }

  /** The key of something that has a unique name, under the present root. */
  named(name: string): DrawKey {
    return childKey(this.#root, name);
  }

  /** The key of one occurrence of something that a node does: its save, its task, its link. */
  ofNode(node: NodeId, incarnation: number, what: string, occurrence: number): DrawKey {
    return numberedKey(this.named(`${node} ${what}`), incarnation, occurrence);
  }

  save(): Value {
    return { seed: this.#seed, salt: this.#salt, buggify: this.#buggify === undefined ? null : { ...this.#buggify } };
  }

  load(saved: Value): void {
    const { seed, salt, buggify } = saved as unknown as { seed: number; salt: number; buggify: BuggifyRun | null };
    this.#seed = seed;
    this.#buggify = buggify ?? undefined;
    this.reseed(salt);
  }
}
