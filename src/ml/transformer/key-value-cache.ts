/**
 * The keys and values of one sequence in one block, in pages that sequences hand on to each other (Kwon et al. 2023,
 * PagedAttention).
 */
import { assert } from '../../kernel/assert.ts';

/** As in `remember` and `attend` of tools/assembly/transformer.ts. */
export const pageTokens = 32;

export interface PagePool {
  take(): number;
  giveBack(pages: readonly number[]): void;
}

export class KeyValueCache {
  readonly pool: PagePool;
  /** Addresses in the memory of the block. */
  readonly pages: number[] = [];
  #length = 0;

  constructor(pool: PagePool) {
    this.pool = pool;
  }

  /** The tokens that it holds. */
  get length(): number {
    return this.#length;
  }

  /** Takes pages for more tokens. The length stays, so a failure leaves the cache valid. */
  reserve(tokens: number): void {
    while (this.pages.length * pageTokens < this.#length + tokens) this.pages.push(this.pool.take());
  }

  /** Counts one more token, and returns its position. */
  advance(): number {
    assert(this.#length < this.pages.length * pageTokens, 'a cache has a page for the next token');
    this.#length += 1;
    return this.#length - 1;
  }

  /** Forgets all but the first tokens. */
  truncate(length: number): void {
    assert(Number.isInteger(length) && length >= 0 && length <= this.#length, 'a cache is cut to a length that it has');
    this.#length = length;
    this.pool.giveBack(this.pages.splice(Math.ceil(length / pageTokens)));
  }

  /** Gives all pages back. Without this call they stay taken for as long as the block lives. */
  release(): void {
    this.truncate(0);
  }
}
