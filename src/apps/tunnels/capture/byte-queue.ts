const none = Buffer.alloc(0);

/** Bytes that arrive in pieces of any size and leave in pieces of another, in linear time. */
export class ByteQueue {
  #buffer = none;
  #start = 0;
  #end = 0;

  get length(): number {
    return this.#end - this.#start;
  }

  get heldBytes(): number {
    return this.#buffer.length;
  }

  /** Copies the bytes. Bytes that were taken earlier are never overwritten. */
  push(bytes: Uint8Array): void {
    if (this.#end + bytes.length > this.#buffer.length) {
      const larger = Buffer.allocUnsafeSlow(this.length * 2 + bytes.length);
      this.#end = this.#buffer.copy(larger, 0, this.#start, this.#end);
      this.#start = 0;
      this.#buffer = larger;
    }
    this.#buffer.set(bytes, this.#end);
    this.#end += bytes.length;
  }

  /** At most `length` bytes, which stay in the queue. */
  peek(length: number): Buffer {
    return this.#buffer.subarray(this.#start, Math.min(this.#start + length, this.#end));
  }

  take(length: number): Buffer {
    const bytes = this.peek(length);
    this.#start += bytes.length;
    if (this.length === 0) [this.#buffer, this.#start, this.#end] = [none, 0, 0];
    return bytes;
  }
}
