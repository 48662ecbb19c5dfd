/**
 * Tracks the open connections of an HTTP server, and chooses which to close when a new connection exceeds the limit.
 *
 * Node's `maxConnections` refuses the new connection instead, so callers that send slowly or not at all could lock out
 * every other caller.
 *
 * The least recently used connection is closed. Connections from an address that has more than an eighth of all
 * connections go first. The owner's connections and the connections that are being served go last, and the owner's
 * pending requests are never ended. Except on the owner's connections, second and later requests alternate with new
 * connections, one in each turn of the event loop. Readers of a node that computes much should therefore send the
 * token. More than 32 unanswered requests close a connection.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { addressPrefixOf } from '../../kernel/network/admission.ts';

export interface Connection {
  readonly socket: Socket;
  readonly address: string;
  /** Whether the connection's last request carried the owner's token. */
  isOwners: boolean;
  isUpgraded: boolean;
  /** The last request whose headers have arrived. */
  latest: IncomingMessage | undefined;
  /**
   * A callback that ends each request without a complete answer. Node does not report the end of a pipelined request
   * whose connection closes.
   */
  readonly endings: Set<() => void>;
  /** The last request that passed the gate, until it is answered. */
  served: { readonly request: IncomingMessage; readonly response: ServerResponse } | undefined;
}

/** The connections of an address that has more than this share of all connections are closed first. */
const fairShare = 1 / 8;

/**
 * The order of closing: lower ranks go first, and Infinity never. A connection counts as being served only between the
 * end of its request and the end of the answer.
 */
function rankOf({ isOwners, isUpgraded, served }: Connection, isGreedy: boolean): number {
  if (isOwners) return isUpgraded || served !== undefined ? Infinity : 2;
  if (served !== undefined && served.request.complete && !served.response.writableEnded) return 3;
  return isGreedy ? 0 : 1;
}

export class Connections {
  /** The open connections, with the least recently used first. */
  readonly #open = new Map<Socket, Connection>();
  readonly #countByAddress = new Map<string, number>();

  get size(): number {
    return this.#open.size;
  }

  add(socket: Socket): Connection {
    const address = addressPrefixOf(socket.remoteAddress ?? '');
    const connection: Connection = {
      socket,
      address,
      isOwners: false,
      isUpgraded: false,
      latest: undefined,
      endings: new Set(),
      served: undefined,
    };
    this.#open.set(socket, connection);
    this.#countByAddress.set(address, (this.#countByAddress.get(address) ?? 0) + 1);
    socket.once('close', () => this.close(connection));
    return connection;
  }

  /** Marks a socket's connection as just used, and returns it. Returns undefined if the connection is closed. */
  use(socket: Socket): Connection | undefined {
    const connection = this.#open.get(socket);
    if (connection !== undefined && this.#open.delete(socket)) this.#open.set(socket, connection);
    return connection;
  }

  close({ socket, address, endings }: Connection): void {
    if (!this.#open.delete(socket)) return;
    const remainingCount = this.#countByAddress.get(address)! - 1;
    if (remainingCount === 0) this.#countByAddress.delete(address);
    else this.#countByAddress.set(address, remainingCount);
    socket.destroy();
    for (const end of endings) end();
  }

  /**
   * The connection to close to make room for `newest`. It is `newest` itself if the owner is using all other
   * connections.
   */
  leastDeserving(newest: Connection): Connection {
    let victim = newest;
    let victimRank = Infinity;
    for (const connection of this.#open.values()) {
      const rank = rankOf(connection, this.#countByAddress.get(connection.address)! > fairShare * this.#open.size);
      if (rank < victimRank && connection !== newest) [victim, victimRank] = [connection, rank];
      if (victimRank === 0) break;
    }
    return victim;
  }
}
