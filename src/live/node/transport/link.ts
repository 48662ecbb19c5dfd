/**
 * Manages the connection to one peer over time: it dials when there are frames to send, runs sessions one
 * after another, and queues frames in between.
 *
 * `linkUp` and `linkDown` alternate. A new session begins only when everything of the one before has been
 * handled, so that an actor receives the last messages of a peer before it learns that the peer is back.
 */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { Connection, Stream } from '@libp2p/interface';
import type { Frame } from '../../../host/frames.ts';
import type { AbuseGuard } from '../../../host/guard.ts';
import { bulkBytesOf } from '../../../host/large-messages.ts';
import type { PeerAllowance } from '../../../host/peer-allowance.ts';
import { limits as hardLimits } from '../../../kernel/limits.ts';
import type { MonotonicClock } from '../../../kernel/network/token-bucket.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { dialBack } from './dial-back.ts';
import { dial, DialFailed, type DialParts } from './dial.ts';
import type { HolePunching } from './hole-punching.ts';
import type { SpokenProtocol } from './options.ts';
import { bytesOfFrames } from './outgoing-frames.ts';
import type { KnownPeer } from './roster.ts';
import { Session } from './session.ts';
import type { Stillness } from './stillness.ts';
import type { TransportEvents } from './transport.ts';
import { behindOf, otherVersionWords, type Versions } from './versions.ts';

export interface LinkParts extends DialParts {
  readonly events: TransportEvents;
  readonly protocols: ReadonlyMap<string, SpokenProtocol>;
  readonly now: MonotonicClock;
  readonly guard: AbuseGuard;
  /** Receives log lines for people. */
  readonly log: (line: string) => void;
  readonly stillness: Stillness;
  /** Only where this node is reached through relays. */
  readonly punching: HolePunching | undefined;
}

export class Link {
  readonly #peer: KnownPeer;
  readonly #parts: LinkParts;
  #session: Session | undefined;
  /** The session that follows when the current one has been handled to its end. */
  #next: Session | undefined;
  /** Frames without a session. */
  #waiting: Frame[] = [];
  #dialing: Promise<void> | undefined;
  /** The last relayed connection of the peer, while this node tries to replace it by a direct one. */
  #leaving: Connection | undefined;
  /** The time since which the peer's queue has been full; undefined when it is not. */
  #fullSince: number | undefined;
  /**
   * The sides (this node or the peer) already logged as needing an upgrade, so that retries do not repeat the message.
   */
  readonly #behind = new Set<string>();
  readonly #allowance: PeerAllowance;

  constructor(peer: KnownPeer, parts: LinkParts) {
    this.#peer = peer;
    this.#parts = parts;
    this.#allowance = parts.guard.allowanceOf(peer.id);
  }

  get peerId(): KnownPeer['peerId'] {
    return this.#peer.peerId;
  }

  get nodeId(): KnownPeer['id'] {
    return this.#peer.id;
  }

  get isUp(): boolean {
    return this.#session?.isEnded === false;
  }

