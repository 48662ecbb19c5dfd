/**
 * The simulated network. It takes frames from their senders, and delivers, delays or loses them.
 *
 * This file routes each frame to the right part: dialing.ts opens connections, streams.ts and datagrams.ts apply faults
 * and loss, links.ts computes travel times, and breaks.ts ends connections. Faults of frames apply when a frame is
 * sent, as on a live node. A partition applies when the frame would arrive.
 */
import type { NetworkEnvironment } from '../../faults/environment.ts';
import { concerns } from '../../faults/rules.ts';
import { frameIdentityText, type Frame } from '../../host/frames.ts';
import type { LocalPeer, TransportPort } from '../../host/ports.ts';
import { encode, type Value } from '../../kernel/codec.ts';
import type { DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Chance } from '../chance.ts';
import type { Taps } from '../faults/taps.ts';
import type { FrameEvent, SimEvent, ViewDownEvent } from '../timeline.ts';
import { Breaks } from './breaks.ts';
import {
  ConnectionTable,
  channelOf,
  directionOf,
  renew,
  setView,
  seemsOpenTo,
  type SimConnection,
  type Direction,
} from './connections.ts';
import { Datagrams, withoutConnection } from './datagrams.ts';
import { SimDialer } from './dialing.ts';
import { SimLinks } from './links.ts';
import { pairKey, refuseFrame, type NetworkParts, type NetworkWorld } from './network-parts.ts';
import { SimStreams } from './streams.ts';

/**
 * Returns when a frame is through the receiver's ingress. It stays behind the earlier frames of its channel, whose
 * blobs may take longer.
 */
function reserveAdmissionInOrder(
  connection: SimConnection,
  { from, protocol, urgent }: Frame,
  admission: Micros,
): Micros {
  if (urgent) return admission;
  const channel = channelOf(directionOf(connection, from), protocol);
  channel.lastAdmission = Math.max(admission, channel.lastAdmission + 1);
  return channel.lastAdmission;
}

const asAdmitted = ({ kind, frame, connection, order, blobBytes, left }: FrameEvent): FrameEvent => ({
  kind,
  frame,
  connection,
  order,
  blobBytes,
  left,
  admitted: true,
});

const holdsFrames = ({ channels }: Direction): boolean => channels.values().some(({ held }) => held.length > 0);

type RadioNetwork = { readonly links: SimLinks; readonly datagrams: Datagrams };

export class SimNetwork implements TransportPort {
  readonly #parts: NetworkParts;
  readonly #datagrams: Datagrams;
  readonly #breaks: Breaks;
  readonly #streams: SimStreams;
  readonly #dialer: SimDialer;
  readonly #taps: Taps;
  /** Set if the radio has links of its own. */
  readonly #radioNetwork: RadioNetwork | undefined;

