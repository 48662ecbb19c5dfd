/**
 * Hole punching between two nodes that cannot be dialed: both dial each other at once, from the ports by
 * which their relay knows them, so that each router takes the other's packets for an answer. They coordinate
 * by libp2p's DCUtR (https://github.com/libp2p/specs/blob/master/relay/DCUtR.md).
 *
 * js-libp2p's own service does not succeed on Node (js-libp2p issue 2620): it announces addresses that no
 * router has mapped, dials from another port, and loses the information which end begins the handshake. So
 * this file gives it the address at which the relay sees this node, and a way to dial from that port.
 *
 * DCUtR ignores private addresses, so nodes first try to dial back.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { dcutr, type DCUtRServiceComponents } from '@libp2p/dcutr';
import type { Connection, Libp2p, PeerId, Stream } from '@libp2p/interface';
import { multiaddr, type Multiaddr } from '@multiformats/multiaddr';
import { namedAs } from './dial-back.ts';
import type { TransportLimits } from './options.ts';
import { placeOf, type SharedPorts } from './shared-ports.ts';

const placePattern = /^\/ip[46]\/[\da-f.:]{2,45}\/tcp\/\d{1,5}$/u;

/**
 * Maximum number of addresses of one peer that are dialed. An Orrery node sends one; others may send all that
 * they have observed.
 */
const placesMax = 4;

/** Some routers refuse a connection that arrives too early, so it has to be dialed again. */
const pauseMs = 200;
const attemptsMax = 10;

/** The methods of libp2p's service, which its type does not export. */
interface ConnectionUpgrade {
  upgradeInbound(relayed: Connection): Promise<void>;
  handleIncomingUpgrade(stream: Stream, relayed: Connection): Promise<void>;
}

type OpenConnection = DCUtRServiceComponents['connectionManager']['openConnection'];

/** The address at which the relay of a connection sees this node, and the local port behind it. */
interface Outside {
  readonly place: string;
  readonly localPort: number;
}

/** The components that libp2p passes to its services, of which this is one. */
export interface HolePunchingComponents extends DCUtRServiceComponents {
  readonly peerId: PeerId;
  readonly events: Pick<Libp2p, 'addEventListener'>;
}

export interface HolePunchingParts {
  readonly ports: SharedPorts;
  readonly limits: TransportLimits;
  /** Aborts when this node has ended. */
  readonly over: AbortSignal;
}

export class HolePunching {
  readonly #components: HolePunchingComponents;
  readonly #parts: HolePunchingParts;
  /** The address at which the other end of a connection sees this node, once it has reported it. */
  readonly #seen = new WeakMap<Connection, PromiseWithResolvers<Multiaddr | undefined>>();
  /**
   * Peers that have recently asked for hole punching. Each names addresses that this node then dials, so the
   * requests are limited.
   */
  readonly #answered = new Set<string>();
  /** Peers with a hole punching attempt in progress, by peer id, and the side that started it. */
  readonly #met = new Map<string, 'self' | 'peer'>();

  constructor(components: HolePunchingComponents, parts: HolePunchingParts) {
    this.#components = components;
    this.#parts = parts;
    components.events.addEventListener('peer:identify', ({ detail: { connection, observedAddr } }) => {
      this.#seenOver(connection).resolve(observedAddr); // Unchecked text of the peer; its parser catches errors.
    });
  }