  /** Whether the current connection leads through a relay. */
  get isRelayed(): boolean {
    return this.isUp && [...this.#session!.connections].some(({ direct }) => !direct);
  }

  /** The current connection; undefined while there is none. */
  get connection(): Connection | undefined {
    return this.isUp ? this.#session!.connection : undefined;
  }

  /** Bytes of the frames that wait to be sent or handled. */
  get frameBytes(): number {
    return bytesOfFrames(this.#waiting) + (this.#session?.frameBytes ?? 0);
  }

  send(frame: Frame): void {
    const waiting = this.#waiting.length + (this.#session?.waiting ?? 0);
    if (waiting >= this.#parts.limits.sendQueueFramesMax) return this.#refuse(frame);
    if (frame.bulkBytes !== undefined) {
      const waitingBytes = bulkBytesOf(this.#waiting) + (this.#session?.waitingBytes ?? 0);
      if (waitingBytes >= hardLimits.sendQueueBytesMax) return this.#refuse(frame);
    }
    this.#fullSince = undefined;
    if (this.isUp) return this.#session!.send(frame);
    this.#waiting.push(frame);
    void this.connect();
  }

  /** Refuses a frame because the queue is full, and disconnects the peer if it has been full for `stallLimitMs`. */
  #refuse(frame: Frame): void {
    const { events, limits, now } = this.#parts;
    events.refused(frame, 'queueFull');
    this.#fullSince ??= now();
    if (now() - this.#fullSince < limits.stallLimitMs) return;
    this.#fullSince = undefined;
    this.disconnect('stalled');
  }

  /** Dials unless there is a connection or a dial in progress. Resolves when that is over, with or without success. */
  connect(): Promise<void> {
    // Do not dial while a session exists, even one that is ending: a successor may be waiting.
    if (this.#session !== undefined) return Promise.resolve();
    this.#dialing ??= this.#dial().then(() => {
      this.#dialing = undefined;
      // A connection that came and went meanwhile may leave frames behind, for which this node dials again.
      if (this.#waiting.length > 0) void this.connect();
    });
    return this.#dialing;
  }

  async #dial(): Promise<void> {
    try {
      const connection = await dial(this.#parts, this.#peer, () => this.#session !== undefined);
      if (connection !== undefined) this.opened(connection);
    } catch (error) {
      // The peer may have connected to this node meanwhile.
      if (this.#session === undefined) this.#failed(error instanceof DialFailed ? error.reason : 'unreachable');
    }
  }

  #failed(reason: string): void {
    if (this.#waiting.length === 0) return;
    this.#waiting = [];
    this.#parts.events.linkDown(this.#peer.id, reason);
  }

  /** There is a new connection, dialed by either side. libp2p may announce each one more than once. */
  opened(connection: Connection): void {
    if (connection.status !== 'open' && this.#sessionOf(connection) === undefined) return;
    if (this.#sessionOf(connection) === undefined && !connection.direct && connection.direction === 'inbound') {
      void this.#leaveRelay(connection);
    }
    if (this.isUp) {
      if (!this.#isReplacedBy(connection)) return this.#session!.add(connection);
      this.#session!.end('replaced');
    }
    if (this.#next === undefined || this.#next.isEnded) this.#next = this.#newSession();
    this.#next.add(connection);
    if (this.#session === undefined) this.#begin();
  }

  /**
   * Tries to replace a relayed connection by a direct one. Where that fails, the relay stays in use. One
   * attempt at a time: a peer that reconnects again and again would otherwise take all the dialing capacity
   * of this node.
   */
  async #leaveRelay(relayed: Connection): Promise<void> {
    const isUnderWay = this.#leaving !== undefined;
    this.#leaving = relayed;
    if (isUnderWay) return;
    let tried: Connection;
    do {
      tried = this.#leaving;
      if (!(await dialBack(this.#parts, this.#peer))) await this.#parts.punching?.begin(tried);
    } while (tried !== this.#leaving);
    this.#leaving = undefined;
  }

  /**
   * Whether a new inbound connection means that the peer has lost the existing one. A connected peer dials only if both
   * sides dialed at once, and then the existing connection is outbound and no older than the dial timeout.
   */
  #isReplacedBy(connection: Connection): boolean {
    if (connection.direction === 'outbound') return false;
    const isOld = ({ direction, timeline }: Connection): boolean =>
      direction === 'inbound' || timeline.open + this.#parts.limits.dialTimeoutMs < connection.timeline.open;
    return [...this.#session!.connections].some(
      (other) => other !== connection && other.direct === connection.direct && isOld(other),
    );
  }

  #newSession(): Session {
    const { events, limits, protocols, now, stillness } = this.#parts;
    const session: Session = new Session({
      peer: this.#peer.id,
      events,
      limits,
      protocols,
      now,
      stillness,
      frames: this.#allowance.frames,
      offended: () => this.#offend(),
      isGreylisted: () => this.#parts.guard.isGreylisted(this.#peer.id),
      speaksOther: (versions) => this.speaksOther(versions),
      ended: (reason) => this.#ended(session, reason),
    });
    return session;
  }

  #begin(): void {
    const session = this.#next;
    this.#next = undefined;
    this.#session = session;
    if (session === undefined) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const frame of waiting) session.send(frame);
    session.begin();
    this.#parts.events.linkUp(this.#peer.id);
  }

  #ended(session: Session, reason: string): void {
    // A session that ended before its turn was never announced.
    if (session === this.#next) this.#next = undefined;
    if (session !== this.#session) return;
    this.#session = undefined;
    this.#parts.events.linkDown(this.#peer.id, reason);
    this.#begin();
    if (this.#session === undefined && this.#waiting.length > 0) void this.connect();
  }

  /** Counts a stream of the peer. It is disconnected if it opens far more than its rate allows. */
  streamOpened(): void {
    if (!this.isUp || this.#allowance.streams.borrow() <= this.#parts.limits.questionTimeoutMs) return;
    this.cutOff('flood');
  }

  /** Disconnects a peer that has exceeded a limit which no honest one reaches, and counts the offence. */
  cutOff(reason: string): void {
    this.turnAway(reason);
    this.#offend();
    this.disconnect('reset');
  }

  /** Delays a stream while the peer exceeds its rate. */
  async pace(): Promise<void> {
    const debtMs = this.#allowance.streams.borrow(0);
    if (debtMs > 0) await sleep(Math.min(debtMs, this.#parts.limits.questionTimeoutMs));
  }

  /** Whether a request for a blob is answered. Repeated ones are delayed. */
  async grants({ blob, bytes }: BlobRef, gone: AbortSignal): Promise<boolean> {
    const waitMs = this.#allowance.requested(blob, bytes);
    if (waitMs === undefined) this.turnAway('repeated');
    else if (waitMs > 0) await sleep(waitMs, undefined, { signal: gone }).catch(() => {});
    return waitMs !== undefined && !gone.aborted;
  }

  /**
   * It always yields to the event loop, as a frame in the mailbox does. Otherwise a buffer of forgeries would be
   * checked in one turn.
   */
  async blame(reason: string, gone: AbortSignal): Promise<void> {
    await nextTurn();
    if (gone.aborted && reason === 'missingBlob') return;
    const { waitMs, isOffence } = this.#allowance.refused(reason);
    if (isOffence) this.#offend();
    if (waitMs > 0) await sleep(waitMs, undefined, { signal: gone }).catch(() => {});
  }

  #offend(): void {
    const { guard, limits, log } = this.#parts;
    if (!guard.offend(this.#peer.id)) return;
    log(
      `${this.#peer.id} keeps breaking the rules of the transport, and is greylisted for ${limits.greylistMs / 1_000} s`,
    );
    this.turnAway('greylisted');
    this.disconnect('reset');
  }

  turnAway(reason: string): void {
    this.#parts.events.turnedAway(reason, this.#peer.id);
  }

  /** The two nodes have no common version of a protocol, as either of them has found out. */
  speaksOther(versions: Versions): void {
    const behind = behindOf(this.#peer.id, versions);
    if (versions.theirs === versions.ours.version || this.#behind.has(behind)) return;
    this.#behind.add(behind);
    this.#parts.log(otherVersionWords(this.#peer.id, versions));
  }

  /** Takes a new stream of frames. */
  accept(protocol: string, stream: Stream, connection: Connection): void {
    this.opened(connection);
    const session = this.#sessionOf(connection);
    if (session === undefined) stream.abort(new Error('this connection is over'));
    else session.accept(protocol, stream, connection);
  }

  /** The peer has sent a sign of life; returns the milliseconds until it may send more. */
  heard(connection: Connection): number {
    return this.#sessionOf(connection)?.heard(connection) ?? 0;
  }

  /** A large transfer over a connection makes progress. */
  progressed(connection: Connection): void {
    this.#sessionOf(connection)?.progressed(connection);
  }

  /** Called when the peer announces a graceful shutdown. */
  peerLeaves(connection: Connection): void {
    const session = this.#sessionOf(connection);
    if (session !== undefined) session.peerLeaves = true;
  }

  #sessionOf(connection: Connection): Session | undefined {
    return [this.#session, this.#next].find((session) => session?.connections.has(connection));
  }

  /** Aborts the connection; frames in transit are lost. */
  disconnect(reason: string): void {
    this.#next?.end(reason);
    this.#session?.end(reason);
  }

  /** Resolves when the peer has received everything that was sent to it, or cannot. */
  async finish(): Promise<void> {
    await this.#dialing;
    await this.#session?.finish();
  }
}
