/**
 * Connections between pairs of nodes, as libp2p keeps them over TCP.
 *
 * Each end has its own view: after a partition or a silent death, one end may consider a connection open that is gone.
 * Each direction numbers its frames, so a single number records which prefix of the frames in flight survives a break.
 */
import type { Frame } from '../../host/frames.ts';
import { assert } from '../../kernel/assert.ts';
import type { Value } from '../../kernel/codec.ts';
import { NameTable } from '../../kernel/collections/name-table.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { FrameEvent } from '../timeline.ts';

/** One protocol's frames in one direction: they arrive in the order in which they were sent. */
export interface ProtocolChannel {
  /**
   * When the message of the channel's last frame arrives, without its blobs. Later urgent frames arrive after this
   * time.
   */
  lastWords: Micros;
  /** When the channel's last frame arrives with its blobs. Later frames that are not urgent arrive after this time. */
  lastArrival: Micros;
  /** When the receiver's ingress has finished with the last frame that was not urgent. */
  lastAdmission: Micros;
  /** The frames that a rule holds back, and all frames that were sent after them. */
  held: { frame: Frame; fault: string }[];
}

export interface CarriedBlob {
  readonly name: string;
  /** The first characters of the name as a number, by which a search skips most blobs without comparing texts. */
  readonly tag: number;
  /** When the blob's last bit leaves the sender, and when it arrives. */
  readonly left: Micros;
  readonly arrival: Micros;
}

/** How many blobs a direction remembers. A node keeps only its shard, and the models of a round or two. */
export const carriedBlobsMax = 32;

export interface Direction {
  sent: number;
  delivered: number;
  /** The number (`FrameEvent.order`) of the last frame that may still be delivered; set when the connection breaks. */
  cut: number;
  /** The time at which a lost frame has been retransmitted. No later frame of this direction arrives before it. */
  lossUntil: Micros;
  /** When the connection broke: blobs that were still on their way then are lost. */
  severedAt: Micros;
  /** The frames that reached a partition and wait for its end, and the frames behind them, in order. */
  stalled: FrameEvent[];
  /**
   * The latest blobs that this direction carried, oldest first. They are not sent again, because a live node requests
   * no blob that it has or awaits.
   */
  carried: CarriedBlob[];
  /** The large messages that may still be on their way. */
  large: readonly { readonly arrival: Micros; readonly bulkBytes: number }[];
  channels: NameTable<ProtocolChannel>;
}

export interface SimConnection {
  readonly a: NodeId;
  readonly b: NodeId;
  number: number;
  /** Whether the connection really works, whatever its ends believe. */
  alive: boolean;
  /** Whether each end believes that the connection is open. */
  viewA: boolean;
  viewB: boolean;
  dialing: boolean;
  dialStartedAt: Micros;
  attempt: number;
  /** Since when a partition has separated the pair without breaking the connection; −1 without a partition. */
  cutSince: Micros;
  /** Frames that wait for a dial. */
  pending: Frame[];
  /** The end that left gracefully, whose last frames are still delivered; empty if neither end did. */
  closedBy: NodeId | '';
  forth: Direction;
  back: Direction;
}

const noLargeMessages: Direction['large'] = [];

function freshDirection(): Direction {
  const never = Number.MAX_SAFE_INTEGER;
  return {
    sent: 0,
    delivered: 0,
    cut: never,
    lossUntil: 0,
    severedAt: never,
    stalled: [],
    carried: [],
    large: noLargeMessages,
    channels: new NameTable(),
  };
}

export function directionOf(connection: SimConnection, from: NodeId): Direction {
  return from === connection.a ? connection.forth : connection.back;
}

export function seemsOpenTo(connection: SimConnection, node: NodeId): boolean {
  return node === connection.a ? connection.viewA : connection.viewB;
}

/** Sets whether one end believes that the connection is open. */
export function setView(connection: SimConnection, node: NodeId, up: boolean): void {
  if (node === connection.a) connection.viewA = up;
  else connection.viewB = up;
}

export function otherEndOf(connection: SimConnection, node: NodeId): NodeId {
  return node === connection.a ? connection.b : connection.a;
}

/** Starts a new connection between the same two nodes. */
export function renew(connection: SimConnection): void {
  connection.number += 1;
  connection.alive = true;
  connection.viewA = true;
  connection.viewB = true;
  connection.dialing = false;
  connection.cutSince = -1;
  connection.closedBy = '';
  connection.forth = freshDirection();
  connection.back = freshDirection();
}

/** The channel of a protocol in one direction. */
export function channelOf({ channels }: Direction, protocol: string): ProtocolChannel {
  return channels.get(protocol) ?? channels.add(protocol, { lastWords: 0, lastArrival: 0, lastAdmission: 0, held: [] });
}

/** The connections of all pairs that have ever communicated, indexed by either end. */
export class ConnectionTable {
  readonly #indexOf: (node: NodeId) => number;
  /** Each connection is stored under the indexes of both endpoints. */
  readonly #byEnds: (Map<number, SimConnection> | undefined)[];
  readonly #all: SimConnection[] = [];

