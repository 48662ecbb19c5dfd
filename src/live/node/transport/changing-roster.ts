/**
 * Adapts a transport to a roster that changes. It admits the current members, keeps the connections over which new
 * versions of the roster arrive, and admits guests briefly.
 *
 * A *guest* has the key of an open invitation or of a removed node, or a spare key of the registrar. It gets no link,
 * and therefore no frame, blob or address. A registrar with a spare key offers its roster on each new connection, and
 * so becomes a member.
 */
import type { Connection, Libp2p, PeerId } from '@libp2p/interface';
import { multiaddr } from '@multiformats/multiaddr';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId, KeyedNode } from '../../../kernel/ids.ts';
import type { Link } from './link.ts';
import type { TransportLimits } from './options.ts';
import { answerQuestions, longQuestions, streamNameOfQuestion } from './questions.ts';
import type { Guest, Roster } from './roster.ts';
import type { Peer } from './transport.ts';

export interface ChangingRoster {
  readonly registrar: NodeId;
  /** Whether this node is the registrar, and has replaced its first key. */
  readonly hasNewKey?: boolean;
  /** No version has more nodes. */
  readonly peersMax: number;
  peers(): readonly Peer[];
  guests(): readonly Guest[];
  /** Returns the function that ends the calls. */
  onChange(listener: () => void): () => void;
  /** There is a new connection to a member. */
  linked(peer: NodeId): void;
  /** Answers `rosterQuestion` for a member or a guest. */
  answer(asker: KeyedNode, question: Value): Promise<Value>;
}

export const rosterQuestion = 'roster';

const visitMsMax = 15_000;
const guestConnectionsMax = 4;
const guestStreamsMax = 32;
const guestBytesMax = 4_096;

const endVisit = (visit: Connection): void => visit.abort(new Error('the visit is over'));

export interface RosterLinksParts {
  readonly self: NodeId;
  readonly changing: ChangingRoster;
  readonly node: Libp2p;
  readonly roster: Roster;
  readonly links: ReadonlyMap<NodeId, Link>;
  readonly limits: TransportLimits;
  /** Makes the links match `roster`. */
  readonly relink: () => void;
}

export class RosterLinks {
  readonly #parts: RosterLinksParts;
  readonly #guestStreams = new WeakMap<Connection, number>();
  /** The connections that a spare key of the registrar has made as a guest. */
  readonly #visitsOfSuccessor = new WeakSet<Connection>();
  #isSeekingSuccessor = false;
  #timer: NodeJS.Timeout | undefined;
  #unsubscribe: (() => void) | undefined;

  constructor(parts: RosterLinksParts) {
    this.#parts = parts;
  }

  /** Call it before the libp2p node starts. */
  async listen(): Promise<void> {
    const { node, roster, links } = this.#parts;
    await node.handle(
      streamNameOfQuestion(rosterQuestion),
      async (stream, { remotePeer }) => {
        const link = links.get(roster.nodeOf(remotePeer) ?? '');
        await link?.pace();
        const isSuccessor = roster.guestOf(remotePeer)?.isSuccessor === true;
        const bytesMax = link === undefined && !isSuccessor ? guestBytesMax : longQuestions.bytesMax;
        await answerQuestions(
          stream,
          longQuestions.timeoutMs,
          (question) => this.#reply(remotePeer, question ?? null),
          bytesMax,
        );
      },
      { maxInboundStreams: longQuestions.streamsMax, runOnLimitedConnection: true },
    );
    this.#follow();
  }

  start(): void {
    this.#timer = setInterval(() => this.#tend(), this.#parts.limits.bootstrapRetryMs);
    this.#unsubscribe = this.#parts.changing.onChange(() => this.#follow());
    this.#follow();
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#unsubscribe?.();
  }

  opened(connection: Connection): void {
    const peer = this.#parts.roster.nodeOf(connection.remotePeer);
    if (peer !== undefined) return this.#parts.changing.linked(peer);

    if (this.#parts.roster.guestOf(connection.remotePeer)?.isSuccessor === true) {
      this.#visitsOfSuccessor.add(connection);
    }
    setTimeout(() => endVisit(connection), visitMsMax).unref();
    this.#parts.node.getConnections(connection.remotePeer).slice(0, -guestConnectionsMax).forEach(endVisit);
  }

  guestOpenedStream(guest: PeerId): void {
    for (const connection of this.#parts.node.getConnections(guest)) {
      const streams = (this.#guestStreams.get(connection) ?? 0) + 1;
      this.#guestStreams.set(connection, streams);
      if (streams > guestStreamsMax) connection.abort(new Error('the guest has opened too many streams'));
    }
  }

  async #reply(peerId: PeerId, question: Value): Promise<Value> {
    const { roster, changing } = this.#parts;
    const member = roster.nodeOf(peerId);
    const asker = changing.peers().find(({ id }) => id === member) ?? roster.guestOf(peerId);
    return asker === undefined ? null : changing.answer(asker, question);
  }

  #follow(): void {
    const { node, roster, changing, relink } = this.#parts;
    roster.replace(changing.peers(), changing.guests());
    // A connection keeps the limits of a guest, so the registrar needs a new one once its key is in the roster.
    for (const connection of node.getConnections()) {
      if (this.#visitsOfSuccessor.has(connection) && roster.knows(connection.remotePeer)) endVisit(connection);
    }
    relink();
    if (this.#timer !== undefined) this.#tend();
  }

  /**
   * Every node stays connected to the registrar. One without an address stays connected to all that have one. So does a
   * registrar with a new key, because the thief of its old key may be keeping their links to the registrar up.
   */
  #tend(): void {
    const { self, changing, links } = this.#parts;
    const peers = changing.peers();
    const isDialed = peers.some(({ id, addresses }) => id === self && addresses.length > 0);
    for (const { id, addresses } of peers) {
      if (id === changing.registrar) void this.#reachRegistrar(addresses);
      else if ((!isDialed || changing.hasNewKey === true) && addresses.length > 0) void links.get(id)?.connect();
    }
  }

  /** If the registrar's known key does not answer, this dials its addresses without a key. The gater admits a spare one. */
  async #reachRegistrar(addresses: readonly string[]): Promise<void> {
    const { node, changing, links, limits } = this.#parts;
    const link = links.get(changing.registrar);
    await link?.connect();
    const isVisited = node.getConnections().some((connection) => this.#visitsOfSuccessor.has(connection));
    if (link === undefined || link.isUp || isVisited || this.#isSeekingSuccessor || this.#timer === undefined) return;
    if (addresses.length === 0 || !changing.guests().some(({ isSuccessor }) => isSuccessor)) return;

    this.#isSeekingSuccessor = true;
    const places = addresses.map((address) => multiaddr(address.replace(/\/p2p\/[^/]+$/u, '')));
    // A failure means that the registrar is down, and the next period tries again.
    await node.dial(places, { signal: AbortSignal.timeout(limits.dialTimeoutMs) }).catch(() => {});
    this.#isSeekingSuccessor = false;
  }
}
