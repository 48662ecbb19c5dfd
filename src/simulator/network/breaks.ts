/**
 * How connections end, and how each end learns of it.
 *
 * On a break an unknown prefix of the frames in flight is delivered and the rest is lost. A process
 * that dies resets its connections, so its peers learn after one latency; a machine that goes dark
 * or a partition says nothing, and each end finds out by its own keep-alive.
 */
import type { Frame } from '../../host/frames.ts';
import { drawUniform, numberedKey, purposes, type DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { ViewDownEvent } from '../timeline.ts';
import { directionOf, otherEndOf, setView, seemsOpenTo, type SimConnection, type Direction } from './connections.ts';
import { frameBranches, informLink, linkDownOf, pairKey, type NetworkParts } from './network-parts.ts';

export class Breaks {
  readonly #parts: NetworkParts;

  constructor(parts: NetworkParts) {
    this.#parts = parts;
  }

  /** The end `origin` breaks a connection now; both ends learn of it after about a latency. */
  break(connection: SimConnection, origin: NodeId, reason: string, key: DrawKey): void {
    const { world, links } = this.#parts;
    this.#sever(connection, key, '');
    for (const node of [connection.a, connection.b]) {
      if (!seemsOpenTo(connection, node)) continue;
      const branch = node === origin ? frameBranches.noticeToSender : frameBranches.noticeToReceiver;
      const notice = links.latency(numberedKey(key, branch), node, otherEndOf(connection, node));
      this.#scheduleViewDown(connection, node, reason, world.now + notice, { remote: node !== origin });
    }
  }

  /** A sender could not deliver a frame within the stall limit. */
  giveUp(connection: SimConnection, from: NodeId, number: number, order: number, key: DrawKey): void {
    if (connection.number !== number || !connection.alive) return;
    this.break(connection, from, 'stalled', key);
    const direction = directionOf(connection, from);
    direction.cut = Math.min(direction.cut, order - 1);
  }

  /**
   * Ends a connection: draws how much of what is in flight still arrives. All frames of `leaver`
   * are flushed; an empty name means that neither end left gracefully.
   */
  #sever(connection: SimConnection, key: DrawKey, leaver: NodeId | ''): void {
    if (!connection.alive) return;
    const { world } = this.#parts;
    connection.alive = false;
    connection.closedBy = leaver;
    const u = drawUniform(key, purposes.breakPrefix);
    const flushed = leaver === '' ? undefined : directionOf(connection, leaver);
    for (const direction of [connection.forth, connection.back]) {
      for (const channel of direction.channels.values()) {
        for (const { frame } of channel.held) world.fate(frame, 'lost');
        channel.held = [];
      }
      if (direction === flushed) continue;
      // What stalled in a partition cannot have arrived, and nothing behind it either.
      let last = direction.sent;
      for (const { order } of direction.stalled) last = Math.min(last, order - 1);
      direction.cut = direction.delivered + Math.floor(u * (last - direction.delivered + 1));
      direction.severedAt = world.now;
      loseStalled(this.#parts, direction);
    }
  }

  #scheduleViewDown(
    connection: SimConnection,
    node: NodeId,
    reason: string,
    at: Micros,
    { remote }: { readonly remote: boolean },
  ): void {
    const { world, chance } = this.#parts;
    const { number } = connection;
    const key = pairKey(chance, connection, `${node} down ${number}`);
    const peer = otherEndOf(connection, node);
    world.push(at, key, { kind: 'viewDown', node, peer, connection: number, reason, remote, admitted: false });
  }

  /** An end learns that its connection is gone. A notice from the other end does not cross a partition. */
  noticeClose(connection: SimConnection, event: ViewDownEvent, key: DrawKey): void {
    const { world, links } = this.#parts;
    const { node, reason } = event;
    if (connection.number !== event.connection || !seemsOpenTo(connection, node)) return;
    if (event.remote && connection.cutSince >= 0) return;
    const admission = lastAdmission(directionOf(connection, otherEndOf(connection, node)));
    const ingressWait = Math.max(links.ingressWait(world.node(node).index, world.now), admission - world.now);
    const wait = reason === 'closed' && !event.admitted ? ingressWait : 0;
    if (wait > 0) return world.push(world.now + wait + 1, key, { ...event, admitted: true });
    this.#closeEnd(connection, node, reason);
  }

  #closeEnd(connection: SimConnection, node: NodeId, reason: string): void {
    const peer = otherEndOf(connection, node);
    setView(connection, node, false);
    loseStalled(this.#parts, directionOf(connection, peer));
    informLink(this.#parts, connection, node, linkDownOf(this.#parts, connection, node, reason), connection.number);
  }

  /** An end has heard nothing for its keep-alive time: it gives up unless the silence is over. */
  checkKeepAlive(connection: SimConnection, node: NodeId, number: number, cutSince: number): void {
    if (connection.number !== number || !seemsOpenTo(connection, node)) return;
    const silent = !connection.alive || (cutSince >= 0 && connection.cutSince === cutSince);
    if (!silent) return;
    this.#sever(connection, pairKey(this.#parts.chance, connection, `keep-alive ${number}`), '');
    this.#closeEnd(connection, node, 'keepAlive');
  }

  /** Schedules an endpoint's keep-alive check of a connection that just went silent. */
  watchSilence(connection: SimConnection, node: NodeId): void {
    const { world, environment, chance } = this.#parts;
    const key = pairKey(chance, connection, `${node} keep-alive ${connection.number} ${connection.cutSince}`);
    // Ends probe at phases of their own, so they learn at different moments.
    const phase = Math.floor(drawUniform(key, purposes.keepAlive) * (environment.keepAliveUs / 4));
    const { number, cutSince } = connection;
    world.push(world.now + environment.keepAliveUs + phase, key, {
      kind: 'keepAlive',
      node,
      peer: otherEndOf(connection, node),
      connection: number,
      cutSince,
    });
  }

  /**
   * A frame was sent into a connection that the other end has forgotten. Where a machine answers, it
   * answers with a reset; where none does, the sender waits for its keep-alive.
   */
  answerWithReset(connection: SimConnection, frame: Frame): void {
    const { world, links } = this.#parts;
    if (connection.cutSince >= 0 || connection.closedBy !== '' || world.reachable(frame.to) === 'dark') return;
    if (world.proxying?.carries(frame.from, frame.to) === true && world.reachable(world.proxying.node) === 'dark') {
      return;
    }
    const there = links.latency(frame.drawKey, frame.from, frame.to);
    const back = links.latency(numberedKey(frame.drawKey, frameBranches.reset), frame.to, frame.from);
    // A program's other connections learn nothing from this, unless the peer's process is dead.
    const reason = world.isProgram(frame.from) && world.reachable(frame.to) !== 'closed' ? 'forgotten' : 'reset';
    this.#scheduleViewDown(connection, frame.from, reason, world.now + there + back, { remote: true });
  }

  /** A node is gone: its process died, its power failed, or it left gracefully. */
  nodeStopped(connection: SimConnection, node: NodeId, how: 'kill' | 'powerOff' | 'leave'): void {
    const { world, chance, links } = this.#parts;
    if (how !== 'leave') this.#dropPending(connection, node);
    setView(connection, node, false);
    loseStalled(this.#parts, directionOf(connection, otherEndOf(connection, node)));
    // If the connection was already dead, the peer has been notified or has a keep-alive check pending.
    if (!connection.alive) return;
    const peer = otherEndOf(connection, node);
    const key = pairKey(chance, connection, `${node} stopped ${connection.number}`);
    const isFlushed = world.flushesAt(node, how);
    this.#sever(connection, key, isFlushed ? node : '');
    if (connection.cutSince >= 0 || world.isToldOfEnd(peer, node)) return;
    if (how === 'powerOff') this.watchSilence(connection, peer);
    else if (isFlushed) this.announceClose(connection);
    else {
      this.#scheduleViewDown(connection, peer, 'reset', world.now + links.latency(key, node, peer), { remote: true });
    }
  }

  /** The proxy that carries a connection is gone, with all that was in flight. */
  proxyStopped(connection: SimConnection, proxy: NodeId, how: 'kill' | 'powerOff' | 'leave'): void {
    const { world, chance } = this.#parts;
    const key = pairKey(chance, connection, `proxy stopped ${connection.number}`);
    if (how === 'powerOff') {
      this.#sever(connection, key, '');
      for (const node of [connection.a, connection.b]) this.watchSilence(connection, node);
    } else {
      this.break(connection, proxy, 'reset', key);
    }
    for (const direction of [connection.forth, connection.back]) {
      direction.cut = Math.min(direction.cut, direction.delivered);
      direction.severedAt = Math.min(direction.severedAt, world.now);
    }
  }

  /** Frames that waited for a dial die with their sender; a dial for which no frame waits is given up. */
  #dropPending(connection: SimConnection, node: NodeId): void {
    for (const frame of connection.pending) if (frame.from === node) this.#parts.world.fate(frame, 'undialed');
    connection.pending = connection.pending.filter((frame) => frame.from !== node);
    if (connection.pending.length === 0) connection.dialing = false;
  }

  /** Notifies the peer of a graceful close, after the last frame. */
  announceClose(connection: SimConnection): void {
    const { world, chance, links, environment } = this.#parts;
    const { closedBy } = connection;
    if (closedBy === '') return;
    const peer = otherEndOf(connection, closedBy);
    const own = directionOf(connection, closedBy);
    const key = pairKey(chance, connection, `${closedBy} closed ${connection.number}`);
    // What stalled in a partition is retransmitted within one time-out after its end.
    const resumed = own.stalled.length > 0 ? world.now + environment.retransmitUs : 0;
    const notice = world.now + links.latency(key, closedBy, peer);
    this.#scheduleViewDown(connection, peer, 'closed', Math.max(notice, resumed, lastArrival(own)) + 1, {
      remote: true,
    });
  }
}

function lastArrival(direction: Direction): Micros {
  let last = direction.lossUntil;
  for (const channel of direction.channels.values()) last = Math.max(last, channel.lastArrival);
  return last;
}

function lastAdmission({ channels }: Direction): Micros {
  let last = 0;
  for (const channel of channels.values()) last = Math.max(last, channel.lastAdmission);
  return last;
}

function loseStalled({ world }: NetworkParts, direction: Direction): void {
  for (const { frame } of direction.stalled) world.fate(frame, 'lost');
  direction.stalled = [];
}