  constructor(nodes: number, indexOf: (node: NodeId) => number) {
    this.#indexOf = indexOf;
    this.#byEnds = Array.from({ length: nodes }, () => undefined);
  }

  /** The connection that carries a frame. */
  under({ from, to, sender, receiver }: Frame): SimConnection {
    // Both directions use one entry, which is then more often in the processor's cache.
    return this.#byEnds[Math.max(sender!, receiver!)]?.get(Math.min(sender!, receiver!)) ?? this.between(from, to);
  }

  /** The connection of a pair, made on first use. */
  between(left: NodeId, right: NodeId): SimConnection {
    const existing = this.#byEnds[this.#indexOf(left)]?.get(this.#indexOf(right));
    if (existing !== undefined) return existing;
    assert(left !== right, () => `${left} needs no connection to itself`);
    const [a, b] = this.#indexOf(left) < this.#indexOf(right) ? [left, right] : [right, left];
    const connection: SimConnection = {
      a,
      b,
      number: 0,
      alive: false,
      viewA: false,
      viewB: false,
      dialing: false,
      dialStartedAt: 0,
      attempt: 0,
      cutSince: -1,
      pending: [],
      closedBy: '',
      forth: freshDirection(),
      back: freshDirection(),
    };
    this.#add(connection);
    return connection;
  }

  #add(connection: SimConnection): void {
    this.#all.push(connection);
    const a = this.#indexOf(connection.a);
    const b = this.#indexOf(connection.b);
    (this.#byEnds[a] ??= new Map()).set(b, connection);
    (this.#byEnds[b] ??= new Map()).set(a, connection);
  }

  /** The connections of a node, ordered by the id of the other end. */
  of(node: NodeId): SimConnection[] {
    return this.#inOrder([...(this.#byEnds[this.#indexOf(node)]?.values() ?? [])]);
  }

  /** The connections for which something holds, in id order. */
  where(holds: (connection: SimConnection) => boolean): SimConnection[] {
    return this.#inOrder(this.#all.filter(holds));
  }

  #inOrder(connections: SimConnection[]): SimConnection[] {
    const indexOf = this.#indexOf;
    return connections.sort((first, second) =>
      first.a === second.a ? indexOf(first.b) - indexOf(second.b) : indexOf(first.a) - indexOf(second.a),
    );
  }

  *values(): Generator<Value> {
    for (const connection of this.#all) {
      for (const frame of connection.pending) yield frame.message;
      for (const direction of [connection.forth, connection.back]) {
        for (const { frame } of direction.stalled) yield frame.message;
        for (const channel of direction.channels.values()) for (const { frame } of channel.held) yield frame.message;
      }
    }
  }

  save(): Value {
    const plainDirection = (direction: Direction): unknown => ({
      ...direction,
      stalled: [...direction.stalled],
      carried: [...direction.carried],
      channels: direction.channels
        .entries()
        .map(([protocol, channel]) => ({ protocol, ...channel, held: [...channel.held] })),
    });
    const plain = this.where(() => true).map((connection) => ({
      ...connection,
      pending: [...connection.pending],
      forth: plainDirection(connection.forth),
      back: plainDirection(connection.back),
    }));
    return plain as unknown as Value;
  }

  load(saved: Value): void {
    this.#all.length = 0;
    this.#byEnds.fill(undefined);
    // The fields are written out, so that a loaded connection has the same hidden class in V8 as a new connection.
    for (const plain of saved as unknown as (Omit<SimConnection, 'forth' | 'back'> &
      Record<'forth' | 'back', SavedDirection>)[]) {
      const {
        a,
        b,
        number,
        alive,
        viewA,
        viewB,
        dialing,
        dialStartedAt,
        attempt,
        cutSince,
        pending,
        closedBy,
        forth,
        back,
      } = plain;
      this.#add({
        a,
        b,
        number,
        alive,
        viewA,
        viewB,
        dialing,
        dialStartedAt,
        attempt,
        cutSince,
        pending: pending.slice(),
        closedBy,
        forth: loadedDirection(forth),
        back: loadedDirection(back),
      });
    }
  }
}

type SavedDirection = Omit<Direction, 'channels'> & { channels: (ProtocolChannel & { protocol: string })[] };

function loadedDirection({
  sent,
  delivered,
  cut,
  lossUntil,
  severedAt,
  stalled,
  carried,
  large,
  channels: saved,
}: SavedDirection): Direction {
  const channels = new NameTable<ProtocolChannel>();
  for (const { protocol, lastWords, lastArrival, lastAdmission, held } of saved) {
    channels.add(protocol, { lastWords, lastArrival, lastAdmission, held: held.slice() });
  }
  return {
    sent,
    delivered,
    cut,
    lossUntil,
    severedAt,
    stalled: stalled.slice(),
    carried: carried.slice(),
    large,
    channels,
  };
}
