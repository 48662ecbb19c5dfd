/**
 * The connections and streams between two nodes from one `linkUp` to the next `linkDown`.
 *
 * A session may have two connections, where both sides dialed at once: each side uses one of them, and no
 * frames have to be moved. When a connection breaks that carries frames, some of them may be missing, so the
 * whole session ends and both actors learn of it.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection, Stream } from '@libp2p/interface';
import type { Frame } from '../../../host/frames.ts';
import { bulkBytesOf } from '../../../host/large-messages.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { MonotonicClock, TokenBucket } from '../../../kernel/network/token-bucket.ts';
import { blobsTimeoutMs, stallTimeoutMs } from './blob-exchange.ts';
import { decodeEnvelope, envelopeBytesMax } from './envelope.ts';
import { piecesOf, PieceTooLong } from './framing.ts';
import { Handover } from './handover.ts';
import { announcedBytes, MalformedFrame, readAnnounced } from './large-frames.ts';
import type { SpokenProtocol, TransportLimits } from './options.ts';
import { OutgoingFrames } from './outgoing-frames.ts';
import { Pulse, pulseStreamName } from './pulse.ts';
import type { Stillness } from './stillness.ts';
import type { TransportEvents } from './transport.ts';
import { OtherVersion, streamNameOf, whyNotTaken, type Versions } from './versions.ts';

export interface SessionParts {
  readonly peer: NodeId;
  readonly events: TransportEvents;
  readonly limits: TransportLimits;
  readonly protocols: ReadonlyMap<string, SpokenProtocol>;
  /** Limits the frames of the peer, which has to wait when it sends more. */
  readonly frames: TokenBucket;
  readonly now: MonotonicClock;
  /** The peer has sent what no honest one sends. */
  offended(): void;
  isGreylisted(): boolean;
  /** The peer speaks another version of a protocol. */
  speaksOther(versions: Versions): void;
  readonly stillness: Stillness;
  /** Everything that arrived over this session has been handled, and nothing more will arrive. */
  ended(reason: string): void;
}

export class Session {
  readonly #parts: SessionParts;
  readonly #connections = new Set<Connection>();
  /** The time of the last sign of life of the peer on each connection. */
  readonly #heardAt = new WeakMap<Connection, number>();
  readonly #pulses = new WeakMap<Connection, Pulse>();
  /** The number of streams of frames that each connection has, in either direction, or had when it broke. */
  readonly #carrying = new Map<Connection, number>();
  readonly #outgoing = new Map<string, OutgoingFrames>();
  /** For each protocol, a promise that resolves when its last incoming stream has been read. */
  readonly #incoming = new Map<string, Promise<void>>();
  /** For each protocol, that of the stream that is being read. */
  readonly #handovers = new Map<string, Handover>();
  /**
   * Resolves to true when the session becomes the current one, or to false if it ends first; its frames are then lost.
   */
  readonly #begun = Promise.withResolvers<boolean>();
  readonly #over = new AbortController();
  /** Whether the peer has announced a graceful shutdown. */
  peerLeaves = false;

  constructor(parts: SessionParts) {
    this.#parts = parts;
  }

  get isEnded(): boolean {
    return this.#over.signal.aborted;
  }