  constructor(world: NetworkWorld, environment: NetworkEnvironment, chance: Chance, nodes: number, taps: Taps) {
    const indexOf = (id: NodeId): number => world.node(id).index;
    const connections = new ConnectionTable(nodes, indexOf);
    this.#parts = {
      world,
      environment,
      chance,
      connections,
      links: new SimLinks(environment, chance, nodes, indexOf, world.proxying, world.ways),
    };
    this.#taps = taps;
    this.#datagrams = new Datagrams(this.#parts);
    if (world.radio?.link !== undefined) {
      const own = { ...environment, ...world.radio.link };
      const links = new SimLinks(own, chance, nodes, indexOf);
      this.#radioNetwork = { links, datagrams: new Datagrams({ ...this.#parts, environment: own, links }) };
    }
    this.#breaks = new Breaks(this.#parts);
    this.#streams = new SimStreams(this.#parts, this.#breaks);
    this.#dialer = new SimDialer(this.#parts, this.#breaks, (frame) => this.#sendStream(frame));
  }

  get links(): SimLinks {
    return this.#parts.links;
  }

  peerOf(node: NodeId): LocalPeer | undefined {
    return this.#parts.world.find(node);
  }

  /** Takes a frame from a sender's port. */
  send(frame: Frame): void {
    const { world } = this.#parts;
    if (world.floods !== undefined && !world.isLocal(frame)) world.floods.noteSent(frame);
    if (frame.receiver! < 0 || world.supervisor?.letOut(frame) === false) this.refuse(frame, 'unknownPeer');
    else if (!tryDeliverAsRecorded(this.#parts, frame)) this.#carry(frame);
    this.#taps.overhear(frame);
  }

  #carry(frame: Frame): void {
    const { world } = this.#parts;
    if (world.carriage?.tryTake(frame) === true) return;
    if (frame.receiver === frame.sender) {
      world.push(world.now + 1, frame.drawKey, {
        kind: 'frame',
        frame,
        connection: withoutConnection,
        order: 0,
        blobBytes: 0,
        left: world.now,
        admitted: true,
      });
    } else if (frame.transport === 'datagram') {
      if (world.proxying?.serves(frame.from, frame.to) === true) this.refuse(frame, 'proxyRefused'); // As Tor, it carries no datagrams.
      else if (!world.hasVersions || this.#negotiate(frame)) {
        (this.#radioNetworkOf(frame)?.datagrams ?? this.#datagrams).send(frame);
      }
    } else {
      this.#sendStream(frame);
    }
  }

  #radioNetworkOf(frame: Frame): RadioNetwork | undefined {
    return this.#radioNetwork !== undefined && this.#parts.world.radio!.carries(frame) ? this.#radioNetwork : undefined;
  }

  /** Tells a sender why its frame was not taken. */
  refuse(frame: Frame, reason: string): void {
    // In a re-created run the recording notifies the sender.
    if (this.#parts.world.recordedArrival(frame) === undefined) refuseFrame(this.#parts, frame, reason);
  }

  #sendStream(frame: Frame): void {
    const connection = this.#parts.connections.under(frame);
    if (!seemsOpenTo(connection, frame.from)) return this.#dialer.sendWhenConnected(connection, frame);
    if (!this.#parts.world.hasVersions || this.#negotiate(frame, connection)) this.#streams.send(connection, frame);
  }

  /** Refuses a frame, as live nodes do, unless both ends speak one version of its protocol. Returns whether they do. */
  #negotiate(frame: Frame, connection?: SimConnection): boolean {
    const { world } = this.#parts;
    const theirs = world.versionSpoken(frame.to, frame.protocol);
    if (theirs === world.versionSpoken(frame.from, frame.protocol)) return true;
    if (connection?.alive === false) return true; // It is lost like any frame on a dead connection.
    if (!world.node(frame.to).up) world.fate(frame, 'lost');
    else if (theirs === undefined) this.refuse(frame, 'unknownProtocol');
    else {
      world.reject(frame, 'version');
      if (connection !== undefined) this.#breaks.break(connection, frame.from, 'version', frame.drawKey);
    }
    return false;
  }

  /** A frame has travelled: it is delivered unless it is lost, stalls, or waits for the ingress. */
  arrive(event: FrameEvent): void {
    const { world, links, connections } = this.#parts;
    const { frame } = event;
    if (event.connection === byRecording) {
      // A partition that began meanwhile stops it as any other.
      return world.cutBy(frame.from, frame.to) === '' ? world.deliver(frame) : this.#carry(frame);
    }
    const direct = event.connection === withoutConnection;
    const connection = direct ? undefined : connections.under(frame);
    if (connection !== undefined && !this.#streams.tryPass(connection, event)) return;
    if (connection === undefined && !event.admitted && this.#datagrams.tryCut(frame)) return;

    const isLocal = world.isLocal(frame);
    if (!event.admitted && !isLocal) {
      const { now } = world;
      world.devices
        ?.of(frame.receiver!)
        ?.carry(frame.sizeBytes - frame.blobBytes + event.blobBytes, 'receiveJoulesPerByte');
      const entered = (this.#radioNetworkOf(frame)?.links ?? links).enter(frame, event.blobBytes, now);
      const at = connection === undefined ? entered : reserveAdmissionInOrder(connection, frame, entered);
      if (at > now) return world.push(at, frame.drawKey, asAdmitted(event));
    }
    if (connection !== undefined) {
      const direction = directionOf(connection, frame.from);
      direction.delivered = Math.max(direction.delivered, event.order); // Channels overtake each other.
      world.proxying?.recordArrival(event);
    }
    if (!isLocal) {
      world.carriage?.recordLinkUse(frame);
      this.#taps.sight(frame, event.left);
    }
    world.deliver(frame);
  }

  connect({ a, b, attempt, last }: Extract<SimEvent, { kind: 'connect' }>): void {
    this.#dialer.connect(this.#parts.connections.between(a, b), attempt, last);
    if (this.#parts.world.proxying?.serves(a, b) === true) this.cutsChanged(); // The dial may have changed the route.
  }

  /** A node ends its link with a peer that it does not admit. Nothing that is in flight arrives. */
  disconnect(node: NodeId, peer: NodeId): void {
    const { world, connections, chance } = this.#parts;
    const connection = connections.between(node, peer);
    world.carriage?.disconnect(node, peer);
    if (!connection.alive) return;

    this.#breaks.break(connection, node, 'refused', pairKey(chance, connection, `refused ${connection.number}`));
    for (const direction of [connection.forth, connection.back]) direction.cut = direction.delivered;
  }

  /** Lets dials go on that met a pause, a partition or a node without power. */
  retryDials(): void {
    for (const connection of this.#parts.connections.where(({ dialing }) => dialing)) this.#dialer.retry(connection);
  }

  noticeClose(event: ViewDownEvent, key: DrawKey): void {
    this.#breaks.noticeClose(this.#parts.connections.between(event.node, event.peer), event, key);
  }

  resume({ from, to, connection }: Extract<SimEvent, { kind: 'resume' }>): void {
    const stalled = this.#streams.resume(this.#parts.connections.between(from, to), from, connection);
    for (const event of stalled) this.arrive(event);
  }

  giveUp({ from, to, connection, order }: Extract<SimEvent, { kind: 'giveUp' }>, key: DrawKey): void {
    this.#breaks.giveUp(this.#parts.connections.between(from, to), from, connection, order, key);
  }

  checkKeepAlive({ node, peer, connection, cutSince }: Extract<SimEvent, { kind: 'keepAlive' }>): void {
    this.#breaks.checkKeepAlive(this.#parts.connections.between(node, peer), node, connection, cutSince);
  }

  /** Looks again at every pair, after a partition began or ended. */
  cutsChanged(): void {
    const { world, connections } = this.#parts;
    const changedConnections = connections.where(({ a, b, cutSince }) => {
      const isCut = world.cutBy(a, b) !== '';
      const wasCut = cutSince >= 0;
      return isCut !== wasCut;
    });
    for (const connection of changedConnections) {
      const cut = connection.cutSince < 0;
      connection.cutSince = cut ? world.now : -1;
      if (!cut) {
        this.#breaks.announceClose(connection);
        this.#streams.scheduleResume(connection);
      } else {
        for (const node of [connection.a, connection.b]) {
          if (seemsOpenTo(connection, node)) this.#breaks.watchSilence(connection, node);
        }
      }
    }
  }

  /** A fault that held frames is over. */
  release(fault: string): void {
    const holding = this.#parts.connections.where(({ forth, back }) => holdsFrames(forth) || holdsFrames(back));
    for (const connection of holding) this.#streams.release(connection, fault);
    this.#parts.world.carriage?.release(fault);
  }

  nodeStopped(node: NodeId, how: 'kill' | 'powerOff' | 'leave'): void {
    this.#parts.world.floods?.forgetFramesOf(node);
    this.#parts.world.carriage?.endLinksOf(node, how);
    for (const connection of this.#parts.connections.of(node)) this.#breaks.nodeStopped(connection, node, how);
    if (!this.#parts.world.flushesAt(node, how)) {
      for (const links of [this.#parts.links, this.#radioNetwork?.links]) {
        links?.clearEgress(this.#parts.world.node(node).index);
      }
    }

    const { connections } = this.#parts;
    const { proxying } = this.#parts.world;
    if (proxying?.node !== node) return;
    for (const connection of connections.where(({ a, b }) => proxying.carries(a, b))) {
      this.#breaks.proxyStopped(connection, node, how);
    }
    this.cutsChanged();
  }

  /** Applies a recorded link-up or link-down event; frames outside the recording use that link. */
  setLink(node: NodeId, peer: NodeId, isUp: boolean): void {
    const connection = this.#parts.connections.between(node, peer);
    if (connection.dialing) return; // The dial settles it.
    if (isUp && !connection.alive) renew(connection);
    if (!isUp) connection.alive = false;
    setView(connection, node, isUp);
  }

  values(): Generator<Value> {
    return this.#parts.connections.values();
  }

  save(): Value {
    const air = this.#radioNetwork && { air: this.#radioNetwork.links.save() };
    return { connections: this.#parts.connections.save(), links: this.#parts.links.save(), ...air };
  }

  load(saved: Value): void {
    const { connections, links, air } = saved as { connections: Value; links: Value; air: Value };
    this.#radioNetwork?.links.load(air);
    this.#parts.connections.load(connections);
    this.#parts.links.load(links);
  }
}

// Frames of a re-created run: they arrive when they did in the live one, past the simulated wires.
//
// Frames that a fault of the scenario concerns follow the network's own rules, and so do those behind them, since a
// stream keeps its order.

/** The value of `FrameEvent.connection` for a frame that arrives at its recorded time, without a connection. */
export const byRecording = -2;

/** Queues a frame for its recorded arrival, or drops it if it was lost. Returns false if the network must carry it. */
export function tryDeliverAsRecorded(parts: NetworkParts, frame: Frame): boolean {
  const { world } = parts;
  const arrival = world.recordedArrival(frame);
  if (arrival === undefined || isAffectedByFault(parts, frame)) return false;
  if (arrival === 'lost') return true;
  const { at, isHeard, altered, duplicatesAt = [] } = arrival;
  if (isHeard && frame.transport === 'stream' && !claimArrivalInOrder(parts, frame, at)) return false;
  const brought =
    altered === undefined ? frame : { ...frame, message: altered, bytes: encode(altered), isChecked: false };
  for (const arrivesAt of [at, ...duplicatesAt]) {
    world.push(arrivesAt, frame.drawKey, {
      kind: 'frame',
      frame: brought,
      connection: byRecording,
      order: 0,
      blobBytes: 0,
      left: world.now,
      admitted: true,
    });
  }
  return true;
}

/** Whether a fault of the scenario applies to a frame. */
function isAffectedByFault({ world }: NetworkParts, frame: Frame): boolean {
  if (world.cutBy(frame.from, frame.to) !== '' || world.rules.some((rule) => concerns(rule, frame))) return true;
  return world.named.size > 0 && world.named.has(frameIdentityText(frame));
}

/** Whether a frame can arrive at `at` without overtaking one on its channel. If so, the channel records that time. */
function claimArrivalInOrder(
  { connections }: NetworkParts,
  { from, to, protocol, urgent }: Frame,
  at: number,
): boolean {
  if (from === to) return true;
  const channel = channelOf(directionOf(connections.between(from, to), from), protocol);
  const last = urgent ? 'lastWords' : 'lastArrival';
  if (channel.held.length > 0 || channel[last] >= at) return false;
  channel[last] = at;
  return true;
}
