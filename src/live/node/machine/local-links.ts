/**
 * The links between the members of one machine, which are nodes in one process. A parcel (a frame with the bytes of its
 * blobs) passes at once, and its blobs are not copied.
 */
import type { FrameParcel } from '../../../host/carriage/parcels.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import type { Conveyor } from './inner-link.ts';
import type { Members } from './member.ts';

/** The parcels that `node` has sent to a `peer` that is not up. They wait until it is, or until `timer` gives up. */
type Dial = { readonly node: NodeId; readonly peer: NodeId; readonly parcels: FrameParcel[]; timer: NodeJS.Timeout };

type HeldParcel = { readonly from: NodeId; readonly to: NodeId; readonly parcel: FrameParcel };

const pairOf = (a: NodeId, b: NodeId): string => (a < b ? `${a} ${b}` : `${b} ${a}`);

export class LocalLinks implements Conveyor {
  readonly isLocal = true;
  readonly travelMsMax = 0;
  readonly #members: Members;
  /** By pair, of which only one end is up. */
  readonly #dials = new Map<string, Dial>();
  /** By pair. While a link opens, its parcels wait until both ends know of it. */
  readonly #open = new Map<string, { opening: HeldParcel[] | undefined }>();

  constructor(members: Members) {
    this.#members = members;
  }

  /** Returns the reason if the parcel is refused, and undefined if it is delivered or queued. */
  send(node: NodeId, peer: NodeId, parcel: FrameParcel): string | undefined {
    const receiver = this.#members.get(peer)?.linkTo(node);
    if (receiver === undefined) return this.#dial(node, peer, parcel);
    if (receiver.isFull) return 'queueFull';
    const link = this.#open.get(pairOf(node, peer));
    if (link === undefined) this.#connect(node, peer, [parcel]);
    else if (link.opening === undefined) receiver.arrived(parcel);
    else link.opening.push({ from: node, to: peer, parcel });
    return undefined;
  }

  #dial(node: NodeId, peer: NodeId, parcel: FrameParcel): string | undefined {
    const pair = pairOf(node, peer);
    const sender = this.#members.get(node)!;
    const giveUp = (): void => {
      this.#dials.delete(pair);
      sender.linkTo(peer).ended('refused');
    };
    const dial = this.#dials.get(pair) ?? { node, peer, parcels: [], timer: setTimeout(giveUp, sender.dialTimeoutMs) };
    this.#dials.set(pair, dial);
    if (dial.parcels.length >= limits.sendQueueFramesMax) return 'queueFull';
    dial.parcels.push(parcel);
    return undefined;
  }

  #connect(node: NodeId, peer: NodeId, parcels: readonly FrameParcel[]): void {
    // `opened` may greet the other end at once, which calls `send` again. That adds to `opening`, so that no end gets a
    // parcel before both know of the link.
    const opening = parcels.map((parcel): HeldParcel => ({ from: node, to: peer, parcel }));
    this.#open.set(pairOf(node, peer), { opening });
    this.#members.get(node)!.linkTo(peer).opened();
    this.#members.get(peer)!.linkTo(node).opened();
    this.#open.set(pairOf(node, peer), { opening: undefined });
    for (const { from, to, parcel } of opening) this.#members.get(to)!.linkTo(from).arrived(parcel);
  }

  disconnect(node: NodeId, peer: NodeId): void {
    if (!this.#open.delete(pairOf(node, peer))) return;
    this.#members.get(node)!.linkTo(peer).ended('broken');
    this.#members.get(peer)!.linkTo(node).ended('reset');
  }

  /** Does nothing: a parcel for a full link is refused and not queued, so none is waiting for room. */
  roomMade(): void {}

  /** Opens the links of all who have dialled a node that has just come up. */
  joined(member: NodeId): void {
    for (const [pair, { node, peer, parcels, timer }] of this.#dials) {
      if (peer !== member) continue;
      clearTimeout(timer);
      this.#dials.delete(pair);
      this.#connect(node, peer, parcels);
    }
  }

  /** Drops the dials of a node that has gone, and ends its links. */
  left(member: NodeId, reason: 'closed' | 'reset'): void {
    for (const [pair, { node, timer }] of this.#dials) {
      if (node !== member) continue;
      clearTimeout(timer);
      this.#dials.delete(pair);
    }
    for (const peer of this.#members.values()) {
      if (this.#open.delete(pairOf(member, peer.id))) peer.linkTo(member).ended(reason);
    }
  }
}
