/**
 * TCP that chooses the local ports of its outgoing connections. Only an explicitly chosen port can be used
 * for another connection to a different peer; and most routers then map both connections to the same external
 * address, on which hole punching relies.
 */
import type { Connection, MultiaddrConnection, Transport, Upgrader, UpgraderOptions } from '@libp2p/interface';
import { tcp, type TCPComponents, type TCPDialOptions } from '@libp2p/tcp';
import type { Multiaddr } from '@multiformats/multiaddr';

/** How to dial one address: from a port that is in use, and whether this end begins the handshake. */
export interface DialPlan {
  readonly localPort: number;
  readonly initiator: boolean;
}

/** Strips the peer id from an address, leaving for example `/ip4/192.0.2.1/tcp/4001`. */
export const placeOf = (address: Multiaddr): string => address.toString().split('/p2p')[0]!;

/** A range below the ephemeral ports of most systems (those of Linux start at 32,768). */
const firstPort = 16_384;
const portsCount = 16_384;

const anyPort = (): number => firstPort + (crypto.getRandomValues(new Uint16Array(1))[0]! % portsCount);

/** A port may be in use by another program; then another one is tried. */
const attemptsMax = 5;

export class SharedPorts {
  readonly #ports = new WeakMap<Connection, number>();
  /** By address with peer id: a peer that names another node's address does not affect dials to that node. */
  readonly plans = new Map<string, DialPlan>();

  /** The local port of an outgoing connection; undefined for incoming ones. */
  portOf(connection: Connection): number | undefined {
    return this.#ports.get(connection);
  }

  /** Whether a new connection is the result of planned hole punching. */
  isPunched({ remoteAddr, remotePeer }: Connection): boolean {
    return this.plans.has(`${placeOf(remoteAddr)}/p2p/${remotePeer.toString()}`);
  }

  /** The TCP transport for libp2p. */
  readonly transport = (components: TCPComponents): Transport => {
    const inner = tcp()(components);
    const dial = inner.dial.bind(inner);
    inner.dial = async (address, options) => {
      const plan = this.plans.get(address.toString());
      const upgrader = plan?.initiator === false ? answering(options.upgrader) : options.upgrader;
      for (let attempt = 1; ; attempt += 1) {
        const localPort = plan?.localPort ?? anyPort();
        try {
          const connection = await dial(address, { ...options, upgrader, localPort } as TCPDialOptions);
          this.#ports.set(connection, localPort);
          return connection;
        } catch (error) {
          const isTaken = (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
          if (!isTaken || plan !== undefined || attempt === attemptsMax) throw error;
        }
      }
    };
    return inner;
  };
}

/**
 * Where both ends have dialed, one of them has to act as the receiver of the connection. libp2p's own
 * `initiator` option does not affect the multiplexer.
 */
function answering(upgrader: Upgrader): Upgrader {
  const upgradeOutbound: Upgrader['upgradeOutbound'] = (connection: MultiaddrConnection, options: UpgraderOptions) => {
    (connection as { direction: MultiaddrConnection['direction'] }).direction = 'inbound';
    return upgrader.upgradeOutbound(connection, { ...options, initiator: false });
  };
  return Object.create(upgrader, { upgradeOutbound: { value: upgradeOutbound } }) as Upgrader;
}