  #seenOver(connection: Connection): PromiseWithResolvers<Multiaddr | undefined> {
    let seen = this.#seen.get(connection);
    if (seen === undefined) this.#seen.set(connection, (seen = Promise.withResolvers()));
    return seen;
  }

  /** Tries to replace a relayed connection by a direct one. Where that fails, it stays. */
  async begin(relayed: Connection): Promise<void> {
    if (this.#met.has(relayed.remotePeer.toString())) return;
    await this.#meet(relayed, 'self', (upgrade, kept) => upgrade.upgradeInbound(kept)).catch(() => {});
  }

  /** Answers the request of a relayed peer for hole punching. */
  async answer(stream: Stream, relayed: Connection): Promise<void> {
    const [self, peer] = [this.#components.peerId, relayed.remotePeer].map(String) as [string, string];
    // Where both have started at once, one of them has to yield, or both would wait for the other's
    // handshake.
    if (this.#met.get(peer) === 'self' && self < peer) {
      throw new Error('this node is already hole punching to that peer');
    }
    if (this.#answered.has(peer)) throw new Error('this node tried hole punching to that peer a moment ago');
    this.#answered.add(peer);
    setTimeout(() => this.#answered.delete(peer), this.#parts.limits.dialTimeoutMs).unref();
    await this.#meet(relayed, 'peer', (upgrade, kept) => upgrade.handleIncomingUpgrade(stream, kept));
  }

  async #meet(
    relayed: Connection,
    begunBy: 'self' | 'peer',
    how: (upgrade: ConnectionUpgrade, kept: Connection) => Promise<void>,
  ): Promise<void> {
    const name = relayed.remotePeer.toString();
    this.#met.set(name, begunBy);
    try {
      const outside = await this.#outside(relayed);
      if (outside === undefined) throw new Error('no relay reports an observed address for this node');
      // The service would close the relayed connection while it still has frames in transit; the session
      // closes it when it is idle.
      const kept = Object.create(relayed, { close: { value: async () => {} } }) as Connection;
      await how(this.#upgradeOf(relayed, outside), kept);
    } finally {
      this.#met.delete(name);
    }
  }

  async #outside({ remoteAddr }: Connection): Promise<Outside | undefined> {
    const { ports, limits } = this.#parts;
    const relay = /\/p2p\/(?<relay>[^/]+)\/p2p-circuit/u.exec(remoteAddr.toString())?.groups?.['relay'];
    const connections = this.#components.connectionManager.getConnections();
    const connection = connections.find(
      (one) => one.remotePeer.toString() === relay && ports.portOf(one) !== undefined,
    );
    if (connection === undefined) return undefined;
    const late = sleep(limits.questionTimeoutMs, undefined, { ref: false });
    const place = await Promise.race([this.#seenOver(connection).promise, late]);
    return place === undefined ? undefined : { place: placeOf(place), localPort: ports.portOf(connection)! };
  }

  /**
   * libp2p's service for one relayed connection. It gets no addresses of the peer, because those have been
   * tried before.
   */
  #upgradeOf(relayed: Connection, { place, localPort }: Outside): ConnectionUpgrade {
    const { peerStore, registrar, transportManager, logger, addressManager, connectionManager } = this.#components;
    const openConnection: OpenConnection = (addresses, options) =>
      this.#dial(relayed, localPort, [addresses].flat() as Multiaddr[], options);
    return dcutr({ timeout: this.#parts.limits.dialTimeoutMs })({
      registrar,
      transportManager,
      logger,
      peerStore: Object.create(peerStore, { get: { value: async () => ({ addresses: [] }) } }) as typeof peerStore,
      addressManager: Object.create(addressManager, {
        getAddresses: { value: () => [multiaddr(place)] },
      }) as typeof addressManager,
      connectionManager: Object.create(connectionManager, {
        openConnection: { value: openConnection },
      }) as typeof connectionManager,
    }) as ConnectionUpgrade;
  }

  async #dial(
    { remotePeer }: Connection,
    localPort: number,
    addresses: readonly Multiaddr[],
    options: Parameters<OpenConnection>[1] = {},
  ): Promise<Connection> {
    const { ports, over } = this.#parts;
    const signal = AbortSignal.any([over, ...(options.signal === undefined ? [] : [options.signal])]);
    const places = namedAs(
      remotePeer,
      addresses.filter((address) => placePattern.test(placeOf(address))).slice(0, placesMax),
    );
    if (places.length === 0) throw new Error(`${remotePeer.toString()} sent no address for hole punching`);
    try {
      for (let attempt = 1; ; attempt += 1) {
        for (const address of places) {
          ports.plans.set(address.toString(), { localPort, initiator: options.initiator !== false });
        }
        try {
          return await this.#components.connectionManager.openConnection(places, { signal, force: true });
        } catch (error) {
          if (signal.aborted || attempt === attemptsMax) throw error;
          await sleep(pauseMs, undefined, { signal });
        }
      }
    } finally {
      for (const address of places) ports.plans.delete(address.toString());
    }
  }
}
