/**
 * One WebSocket connection, from before its dial to its end.
 *
 * One loop writes and one reads, so concurrent sends never interleave. While the node is busy with a frame the socket
 * is not read, and TCP slows the sender down.
 */
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientOptions, WebSocket } from 'ws';
import type { Frame } from '../../../host/frames.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { TokenBucket, type MonotonicClock } from '../../../kernel/network/token-bucket.ts';
import type { TransportEvents } from '../transport/transport.ts';
import type { Caller } from './callers.ts';
import type { WebSocketLimits } from './options.ts';
import type { Packet, WireFormat } from './packets.ts';

export interface ConnectionParts {
  readonly link: NodeId;
  /** Undefined if this node dials. */
  readonly caller: Caller | undefined;
  readonly format: WireFormat;
  readonly limits: WebSocketLimits;
  readonly events: Pick<TransportEvents, 'arrived' | 'turnedAway'>;
  readonly now: MonotonicClock;
  readonly ended: (reason: string) => void;
}

/**
 * This much of an unfinished message is a sign of life. A peer that trickles single bytes still loses its connection.
 */
const progressBytesMin = 16 * 1_024;

/** `ws` reports only whole messages, so this asks its TCP socket. */
const countBytesRead = (socket: WebSocket): number => (Reflect.get(socket, '_socket') as Socket).bytesRead;

/** Compression would let a small message become a large one. Pings are answered here, within a limit. */
export function socketOptions(
  limits: WebSocketLimits,
): Pick<ClientOptions, 'maxPayload' | 'autoPong'> & { perMessageDeflate: false } {
  return { maxPayload: limits.messageBytesMax, perMessageDeflate: false, autoPong: false };
}

/** Reading stops at this many unread bytes. Each packet counts for some more, so that empty ones are bounded too. */
const unreadBytesMax = 262_144;
const packetOverheadBytes = 256;
const controlFrames = { perSecond: 100, burst: 1_000 };

/** Status codes of RFC 6455 §7.4, by the reason of `linkDown`; those from 4000 are for private use. */
const closeCodes: Readonly<Record<string, number>> = {
  closed: 1_000,
  malformed: 1_002,
  flood: 1_008,
  tooLarge: 1_009,
  version: 4_000,
};
const abnormalClosure = 1_006;

const reasonOfCode = (code: number): string =>
  code === abnormalClosure
    ? 'reset'
    : (Object.keys(closeCodes).find((reason) => closeCodes[reason] === code) ?? 'closed');

export class Connection {
  readonly #parts: ConnectionParts;
  readonly #life = new AbortController();
  readonly #frames: TokenBucket;
  readonly #messages: TokenBucket;
  readonly #unsent: { readonly frame: Frame; readonly blobs: readonly Uint8Array[] }[] = [];
  readonly #unread: Packet[] = [];
  readonly #timers: NodeJS.Timeout[] = [];
  #socket: WebSocket | undefined;
  #unsentBytes = 0;
  #unreadBytes = 0;
  #isWriting = false;
  #isReading = false;
  #isPaused = false;
  #isClosing = false;
  #hasWritten = false;
  /** Why the socket has closed; the connection ends once its last packets are read. */
  #closeReason: string | undefined;
  /** The blobs that came with the frame that the node is handling. */
  blobs: readonly Uint8Array[] = [];

  constructor(parts: ConnectionParts) {
    this.#parts = parts;
    this.#frames = new TokenBucket(parts.limits.framesOfConnection, parts.now);
    this.#messages = parts.caller?.messages ?? new TokenBucket(parts.limits.messagesOfAddress, parts.now);
  }

  get gone(): AbortSignal {
    return this.#life.signal;
  }

  get isOpen(): boolean {
    return this.#socket !== undefined;
  }

  get isDialled(): boolean {
    return this.#parts.caller === undefined;
  }

  /** Its caller, until the role has sent it a frame. */
  get unanswered(): Caller | undefined {
    return this.#hasWritten ? undefined : this.#parts.caller;
  }

  open(socket: WebSocket): void {
    this.#socket = socket;
    socket.on('message', (data: Buffer, isBinary) => {
      this.#received(isBinary ? new Uint8Array(data.buffer, data.byteOffset, data.length) : data.toString());
    });
    socket.on('error', ({ code = '' }: NodeJS.ErrnoException) => {
      if (code.startsWith('WS_ERR')) this.reject(code.endsWith('LENGTH') ? 'tooLarge' : 'malformed');
    });
    socket.on('close', (code) => {
      this.#closeReason = reasonOfCode(code);
      void this.#read();
    });
    this.#timers.push(
      setTimeout(() => {
        if (!this.#hasWritten) this.reject('handshake');
      }, this.#parts.limits.handshakeTimeoutMs),
    );
    this.#keepAlive(socket);
    this.#regulate();
    void this.#write();
  }

  #keepAlive(socket: WebSocket): void {
    const {
      limits: { keepAliveMs, keepAliveTimeoutMs, messageBytesMax },
      now,
    } = this.#parts;
    const allowed = new TokenBucket(controlFrames, now);
    // A peer is not silent while this node does not read, or while a large message arrives over a slow line.
    let bytesBefore = 0;
    const silence = setTimeout(() => {
      const isArriving = countBytesRead(socket) - bytesBefore >= progressBytesMin;
      if (socket.isPaused || isArriving) heard();
      else this.end('keepAlive');
    }, keepAliveMs + keepAliveTimeoutMs);
    const heard = (): void => {
      bytesBefore = countBytesRead(socket);
      silence.refresh();
    };
    const controlled = (): void => void (allowed.take() ? heard() : this.reject('flood'));
    socket.on('message', heard).on('ping', controlled).on('pong', controlled);
    socket.on('ping', (data) => {
      if (socket.bufferedAmount < messageBytesMax) socket.pong(data);
    });
    this.#timers.push(
      silence,
      setInterval(() => {
        if (!this.#isPaused) socket.ping();
      }, keepAliveMs),
    );
  }

