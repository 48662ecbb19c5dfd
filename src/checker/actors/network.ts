/**
 * Frames in flight, as one inbox per node: what has been sent to it and not arrived.
 *
 * An inbox is a list of frame numbers in one canonical order, so that equal inboxes are equal lists.
 * A frame has no identity here beyond sender, incarnation, receiver and message: two equal ones are one
 * frame twice. The names that scenarios give to single frames are made from a path (scenario.ts).
 */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import { messageEvent, Vocabulary } from '../../host/frames.ts';
import { assert } from '../../kernel/assert.ts';
import type { Value } from '../../kernel/codec.ts';
import type { InputEvent, Message } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { sealedKind } from '../../kernel/vault.ts';
import { PairMemory } from './pair-memory.ts';
import { hashOfValue, ListTable, PartTable } from './parts.ts';
import { CheckRefused } from './refused.ts';
import type { CheckedNode, CheckedSystem, NetworkKind } from './system.ts';

/** One frame; nodes by their places in the system. */
export interface CheckedFrame {
  readonly from: number;
  readonly incarnation: number;
  readonly to: number;
  readonly message: Message;
}

interface KnownFrame extends CheckedFrame {
  readonly event: InputEvent;
  /**
   * Frames that keep their order have the same channel. It is negative for a datagram of a table that is `byProtocol`.
   */
  readonly channel: number;
}

const isSealedFor = ({ ciphers }: RoleDefinition, { kind }: Message): boolean =>
  ciphers !== undefined && kind === sealedKind;

export class FrameTable {
  /** Whether each frame of an ordered network travels as its protocol says: on its stream, or as a datagram. */
  readonly byProtocol: boolean;
  readonly #hashes = new Map<number, number>();
  readonly #nodes: readonly CheckedNode[];
  readonly #places: ReadonlyMap<NodeId, number>;
  readonly #vocabularies = new Map<RoleDefinition, Vocabulary>();
  readonly #sign: CheckedSystem['sign'];
  readonly #keepsRefused: boolean;
  readonly #table = new PartTable();
  readonly #known: KnownFrame[] = [];

  /** With `keepsRefused`, a frame that its receiver would refuse has a number too: an intruder hears it. */
  constructor({ nodes, sign }: CheckedSystem, keepsRefused = false, byProtocol: boolean = false) {
    this.byProtocol = byProtocol;
    this.#keepsRefused = keepsRefused;
    this.#nodes = nodes;
    this.#sign = sign;
    this.#places = new Map(nodes.map(({ id }, place) => [id, place]));
    for (const { role } of nodes) this.#vocabularies.set(role, new Vocabulary(role));
  }

  /** The index of a node; an unknown address is a bug in the system or a role. */
  placeOf(id: NodeId): number {
    const place = this.#places.get(id);
    assert(place !== undefined, `a frame is addressed to ${id}, which is not in the system`);
    return place;
  }

  /** The number of a frame; undefined for one that its receiver's host would refuse. */
  sent(from: number, incarnation: number, to: NodeId, message: Message): number | undefined {
    const place = this.placeOf(to);
    const { id, role } = this.#nodes[from]!;
    if (!isSealedFor(role, message)) {
      const { sealed } = this.#vocabularies.get(role)!.requireMessageType(message).definition;
      assert(sealed !== true, () => `${id} sent a ${message.kind} in the clear: name a session in \`send\``);
    }
    return this.#keepsRefused || this.accepts(place, message)
      ? this.numberOf({ from, incarnation, to: place, message })
      : undefined;
  }

  /** Whether a node's host passes a message on. */
  accepts(place: number, message: Message): boolean {
    const { role } = this.#nodes[place]!;
    return isSealedFor(role, message) || this.#vocabularies.get(role)!.refusalOf(message.kind, message) === undefined;
  }

  numberOf(frame: CheckedFrame): number {
    const { from, incarnation, to, message } = frame;
    const number = this.#table.numberOf([from, incarnation, to, message] as Value);
    this.#known[number] ??= { ...frame, event: this.#eventOf(frame), channel: this.#chooseChannel(frame, number) };
    return number;
  }

