/**
 * The iterator of drafts. Like the engine's own iterators, it can go on after a loop has left it with `break`, which
 * would close a generator.
 */
export const exhausted = Symbol('exhausted');

export class DraftCursor implements IterableIterator<unknown> {
  private step: (() => unknown) | undefined;

  /** `step` returns the next item, or `exhausted`. */
  constructor(step: () => unknown) {
    this.step = step;
  }

  next(): IteratorResult<unknown> {
    const value = this.step === undefined ? exhausted : this.step();
    if (value !== exhausted) return { value, done: false };
    this.step = undefined;
    return { value: undefined, done: true };
  }

  [Symbol.iterator](): this {
    return this;
  }
}

// The prototype of all iterators has `map`, `toArray` and the like.
Object.setPrototypeOf(DraftCursor.prototype, Iterator.prototype);
