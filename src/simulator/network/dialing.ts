/**
 * Dialing: the host connects when an actor first sends to a peer.
 *
 * Frames wait for the handshake. If it fails they are lost, and their senders learn `linkDown`; the
 * host dials again only when an actor sends again.
 */
import type { Frame } from '../../host/frames.ts';
import { bulkBytesOf } from '../../host/large-messages.ts';
import type { DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Breaks } from './breaks.ts';
import { otherEndOf, renew, seemsOpenTo, type SimConnection } from './connections.ts';
import { informLink, linkDownOf, pairKey, refuseFrame, type NetworkParts, type Reachability } from './network-parts.ts';

/** One-way trips of a TCP handshake and an authenticated key exchange, until the dialer may send. */
const handshakeTrips = 3;

export class SimDialer {
  readonly #parts: NetworkParts;
  readonly #breaks: Breaks;
  /** Sends the frames that waited for the connection. */
  readonly #flush: (frame: Frame) => void;

  constructor(parts: NetworkParts, breaks: Breaks, flush: (frame: Frame) => void) {
    this.#parts = parts;
    this.#breaks = breaks;
    this.#flush = flush;
  }

  /** Queues a frame until the connection is established, and dials if no dial is in progress. */
  sendWhenConnected(connection: SimConnection, frame: Frame): void {
    if (connection.pending.length >= limits.sendQueueFramesMax) return refuseFrame(this.#parts, frame, 'queueFull');
    if (frame.bulkBytes !== undefined && bulkBytesOf(connection.pending) >= limits.sendQueueBytesMax) {
      return refuseFrame(this.#parts, frame, 'queueFull');
    }
    connection.pending.push(frame);
    if (connection.dialing) return;
    const { world, environment } = this.#parts;
    connection.dialing = true;
    connection.dialStartedAt = world.now;
    connection.attempt += 1;
    const { a, b, attempt } = connection;
    if (!world.isLocal(frame)) world.floods?.beginHandshake(`${a}|${b}`, frame.from, frame.to);
    const { key, spanUs } = this.#handshake(connection);
    const last = spanUs > environment.dialTimeoutUs;
    world.push(world.now + Math.min(spanUs, environment.dialTimeoutUs), key, { kind: 'connect', a, b, attempt, last });
  }

  /** The duration of the current handshake, for the sender of the first queued frame. */
  #handshake(connection: SimConnection): { key: DrawKey; spanUs: Micros } {
    const { chance, links } = this.#parts;
    const { from, to } = connection.pending[0]!;
    const key = pairKey(chance, connection, `dial ${connection.attempt}`);
    return { key, spanUs: handshakeTrips * links.latency(key, from, to) };
  }

  /** Repeats the handshake of a dial if no fault blocks it any more. The dial keeps its time-out. */
  retry(connection: SimConnection): void {
    const { world, chance } = this.#parts;
    const { a, b, attempt, pending, dialStartedAt } = connection;
    const isSilent = (node: NodeId): boolean => ['paused', 'dark'].includes(world.reachable(node));
    if (pending.length === 0 || world.cutBy(a, b) !== '' || isSilent(a) || isSilent(b)) return;
    const { spanUs } = this.#handshake(connection);
    if (world.now < dialStartedAt + spanUs) return; // The first handshake is still under way.
    const key = pairKey(chance, connection, `dial ${attempt} again`);
    world.push(world.now + spanUs, key, { kind: 'connect', a, b, attempt, last: false });
  }

  /** A handshake completed or timed out. */
  connect(connection: SimConnection, attempt: number, last: boolean): void {
    if (!connection.dialing || connection.attempt !== attempt) return;
    if (connection.pending.length === 0) {
      connection.dialing = false; // the dialer has died since
      this.#parts.world.floods?.endHandshake(`${connection.a}|${connection.b}`, false);
      return;
    }
    const obstacle = this.#findObstacle(connection);
    const isLetIn = this.#parts.world.floods?.endHandshake(`${connection.a}|${connection.b}`, obstacle === '') ?? true;
    if (obstacle === '') return isLetIn ? this.#completeDial(connection) : this.#failDial(connection, 'refused');
    if (obstacle === 'refused' || obstacle === 'proxyUnreachable' || last) return this.#failDial(connection, obstacle);
    const { world, environment, chance } = this.#parts;
    const { a, b } = connection;
    const at = Math.max(world.now + 1, connection.dialStartedAt + environment.dialTimeoutUs);
    world.push(at, pairKey(chance, connection, `dial ${attempt} end`), { kind: 'connect', a, b, attempt, last: true });
  }

  #findObstacle(connection: SimConnection): string {
    const { world } = this.#parts;
    const atProxy = world.proxying?.route(connection.a, connection.b) ?? '';
    const cut = world.cutBy(connection.a, connection.b);
    if (cut !== '') {
      world.hit(cut, connection.pending[0]!, 'dial');
      return atProxy || 'unreachable';
    }
    if (atProxy !== '') return atProxy;
    const ends: Reachability[] = [];
    for (const node of [connection.a, connection.b]) {
      if (!this.#isLeaving(connection, node)) ends.push(world.reachable(node));
    }
    if (ends.includes('dark')) return 'unreachable';
    if (ends.includes('closed') || world.supervisor?.mayLink(connection.a, connection.b) === false) return 'refused';
    const isSlow = this.#handshake(connection).spanUs > this.#parts.environment.dialTimeoutUs;
    return isSlow || ends.includes('paused') ? 'timeout' : '';
  }

  /** Whether a node has left gracefully and only its last frames are still to be sent. */
  #isLeaving(connection: SimConnection, node: NodeId): boolean {
    return this.#parts.world.reachable(node) === 'closed' && connection.pending.some((frame) => frame.from === node);
  }

  #completeDial(connection: SimConnection): void {
    const ends: readonly NodeId[] = [connection.a, connection.b];
    const stale = ends.filter((node) => seemsOpenTo(connection, node));
    const notices = stale.map((node) => ({ node, event: linkDownOf(this.#parts, connection, node, 'replaced') }));
    const leaving = ends.filter((node) => this.#isLeaving(connection, node));
    const replaced = connection.number;
    renew(connection);
    // What waited goes first: a node that learns of the link may send at once, and its frames come behind.
    const { pending } = connection;
    connection.pending = [];
    for (const frame of pending) this.#flush(frame);
    for (const node of leaving) this.#breaks.nodeStopped(connection, node, 'leave');
    for (const { node, event } of notices) informLink(this.#parts, connection, node, event, replaced);
    for (const node of ends) {
      informLink(
        this.#parts,
        connection,
        node,
        { type: 'linkUp', peer: otherEndOf(connection, node) },
        connection.number,
      );
    }
  }

  #failDial(connection: SimConnection, reason: string): void {
    const { pending } = connection;
    connection.dialing = false;
    connection.pending = [];
    for (const frame of pending) this.#parts.world.fate(frame, 'undialed');
    const senders = new Set(pending.map((frame) => frame.from));
    for (const node of [connection.a, connection.b]) {
      if (!senders.has(node)) continue;
      this.#parts.world.proxying?.recordDialFailure(node, reason);
      const event = { type: 'linkDown', peer: otherEndOf(connection, node), reason };
      this.#parts.world.inform(
        node,
        event,
        pairKey(this.#parts.chance, connection, `${node} undialed ${connection.attempt}`),
      );
    }
  }
}
