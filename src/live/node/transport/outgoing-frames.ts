/**
 * Sends the frames of one protocol to one peer, over one stream.
 *
 * They wait here while the stream is being opened and while it is full, so that a peer that does not read
 * costs only a bounded queue. Frames of one turn of the event loop go out in at most two writes.
 */
import type { Stream } from '@libp2p/interface';
import type { Frame } from '../../../host/frames.ts';
import { bulkBytesOf } from '../../../host/large-messages.ts';
import { joinPieces } from './framing.ts';
import { pieceCountOf, pieceOf, urgentPiecesOf } from './large-frames.ts';
import { NotSpoken } from './versions.ts';

/** Approximate size of one write; libp2p encrypts up to this much at once. */
const batchBytes = 65_000;

export const bytesOfFrames = (frames: readonly Frame[]): number =>
  frames.reduce((sum, { bytes }) => sum + bytes.length, 0);

export interface OutgoingFramesParts {
  open(): Promise<Stream>;
  /** The stream could not be opened, or broke. */
  failed(error: unknown): void;
  /** The peer does not speak the protocol. */
  refused(frame: Frame): void;
  /** The peer has read a part of a large message. */
  progressed?(): void;
}

export class OutgoingFrames {
  readonly #parts: OutgoingFramesParts;
  /** Settles when the stream is open, or cannot be opened. */
  #opened: Promise<void>;
  #queue: Frame[] = [];
  /** How many pieces of the first frame in the queue have been written. */
  #writtenPieces = 0;
  #stream: Stream | undefined;
  #isPumpDue = false;
  #isDropped = false;
  #isSpoken = true;
  #onEmpty: (() => void) | undefined;

  constructor(parts: OutgoingFramesParts) {
    this.#parts = parts;
    this.#opened = this.#open();
  }

  #open(): Promise<void> {
    return this.#parts.open().then(
      (stream) => this.#begin(stream),
      (error: unknown) => this.#fail(error),
    );
  }

  /** Number of frames that wait here. */
  get length(): number {
    return this.#queue.length;
  }

  get bytes(): number {
    return bytesOfFrames(this.#queue);
  }

  /** Bytes of the large messages among them. */
  get bulkBytes(): number {
    return bulkBytesOf(this.#queue);
  }

  push(frame: Frame): void {
    if (!this.#isSpoken) return this.#parts.refused(frame);
    this.#queue.push(frame);
    this.#pumpSoon();
  }

  #begin(stream: Stream): void {
    if (this.#isDropped) return stream.abort(new Error('the frames for this stream were dropped'));
    this.#stream = stream;
    this.#writtenPieces = 0; // The peer drops a message that an earlier stream did not complete.
    // libp2p sends its own buffer right after this event, and frames must follow that.
    stream.addEventListener('drain', () => {
      if (this.#writtenPieces > 0) this.#parts.progressed?.();
      this.#pumpSoon();
    });
    stream.addEventListener('close', ({ error }) => {
      if (error !== undefined) this.#fail(error);
    });
    this.#pump();
  }

  #fail(error: unknown): void {
    if (!(error instanceof NotSpoken)) return this.#parts.failed(error);
    this.#isSpoken = false;
    const frames = this.#queue;
    this.#queue = [];
    for (const frame of frames) this.#parts.refused(frame);
  }

  /**
   * The first frames of a turn of the event loop go out as soon as their step is over, because the peer may be waiting
   * for them. The others share one write: in libp2p the overhead of a write is three times the cost of a frame.
   */
  #pumpSoon(): void {
    if (this.#isPumpDue || this.#stream === undefined) return;
    this.#isPumpDue = true;
    queueMicrotask(() => this.#pump());
    setImmediate(() => {
      this.#isPumpDue = false;
      this.#pump();
    });
  }

  #pump(): void {
    const stream = this.#stream;
    if (stream === undefined) return;
    while (this.#queue.length > 0 && stream.writeStatus === 'writable' && !stream.writableNeedsDrain) {
      try {
        stream.send(joinPieces(this.#nextBatch()));
      } catch {
        return; // The stream broke during this write, and its `close` event reports it.
      }
    }
    if (this.#queue.length === 0) this.#onEmpty?.();
  }

  #takeUrgent(): Frame[] {
    const frames = this.#queue;
    this.#queue = frames.filter(({ urgent }) => !urgent);
    return frames.filter(({ urgent }) => urgent);
  }

  #nextBatch(): Uint8Array[] {
    const pieces = this.#writtenPieces > 0 ? this.#takeUrgent().flatMap(urgentPiecesOf) : [];
    let frames = 0;
    for (let bytes = 0; bytes < batchBytes && frames < this.#queue.length; bytes += pieces.at(-1)!.length) {
      const frame = this.#queue[frames]!;
      pieces.push(pieceOf(frame, this.#writtenPieces));
      this.#writtenPieces = (this.#writtenPieces + 1) % pieceCountOf(frame);
      if (this.#writtenPieces === 0) frames += 1;
    }
    this.#queue.splice(0, frames);
    return pieces;
  }

  /** Continues over another stream, which is opened when the peer has handled every frame of this one. */
  move(): void {
    this.#opened = this.#opened.then(async () => {
      const stream = this.#stream;
      if (stream === undefined) return;
      this.#stream = undefined;
      await closeInOrder(stream);
      if (!this.#isDropped) await this.#open();
    });
  }

  /** Resolves when the peer has received every frame, or has gone. */
  async finish(): Promise<void> {
    await this.#opened;
    const stream = this.#stream;
    if (stream === undefined) return;
    const emptied = new Promise<void>((resolve) => (this.#onEmpty = resolve));
    this.#pump();
    await Promise.race([emptied, closedOf(stream)]);
    await closeInOrder(stream);
  }

  /** Drops the waiting frames, because the connection is gone. */
  drop(): void {
    this.#isDropped = true;
    this.#queue = [];
    this.#onEmpty?.();
  }
}

/** Resolves when both ends of a stream are closed, or it broke. */
function closedOf(stream: Stream): Promise<void> {
  return new Promise((resolve) => {
    stream.addEventListener('close', () => resolve(), { once: true });
    if (stream.status !== 'open' && stream.status !== 'closing') resolve();
  });
}

/** The peer closes its end when it has handled everything that came before this end closed. */
async function closeInOrder(stream: Stream): Promise<void> {
  const closed = closedOf(stream);
  await Promise.race([stream.close().catch(() => {}), closed]);
  await closed;
}
