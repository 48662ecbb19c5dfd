/**
 * Puts the pieces of a handshake in order: TCP segments or QUIC CRYPTO frames that were split, reordered or sent twice.
 */
import { Malformed } from './cursor.ts';
import { HandshakeReader, beginsHello, helloBytesMax } from './handshake.ts';
import type { Hello } from './hello.ts';
import { tcpFlags, type Packet } from './packets.ts';

/** Limits of what waits behind a gap. */
const waitingPiecesMax = 256;
const waitingBytesMax = 2 * helloBytesMax;

/** What an object and its buffer take besides their bytes, roughly. */
const pieceOverheadBytes = 256;

/** Where pieces overlap, the bytes that were first in order count. */
export class OrderedHandshake {
  readonly #reader: HandshakeReader;
  /** By offset. */
  readonly #waiting: { readonly offset: number; readonly bytes: Uint8Array }[] = [];
  #waitingBytes = 0;
  #next = 0;
  #hellos = 0;

  constructor(framing: 'records' | 'messages') {
    this.#reader = new HandshakeReader(framing);
  }

  get isOver(): boolean {
    return this.#reader.isOver;
  }

  /** Some bytes of a first hello have arrived, but not all. */
  get isIncomplete(): boolean {
    return this.#hellos === 0 && !this.isOver && this.heldBytes > 0;
  }

  get heldBytes(): number {
    return this.#reader.heldBytes + this.#waitingBytes + this.#waiting.length * pieceOverheadBytes;
  }

  /**
   * Yields the hellos that this piece completes. Throws `Malformed`, unless a hello came before: what follows it may be
   * encrypted.
   */
  *add(offset: number, bytes: Uint8Array): Generator<Hello> {
    if (this.isOver || bytes.length === 0 || offset + bytes.length <= this.#next) return;
    try {
      this.#waiting.splice(this.#waiting.findLastIndex((piece) => piece.offset <= offset) + 1, 0, {
        offset,
        bytes: new Uint8Array(bytes),
      });
      this.#waitingBytes += bytes.length;
      yield* this.#drain();
      if (this.#waiting.length > waitingPiecesMax || this.#waitingBytes > waitingBytesMax) {
        throw new Malformed('too much data follows a gap in the hello');
      }
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
      this.#reader.isOver = true;
      if (this.#hellos === 0) throw error;
    }
  }

  *#drain(): Generator<Hello> {
    while (!this.isOver && (this.#waiting[0]?.offset ?? Infinity) <= this.#next) {
      const { offset, bytes } = this.#waiting.shift()!;
      this.#waitingBytes -= bytes.length;
      const fresh = bytes.subarray(this.#next - offset);
      this.#next += fresh.length;
      for (const hello of this.#reader.push(fresh)) {
        this.#hellos += 1;
        yield hello;
      }
    }
  }
}

/** The segments that are kept in case the start of their hello arrives after them. */
const earlySegmentsMax = 32;

/** One direction of a TCP connection. TLS may begin at any segment, as after STARTTLS, SOCKS or HTTP CONNECT. */
export class TcpHandshake {
  #firstSequence: number | undefined;
  #early: { readonly sequence: number; readonly bytes: Uint8Array }[] = [];
  #earlyBytes = 0;
  #segments = 0;
  #tls: { readonly start: number; readonly ordered: OrderedHandshake } | undefined;
  #isOver = false;

  get isIncomplete(): boolean {
    return this.#tls?.ordered.isIncomplete ?? false;
  }

  get heldBytes(): number {
    return this.#earlyBytes + (this.#tls?.ordered.heldBytes ?? 0);
  }

  *add({ sequence: sent, flags, payload }: Packet): Generator<Hello> {
    // A SYN takes one number, and may carry data (TCP Fast Open).
    const sequence = flags & tcpFlags.syn ? (sent + 1) >>> 0 : sent;
    if (flags & tcpFlags.syn) this.#firstSequence = sequence;
    if (this.#isOver || payload.length === 0) return;
    let segments: readonly { sequence: number; bytes: Uint8Array }[] = [{ sequence, bytes: payload }];
    if (this.#tls === undefined) {
      // A few bytes match by chance, so they count only at the start of the stream.
      const isStart = this.#firstSequence === undefined ? this.#segments === 0 : sequence === this.#firstSequence;
      if (!beginsHello(payload) || (payload.length < 6 && !isStart)) return this.#keep(sequence, payload);
      this.#tls = { start: sequence, ordered: new OrderedHandshake('records') };
      [segments, this.#early, this.#earlyBytes] = [[...segments, ...this.#early], [], 0];
    }
    const { start, ordered } = this.#tls;
    // The difference of two sequence numbers is taken modulo 2^32.
    for (const segment of segments) yield* ordered.add((segment.sequence - start) | 0, segment.bytes);
    if (ordered.isOver) [this.#isOver, this.#tls] = [true, undefined];
  }

  #keep(sequence: number, payload: Uint8Array): void {
    this.#segments += 1;
    if (this.#segments > earlySegmentsMax || this.#earlyBytes > helloBytesMax) {
      [this.#segments, this.#early, this.#earlyBytes] = [earlySegmentsMax, [], 0];
      return;
    }
    this.#early.push({ sequence, bytes: new Uint8Array(payload) });
    this.#earlyBytes += payload.length + pieceOverheadBytes;
  }
}
