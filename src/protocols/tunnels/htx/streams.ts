/** Streams and flow control: which frames an end may send, and which it must refuse. Nothing here knows of keys. */
import { append, emptyQueue, peek, skip, type ByteQueue } from './byte-queue.ts';
import type { HtxFrame } from './frames.ts';
import type { Limits } from './handshake.ts';
import { profiles, Violation, windowBytesMax, type HtxSettings, type ProfileName } from './profiles.ts';

/** The windows of a stream or of the connection. */
type Flow = {
  /** Bytes that this end may still send. */
  readonly credit: number;
  /** Bytes received for which the peer has not got credit back. The peer may send the window less these. */
  readonly owed: number;
  readonly isPaused: boolean;
};

type Stream = Flow & {
  readonly id: number;
  readonly queue: ByteQueue;
  readonly sentBytes: number;
  readonly receivedBytes: number;
  readonly sending: 'open' | 'ending' | 'ended';
  readonly hasPeerEnded: boolean;
  readonly weight: number;
};

export type Streams = Flow & {
  /** The open streams, with the one that sent last at the end. A stream is removed once both sides have ended it. */
  readonly open: readonly Stream[];
  /** The first id of each end that is not yet used. The client's are odd. */
  readonly ownNext: number;
  readonly peerNext: number;
  /** Whether a write was refused, and `writable` has not followed yet. */
  readonly isBlocked: boolean;
};

export type WriteRefusal = 'bufferFull' | 'tooManyStreams' | 'streamClosed';
export type Write = { readonly stream: number; readonly bytes: Uint8Array; readonly fin?: boolean };

export interface Terms {
  readonly profile: ProfileName;
  readonly settings: HtxSettings;
  readonly peer: Limits;
}

export const noStreams = (isClient: boolean, peer: Limits): Streams => ({
  credit: peer.connectionWindowBytes,
  owed: 0,
  isPaused: false,
  open: [],
  ownNext: isClient ? 1 : 2,
  peerNext: isClient ? 2 : 1,
  isBlocked: false,
});

type Draft<Type> = { -readonly [Key in keyof Type]: Type[Key] };

/** A working copy of `Streams`, for one call. */
export class Multiplexer {
  readonly #terms: Terms;
  readonly #state: Draft<Streams>;
  #open: Draft<Stream>[];

  constructor(terms: Terms, streams: Streams) {
    this.#terms = terms;
    this.#state = { ...streams };
    this.#open = streams.open.map((stream) => ({ ...stream }));
  }

  get streams(): Streams {
    return { ...this.#state, open: this.#open };
  }

  get #queuedBytes(): number {
    return this.#open.reduce((sum, { queue }) => sum + queue.length, 0);
  }

