/** Bytes that leave in the order in which they came, in pieces of any size. */
export class ByteQueue {
  sizeBytes = 0;
  #chunks: Uint8Array[] = [];

  /** The queue keeps `bytes`, and does not change them. */
  push(bytes: Uint8Array): void {
    if (bytes.length > 0) this.#chunks.push(bytes);
    this.sizeBytes += bytes.length;
  }

  take(bytesMax: number): Uint8Array {
    const taken = new Uint8Array(Math.min(bytesMax, this.sizeBytes));
    let wholeChunks = 0;
    for (let filled = 0; filled < taken.length;) {
      const chunk = this.#chunks[wholeChunks]!;
      const count = Math.min(chunk.length, taken.length - filled);
      taken.set(count === chunk.length ? chunk : chunk.subarray(0, count), filled);
      filled += count;
      if (count === chunk.length) wholeChunks += 1;
      else this.#chunks[wholeChunks] = chunk.subarray(count);
    }
    this.#chunks.splice(0, wholeChunks);
    this.sizeBytes -= taken.length;
    return taken;
  }

  clear(): void {
    this.#chunks = [];
    this.sizeBytes = 0;
  }
}
