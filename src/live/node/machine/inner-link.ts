/**
 * A node's end of a link that uses no socket of its own: a *local* link to a node of the same process, or a *carried*
 * link over a carrier (host/carriage/carriage.ts).
 *
 * It greets the peer (greeting.ts), and hands the node what arrives, one at a time and in order: `linkUp`, frames,
 * `linkDown`. The link of a guest (../transport/changing-roster.ts) carries only questions.
 */
import { sizeOfParcel, type FrameParcel } from '../../../host/carriage/parcels.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef, BlobStore } from '../../../kernel/storage/blobs.ts';
import type { TransportLimits } from '../transport/options.ts';
import type { TransportEvents } from '../transport/transport.ts';
import { behindOf, otherVersionWords } from '../transport/versions.ts';
import { CarriedQuestions, isQuestionParcel } from './carried-questions.ts';
import { greetingOf, greetingProtocol, readGreeting, type Greeter, type Greeting } from './greeting.ts';
import type { PeerKey } from './peer-keys.ts';

/** What moves parcels between the ends of links. */
export interface Conveyor {
  /** Whether both ends are in this process, so that blobs need no check. */
  readonly isLocal: boolean;
  /** The longest time that a parcel may be under way, in ms. */
  readonly travelMsMax: number;
  /** Returns why the parcel is refused, if it is. */
  send(node: NodeId, peer: NodeId, parcel: FrameParcel): string | undefined;
  disconnect(node: NodeId, peer: NodeId): void;
  /** A link that was full has room again. */
  roomMade(): void;
}

export interface InnerLinkParts extends Greeter {
  readonly id: NodeId;
  readonly events: TransportEvents;
  readonly blobs: BlobStore;
  readonly limits: TransportLimits;
  readonly hearsOfLinks: boolean;
  readonly log: (line: string) => void;
  /** Aborts when the node has ended. */
  readonly over: AbortSignal;
  /** Pending while the node is paused. */
  readonly resumed: () => Promise<void> | undefined;
  readonly isGreylisted: (peer: NodeId) => boolean;
  readonly keyOf: (peer: NodeId) => PeerKey | undefined;
  readonly answer: (asker: PeerKey | undefined, name: string, question: Value) => Promise<Value>;
  /** Is told of carried links to members, also if the node does not hear of links. */
  readonly linked: (peer: NodeId) => void;
}

/** One link, from `linkUp` to `linkDown`. */
interface Session {
  /** The key that has opened a carried link. The link of a guest stays one when its node joins. */
  readonly key: PeerKey | undefined;
  /** What a guest has sent. */
  guestBytes: number;
  /** Frames that came before the greeting; undefined once that has come. */
  early: FrameParcel[] | undefined;
  isAccepted: boolean;
  /** The protocols of which the peer speaks another version. */
  readonly foreign: Set<string>;
  /** The reason of `linkDown`, if this end has ended the link. */
  ending?: string;
  disconnectTimer?: ReturnType<typeof setTimeout>;
}

/**
 * A link is full once it holds this many bytes that the node has not taken. A local link holds no copies, and counts
 * frames instead.
 */
const waitingBytesMax = 4 * 1_048_576;

/** A peer whose frames are ignored is cut off after this time, in which it gets the greeting that tells it why. */
const ignoredMs = 1_000;

/** Room for an application, and for the receipts of a roster. */
const guestBytesMax = 65_536;

export class InnerLink {
  readonly #questions: CarriedQuestions;
  readonly #peer: NodeId;
  readonly #parts: InnerLinkParts;
  readonly #conveyor: Conveyor;
  #session: Session | undefined;
  #hasGreeted = false;
  /** Settles when the node has taken all that has arrived. */
  #taken: Promise<void> = Promise.resolve();
  #waiting = 0;
  #waitingBytes = 0;
  /** The parcel that the node is taking. */
  #current: FrameParcel | undefined;
  readonly #behind = new Set<string>();

