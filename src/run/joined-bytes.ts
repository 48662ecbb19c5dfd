/** The first bytes of a source that still grows, followed by the bytes that would end it there. */
import type { EventSource } from './folder/event-reader.ts';

export class JoinedBytes implements EventSource {
  readonly path: string;
  readonly length: number;
  readonly #source: EventSource;
  readonly #bytes: number;
  readonly #ending: Uint8Array;

  /** Only the first `bytes` bytes of the source are used. */
  constructor(source: EventSource, bytes: number, ending: Uint8Array) {
    this.path = source.path;
    this.length = bytes + ending.length;
    this.#source = source;
    this.#bytes = bytes;
    this.#ending = ending;
  }

  read(offset: number, length: number): Uint8Array {
    const end = Math.min(offset + length, this.length);
    if (end <= this.#bytes) return this.#source.read(offset, length);
    const inSource = Math.max(0, this.#bytes - offset);
    const bytes = new Uint8Array(Math.max(0, end - offset));
    if (inSource > 0) bytes.set(this.#source.read(offset, inSource));
    bytes.set(this.#ending.subarray(Math.max(0, offset - this.#bytes), end - this.#bytes), inSource);
    return bytes;
  }

  close(): void {
    this.#source.close();
  }
}
