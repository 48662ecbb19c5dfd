/** The randomness of a machine: ChaCha20 key streams (RFC 8439) from the dice of its first input. */
import { createCipheriv, hash, type Cipheriv } from 'node:crypto';

const poolBytes = 1_024;

export class RandomStream {
  readonly #cipher: Cipheriv;
  #pool: Buffer = Buffer.alloc(0);
  #usedBytes = 0;

  constructor(seed: string) {
    this.#cipher = createCipheriv('chacha20', hash('sha256', seed, 'buffer'), new Uint8Array(16));
  }

  bytes(count: number): Buffer {
    return this.#cipher.update(new Uint8Array(count));
  }

  /** From 0 to below 1, with 53 bits. */
  uniform(): number {
    if (this.#usedBytes === this.#pool.length) {
      this.#pool = this.bytes(poolBytes);
      this.#usedBytes = 0;
    }
    const high = this.#pool.readUInt32LE(this.#usedBytes) >>> 11;
    const low = this.#pool.readUInt32LE(this.#usedBytes + 4);
    this.#usedBytes += 8;
    return (high * 2 ** 32 + low) / 2 ** 53;
  }
}
