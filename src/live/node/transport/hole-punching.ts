/**
 * Hole punching between two nodes that cannot be dialed: both dial each other at once, from the ports by
 * which their relay knows them, so that each router takes the other's packets for an answer. They coordinate
 * by libp2p's DCUtR (https://github.com/libp2p/specs/blob/master/relay/DCUtR.md).
 *
 * js-libp2p's own service does not succeed on Node (js-libp2p issue 2620): it announces addresses that no router has
 * mapped, dials from another port, and forgets which end begins the handshake. So this file gives the service the
 * address at which the relay sees this node, and a way to dial from that port.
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
 * The most addresses of one peer that are dialed. An Orrery node sends one address, but other libp2p nodes may send all
 * addresses that they have observed.
 */
const placesMax = 4;

/** Some routers refuse a connection that arrives too early, so the dial is repeated after this pause. */
const pauseMs = 200;
const attemptsMax = 10;

/** The methods of libp2p's service, which its type does not export. */
interface ConnectionUpgrade {
  upgradeInbound(relayed: Connection): Promise<void>;
  handleIncomingUpgrade(stream: Stream, relayed: Connection): Promise<void>;
}

type OpenConnection = DCUtRServiceComponents['connectionManager']['openConnection'];

/** The address at which the relay of a connection sees this node, and the local port behind it. */
interface ObservedAddress {
  readonly place: string;
  readonly localPort: number;
}

/** The components that libp2p passes to its services, such as `HolePunching`. */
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
  /** For each connection, a promise of the address at which the other end sees this node. */
  readonly #observedAddresses = new WeakMap<Connection, PromiseWithResolvers<Multiaddr | undefined>>();
  /**
   * The peers that have recently asked for hole punching. Their requests are rate-limited, because each request makes
   * this node dial addresses of the peer's choice.
   */
  readonly #recentRequesters = new Set<string>();
  /** Peers with a hole punching attempt in progress, by peer id, and the side that started it. */
  readonly #attempts = new Map<string, 'self' | 'peer'>();

  constructor(components: HolePunchingComponents, parts: HolePunchingParts) {
    this.#components = components;
    this.#parts = parts;
    components.events.addEventListener('peer:identify', ({ detail: { connection, observedAddr } }) => {
      this.#observedAddressOver(connection).resolve(observedAddr); // Unchecked text of the peer; its parser catches errors.
    });
  }

  #observedAddressOver(connection: Connection): PromiseWithResolvers<Multiaddr | undefined> {
    let seen = this.#observedAddresses.get(connection);
    if (seen === undefined) this.#observedAddresses.set(connection, (seen = Promise.withResolvers()));
    return seen;
  }

  /** Tries to replace a relayed connection by a direct connection. If that fails, the relayed connection stays. */
  async begin(relayed: Connection): Promise<void> {
    if (this.#attempts.has(relayed.remotePeer.toString())) return;
    await this.#punch(relayed, 'self', (upgrade, unclosable) => upgrade.upgradeInbound(unclosable)).catch(() => {});
  }

  /** Answers the request of a relayed peer for hole punching. */
  async answer(stream: Stream, relayed: Connection): Promise<void> {
    const [self, peer] = [this.#components.peerId, relayed.remotePeer].map(String) as [string, string];
    // If both ends have started at once, one end has to yield. Otherwise each would wait for the other's handshake.
    if (this.#attempts.get(peer) === 'self' && self < peer) {
      throw new Error('this node is already hole punching to that peer');
    }
    if (this.#recentRequesters.has(peer)) throw new Error('this node tried hole punching to that peer a moment ago');
    this.#recentRequesters.add(peer);
    setTimeout(() => this.#recentRequesters.delete(peer), this.#parts.limits.dialTimeoutMs).unref();
    await this.#punch(relayed, 'peer', (upgrade, unclosable) => upgrade.handleIncomingUpgrade(stream, unclosable));
  }

  async #punch(
    relayed: Connection,
    begunBy: 'self' | 'peer',
    runUpgrade: (upgrade: ConnectionUpgrade, unclosable: Connection) => Promise<void>,
  ): Promise<void> {
    const name = relayed.remotePeer.toString();
    this.#attempts.set(name, begunBy);
    try {
      const observed = await this.#findObservedAddress(relayed);
      if (observed === undefined) throw new Error('no relay reports an observed address for this node');
      // The service would close the relayed connection while it still has frames in transit; the session
      // closes it when it is idle.
      const unclosable = Object.create(relayed, { close: { value: async () => {} } }) as Connection;
      await runUpgrade(this.#upgradeOf(relayed, observed), unclosable);
    } finally {
      this.#attempts.delete(name);
    }
  }

  async #findObservedAddress({ remoteAddr }: Connection): Promise<ObservedAddress | undefined> {
    const { ports, limits } = this.#parts;
    const relay = /\/p2p\/(?<relay>[^/]+)\/p2p-circuit/u.exec(remoteAddr.toString())?.groups?.['relay'];
    const connections = this.#components.connectionManager.getConnections();
    const connection = connections.find(
      (candidate) => candidate.remotePeer.toString() === relay && ports.portOf(candidate) !== undefined,
    );
    if (connection === undefined) return undefined;
    const timeout = sleep(limits.questionTimeoutMs, undefined, { ref: false });
    const place = await Promise.race([this.#observedAddressOver(connection).promise, timeout]);
    return place === undefined ? undefined : { place: placeOf(place), localPort: ports.portOf(connection)! };
  }

  /**
   * An instance of libp2p's service for one relayed connection. It gets no stored addresses of the peer, because these
   * have been tried before.
   */
  #upgradeOf(relayed: Connection, { place, localPort }: ObservedAddress): ConnectionUpgrade {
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
