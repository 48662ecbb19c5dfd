/**
 * The frontier of a breadth-first exploration: a FIFO queue of states to expand.
 *
 * If the model can restore a state from its words, the queue holds words in blocks of typed arrays. Otherwise it holds
 * objects, up to a bound; further states are rebuilt from their paths, which costs time but no memory.
 */
import { assert, present } from '../kernel/assert.ts';
import type { Model } from './model.ts';
import { writeState } from './state-words.ts';
import { WordReader, WordWriter } from './words.ts';

/** Waiting states; numbers are handed in and taken out in the same order. */
export interface Frontier<State> {
  /** Adds the state with the next number. */
  add(state: State): void;
  /** Takes the next state to expand; `number` is its number. */
  take(number: number): State;
  /** States that were forgotten and rebuilt. */
  readonly remade: number;
}

/** The frontier that suits the model. `remake` rebuilds a state from its number. */
export function frontierOf<State>(
  model: Model<State, unknown>,
  heldMax: number,
  remake: (number: number) => State,
): Frontier<State> {
  return model.restore === undefined ? new HeldStates(heldMax, remake) : new PackedStates(model);
}

/** Objects per block. */
const statesInBlock = 4_096;
/** Bounds on words per block. A new block is an eighth of the frontier, so small models waste little memory. */
const wordsInBlock = { least: 1 << 12, most: 1 << 16 };

class HeldStates<State> implements Frontier<State> {
  readonly #heldMax: number;
  readonly #remake: (number: number) => State;
  readonly #blocks: (State | undefined)[][] = [];
  #taken = 0;
  #held = 0;
  remade = 0;

  constructor(heldMax: number, remake: (number: number) => State) {
    this.#heldMax = heldMax;
    this.#remake = remake;
  }

  add(state: State): void {
    const holds = this.#held < this.#heldMax;
    if (holds) this.#held += 1;
    let block = this.#blocks.at(-1);
    if (block === undefined || block.length === statesInBlock) {
      block = [];
      this.#blocks.push(block);
    }
    block.push(holds ? state : undefined);
  }

  take(number: number): State {
    const block = present(this.#blocks[0], 'the state whose turn it is');
    const state = block[this.#taken];
    block[this.#taken] = undefined;
    this.#taken += 1;
    if (this.#taken === statesInBlock) {
      this.#blocks.shift();
      this.#taken = 0;
    }
    if (state !== undefined) {
      this.#held -= 1;
      return state;
    }
    this.remade += 1;
    return this.#remake(number);
  }
}

class PackedStates<State> implements Frontier<State> {
  readonly remade = 0;
  readonly #model: Model<State, unknown>;
  readonly #written = new WordWriter();
  readonly #reader = new WordReader();
  /** Each entry is the number of its words, and the words; an entry lies in one block. */
  readonly #blocks: { readonly words: Int32Array; length: number }[] = [];
  /** Words of all blocks. */
  #capacity = 0;
  #taken = 0;

  constructor(model: Model<State, unknown>) {
    this.#model = model;
  }

  add(state: State): void {
    this.#written.clear();
    writeState(this.#model, state, this.#written);
    const { words, length } = this.#written;
    let block = this.#blocks.at(-1);
    if (block === undefined || block.length + length + 1 > block.words.length) {
      const fitting = Math.min(Math.max(this.#capacity >>> 3, wordsInBlock.least), wordsInBlock.most);
      block = { words: new Int32Array(Math.max(fitting, length + 1)), length: 0 };
      this.#blocks.push(block);
      this.#capacity += block.words.length;
    }
    block.words[block.length] = length;
    for (let index = 0; index < length; index += 1) block.words[block.length + 1 + index] = words[index]!;
    block.length += length + 1;
  }

  take(): State {
    let block = present(this.#blocks[0], 'the state whose turn it is');
    if (this.#taken === block.length) {
      this.#blocks.shift();
      this.#capacity -= block.words.length;
      this.#taken = 0;
      block = present(this.#blocks[0], 'the state whose turn it is');
    }
    const from = this.#taken + 1;
    const end = from + block.words[this.#taken]!;
    assert(end <= block.length, 'a waiting state lies in one block');
    this.#reader.open(block.words, from, end);
    this.#taken = end;
    return this.#model.restore!(this.#reader);
  }
}