  /** Queues a frame; false if the queue is full. */
  send(frame: Frame, blobs: readonly Uint8Array[]): boolean {
    const { sendQueueFramesMax, sendQueueBytesMax } = this.#parts.limits;
    if (this.#unsent.length >= sendQueueFramesMax || this.#unsentBytes >= sendQueueBytesMax) return false;
    this.#unsent.push({ frame, blobs });
    this.#unsentBytes += frame.sizeBytes;
    void this.#write();
    return true;
  }

  discardUnsent(): void {
    this.#unsent.length = 0;
    this.#unsentBytes = 0;
  }

  async #write(): Promise<void> {
    const socket = this.#socket;
    if (socket === undefined || this.#isWriting) return;
    this.#isWriting = true;
    const deadline = setTimeout(() => this.end('stalled'), this.#parts.limits.stallLimitMs);
    while (this.#unsent.length > 0) {
      const { frame, blobs } = this.#unsent.shift()!;
      this.#unsentBytes -= frame.sizeBytes;
      this.#hasWritten = true;
      if (this.#parts.caller !== undefined) this.#parts.caller.wasAnswered = true;
      for (const packet of this.#parts.format.write(frame, blobs)) {
        await new Promise((resolve) => socket.send(packet, resolve)); // A failed write closes the socket.
        deadline.refresh();
      }
    }
    clearTimeout(deadline);
    this.#isWriting = false;
    if (this.#isClosing) socket.close(closeCodes['closed']);
  }

  #received(packet: Packet): void {
    if (this.#isClosing || this.gone.aborted) return;
    this.#unread.push(packet);
    this.#unreadBytes += packet.length + packetOverheadBytes;
    this.#regulate();
    void this.#read();
  }

  #regulate(): void {
    if (this.#isPaused || this.#unreadBytes > unreadBytesMax) this.#socket?.pause();
    else if (this.#socket?.isPaused === true) this.#socket.resume();
  }

  async #read(): Promise<void> {
    if (this.#isReading) return;
    this.#isReading = true;
    while (this.#unread.length > 0 && !this.#isPaused) {
      const packet = this.#unread.shift()!;
      this.#unreadBytes -= packet.length + packetOverheadBytes;
      await this.#take(packet);
      this.#regulate();
    }
    this.#isReading = false;
    if (this.#closeReason !== undefined && !this.#isPaused) this.end(this.#closeReason);
  }

  async #take(packet: Packet): Promise<void> {
    const { format, events, link } = this.#parts;
    const parcel = format.read(packet);
    if (typeof parcel === 'string') return this.reject(parcel);
    const waitMs = Math.max(this.#messages.borrow(), parcel === undefined ? 0 : this.#frames.borrow());
    if (waitMs > 0) await sleep(waitMs, undefined, { signal: this.gone }).catch(() => {});
    if (parcel === undefined || this.#isClosing || this.gone.aborted) return;
    this.blobs = parcel.blobs;
    await events.arrived({ ...parcel.frame, from: link }, this.gone).catch(() => {}); // The node reports its own failures.
    this.blobs = [];
  }

  reject(reason: string): void {
    if (this.gone.aborted) return;
    if (reason !== 'evicted') this.#parts.caller?.offended();
    this.#parts.events.turnedAway(reason, undefined);
    this.#socket?.close(closeCodes[reason]);
    this.end(reason);
  }

  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    this.#regulate();
    void this.#read();
  }

  /** Delivers nothing more, writes what waits, and closes by the handshake of RFC 6455 §7, within a deadline. */
  close(): Promise<void> {
    const ended = new Promise<void>((resolve) => this.gone.addEventListener('abort', () => resolve()));
    this.#isClosing = true;
    this.#unread.length = 0;
    this.#unreadBytes = 0;
    this.#timers.push(setTimeout(() => this.end('closed'), this.#parts.limits.closeTimeoutMs));
    this.setPaused(false);
    void this.#write();
    return ended;
  }

  end(reason: string): void {
    if (this.gone.aborted) return;
    this.#life.abort();
    for (const timer of this.#timers) clearTimeout(timer);
    this.discardUnsent();
    this.#unread.length = 0;
    this.#socket?.terminate();
    this.#parts.ended(reason);
  }
}
