/**
 * Passes on the frames of one stream, one after another.
 *
 * A frame may wait for a model that it names. Meanwhile the next frames are read, as far as a small buffer
 * allows. They wait in order, except that urgent ones skip the queue, so that a peer does not seem dead while it sends
 * something large.
 */
import { limits } from '../../../kernel/limits.ts';
import type { ArrivedFrame } from './transport.ts';

export interface HandoverParts {
  readonly arrived: (frame: ArrivedFrame) => Promise<void>;
  readonly isUrgent: (frame: ArrivedFrame) => boolean;
}

export class Handover {
  readonly #parts: HandoverParts;
  #last: Promise<void> = Promise.resolve();
  #waitingBytes = 0;

  constructor(parts: HandoverParts) {
    this.#parts = parts;
  }

  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** Resolves when the next frame may be read. */
  async take(frame: ArrivedFrame): Promise<void> {
    if (this.#waitingBytes > 0 && this.#parts.isUrgent(frame)) return this.#hand(frame);
    this.#waitingBytes += frame.bytes.length;
    const handed = this.#last.then(() => this.#hand(frame)).then(() => void (this.#waitingBytes -= frame.bytes.length));
    this.#last = handed;
    if (this.#waitingBytes > limits.frameBytesMax) await handed;
  }

  async #hand(frame: ArrivedFrame): Promise<void> {
    try {
      await this.#parts.arrived(frame);
    } catch {
      // A node that fails to handle a frame reports that itself, and the next frame does not depend on it.
    }
  }

  /** Resolves when every frame has been passed on. */
  settled(): Promise<void> {
    return this.#last;
  }
}
