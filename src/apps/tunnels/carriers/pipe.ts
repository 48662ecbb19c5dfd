/**
 * One end of a carrier, as a Node stream. Every carrier moves the same records: a kind (1 byte), the lengths of data
 * and of padding (3 bytes each, big-endian), the data and the padding. A record ends each direction, so a cut
 * connection never passes for a finished one.
 */
import { randomFillSync } from 'node:crypto';
import { Duplex } from 'node:stream';
import { CarrierFailure, type Shaper } from './carrier.ts';
import { ShapedSender } from './shaped-sender.ts';

const kinds = { data: 0, keepAlive: 1, end: 2 } as const;
export const recordHeaderBytes = 7;
const recordBytesMax = 262_144;
const bufferBytes = 65_536;
export const messageBytesMax = recordHeaderBytes + recordBytesMax;

/** How a carrier sends. */
export interface Wire {
  /** Whether a message costs a round trip, so that writes which wait should share one. */
  readonly mergesWrites: boolean;
  /** Sends one message, and resolves when the next may follow. */
  send(message: Buffer): Promise<void>;
  /** Called once. After a clean close, what was sent must still arrive. */
  close(isClean: boolean): void;
}

function record(kind: number, data: Uint8Array = new Uint8Array(), paddingBytes = 0): Buffer {
  const bytes = Buffer.allocUnsafe(recordHeaderBytes + data.length + paddingBytes);
  // Random, because DNS shows the padding to every observer.
  if (paddingBytes > 0) randomFillSync(bytes, recordHeaderBytes + data.length);
  bytes.writeUInt8(kind);
  bytes.writeUIntBE(data.length, 1, 3);
  bytes.writeUIntBE(paddingBytes, 4, 3);
  bytes.set(data, recordHeaderBytes);
  return bytes;
}

const lost = (): CarrierFailure =>
  new CarrierFailure('lost', "The carrier's connection was lost before the other end had finished.");

export class Pipe extends Duplex {
  readonly #wire: Wire;
  readonly #idleMs: number;
  readonly #shaped: ShapedSender | undefined;
  readonly #silence: NodeJS.Timeout;
  #keepAlive: NodeJS.Timeout | undefined;
  #sending: Promise<void> = Promise.resolve();
  #interruptSend: (() => void) | undefined;
  #resumeReceiving: (() => void) | undefined;
  #header: number[] = [];
  /** The record that is arriving: its size, that of its data, and how much of it has come. */
  #body: { readonly bytes: number; readonly dataBytes: number; at: number } | undefined;
  #hasSentEnd = false;
  #hasReceivedEnd = false;
  #isLost = false;

