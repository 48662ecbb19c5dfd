/** Starts the transport of one live node, over libp2p. */
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys';
import type { Connection, Libp2p, PeerId } from '@libp2p/interface';
import type { Multiaddr } from '@multiformats/multiaddr';
import type { Frame } from '../../../host/frames.ts';
import { AbuseGuard } from '../../../host/guard.ts';
import type { Value } from '../../../kernel/codec.ts';
import { inIdOrder, isStrangerId, type NodeId } from '../../../kernel/ids.ts';
import type { MonotonicClock } from '../../../kernel/network/token-bucket.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { OpenNetwork } from '../open/open-network.ts';
import { ProxyDialer } from '../proxy/proxy-dialer.ts';
import { BlobExchange } from './blob-exchange.ts';
import { Bootstraps } from './bootstraps.ts';
import { Buffers, memberBufferLimits, outsiderBufferLimits, type Excess } from './buffers.ts';
import { RosterLinks } from './changing-roster.ts';
import { connectionGaterOf, hostOf } from './connection-gater.ts';
import { Directory } from './directory.ts';
import { goodbyeStreamName, takeStreams } from './incoming-streams.ts';
import { createNode, type OwnServices } from './libp2p-node.ts';
import { Link, type LinkParts } from './link.ts';
import { defaultLimits, peersMaxOf, proxyLimits, type TransportLimits, type TransportOptions } from './options.ts';
import { ask, askLong } from './questions.ts';
import { Reach } from './reach.ts';
import { Roster } from './roster.ts';
import { SharedPorts } from './shared-ports.ts';
import { Stillness } from './stillness.ts';
import { hushable, type HushedEvents, type Transport } from './transport.ts';
import { Turns } from './turns.ts';
import { aheadMsOf } from './wall-clock.ts';

interface Parts extends LinkParts {
  readonly node: Libp2p<OwnServices>;
  readonly options: TransportOptions;
  readonly roster: Roster;
  readonly events: HushedEvents;
  readonly life: AbortController;
  readonly ports: SharedPorts | undefined;
}

/**
 * Transports of this process that are closing, by their listen addresses. libp2p's memory transport frees an
 * address some time after `stop` was called, and a second call of `stop` resolves before that.
 */
const leaving = new Map<string, Promise<void>>();

/** A circuit holds a backlog and two windows at most. A peer has one for each node that it reaches through the relay. */
const circuitBytesMax = 3 * memberBufferLimits.windowBytesMax;

class Libp2pTransport implements Transport {
  readonly open: OpenNetwork | undefined;
  readonly #parts: Parts;
  readonly #links = new Map<NodeId, Link>();
  readonly #blobs: BlobExchange;
  readonly #bootstraps: Bootstraps;
  readonly #reach: Reach;
  readonly #rosterLinks: RosterLinks | undefined;
  #stopped: Promise<void> | undefined;

