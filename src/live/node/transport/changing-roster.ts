/**
 * The transport's part in a roster that changes: it compares rosters on every connection, keeps the connections that
 * news needs, and lets guests in for a moment.
 *
 * A guest has the key of an open invitation or of a removed node. It gets no link, so no frame, blob or address.
 */
import type { Connection, Libp2p, PeerId } from '@libp2p/interface';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId, NodeKey } from '../../../kernel/ids.ts';
import type { Link } from './link.ts';
import type { TransportLimits } from './options.ts';
import { answer, askLong, longQuestions, streamNameOfQuestion } from './questions.ts';
import type { Guest, Roster } from './roster.ts';
import type { Peer } from './transport.ts';

export type AskPeer = (question: Value) => Promise<Value>;

export interface ChangingRoster {
  readonly registrar: NodeId;
  /** No version has more nodes. */
  readonly peersMax: number;
  peers(): readonly Peer[];
  guests(): readonly Guest[];
  /** Returns the function that ends the calls. */
  onChange(listener: () => void): () => void;
  /** Leaves both nodes with the newer roster. It is repeated if it rejects. */
  compare(peer: NodeId, ask: AskPeer): Promise<void>;
  answerMember(peer: NodeId, question: Value): Value;
  answerGuest(guest: NodeKey, question: Value): Value;
}

export const rosterQuestion = 'roster';

const visitMsMax = 15_000;
const guestConnectionsMax = 4;
const guestStreamsMax = 32;
const guestBytesMax = 4_096;

export interface FollowerParts {
  readonly self: NodeId;
  readonly changing: ChangingRoster;
  readonly node: Libp2p;
  readonly roster: Roster;
  readonly links: ReadonlyMap<NodeId, Link>;
  readonly limits: TransportLimits;
  /** Aborts when this node has ended. */
  readonly over: AbortSignal;
  /** Makes the links match `roster`. */
  readonly relink: () => void;
}

export class RosterFollower {
  readonly #parts: FollowerParts;
  /** The connections on which the present roster is compared. */
  #compared = new WeakSet<Connection>();
  readonly #guestStreams = new WeakMap<Connection, number>();
  #timer: NodeJS.Timeout | undefined;
  #unsubscribe: (() => void) | undefined;

  constructor(parts: FollowerParts) {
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
        await answer(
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
    if (peer !== undefined) return this.#compare(peer, connection);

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

  #reply(asker: PeerId, question: Value): Value {
    const { roster, changing } = this.#parts;
    const peer = roster.nodeOf(asker);
    if (peer !== undefined) return changing.answerMember(peer, question);
    const guest = roster.guestOf(asker);
    return guest === undefined ? null : changing.answerGuest(guest, question);
  }

  #follow(): void {
    const { roster, changing, relink } = this.#parts;
    roster.replace(changing.peers(), changing.guests());
    relink();
    this.#compared = new WeakSet();
    if (this.#timer !== undefined) this.#tend();
  }

  /** Every node stays connected to the registrar. One without an address stays connected to all that have one. */
  #tend(): void {
    const { self, changing, links } = this.#parts;
    const peers = changing.peers();
    const isDialed = peers.some(({ id, addresses }) => id === self && addresses.length > 0);
    for (const { id, addresses } of peers) {
      const link = links.get(id);
      if (link?.connection !== undefined) this.#compare(id, link.connection);
      else if (id === changing.registrar || (!isDialed && addresses.length > 0)) void link?.connect();
    }
  }

  #compare(peer: NodeId, connection: Connection): void {
    const { changing, over } = this.#parts;
    const compared = this.#compared;
    if (compared.has(connection)) return;
    compared.add(connection);
    changing
      .compare(peer, (question) => askLong(connection, rosterQuestion, question, over))
      .catch(() => compared.delete(connection));
  }
}