  constructor(wire: Wire, idleMs: number, shaper?: Shaper) {
    super({ allowHalfOpen: false, highWaterMark: bufferBytes });
    this.#wire = wire;
    this.#idleMs = idleMs;
    this.#shaped =
      shaper && new ShapedSender(shaper, recordBytesMax, (data, paddingBytes) => this.#emit(data, paddingBytes));
    this.#silence = setTimeout(() => this.#heardNothing(), idleMs).unref();
    this.#planKeepAlive();
    // The other end decides when a pipe fails, so a failure without a listener must not end the process.
    this.on('error', () => undefined);
  }

  /**
   * Takes the next bytes of the other end, cut in any way. The carrier must wait for the result before it brings more.
   */
  async receive(bytes: Uint8Array): Promise<void> {
    if (this.destroyed) return;
    this.#silence.refresh();
    for (let at = 0; at < bytes.length && !this.destroyed;) {
      if (this.#body === undefined) this.#takeHeaderByte(bytes[at++]!);
      const body = this.#body;
      if (body === undefined) continue;
      const part = bytes.subarray(at, at + body.bytes - body.at);
      const data = part.subarray(0, Math.max(0, body.dataBytes - body.at));
      at += part.length;
      body.at += part.length;
      // A few bytes of data must not pin a large message of padding while they wait for the reader.
      if (data.length > 0) this.push(data.length * 2 < bytes.length ? Buffer.from(data) : data);
      if (body.at < body.bytes) continue;
      this.#body = undefined;
      this.#shaped?.received(body.bytes);
    }
    if (this.destroyed || this.#hasReceivedEnd || this.readableLength < this.readableHighWaterMark) return;
    await new Promise<void>((resolve) => {
      this.#resumeReceiving = resolve;
    });
  }

  /** Receives all that a connection brings; its end is the end of the wire. */
  async receiveAll(source: AsyncIterable<Uint8Array>): Promise<void> {
    try {
      for await (const bytes of source) await this.receive(bytes);
    } catch (error) {
      if (error instanceof CarrierFailure) this.destroy(error);
    }
    this.lose();
  }

  /** The wire has ended. If the other end had finished, its bytes can still be read. */
  lose(): void {
    this.#isLost = true;
    this.#interruptSend?.();
    if (!this.#hasReceivedEnd) this.destroy(lost());
  }

  override _read(): void {
    this.#resumeReceiving?.();
    this.#resumeReceiving = undefined;
  }

  override _writev(writes: { chunk: Buffer }[], done: (error?: Error) => void): void {
    const chunks = writes.map(({ chunk }) => chunk);
    if (this.#isLost) done(lost());
    else {
      (this.#shaped?.write(chunks) ?? this.#sendData(chunks)).then(
        () => done(),
        () => done(lost()),
      );
    }
  }

  override _final(done: (error?: Error) => void): void {
    void this.#sendEnd()
      .then(
        () => true,
        () => this.#hasReceivedEnd,
      )
      .then((isDone) => {
        this.#hasSentEnd = isDone;
        done(isDone ? undefined : lost());
      });
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    clearTimeout(this.#silence);
    this.#shaped?.stop();
    clearTimeout(this.#keepAlive);
    this.#isLost = true;
    this.#interruptSend?.();
    this.#resumeReceiving?.();
    this.#wire.close(error === null && this.#hasSentEnd);
    done(error);
  }

  #takeHeaderByte(byte: number): void {
    if (this.#header.push(byte) < recordHeaderBytes) return;
    const header = Buffer.from(this.#header);
    const kind = header.readUInt8();
    const dataBytes = header.readUIntBE(1, 3);
    const bytes = dataBytes + header.readUIntBE(4, 3);
    this.#header = [];
    if (kind === kinds.data && bytes <= recordBytesMax && !(this.#hasReceivedEnd && dataBytes > 0)) {
      this.#body = { bytes, dataBytes, at: 0 };
    } else if (kind === kinds.end && bytes === 0 && !this.#hasReceivedEnd) {
      this.#hasReceivedEnd = true;
      this.push(null);
    } else if (kind !== kinds.keepAlive || bytes > 0) {
      this.destroy(new CarrierFailure('malformed', 'The other end sent bytes that are not records of a carrier.'));
    }
  }

  async #sendData(chunks: readonly Buffer[]): Promise<void> {
    for (const chunk of this.#wire.mergesWrites ? [Buffer.concat(chunks)] : chunks) {
      for (let at = 0; at < chunk.length; at += bufferBytes) {
        await this.#send(record(kinds.data, chunk.subarray(at, at + bufferBytes)));
      }
    }
  }

  async #sendEnd(): Promise<void> {
    await this.#shaped?.drain();
    await this.#send(record(kinds.end));
  }

  #emit(data: Buffer, paddingBytes: number): Promise<void> {
    const sending = this.#send(record(kinds.data, data, paddingBytes));
    sending.catch(() => (data.length > 0 ? this.destroy(lost()) : this.#failedToSendNothing()));
    return sending;
  }

  /** After this end has finished, the other may close while its last bytes are still on their way. */
  #failedToSendNothing(): void {
    if (!this.#hasSentEnd) this.lose();
  }

  /** Messages go one at a time, and none follows one that failed. */
  #send(message: Buffer): Promise<void> {
    clearTimeout(this.#keepAlive);
    const sending = this.#sending
      .then(
        () =>
          new Promise<void>((resolve, reject) => {
            this.#interruptSend = () => reject(lost());
            if (this.#isLost) reject(lost());
            else this.#wire.send(message).then(resolve, reject);
          }),
      )
      .then(() => {
        if (this.#sending === sending && !this.destroyed) this.#planKeepAlive();
      });
    this.#sending = sending;
    return sending;
  }

  /** The interval is random, because a fixed one is a fingerprint. */
  #planKeepAlive(): void {
    const send = (): void => void this.#send(record(kinds.keepAlive)).catch(() => this.#failedToSendNothing());
    this.#keepAlive = setTimeout(send, (this.#idleMs * (1 + Math.random())) / 6).unref();
  }

  #heardNothing(): void {
    const isOwnReaderSlow = this.#resumeReceiving !== undefined;
    if (isOwnReaderSlow) this.#silence.refresh();
    else this.destroy(new CarrierFailure('idle', `The other end of the carrier was silent for ${this.#idleMs} ms.`));
  }
}
