/**
 * Sixty-four bits for a state: two states with the same fingerprint count as one.
 *
 * The hash is the mixing of MurmurHash3_x86_128 (Austin Appleby, public domain, 2011) with two of its
 * four lanes. Lanes are mixed into each other at every word, so that they do not collide together.
 * Among n different states some two share a fingerprint with a probability of about n² / 2^65: one in
 * ninety thousand for twenty million states. A checker that finds nothing is right except for such collisions.
 */
import { avalanche } from '../kernel/hashing/short-hash.ts';
import type { Model } from './model.ts';
import { changedState, writeState } from './state-words.ts';
import { CanonicalWords } from './symmetry.ts';
import type { VisitedStates } from './visited-states.ts';
import { WordWriter } from './words.ts';

/** A hash of a list of words; the result of the latest call is in `low` and `high`. */
export class WordHash {
  low = 0;
  high = 0;

  of(writer: WordWriter): void {
    const { words, length } = writer;
    let low = 0x6f727265;
    let high = 0x72792020;
    for (let index = 0; index < length; index += 1) {
      const word = words[index]!;
      let mixed = Math.imul(word, 0x239b961b);
      mixed = Math.imul((mixed << 15) | (mixed >>> 17), 0xab0e9789);
      low ^= mixed;
      low = (((low << 19) | (low >>> 13)) + high) | 0;
      low = (Math.imul(low, 5) + 0x561ccd1b) | 0;
      mixed = Math.imul(word, 0x38b34ae5);
      mixed = Math.imul((mixed << 17) | (mixed >>> 15), 0xa1e38b93);
      high ^= mixed;
      high = (((high << 17) | (high >>> 15)) + low) | 0;
      high = (Math.imul(high, 5) + 0x0bcaa747) | 0;
    }
    low = ((low ^ length) + high) | 0;
    high = ((high ^ length) + low) | 0;
    low = avalanche(low);
    high = avalanche(high);
    this.low = (low + high) | 0;
    this.high = (high + this.low) | 0;
  }
}

/** Fingerprints of the states of one model; with symmetry, states that differ by names alone share theirs. */
export class Fingerprints<State> {
  readonly #model: Model<State, unknown>;
  readonly #canonical: CanonicalWords<State> | null;
  readonly #written = new WordWriter();
  readonly #hash = new WordHash();
  /** The words behind the latest fingerprint; valid until the next one. */
  words: WordWriter = this.#written;

  constructor(model: Model<State, unknown>, { withSymmetry = false } = {}) {
    this.#model = model;
    this.#canonical = withSymmetry ? new CanonicalWords(model) : null;
  }

  /** Low half of the latest fingerprint. */
  get low(): number {
    return this.#hash.low;
  }

  /** High half of the latest fingerprint. */
  get high(): number {
    return this.#hash.high;
  }

  /** Computes the fingerprint of `state` into `low` and `high`. `tag` distinguishes uses of the same state. */
  take(state: State, tag?: number): void {
    if (this.#canonical === null) {
      this.#written.clear();
      writeState(this.#model, state, this.#written);
      this.words = this.#written;
    } else {
      this.words = this.#canonical.of(state);
    }
    if (tag !== undefined) this.words.word(tag);
    this.#hash.of(this.words);
  }

  /** Throws unless a visited state still has the fingerprint with which it was stored. */
  confirm(state: State, visited: VisitedStates, number: number, tag?: number): void {
    if (this.#model.immutable === true) return;
    this.take(state, tag);
    if (visited.matches(number, this.low, this.high)) return;
    const restoring = this.#model.restore === undefined ? '' : '`restore` does not undo `fingerprint`, or ';
    throw changedState(`${restoring}\`next\`, \`actions\`, \`holds\` or \`fingerprint\` of the model`);
  }
}
