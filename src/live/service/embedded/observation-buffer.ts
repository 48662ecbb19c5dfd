/** Keeps the latest observations of a node for any number of readers. No reader slows the node down. */
import { present } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { encodedSize } from '../../../kernel/encoding/encoded-size.ts';
import { Changes } from '../supervisor/changes.ts';
import { ObservationsMissed } from './errors.ts';

export class ObservationBuffer {
  readonly #countMax: number;
  readonly #bytesMax: number;
  /** The kept observations by their number, which counts from 0. */
  readonly #kept = new Map<number, { readonly observation: ValueMap; readonly bytes: number }>();
  readonly #changes = new Changes();
  #oldest = 0;
  #bytes = 0;
  #isClosed = false;
  #error: Error | undefined;

  constructor(countMax: number, bytesMax: number) {
    this.#countMax = countMax;
    this.#bytesMax = bytesMax;
  }

  /** The number that the next observation will have. */
  get next(): number {
    return this.#oldest + this.#kept.size;
  }

  add(observation: ValueMap): void {
    const bytes = encodedSize(observation);
    this.#kept.set(this.next, { observation, bytes });
    this.#bytes += bytes;
    while (this.#kept.size > this.#countMax || (this.#bytes > this.#bytesMax && this.#kept.size > 1)) {
      this.#bytes -= present(this.#kept.get(this.#oldest), 'the oldest observation').bytes;
      this.#kept.delete(this.#oldest);
      this.#oldest += 1;
    }
    this.#changes.announce();
  }

  /** Readers get what is left, and then the error, if there is one. */
  close(error?: Error): void {
    this.#isClosed = true;
    this.#error = error;
    this.#changes.announce();
  }

  /** The observations from the number `first` on. Throws `ObservationsMissed` instead of skipping one. */
  async *read(first: number, signal?: AbortSignal): AsyncGenerator<ValueMap, void> {
    for (let number = first; ;) {
      signal?.throwIfAborted();
      if (number < this.#oldest) throw new ObservationsMissed(this.#oldest - number);
      const kept = this.#kept.get(number);
      if (kept !== undefined) {
        number += 1;
        yield kept.observation;
      } else if (this.#error !== undefined) throw this.#error;
      else if (this.#isClosed) return;
      else await this.#changes.next(signal);
    }
  }
}
