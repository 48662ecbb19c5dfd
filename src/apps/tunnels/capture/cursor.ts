/** Reads big-endian fields from bytes that may be hostile. */

/** Bytes that do not have the form that their reader expects. The message is a clause for a person. */
export class Malformed extends Error {
  static override readonly name = 'Malformed';
  override readonly name = 'Malformed';
}

export class Cursor {
  readonly #bytes: Uint8Array;
  readonly #what: string;
  offset = 0;

  /** `what` names the bytes in the error for a field that runs past their end. */
  constructor(bytes: Uint8Array, what: string) {
    this.#bytes = bytes;
    this.#what = what;
  }

  get left(): number {
    return this.#bytes.length - this.offset;
  }

  take(length: number): Uint8Array {
    if (length > this.left) throw new Malformed(`a field runs past the end of ${this.#what}`);
    this.offset += length;
    return this.#bytes.subarray(this.offset - length, this.offset);
  }

  uint(length: number): number {
    return this.take(length).reduce((value, byte) => value * 256 + byte, 0);
  }

  /** Bytes after their length (RFC 8446 §3.4). */
  vector(lengthBytes: number): Uint8Array {
    return this.take(this.uint(lengthBytes));
  }

  /** RFC 9000 §16. Values above 2^53 are rounded, and exceed every limit either way. */
  varint(): number {
    const first = this.uint(1);
    return this.take((1 << (first >> 6)) - 1).reduce((value, byte) => value * 256 + byte, first & 0x3f);
  }
}
