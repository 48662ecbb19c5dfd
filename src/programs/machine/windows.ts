/**
 * The two directions of a connection. Offsets count bytes, and the end of a stream counts as one more.
 *
 * Acknowledgements travel with data. One travels alone only when the peer is about to run out of window.
 */
import { programLimits } from '../limits.ts';
import { ByteQueue } from './byte-queue.ts';

export interface Piece {
  readonly offset: number;
  readonly bytes: Uint8Array;
  readonly isLast: boolean;
}

/** What each segment says of the other direction: all before `ack` has arrived, and all before `limit` may be sent. */
export type Receipt = { readonly ack: number; readonly limit: number };

const { receiveBufferBytes, segmentBytesMax, segmentsInFlightMax } = programLimits;

const endOf = ({ offset, bytes, isLast }: Piece): number => offset + bytes.length + (isLast ? 1 : 0);

export class SendWindow {
  /** Sent, and not acknowledged. */
  inFlight: Piece[] = [];
  isEnding = false;
  readonly #unsent = new ByteQueue();
  #offset = 0;
  #limit: number = receiveBufferBytes;
  #hasSentEnd = false;

  /** What a program may write before it has to wait. It is no more than the window, so that it can leave at once. */
  get roomBytes(): number {
    return Math.max(0, this.#limit - this.#offset - this.#unsent.sizeBytes);
  }

  get hasUnsent(): boolean {
    return this.#unsent.sizeBytes > 0 || this.isEnding !== this.#hasSentEnd;
  }

  get isDelivered(): boolean {
    return this.#hasSentEnd && this.inFlight.length === 0;
  }

  push(bytes: Uint8Array): void {
    this.#unsent.push(bytes);
  }

  /** The next piece that the window lets out. */
  next(): Piece | undefined {
    if (!this.hasUnsent || this.inFlight.length >= segmentsInFlightMax) return undefined;
    const bytes = this.#unsent.take(Math.min(segmentBytesMax, this.#limit - this.#offset));
    this.#hasSentEnd = this.isEnding && this.#unsent.sizeBytes === 0;
    if (bytes.length === 0 && !this.#hasSentEnd) return undefined;
    const piece = { offset: this.#offset, bytes, isLast: this.#hasSentEnd };
    this.#offset += bytes.length;
    this.inFlight.push(piece);
    return piece;
  }

  acknowledge({ ack, limit }: Receipt): void {
    this.#limit = Math.max(this.#limit, limit);
    while (this.inFlight.length > 0 && endOf(this.inFlight[0]!) <= ack) this.inFlight.shift();
  }

  clear(): void {
    this.inFlight = [];
    this.#unsent.clear();
  }
}

export class ReceiveWindow {
  readonly unread = new ByteQueue();
  hasEnded = false;
  #offset = 0;
  #announcedLimit: number = receiveBufferBytes;
  #unansweredSegments = 0;

  /** Returns false if a piece before this one is missing. A piece that has already arrived is ignored. */
  take(piece: Piece): boolean {
    if (piece.offset > this.#offset) return false;
    this.#unansweredSegments += 1;
    if (piece.offset < this.#offset || this.hasEnded) return true;
    this.unread.push(piece.bytes);
    this.#offset = endOf(piece);
    this.hasEnded = piece.isLast;
    return true;
  }

  get #limit(): number {
    return this.#offset - this.unread.sizeBytes + receiveBufferBytes;
  }

  get owesReceipt(): boolean {
    if (this.hasEnded) return false;
    const isWindowUsed = this.#limit - this.#announcedLimit >= receiveBufferBytes / 2;
    return isWindowUsed || this.#unansweredSegments >= segmentsInFlightMax / 2;
  }

  /** For a segment that is about to leave. */
  receipt(): Receipt {
    this.#unansweredSegments = 0;
    this.#announcedLimit = this.#limit;
    return { ack: this.#offset, limit: this.#announcedLimit };
  }
}