  constructor(parts: Parts, Open: typeof OpenNetwork | undefined) {
    const { options, limits, node, directory } = parts;
    this.#reach = new Reach({ ...parts, hear: options.reach });
    this.#parts = parts;
    this.#relink();
    const { id: self, changing } = options;
    this.#rosterLinks =
      changing && new RosterLinks({ ...parts, self, changing, links: this.#links, relink: () => this.#relink() });
    this.#blobs = new BlobExchange({
      blobs: options.blobs,
      limits,
      connectionTo: (peer) => this.#connectionTo(peer),
      progressed: (connection) => this.#linkOf(connection)?.progressed(connection),
    });
    const forgotten = (id: NodeId): void => this.#blobs.forget(id);
    const { open, bootstrap = [] } = options;
    this.open = Open && new Open({ ...parts, self, open: open!, bootstrap, links: this.#links, forgotten });
    const reached = (connection: Connection): void => this.open?.bootstrapped(connection);
    this.#bootstraps = new Bootstraps({ node, directory, limits, reached, log: parts.log });
  }

  /** The names of a learned node are resolved before a dial, so that their ranges can be checked. */
  #partsOfLink(peer: NodeId): Parts {
    const { options, hasProxy } = this.#parts;
    if (hasProxy || options.open?.learned?.has(peer) !== true) return this.#parts;
    return { ...this.#parts, resolve: (addresses) => this.open!.resolveNames(addresses) };
  }

  /** Gives each peer of the roster a link, and cuts off those that it no longer has. */
  #relink(): void {
    const { roster, guard, node } = this.#parts;
    const gone = new Map(this.#links);
    for (const peer of roster.peers()) {
      const former = gone.get(peer.id);
      gone.delete(peer.id);
      if (former?.peerId.equals(peer.peerId) === true) continue;
      // A gateway has known an invited carrier by the key of its invitation.
      former?.disconnect('reset');
      this.#links.set(peer.id, new Link(peer, this.#partsOfLink(peer.id)));
      const host = peer.addresses.map(hostOf).find((one) => one !== undefined);
      if (host !== undefined) guard.locate(peer.id, host);
    }
    if (gone.size === 0) return;
    for (const [id, link] of gone) {
      this.#links.delete(id);
      link.disconnect('reset');
    }
    for (const connection of node.getConnections()) {
      if (gone.has(roster.guestOf(connection.remotePeer)?.id ?? '')) connection.abort(new Error('the peer is removed'));
    }
  }

  /** Accepts streams and connections from now on. */
  async listen(): Promise<void> {
    const { node, options, limits, directory, punching } = this.#parts;
    const linkOf = (connection: Connection): Link | undefined => this.#linkOf(connection);
    const wallClock = options.wallClock?.now ?? Date.now;
    const blobs = this.#blobs;
    const reach = this.#reach;
    const { protocols, settings, answers } = options;
    const served = { protocols, settings, answers };
    await this.#rosterLinks?.listen();
    await this.open?.listen();
    await takeStreams({ node, ...served, limits, blobs, directory, reach, punching, wallClock, linkOf });
    node.addEventListener('connection:open', ({ detail }) => {
      reach.opened(detail);
      if (reach.isTrial(detail)) return;
      this.#linkOf(detail)?.opened(detail);
      this.#rosterLinks?.opened(detail);
      this.open?.opened(detail);
      void this.#compareClocks(detail);
    });
    // A relay that was found gives this node one more address.
    node.addEventListener('self:peer:update', () => void directory.tellNews());
    await node.start();
    this.#bootstraps.start(options.bootstrap ?? []);
    this.#rosterLinks?.start();
    this.open?.start();
    void reach.watch();
  }

  async #compareClocks(connection: Connection): Promise<void> {
    const {
      options: { wallClock },
      roster,
      limits,
    } = this.#parts;
    const peer = roster.nodeOf(connection.remotePeer);
    if (wallClock === undefined || peer === undefined) return;
    const aheadMs = await aheadMsOf(connection, wallClock.now, limits.questionTimeoutMs);
    if (aheadMs !== undefined) wallClock.compared(peer, aheadMs);
  }

  streamOpened(remotePeer: PeerId): void {
    const link = this.#linkOf({ remotePeer });
    if (link === undefined) this.#rosterLinks?.guestOpenedStream(remotePeer);
    else link.streamOpened();
  }

  /** What bounds a new connection. The connections of one stranger are bounded together. */
  buffersOf(remotePeer: PeerId): Buffers {
    const { roster, events, node, options } = this.#parts;
    const stranger = this.open?.strangers.linkOf(remotePeer);
    if (stranger !== undefined) return stranger.buffers;

    const exceeded = (excess: Excess): void => {
      const link = this.#linkOf({ remotePeer });
      if (link === undefined) events.turnedAway(excess, undefined);
      else link.cutOff(excess);
    };
    if (roster.nodeOf(remotePeer) === undefined) return new Buffers({ limits: outsiderBufferLimits, exceeded });

    const circuitBytes = (): number => (options.relaying === undefined ? 0 : circuitBytesMax * node.getPeers().length);
    return new Buffers({ limits: memberBufferLimits, circuitBytes, exceeded });
  }

  #linkOf({ remotePeer }: Pick<Connection, 'remotePeer'>): Link | undefined {
    const { roster } = this.#parts;
    const node = roster.nodeOf(remotePeer) ?? roster.strangerOf(remotePeer);
    return node === undefined ? undefined : this.#linkTo(node);
  }

