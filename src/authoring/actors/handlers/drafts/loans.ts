/**
 * Typed arrays in a read-only state. They cannot be frozen, so a step gets a copy of each one that it reads, and must
 * leave it as it was.
 */
import type { Value } from '../../../../kernel/codec.ts';
import { fromPlain, isRecord, toPlain, typedArrayClasses } from '../../../../kernel/values/rich-values.ts';
import { isSameValue } from './same-value.ts';

export const isStoredTypedArray = (stored: Value): boolean =>
  stored instanceof Uint8Array || (isRecord(stored) && typedArrayClasses.has(stored['$rich']));

/** A new typed array or BigInt. */
export const openedLeaf = (stored: Value): unknown =>
  stored instanceof Uint8Array ? new Uint8Array(stored) : fromPlain(stored);

/** The stored form of a typed array, which shares no memory with it. */
export const storedTypedArray = (array: ArrayBufferView): Value =>
  array instanceof Uint8Array ? new Uint8Array(array) : toPlain(array);

export class Loans {
  readonly #isImmutable: boolean;
  readonly #arrays = new Map<Value, unknown>();
  readonly #sources = new Map<unknown, Value>();

  /** An immutable role has promised to change no bytes in place. */
  constructor(isImmutable: boolean) {
    this.#isImmutable = isImmutable;
  }

  lend(stored: Value): unknown {
    if (!this.#arrays.has(stored)) {
      const array = this.#isImmutable ? fromPlain(stored) : openedLeaf(stored);
      this.#arrays.set(stored, array);
      this.#sources.set(array, stored);
    }
    return this.#arrays.get(stored);
  }

  /** Makes an array of the handler's own read-only from now on. */
  take(array: ArrayBufferView): void {
    if (!this.#sources.has(array)) this.#sources.set(array, storedTypedArray(array));
  }

  /** The stored form of a read-only array; undefined for another one. */
  sourceOf(array: ArrayBufferView): Value | undefined {
    return this.#sources.get(array);
  }

  checkUnchanged(): void {
    for (const [array, stored] of this.#sources) {
      if (isSameValue(toPlain(array), stored)) continue;
      throw new Error(
        'a typed array of node.state was changed in place: change it through node.draft, or give a changed copy to set({ … })',
      );
    }
  }
}
