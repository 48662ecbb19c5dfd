/**
 * The transport's part in a roster that changes: it admits the members, keeps the connections that news needs,
 * and lets guests in for a moment.
 *
 * A guest has the key of an open invitation or of a removed node. It gets no link, so no frame, blob or address.
 */
import type { Connection, Libp2p, PeerId } from '@libp2p/interface';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId, KeyedNode } from '../../../kernel/ids.ts';
import type { Link } from './link.ts';
import type { TransportLimits } from './options.ts';
import { answerQuestions, longQuestions, streamNameOfQuestion } from './questions.ts';
import type { Guest, Roster } from './roster.ts';
import type { Peer } from './transport.ts';

export interface ChangingRoster {
  readonly registrar: NodeId;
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
        const bytesMax = link === undefined ? guestBytesMax : longQuestions.bytesMax;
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

    const endVisit = (visit: Connection): void => visit.abort(new Error('the visit is over'));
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
    const { roster, changing, relink } = this.#parts;
    roster.replace(changing.peers(), changing.guests());
    relink();
    if (this.#timer !== undefined) this.#tend();
  }

  /** Every node stays connected to the registrar. One without an address stays connected to all that have one. */
  #tend(): void {
    const { self, changing, links } = this.#parts;
    const peers = changing.peers();
    const isDialed = peers.some(({ id, addresses }) => id === self && addresses.length > 0);
    for (const { id, addresses } of peers) {
      if (id === changing.registrar || (!isDialed && addresses.length > 0)) void links.get(id)?.connect();
    }
  }
}