  /** The connection for new streams: a direct one, where there is one. */
  get connection(): Connection | undefined {
    const open = [...this.#connections].filter(({ status }) => status === 'open');
    return open.find(({ direct }) => direct) ?? open[0];
  }

  get connections(): ReadonlySet<Connection> {
    return this.#connections;
  }

  /** Number of frames that wait for the peer to read. */
  get waiting(): number {
    let sum = 0;
    for (const { length } of this.#outgoing.values()) sum += length;
    return sum;
  }

  /** Bytes of the large messages among them. */
  get waitingBytes(): number {
    return bulkBytesOf([...this.#outgoing.values()]);
  }

  /** Bytes of all frames that wait to be sent or handled. */
  get frameBytes(): number {
    let sum = 0;
    for (const { bytes } of this.#outgoing.values()) sum += bytes;
    for (const { waitingBytes } of this.#handovers.values()) sum += waitingBytes;
    return sum;
  }

  /** From now on frames are passed on; everything of the earlier session has been handled. */
  begin(): void {
    this.#begun.resolve(true);
    void this.#watch();
  }

  /** Ends the session when the peer stops answering. A paused node sends no checks and receives no answers. */
  async #watch(): Promise<void> {
    const { limits, stillness } = this.#parts;
    while (!this.isEnded) {
      await sleep(limits.keepAliveMs, undefined, { signal: this.#over.signal }).catch(() => {});
      if (stillness.isStill) continue;
      const alive = await Promise.all([...this.#connections].map((connection) => this.#isAlive(connection)));
      if (alive.includes(false) && !stillness.isStill) this.end('keepAlive');
      this.#closeIdleRelays();
    }
  }

  /** Closes relayed connections that a direct one has replaced, once they have no streams. */
  #closeIdleRelays(): void {
    if (this.connection?.direct !== true) return;
    for (const connection of this.#connections) {
      const isIdle = connection.streams.every(({ protocol }) => protocol === pulseStreamName);
      if (!connection.direct && isIdle) void connection.close().catch(() => {});
    }
  }

  /**
   * Checks a silent connection. A check is also a sign of life for its receiver, so that only one of the two
   * nodes checks.
   */
  async #isAlive(connection: Connection): Promise<boolean> {
    const { now, limits } = this.#parts;
    const isHeard = (): boolean => now() - (this.#heardAt.get(connection) ?? -Infinity) < limits.keepAliveMs;
    if (isHeard()) return true;
    let pulse = this.#pulses.get(connection);
    if (pulse === undefined) this.#pulses.set(connection, (pulse = new Pulse(connection)));
    return (await pulse.isFelt(limits.keepAliveTimeoutMs)) || isHeard();
  }

  /** A large transfer makes progress: the peer is alive, although its answers may have to wait behind it. */
  progressed(connection: Connection): void {
    this.#heardAt.set(connection, this.#parts.now());
  }

  /** The peer has sent a sign of life; returns the milliseconds until it may send more, mostly 0. */
  heard(connection: Connection): number {
    this.#heardAt.set(connection, this.#parts.now());
    return this.#parts.frames.borrow();
  }

  add(connection: Connection): void {
    if (this.#connections.has(connection)) return;
    this.#connections.add(connection);
    connection.addEventListener('close', () => this.#lost(connection));
    // The connection may have closed before the listeners were added.
    if (connection.status !== 'open') return this.#lost(connection);
    const isFirstDirect =
      connection.direct && [...this.#connections].every((other) => other === connection || !other.direct);
    if (isFirstDirect) for (const frames of this.#outgoing.values()) frames.move();
  }

  #lost(connection: Connection): void {
    if (!this.#connections.delete(connection)) return;
    const streams = this.#carrying.get(connection) ?? 0;
    this.#carrying.delete(connection);
    if (this.#connections.size > 0 && streams === 0) return;
    this.end(this.peerLeaves ? 'closed' : 'reset');
  }

  /**
   * Counts one more stream of frames on a connection. A stream that ends before its connection does has lost
   * no frames.
   */
  #carry(connection: Connection, stream: Stream): void {
    const count = (change: number): void =>
      void this.#carrying.set(connection, (this.#carrying.get(connection) ?? 0) + change);
    count(1);
    stream.addEventListener('close', () => {
      if (stream.status === 'closed' && connection.status === 'open') count(-1);
    });
  }

  send(frame: Frame): void {
    const { protocol } = frame;
    let frames = this.#outgoing.get(protocol);
    if (frames === undefined) {
      const { events, protocols } = this.#parts;
      frames = new OutgoingFrames({
        open: () => this.#open(protocols.get(protocol)!),
        failed: (error) => this.#failed(error),
        refused: (refused) => events.refused(refused, 'unknownProtocol'),
        progressed: () => {
          if (this.connection !== undefined) this.progressed(this.connection);
        },
      });
      this.#outgoing.set(protocol, frames);
    }
    frames.push(frame);
  }

  #failed(error: unknown): void {
    const isOther = error instanceof OtherVersion;
    if (isOther) this.#parts.speaksOther(error);
    this.end(isOther ? 'version' : 'reset');
  }

  async #open(protocol: SpokenProtocol): Promise<Stream> {
    const { connection } = this;
    const { peer, limits } = this.#parts;
    if (connection === undefined) throw new Error(`the connection to ${peer} closed`);
    const signal = AbortSignal.timeout(limits.questionTimeoutMs);
    try {
      const stream = await connection.newStream(streamNameOf(protocol), { signal, runOnLimitedConnection: true });
      this.#carry(connection, stream);
      return stream;
    } catch (error) {
      // The peer has not answered in time. That is silence, not a broken connection.
      if (signal.aborted) this.end('keepAlive');
      throw (error as Error).name === 'UnsupportedProtocolError'
        ? await whyNotTaken(connection, protocol, signal)
        : error;
    }
  }

  /** Takes a stream of frames from the peer; an earlier one of the same protocol is read first. */
  accept(protocol: string, stream: Stream, connection: Connection): void {
    this.#carry(connection, stream);
    const before = this.#incoming.get(protocol) ?? Promise.resolve();
    this.#incoming.set(
      protocol,
      before.then(() => this.#read(protocol, stream, connection)),
    );
  }

  /** Frames that were received before a session ended are still handled, unless their sender is greylisted. */
  get #isShunned(): boolean {
    return this.isEnded && this.#parts.isGreylisted();
  }

  async #read(protocol: string, stream: Stream, connection: Connection): Promise<void> {
    const { peer, events, limits } = this.#parts;
    if (!(await this.#begun.promise)) return;
    const { signal } = this.#over;
    const handover = new Handover({
      arrived: (frame) => (this.#isShunned ? Promise.resolve() : events.arrived(frame, signal)),
      isUrgent: (frame) => events.isUrgent?.(frame) === true,
    });
    this.#handovers.set(protocol, handover);
    const pieces = piecesOf(stream, envelopeBytesMax);
    const take = async (envelope: Uint8Array, bytes?: Uint8Array): Promise<void> => {
      const frame = decodeEnvelope(envelope);
      if (frame === undefined) throw new MalformedFrame();
      const waitMs = this.heard(connection);
      if (waitMs > 0) await sleep(waitMs);
      await handover.take({ from: peer, protocol, ...frame, bytes: bytes ?? frame.bytes });
    };
    const takeLarge = async (length: number): Promise<void> => {
      const isTaken = await events.withRoom?.(peer, length, signal, async () => {
        // The message holds room for which other peers may wait, so it has the time limits of a blob.
        const giveUp = (): void => this.end('stalled');
        const deadline = setTimeout(giveUp, blobsTimeoutMs(length, limits)).unref();
        const stall = setTimeout(giveUp, stallTimeoutMs(limits)).unref();
        const noteProgress = (): void => {
          stall.refresh();
          this.progressed(connection);
        };
        const large = await readAnnounced(pieces, length, { progressed: noteProgress, takeUrgent: take }).finally(
          () => {
            clearTimeout(deadline);
            clearTimeout(stall);
          },
        );
        if (large !== undefined) await take(large.envelope, large.bytes);
      });
      if (isTaken !== true) throw new PieceTooLong(length, envelopeBytesMax);
    };
    try {
      for await (const piece of pieces) {
        if (this.#isShunned) break;
        const length = announcedBytes(piece);
        await (length === undefined ? take(piece) : takeLarge(length));
      }
      await handover.settled();
      await stream.close();
    } catch (error) {
      if (!this.isEnded) {
        events.turnedAway(error instanceof PieceTooLong ? 'tooLarge' : 'malformed', peer);
        this.end('reset');
        // A stream that merely breaks is no offence.
        if (error instanceof PieceTooLong || error instanceof MalformedFrame) this.#parts.offended();
      }
      await handover.settled();
    }
  }

  /**
   * Ends the session: waiting frames are dropped, and received ones are still handled unless this end broke
   * the connection.
   */
  end(reason: string): void {
    if (this.isEnded) return;
    this.#over.abort();
    this.#begun.resolve(false);
    for (const frames of this.#outgoing.values()) frames.drop();
    for (const connection of this.#connections) {
      connection.abort(new Error(`the link to ${this.#parts.peer} ended: ${reason}`));
    }
    void Promise.all(this.#incoming.values()).then(() => this.#parts.ended(reason));
  }

  /** Resolves when the peer has received every frame, or has gone. */
  async finish(): Promise<void> {
    await Promise.all([...this.#outgoing.values()].map((frames) => frames.finish()));
  }
}