  constructor(peer: NodeId, parts: InnerLinkParts, conveyor: Conveyor) {
    this.#peer = peer;
    this.#parts = parts;
    this.#conveyor = conveyor;
    this.#questions = new CarriedQuestions({
      send: (parcel) => (parts.over.aborted ? 'closed' : conveyor.send(parts.id, peer, parcel)),
      answer: (name, question) => parts.answer(this.#session?.key, name, question),
    });
  }

  get #isOfGuest(): boolean {
    return this.#session?.key?.isGuest === true;
  }

  get isUp(): boolean {
    return this.#session !== undefined && !this.#isOfGuest;
  }

  get isFull(): boolean {
    const isHeavy = !this.#conveyor.isLocal && this.#waitingBytes >= waitingBytesMax;
    return isHeavy || this.#waiting >= this.#parts.limits.sendQueueFramesMax;
  }

  /** Returns why the parcel is refused, if it is. */
  send(parcel: FrameParcel): string | undefined {
    this.#endVisit();
    if (this.#session?.foreign.has(parcel.label.protocol) === true) return void this.disconnect('version');
    return this.#greet() ?? this.#conveyor.send(this.#parts.id, this.#peer, parcel);
  }

  ask(name: string, question: Value, signal?: AbortSignal): Promise<Value> {
    const { over } = this.#parts;
    this.#endVisit();
    return this.#questions.ask(name, question, AbortSignal.any(signal === undefined ? [over] : [over, signal]));
  }

  /** What is meant for a member needs a link that the member's key has opened. */
  #endVisit(): void {
    if (this.#isOfGuest) this.disconnect('replaced');
  }

  /** Counts a signed piece of the peer. False if it is a guest that has sent too much, whose link then ends. */
  admitPiece(bytes: number): boolean {
    if (!this.#isOfGuest) return true;
    this.#session!.guestBytes += bytes;
    if (this.#session!.guestBytes <= guestBytesMax) return true;
    this.disconnect('reset');
    return false;
  }

  /** The peer is no member any more. What waits for it is dropped, also behind a dial. */
  cutOff(): void {
    this.#conveyor.disconnect(this.#parts.id, this.#peer);
  }

  #greet(): string | undefined {
    if (this.#hasGreeted) return undefined;
    this.#hasGreeted = true;
    const refusal = this.#conveyor.send(this.#parts.id, this.#peer, greetingOf(this.#parts));
    if (refusal !== undefined) this.#hasGreeted = false;
    return refusal;
  }

  disconnect(reason: string): void {
    if (this.#session === undefined) return;
    this.#session.ending = reason;
    this.#conveyor.disconnect(this.#parts.id, this.#peer);
  }

  opened(): void {
    const { events, hearsOfLinks, keyOf, linked } = this.#parts;
    const key = this.#conveyor.isLocal ? undefined : keyOf(this.#peer);
    this.#session = { key, guestBytes: 0, early: [], isAccepted: false, foreign: new Set() };
    if (this.#isOfGuest) return;

    if (key !== undefined) this.#next(() => linked(this.#peer));
    if (hearsOfLinks) this.#next(() => events.linkUp(this.#peer));
    this.#greet();
  }

  /** The link has ended, or none could be made. */
  ended(reason: string): void {
    const { events, hearsOfLinks } = this.#parts;
    const wasOfGuest = this.#isOfGuest;
    const told = this.#session?.ending ?? reason;
    clearTimeout(this.#session?.disconnectTimer);
    for (const parcel of this.#session?.early?.splice(0) ?? []) this.#count(parcel, -1);
    this.#session = undefined;
    this.#hasGreeted = false;
    this.#questions.failAll(told);
    if (hearsOfLinks && !wasOfGuest) this.#next(() => events.linkDown(this.#peer, told));
  }

  arrived(parcel: FrameParcel): void {
    const session = this.#session;
    if (session === undefined) return;
    if (isQuestionParcel(parcel)) return this.#questions.receive(parcel) ? undefined : this.#refusePeer();
    if (this.#isOfGuest) return;

    const { early } = session;
    if (parcel.label.protocol !== greetingProtocol) {
      this.#count(parcel, 1);
      if (early === undefined) return this.#queue(session, parcel);
      early.push(parcel);
      // The greeting is sent first, and could not come in any more.
      if (this.isFull) this.#refusePeer();
      return;
    }
    if (early === undefined) return;
    const greeting = readGreeting(parcel.label.bytes);
    if (greeting === undefined) return this.#refusePeer();
    session.early = undefined;
    this.#compareVersions(session, greeting);
    this.#compareClocks(greeting);
    const { settings } = this.#parts;
    this.#next(async () => {
      session.isAccepted = (await settings?.accepts(this.#peer, greeting.settings).catch(() => false)) ?? true;
    });
    for (const one of early) this.#queue(session, one);
  }

  #refusePeer(): void {
    this.#parts.events.turnedAway('malformed', this.#peer);
    this.disconnect('reset');
  }

  #compareVersions({ foreign }: Session, { versions }: Greeting): void {
    for (const ours of this.#parts.protocols) {
      const theirs = versions.get(ours.name) ?? ours.version;
      if (theirs === ours.version) continue;
      foreign.add(ours.name);
      const behind = behindOf(this.#peer, { ours, theirs });
      if (!this.#behind.has(behind)) this.#parts.log(otherVersionWords(this.#peer, { ours, theirs }));
      this.#behind.add(behind);
    }
  }

  /** The age of a greeting is unknown, so a clock that is behind by less than its longest journey counts as right. */
  #compareClocks({ wallMs }: Greeting): void {
    const { wallClock } = this.#parts;
    if (wallClock === undefined || wallMs === undefined || this.#conveyor.isLocal) return;
    const aheadMs = wallMs - wallClock.now();
    wallClock.compared(this.#peer, aheadMs > 0 ? aheadMs : Math.min(0, aheadMs + this.#conveyor.travelMsMax));
  }

  #count(parcel: FrameParcel, sign: 1 | -1): void {
    const wasFull = this.isFull;
    this.#waiting += sign;
    this.#waitingBytes += sign * sizeOfParcel(parcel);
    if (wasFull && !this.isFull) this.#conveyor.roomMade();
  }

  #queue(session: Session, parcel: FrameParcel): void {
    this.#next(() => this.#deliver(session, parcel).finally(() => this.#count(parcel, -1)));
  }

  #next(turn: () => void | Promise<void>): void {
    const { resumed, over } = this.#parts;
    this.#taken = this.#taken.then(resumed).then(() => (over.aborted ? undefined : turn()));
  }

  async #deliver(session: Session, parcel: FrameParcel): Promise<void> {
    const { events, over, isGreylisted } = this.#parts;
    const { serial: _serial, signature, isData, ...label } = parcel.label;
    if (!session.isAccepted || isGreylisted(this.#peer)) return this.#ignore(session, 'reset');
    if (session.foreign.has(label.protocol)) {
      events.turnedAway('version', this.#peer);
      return this.#ignore(session, 'version');
    }
    this.#current = parcel;
    const frame = { ...label, from: this.#peer, ...(signature !== null && { signature }), ...(isData && { isData }) };
    await events.arrived(frame, over);
    this.#current = undefined;
  }

  #ignore(session: Session, reason: string): void {
    if (session !== this.#session) return;
    session.disconnectTimer ??= setTimeout(() => this.disconnect(reason), ignoredMs).unref();
  }

  /** Puts blobs of the frame that the node is taking into its store. Returns whether all are there and sound. */
  unload(refs: readonly BlobRef[]): boolean {
    const cargo = new Map(this.#current?.blobs.map(({ ref, content }) => [ref.blob, content]));
    return refs.every((ref) => {
      const content = cargo.get(ref.blob);
      const digest = this.#conveyor.isLocal ? ref.blob : undefined;
      const isSound = content !== undefined && this.#parts.blobs.putNamed(ref, content, digest);
      if (isSound) this.#parts.blobs.share(ref, this.#peer);
      return isSound;
    });
  }
}
