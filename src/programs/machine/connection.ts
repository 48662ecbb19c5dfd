/** One end of a TCP connection, as Linux keeps it. It outlives the links of the world, and its own process. */
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Segment } from '../protocol.ts';
import type { Endpoint } from './addresses.ts';
import type { Clock } from './clock.ts';
import { Outage, type Interrupted, type KeepAlive } from './outage.ts';
import type { ReadChance } from './read-chance.ts';
import { ReceiveWindow, SendWindow, type Piece } from './windows.ts';

/** A holder that reads when it likes. Errors are named as in POSIX. */
export interface Socket {
  connected(error?: string): void;
  /** There may be something to read, or room to write. */
  changed(): void;
}

export interface Route {
  /** Both ends know a connection by this name. */
  readonly name: string;
  readonly isClient: boolean;
  readonly peer: NodeId;
  readonly local: Endpoint;
  readonly remote: Endpoint;
}

/** What the machine's TCP does for a connection. */
export interface Stack {
  readonly clock: Clock;
  /** Whether segments have already waited for a blocked process, so that their reading is not delayed further. */
  readonly isCatchingUp: boolean;
  send(to: NodeId, segment: Segment): void;
  /** Calls `flush` before the step ends. */
  flushLater(connection: Connection): void;
  remove(connection: Connection): void;
}

const readBytesMax = 65_536;
/** What left this long before a link fell silent would have been acknowledged. */
const acknowledgementUs = 200_000;
/** What left this long before has arrived even over a slow link, so a closed connection need not ask. */
const arrivalUsMax = 10_000_000;

export class Connection implements Interrupted {
  readonly route: Route;
  socket: Socket | undefined;
  isConnecting: boolean;
  /** The holder has let go of it. */
  isClosed = false;
  keepAlive: KeepAlive | undefined;
  idleSinceUs: Micros;
  readonly #stack: Stack;
  /** Undefined on the loopback. */
  readonly #chance: ReadChance | undefined;
  readonly #out = new SendWindow();
  readonly #in = new ReceiveWindow();
  #sentUs: Micros;
  #outage: Outage | undefined;
  #mustRepeat = false;
  #isReadDelayed = false;
  #isOver = false;
  /** The next read or write reports it. */
  #error: string | undefined;

  constructor(route: Route, stack: Stack, chance: ReadChance | undefined) {
    this.route = route;
    this.isConnecting = route.isClient;
    this.#stack = stack;
    this.#chance = chance;
    this.idleSinceUs = this.#sentUs = stack.clock.monoUs;
  }

  get roomBytes(): number {
    return this.#isOver ? Infinity : this.#out.roomBytes;
  }

