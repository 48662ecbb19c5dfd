/**
 * Draws how a machine's reads split and join the bytes that were written to a stream, as real TCP may. The seed decides
 * whether a machine does so, and where.
 */
import type { Micros } from '../../kernel/time.ts';
import type { RandomStream } from './random.ts';

const roughMachines = 1 / 2;
const splitReads = 1 / 8;
const delayedReads = 1 / 16;
const delayUsMax = 10_000;
/** Half of the splits fall this near the start, where a frame has its length. */
const headerBytes = 8;

export class ReadChance {
  readonly #random: RandomStream;
  readonly #isRough: boolean;

  constructor(random: RandomStream) {
    this.#random = random;
    this.#isRough = random.uniform() < roughMachines;
  }

  #happens(probability: number): boolean {
    return this.#isRough && this.#random.uniform() < probability;
  }

  /** How many of the bytes that have arrived one read gets. */
  sizeOfRead(arrivedBytes: number): number {
    if (arrivedBytes < 2 || !this.#happens(splitReads)) return arrivedBytes;
    const bytesMax = this.#happens(1 / 2) ? Math.min(headerBytes, arrivedBytes - 1) : arrivedBytes - 1;
    return 1 + Math.floor(this.#random.uniform() * bytesMax);
  }

  /** How long a segment waits for others to be read with. */
  delayUs(): Micros {
    return this.#happens(delayedReads) ? Math.ceil(this.#random.uniform() * delayUsMax) : 0;
  }
}
