/**
 * A growing list of 32-bit words, into which a state is serialised so that it can be compared and hashed.
 *
 * A model writes the words of a state into a `WordWriter`; equal words mean equal states, so every
 * field has to be there, and lists of varying length say their length first. Words are compared and
 * hashed as signed 32-bit integers. This file knows nothing of states, and hashes nothing.
 */
import { assert } from '../kernel/assert.ts';

/** Takes the words of one state after another. */
export class WordWriter {
  /** The buffer; the current state is `words[0 .. length − 1]`. */
  words: Int32Array;
  length = 0;

  constructor(initialCapacity = 64) {
    this.words = new Int32Array(initialCapacity);
  }

  /** Clears the words and keeps the buffer. */
  clear(): void {
    this.length = 0;
  }

  /**
   * Appends an integer in [−2^31, 2^32). Other values fail an assertion, because truncation would merge distinct
   * states.
   */
  word(value: number): void {
    if (this.length === this.words.length) this.#grow();
    this.words[this.length] = value;
    if (this.words[this.length] !== value) assertIsWord(value);
    this.length += 1;
  }

  /** Appends bytes: their number first, then four to a word. */
  bytes(bytes: Uint8Array): void {
    this.word(bytes.length);
    for (let index = 0; index < bytes.length; index += 4) {
      this.word(
        bytes[index]! |
          ((bytes[index + 1] ?? 0) << 8) |
          ((bytes[index + 2] ?? 0) << 16) |
          ((bytes[index + 3] ?? 0) << 24),
      );
    }
  }

  #grow(): void {
    const larger = new Int32Array(this.words.length * 2);
    larger.set(this.words);
    this.words = larger;
  }
}

/** Words from 2^31 on come back negative; any other number that comes back changed has lost bits. */
function assertIsWord(value: number): void {
  assert(
    value >>> 0 === value,
    () => `${value} is not a 32-bit word: a fingerprint writes whole numbers, large ones as two words`,
  );
}

/** Gives back the words of one state in the order in which they were written. */
export class WordReader {
  #words: Int32Array = new Int32Array(0);
  #next = 0;
  #end = 0;

  /** Begins to read `words[from .. end − 1]`. */
  open(words: Int32Array, from: number, end: number): void {
    this.#words = words;
    this.#next = from;
    this.#end = end;
  }

  /** The next word, as a signed 32-bit integer. */
  word(): number {
    assert(this.#next < this.#end, 'a model reads more words of a state than it wrote');
    this.#next += 1;
    return this.#words[this.#next - 1]!;
  }
}

/** Order of two lists of words: first differing word, then length. */
export function compareWords(a: WordWriter, b: WordWriter): number {
  const shared = Math.min(a.length, b.length);
  for (let index = 0; index < shared; index += 1) {
    const left = a.words[index]!;
    const right = b.words[index]!;
    if (left !== right) return left < right ? -1 : 1;
  }
  return a.length - b.length;
}