  /** Takes all of `bytes`, also beyond `roomBytes`, and keeps them. */
  write(bytes: Uint8Array): string | undefined {
    if (this.#isOver || this.#out.isEnding) return this.#takeError() ?? 'EPIPE';
    this.#out.push(bytes);
    if (bytes.length > 0) this.#written();
    return undefined;
  }

  /** Ends the own direction. */
  end(): void {
    if (this.#isOver || this.#out.isEnding) return;
    this.#out.isEnding = true;
    this.#written();
  }

  #written(): void {
    this.#stack.flushLater(this);
    this.#outage?.insist();
  }

  get isReadable(): boolean {
    return !this.#isReadDelayed && (this.#in.unread.sizeBytes > 0 || this.#in.hasEnded || this.#isOver);
  }

  /** Bytes, `EOF`, or the name of an error. The connection must be readable. */
  read(bytesMax: number = readBytesMax): Uint8Array | string {
    const arrivedBytes = Math.min(this.#in.unread.sizeBytes, bytesMax);
    if (arrivedBytes === 0) return (this.#in.hasEnded ? undefined : this.#takeError()) ?? 'EOF';
    const bytes = this.#in.unread.take(this.#chance?.sizeOfRead(arrivedBytes) ?? arrivedBytes);
    if (this.#in.owesReceipt) this.#stack.flushLater(this);
    return bytes;
  }

  #takeError(): string | undefined {
    const error = this.#error;
    this.#error = undefined;
    return error;
  }

  setKeepAlive(keepAlive: KeepAlive | undefined): void {
    this.keepAlive = keepAlive;
    this.idleSinceUs = this.#stack.clock.monoUs;
    this.#outage?.plan();
  }

  /** What has been written is still delivered, unless something is unread. */
  close(): void {
    this.isClosed = true;
    this.socket = undefined;
    if (this.#in.unread.sizeBytes > 0) return this.reset();
    if (this.isConnecting && this.#outage !== undefined) return this.#finish();
    this.end();
    this.#outage?.plan();
    if (this.#isDone) this.#finish();
  }

  reset(): void {
    this.isClosed = true;
    this.socket = undefined;
    if (this.#isOver) return;
    this.#out.isEnding &&= !this.#out.hasUnsent;
    this.flush();
    this.#stack.send(this.route.peer, { kind: 'Reset', ...this.#header, cause: 'aborted' });
    this.#finish();
  }

  get #isDone(): boolean {
    return this.#in.hasEnded && this.#out.isDelivered;
  }

  /** Whether it is closed, and only waits for an acknowledgement that need never come. */
  isSpentSince(timeUs: Micros): boolean {
    return this.isClosed && !this.#out.hasUnsent && this.#outage === undefined && this.#sentUs < timeUs;
  }

  #finish(): void {
    this.#isOver = true;
    this.#outage?.end();
    this.#outage = undefined;
    this.#out.clear();
    this.#stack.remove(this);
  }

  fail(error: string): void {
    const { isConnecting } = this;
    this.isConnecting = false;
    this.#error = error === 'ECONNRESET' && this.#in.hasEnded ? 'EPIPE' : error;
    this.#finish();
    if (isConnecting) this.socket?.connected(error);
    else this.socket?.changed();
  }

  get #header(): { connection: string; toClient: boolean } {
    return { connection: this.route.name, toClient: !this.route.isClient };
  }

  /** Asks the peer to answer, and to repeat what has not arrived. */
  probe(): void {
    const { peer, local, remote } = this.route;
    if (!this.isConnecting) return this.#stack.send(peer, { kind: 'Probe', ...this.#header, ...this.#in.receipt() });
    const from = { fromAddress: local.address, fromPort: local.port };
    this.#stack.send(peer, { kind: 'Connect', ...this.#header, address: remote.address, port: remote.port, ...from });
  }

  accept(): void {
    this.#stack.send(this.route.peer, { kind: 'Accept', ...this.#header });
  }

  flush(): void {
    if (this.#isOver || this.isConnecting || this.#outage !== undefined) return;
    const pieces = this.#mustRepeat ? [...this.#out.inFlight] : [];
    for (let piece = this.#out.next(); piece !== undefined; piece = this.#out.next()) pieces.push(piece);
    if (pieces.length > 0) this.#sentUs = this.#stack.clock.monoUs;
    for (const { offset, bytes, isLast } of pieces) {
      const data = { ...this.#header, ...this.#in.receipt(), offset, bytes };
      this.#stack.send(this.route.peer, isLast ? { kind: 'End', ...data } : { kind: 'Data', ...data });
    }
    if (pieces.length === 0 && (this.#mustRepeat || this.#in.owesReceipt)) {
      this.#stack.send(this.route.peer, { kind: 'Ack', ...this.#header, ...this.#in.receipt() });
    }
    this.#mustRepeat = false;
  }

  receive(segment: Segment): void {
    if (segment.kind === 'Reset') return this.#wasReset(segment.cause);
    if (segment.kind === 'Connect') return this.accept();
    this.#heard();
    if (segment.kind === 'Accept') return;
    this.#out.acknowledge(segment);
    if (segment.kind === 'Probe') this.#mustRepeat = true;
    else if (segment.kind !== 'Ack') this.#take({ ...segment, isLast: segment.kind === 'End' });
    if (this.#mustRepeat || this.#out.hasUnsent || this.#in.owesReceipt) this.#stack.flushLater(this);
    if (this.isClosed && this.#in.unread.sizeBytes > 0) this.reset();
    else if (this.#isDone) this.#finish();
    this.socket?.changed();
  }

  #heard(): void {
    this.idleSinceUs = this.#stack.clock.monoUs;
    if (this.#outage !== undefined && (this.#outage.hasProbed || this.isConnecting)) {
      this.#outage.end();
      this.#outage = undefined;
      this.#mustRepeat = !this.isConnecting;
    }
    if (!this.isConnecting) return;
    this.isConnecting = false;
    this.#stack.flushLater(this);
    this.socket?.connected();
  }

  #take(piece: Piece): void {
    if (!this.#in.take(piece)) return this.missedSegment();
    const delayUs =
      this.#isReadDelayed || piece.isLast || this.#stack.isCatchingUp ? 0 : (this.#chance?.delayUs() ?? 0);
    if (delayUs === 0) return;
    this.#isReadDelayed = true;
    this.#stack.clock.after(delayUs, () => {
      this.#isReadDelayed = false;
      this.socket?.changed();
    });
  }

  #wasReset(cause: Extract<Segment, { kind: 'Reset' }>['cause']): void {
    if (this.isConnecting) this.fail('ECONNREFUSED');
    else if (cause === 'aborted' || this.isClosed || this.#outage?.isQuiet !== true) this.fail('ECONNRESET');
    else if (cause === 'processEnded') this.peerDied(this.#stack.clock.monoUs);
    else this.#outage.forgotten();
  }

  /** Whether Linux would still wait for an acknowledgement from a peer that has been silent since then. */
  #isWaiting(silentSinceUs: Micros): boolean {
    if (this.isConnecting || this.#out.hasUnsent) return true;
    if (this.#outage !== undefined) return !this.#outage.isQuiet;
    return this.#out.inFlight.length > 0 && this.#sentUs >= silentSinceUs - acknowledgementUs;
  }

  /** A segment of either end is lost, although the link is up. */
  missedSegment(): void {
    if (this.#outage !== undefined) return;
    const { clock } = this.#stack;
    this.#outage = new Outage(clock, this, clock.monoUs, this.#isWaiting(clock.monoUs));
    this.#outage.plan();
  }

  /** Nothing has crossed the link since then. */
  linkLost(silentSinceUs: Micros): void {
    if (this.#outage !== undefined) return;
    if (this.isSpentSince(silentSinceUs - arrivalUsMax)) return this.#finish();
    const sinceUs = this.isConnecting ? this.#sentUs : silentSinceUs;
    this.#outage = new Outage(this.#stack.clock, this, sinceUs, this.#isWaiting(silentSinceUs));
    this.#outage.retry();
  }

  /** The peer's process has died. Its kernel ends the connection, or resets it if it had not read everything. */
  peerDied(sinceUs: Micros): void {
    if (this.isConnecting) return this.fail('ECONNREFUSED');
    if (this.#isWaiting(sinceUs) || this.isClosed) return this.fail('ECONNRESET');
    if (this.#outage?.isForgotten === true) return;
    // A later write still has to ask, and to be reset.
    this.#outage ??= new Outage(this.#stack.clock, this, sinceUs, false);
    this.#outage.forgotten();
    this.#in.hasEnded = true;
    this.socket?.changed();
  }
}