  #linkTo(peer: NodeId): Link | undefined {
    return this.#links.get(peer) ?? this.open?.strangers.links.get(peer);
  }

  get #allLinks(): (readonly [NodeId, Link])[] {
    return [...this.#links, ...(this.open?.strangers.links ?? [])];
  }

  hasAddressed(stranger: NodeId): boolean {
    return this.open?.strangers.links.get(stranger)?.isAddressed === true;
  }

  async #connectionTo(peer: NodeId): Promise<Connection | undefined> {
    const link = this.#linkTo(peer);
    await link?.connect();
    return link?.connection;
  }

  get addresses(): readonly string[] {
    return this.#parts.node.getMultiaddrs().map(String);
  }

  get connected(): readonly NodeId[] {
    return inIdOrder(this.#allLinks.filter(([, { isUp }]) => isUp).map(([node]) => node));
  }

  get relayed(): readonly NodeId[] {
    return inIdOrder(this.#allLinks.filter(([, { isRelayed }]) => isRelayed).map(([node]) => node));
  }

  send(frame: Frame): void {
    const { events, protocols } = this.#parts;
    const link = this.#links.get(frame.to) ?? (this.open?.mayHave(frame.to) === true ? this.open : undefined);
    if (link === undefined) return events.refused(frame, 'unknownPeer');
    if (!protocols.has(frame.protocol)) return events.refused(frame, 'unknownProtocol');
    if (frame.isData !== true) this.#parts.options.blobs.share(frame.message, frame.to);
    link.send(frame);
  }

  fetch(peer: NodeId, blobs: readonly BlobRef[]): Promise<void> {
    return this.#blobs.fetch(peer, blobs);
  }

  async ask(peer: NodeId, name: string, question: Value, signal: AbortSignal = this.#parts.over): Promise<Value> {
    const connection = await this.#connectionTo(peer);
    if (connection === undefined) throw new Error(`there is no connection to ${peer}`);
    return askLong(connection, name, question, signal);
  }

  async blame(peer: NodeId, reason: string, gone: AbortSignal): Promise<void> {
    await this.#linkTo(peer)?.blame(reason, gone);
  }

  disconnect(peer: NodeId): void {
    this.#linkTo(peer)?.disconnect('broken');
  }

  pause(): void {
    this.#parts.stillness.begin();
  }

  resume(): void {
    this.#parts.stillness.end();
  }

  close(): Promise<void> {
    return this.#leave(this.#sayGoodbye());
  }

  async #sayGoodbye(): Promise<void> {
    const { limits } = this.#parts;
    this.resume(); // A paused node cannot send a goodbye.
    this.#bootstraps.stop();
    this.#rosterLinks?.stop();
    const late = AbortSignal.timeout(limits.closeTimeoutMs);
    const isLate = new Promise<void>((resolve) => late.addEventListener('abort', () => resolve(), { once: true }));
    const farewells = this.#allLinks.map(async ([, link]) => {
      await link.finish();
      // A peer that has gone already needs no goodbye.
      if (link.connection !== undefined) await ask(link.connection, goodbyeStreamName, null, late).catch(() => {});
    });
    await Promise.race([Promise.all(farewells), isLate]);
    await this.#stop();
  }

  abort(): Promise<void> {
    this.#parts.events.hush();
    this.#bootstraps.stop();
    this.#rosterLinks?.stop();
    for (const connection of this.#parts.node.getConnections()) connection.abort(new Error('this node is gone'));
    return this.#leave(this.#stop());
  }

  #stop(): Promise<void> {
    const { node, events, life } = this.#parts;
    events.hush();
    life.abort();
    this.#blobs.close();
    return (this.#stopped ??= Promise.resolve(node.stop()));
  }

  /** Makes the next transport at these addresses wait until this one is closed. */
  async #leave(gone: Promise<void>): Promise<void> {
    const { listen } = this.#parts.options;
    const over = gone.catch(() => {}); // The caller that closes this transport gets the error.
    for (const address of listen) leaving.set(address, over);
    try {
      await gone;
    } finally {
      for (const address of listen) if (leaving.get(address) === over) leaving.delete(address);
    }
  }
}