  #find(id: number): Draft<Stream> | undefined {
    return this.#open.find((stream) => stream.id === id);
  }

  /**
   * As in QUIC (RFC 9000 §3.2), the first use of an id also opens the lower ones of that end. False if those are too
   * many.
   */
  #openUpTo(id: number, next: 'ownNext' | 'peerNext', max: number): boolean {
    const first = this.#state[next];
    if (id < first || id % 2 !== first % 2) return true;
    if (this.#open.filter((stream) => stream.id % 2 === id % 2).length + (id - first) / 2 >= max) return false;
    for (let added = first; added <= id; added += 2) {
      this.#open.push({
        id: added,
        credit: this.#terms.peer.streamWindowBytes,
        owed: 0,
        isPaused: false,
        queue: emptyQueue,
        sentBytes: 0,
        receivedBytes: 0,
        sending: 'open',
        hasPeerEnded: false,
        weight: 0,
      });
    }
    this.#state[next] = id + 2;
    return true;
  }

  /** The stream that a frame of the peer names; undefined if it is over. */
  #named(id: number): Draft<Stream> | undefined {
    if (id % 2 === this.#state.ownNext % 2 && id >= this.#state.ownNext) throw new Violation('badStream');
    if (!this.#openUpTo(id, 'peerNext', this.#terms.settings.streamsMax)) throw new Violation('tooManyStreams');
    return this.#find(id);
  }

  #removeIfOver(stream: Stream): void {
    if (stream.sending === 'ended' && stream.hasPeerEnded) this.#open = this.#open.filter((other) => other !== stream);
  }

  /** Takes all of the bytes or none. */
  write({ stream: id, bytes, fin = false }: Write): WriteRefusal | null {
    const { profile, settings, peer } = this.#terms;
    if (this.#queuedBytes + bytes.length > settings.sendBufferBytes) {
      this.#state.isBlocked = true;
      return 'bufferFull';
    }
    if (id > profiles[profile].streamIdMax || !this.#openUpTo(id, 'ownNext', peer.streamsMax)) return 'tooManyStreams';
    const stream = this.#find(id);
    if (stream?.sending !== 'open') return 'streamClosed';
    stream.queue = append(stream.queue, bytes);
    if (fin) stream.sending = 'ending';
    return null;
  }

  /** While a stream is paused, or with 0 the connection, the peer gets no more credit for it. */
  pause(id: number, isPaused: boolean): void {
    const flow = id === 0 ? this.#state : this.#find(id);
    if (flow !== undefined) flow.isPaused = isPaused;
  }

  /** Throws `Violation`. */
  receive(frame: Extract<HtxFrame, { readonly stream: number }>): void {
    const stream = frame.stream === 0 ? undefined : this.#named(frame.stream);
    if (frame.type === 'priority') {
      if (stream !== undefined) stream.weight = frame.weight;
    } else if (frame.type === 'window') {
      const flow = frame.stream === 0 ? this.#state : stream;
      if (flow !== undefined && (flow.credit += frame.credit) > windowBytesMax) throw new Violation('windowOverflow');
    } else {
      const { connectionWindowBytes, streamWindowBytes } = this.#terms.settings;
      if (stream === undefined || stream.hasPeerEnded) throw new Violation('badStream');
      if (frame.offset !== null && frame.offset !== stream.receivedBytes) throw new Violation('badStream');
      stream.receivedBytes += frame.bytes.length;
      stream.owed += frame.bytes.length;
      this.#state.owed += frame.bytes.length;
      if (stream.owed > streamWindowBytes || this.#state.owed > connectionWindowBytes) {
        throw new Violation('windowOverflow');
      }
      stream.hasPeerEnded = frame.fin;
      this.#removeIfOver(stream);
    }
  }

  /** The frames that are due: credit for each window that is half used, and data as far as the peer's windows allow. */
  flush(): HtxFrame[] {
    const { connectionWindowBytes, streamWindowBytes } = this.#terms.settings;
    const frames: HtxFrame[] = [];
    const repay = (stream: number, flow: Draft<Flow>, windowBytes: number): void => {
      if (flow.isPaused || 2 * flow.owed < windowBytes) return;
      frames.push({ type: 'window', stream, credit: flow.owed });
      flow.owed = 0;
    };
    repay(0, this.#state, connectionWindowBytes);
    for (const stream of this.#open) if (!stream.hasPeerEnded) repay(stream.id, stream, streamWindowBytes);
    for (let stream = this.#nextToSend(); stream !== undefined; stream = this.#nextToSend()) {
      frames.push(this.#dataOf(stream));
    }
    return frames;
  }

  /** True once after a refused write, when the send buffer is empty. */
  becameWritable(): boolean {
    if (!this.#state.isBlocked || this.#queuedBytes > 0) return false;
    this.#state.isBlocked = false;
    return true;
  }

  /** The greatest weight goes first, and equal weights take turns. */
  #nextToSend(): Draft<Stream> | undefined {
    let best: Draft<Stream> | undefined;
    for (const stream of this.#open) {
      const isReady =
        stream.queue.length > 0 ? stream.credit > 0 && this.#state.credit > 0 : stream.sending === 'ending';
      if (isReady && stream.weight > (best?.weight ?? -1)) best = stream;
    }
    return best;
  }

  #dataOf(stream: Draft<Stream>): HtxFrame {
    const { profile, settings, peer } = this.#terms;
    const bytes = peek(
      stream.queue,
      Math.min(stream.credit, this.#state.credit, settings.frameDataBytesMax, peer.frameDataBytesMax),
    );
    const offset = profile === '1.2' ? stream.sentBytes : null;
    stream.queue = skip(stream.queue, bytes.length);
    stream.sentBytes += bytes.length;
    stream.credit -= bytes.length;
    this.#state.credit -= bytes.length;
    const fin = stream.sending === 'ending' && (offset === null ? bytes : stream.queue).length === 0;
    if (fin) stream.sending = 'ended';
    this.#open.push(...this.#open.splice(this.#open.indexOf(stream), 1));
    this.#removeIfOver(stream);
    return { type: 'data', stream: stream.id, bytes, fin, offset };
  }
}
