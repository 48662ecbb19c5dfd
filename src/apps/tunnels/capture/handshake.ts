/**
 * Finds the hellos at the start of one direction of a connection, however its bytes are cut into records and segments.
 */
import { ByteQueue } from './byte-queue.ts';
import { Malformed } from './cursor.ts';
import { parseClientHello, parseServerHello, type Hello } from './hello.ts';

/** A hello with post-quantum key shares has about 2,000 bytes. */
export const helloBytesMax = 65_536;

const recordTypes = { changeCipherSpec: 20, handshake: 22 };

/** Whether the bytes, as far as they go, begin a TLS record with a ClientHello or a ServerHello. */
export function beginsHello(bytes: Uint8Array): boolean {
  const [type, major = 3, minor = 0, , , message = 1] = bytes;
  return type === recordTypes.handshake && major === 3 && minor <= 4 && (message === 1 || message === 2);
}

export class HandshakeReader {
  /** QUIC carries messages without records. */
  readonly #records: ByteQueue | undefined;
  readonly #messages = new ByteQueue();
  /** No more hellos can follow. */
  isOver = false;

  constructor(framing: 'records' | 'messages') {
    this.#records = framing === 'records' ? new ByteQueue() : undefined;
  }

  get heldBytes(): number {
    return this.#messages.heldBytes + (this.#records?.heldBytes ?? 0);
  }

  /** Yields the hellos that these bytes complete; a second one follows a HelloRetryRequest. Throws `Malformed`. */
  *push(bytes: Uint8Array): Generator<Hello> {
    const records = this.#records;
    if (records === undefined) return yield* this.#pushMessages(bytes);
    records.push(bytes);
    while (!this.isOver && records.length >= 5) {
      const header = records.peek(5);
      this.isOver = header[0] !== recordTypes.handshake && header[0] !== recordTypes.changeCipherSpec;
      if (this.isOver && this.#messages.length > 0) throw new Malformed('another record interrupts the hello');
      if (this.isOver || records.length < 5 + header.readUInt16BE(3)) return;
      const fragment = records.take(5 + header.readUInt16BE(3)).subarray(5);
      if (header[0] === recordTypes.handshake) yield* this.#pushMessages(fragment);
    }
  }

  *#pushMessages(bytes: Uint8Array): Generator<Hello> {
    this.#messages.push(bytes);
    while (!this.isOver && this.#messages.length >= 4) {
      const header = this.#messages.peek(4);
      const length = header.readUIntBE(1, 3);
      this.isOver = header[0] !== 1 && header[0] !== 2;
      if (this.isOver) return;
      if (length > helloBytesMax) {
        throw new Malformed(`the hello claims ${length} bytes, and the limit is ${helloBytesMax}`);
      }
      if (this.#messages.length < 4 + length) return;
      const body = this.#messages.take(4 + length).subarray(4);
      yield header[0] === 1 ? parseClientHello(body) : parseServerHello(body);
    }
  }
}