  #chooseChannel({ from, incarnation, message }: CheckedFrame, number: number): number {
    const sender = from * 0x1_0000 + incarnation;
    if (!this.byProtocol) return sender;
    const { role } = this.#nodes[from]!;
    // The kind of a sealed message is hidden, so it travels like the first kind that may be sealed.
    const isSealed = isSealedFor(role, message);
    const index = Math.max(
      0,
      role.protocols.findIndex(({ messages }) =>
        messages.some(({ kind, sealed }) => (isSealed ? sealed === true : kind === message.kind)),
      ),
    );
    return role.protocols[index]!.transport === 'datagram' ? -1 - this.hashOf(number) : sender * 0x100 + index;
  }

  /** What tells a frame from others in every table. */
  hashOf(number: number): number {
    if (!this.#hashes.has(number)) this.#hashes.set(number, hashOfValue(this.#table.valueOf(number)));
    return this.#hashes.get(number)!;
  }

  #eventOf({ from, incarnation, to, message }: CheckedFrame): InputEvent {
    const statement = { from: this.#nodes[from]!.id, incarnation, to: this.#nodes[to]!.id, message };
    if (!this.#vocabularies.get(this.#nodes[from]!.role)!.isSigned(message.kind)) return messageEvent(statement);
    if (this.#sign === undefined) {
      throw new CheckRefused(`frames of ${message.kind} are signed: give the system a \`sign\` that signs them`);
    }
    return messageEvent({ ...statement, signature: this.#sign(statement) });
  }

  frameOf(number: number): CheckedFrame {
    return this.#known[number]!;
  }

  eventOf(number: number): InputEvent {
    return this.#known[number]!.event;
  }

  /** Whether a frame travels on a stream that can break. */
  isOnStream(number: number): boolean {
    return this.byProtocol && this.channelOf(number) >= 0;
  }

  channelOf(number: number): number {
    return this.#known[number]!.channel;
  }
}

/** The inboxes of all nodes, by number. 0 is the empty one. */
export class Inboxes {
  readonly #kind: NetworkKind;
  readonly #frames: FrameTable;
  readonly #lists = new ListTable();
  readonly #added = new PairMemory<number>();
  readonly #removed = new PairMemory<number>();

  constructor(kind: NetworkKind, frames: FrameTable) {
    this.#kind = kind;
    this.#frames = frames;
    this.#lists.numberOf([]);
  }

  framesOf(inbox: number): readonly number[] {
    return this.#lists.listOf(inbox);
  }

  /** The inbox with one more frame. */
  with(inbox: number, frame: number): number {
    return this.#added.of(inbox, frame, () => this.numberOf([...this.framesOf(inbox), frame]));
  }

  /** The number of frames that came in this order. */
  numberOf(frames: readonly number[]): number {
    if (this.#kind === 'ordered') {
      // A stable sort, so that frames of one channel stay in the order of sending.
      return this.#lists.numberOf(frames.toSorted((a, b) => this.#frames.channelOf(a) - this.#frames.channelOf(b)));
    }
    const sorted = frames.toSorted((a, b) => a - b);
    if (this.#kind === 'unordered') return this.#lists.numberOf(sorted);
    return this.#lists.numberOf(sorted.filter((frame, index) => frame !== sorted[index - 1]));
  }

  /** The inbox without the first of these frames. */
  without(inbox: number, frame: number): number {
    return this.#removed.of(inbox, frame, () => {
      const frames = this.framesOf(inbox);
      return this.#lists.numberOf(frames.toSpliced(frames.indexOf(frame), 1));
    });
  }

  /** The inbox after a delivery. */
  afterDelivery(inbox: number, frame: number): number {
    if (this.#kind === 'unordered-duplicating') return inbox;
    const rest = this.without(inbox, frame);
    if (!this.#frames.isOnStream(frame)) return rest;
    // A new connection replaces that of the sender's earlier incarnation.
    const { from, incarnation } = this.#frames.frameOf(frame);
    return incarnation === 0
      ? rest
      : this.#withoutStreams(rest, (other) => other.from === from && other.incarnation < incarnation);
  }

  /** The inbox after a loss. A stream loses no single frame: it breaks. */
  afterLoss(inbox: number, frame: number): number {
    if (!this.#frames.isOnStream(frame)) return this.without(inbox, frame);
    const { from } = this.#frames.frameOf(frame);
    return this.#withoutStreams(inbox, (other) => other.from === from);
  }

  #withoutStreams(inbox: number, isLost: (frame: CheckedFrame) => boolean): number {
    const kept = this.framesOf(inbox).filter(
      (frame) => !this.#frames.isOnStream(frame) || !isLost(this.#frames.frameOf(frame)),
    );
    return this.#lists.numberOf(kept);
  }

  /** Frames that may arrive next, each once. */
  deliverable(inbox: number): readonly number[] {
    const frames = this.framesOf(inbox);
    const same =
      this.#kind === 'ordered'
        ? (a: number, b: number) => this.#frames.channelOf(a) === this.#frames.channelOf(b)
        : Object.is;
    return frames.filter((frame, index) => index === 0 || !same(frame, frames[index - 1]!));
  }

  /** What a crash of the receiver leaves: a broken stream loses what was on it, datagrams may come later. */
  afterCrash(inbox: number): number {
    if (this.#frames.byProtocol) return this.#withoutStreams(inbox, () => true);
    return this.#kind === 'ordered' ? 0 : inbox;
  }
}
