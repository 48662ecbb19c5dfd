/**
 * Bounds the bytes that one peer, or all strangers together, hold in a node's buffers.
 *
 * Libraries empty those buffers without notice. So the budget only adds up what may have grown, and measures all
 * holders when that sum passes the limit. If they do exceed it, it ends the largest, until a quarter of the limit is free.
 */

export interface Holder {
  readonly heldBytes: number;
  /** Frees what it holds. */
  shed(): void;
}

/**
 * The share of the limit that must be added between two measurements, and so the most by which the limit is passed
 * unnoticed. Holders that stay just below the limit would otherwise cause a measurement with every message.
 */
export const unmeasuredShare = 1 / 64;

export class MemoryBudget {
  readonly #bytesMax: number;
  readonly #holders: () => readonly Holder[];
  /** At least what is held, but for `unmeasuredShare` of the limit. */
  #boundBytes = 0;

  constructor(bytesMax: number, holders: () => readonly Holder[]) {
    this.#bytesMax = bytesMax;
    this.#holders = holders;
  }

  /** Callers are in the middle of a read or write, so holders are ended just after that. */
  readonly grew = (bytes: number): void => {
    const fitted = this.#boundBytes <= this.#bytesMax;
    this.#boundBytes += bytes;
    if (fitted && this.#boundBytes > this.#bytesMax) queueMicrotask(() => this.#makeRoom());
  };

  #makeRoom(): void {
    const measured = this.#holders().map((holder) => ({ holder, bytes: holder.heldBytes }));
    measured.sort((a, b) => a.bytes - b.bytes);
    let heldBytes = measured.reduce((sum, { bytes }) => sum + bytes, 0);
    if (heldBytes <= this.#bytesMax) {
      this.#boundBytes = Math.min(heldBytes, (1 - unmeasuredShare) * this.#bytesMax);
      return;
    }

    const excess: Holder[] = [];
    while (heldBytes > 0.75 * this.#bytesMax) {
      const { holder, bytes } = measured.pop()!;
      excess.push(holder);
      heldBytes -= bytes;
    }
    this.#boundBytes = heldBytes;
    for (const holder of excess) holder.shed();
  }
}