function guardOf(options: TransportOptions, limits: TransportLimits, now: MonotonicClock): AbuseGuard {
  const peersMax = peersMaxOf(options);
  // Through a relay, a node may open a circuit to every peer at once, and each circuit is a stream.
  const burst = limits.streamsOfPeer.burst + (options.relaying === undefined ? 0 : 2 * peersMax);
  return new AbuseGuard({ ...limits, streamsOfPeer: { ...limits.streamsOfPeer, burst } }, peersMax, now);
}

export type StartedTransport = Required<Omit<Transport, 'begin' | 'windDown'>> & {
  readonly open: OpenNetwork | undefined;
};

/** Starts to listen; it connects to a peer when a frame is sent to it. */
export async function startTransport(options: TransportOptions): Promise<StartedTransport> {
  const { mayTalk = () => true, now = () => performance.now(), log = () => {} } = options;
  await Promise.all(options.listen.map((address) => leaving.get(address)));
  const hasProxy = options.proxy !== undefined;
  const limits: TransportLimits = { ...defaultLimits, ...(hasProxy ? proxyLimits : {}), ...options.limits };
  const { id, peers, open, proved } = options;
  const openCode = open && (await import('../open/open-network.ts'));
  const roster = new Roster(id, openCode?.withRememberedAddresses(peers, open?.folder) ?? peers);
  const events = hushable(options.events);
  const key = await generateKeyPairFromSeed('Ed25519', options.secret);
  const stillness = new Stillness();
  const guard = guardOf(options, limits, now);
  const admits = (peer: PeerId, remote: string): boolean => transport.open?.strangers.admits(peer, remote) === true;
  const mayDial = (address: Multiaddr): boolean => transport.open?.mayDial(address) !== false;
  const pace = async (peer: PeerId): Promise<void> => transport.open?.pace(peer);
  const gater = connectionGaterOf({ roster, events, guard, mayTalk, stillness, admits, mayDial, proved });
  const directory: Directory = new Directory({
    key,
    roster,
    limits,
    wallClock: options.wallClock?.now ?? Date.now,
    node: () => node,
    missed: (peer) => transport.open?.missed(peer),
  });
  const ports = options.relaying?.isServed === true && !hasProxy ? new SharedPorts() : undefined;
  const count = (reason: string): void => events.turnedAway(reason, undefined);
  // libp2p gives one address half the time of a dial, and a silent proxy must be noticed before that.
  const proxy = options.proxy && new ProxyDialer(options.proxy, { timeoutMs: limits.dialTimeoutMs / 3, count, log });
  const life = new AbortController();
  const over = life.signal;
  const node: Libp2p<OwnServices> = await createNode(options, {
    key,
    gater,
    routing: directory.routing,
    limits,
    ports,
    proxy,
    over,
    streamOpened: (peer) => transport.streamOpened(peer),
    roster,
    buffersOf: (peer) => transport.buffersOf(peer),
    services: open && openCode?.kademliaServices({ opening: open, roster, isServer: !isStrangerId(id), pace }),
  });
  const parts: Parts = {
    options,
    limits,
    roster,
    events,
    node,
    directory,
    protocols: new Map(options.protocols.map((protocol) => [protocol.name, protocol])),
    now,
    log,
    life,
    over,
    ports,
    punching: node.services.punching,
    turns: new Turns(limits.dialsMax),
    stillness,
    hasProxy,
    guard,
    mayTalk: (peer) => !stillness.isStill && mayTalk(peer) && !guard.isGreylisted(peer),
  };
  const transport: Libp2pTransport = new Libp2pTransport(parts, openCode?.OpenNetwork);
  await transport.listen();
  return transport;
}
