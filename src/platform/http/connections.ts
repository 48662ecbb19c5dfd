/**
 * The open connections of an HTTP server. Past their limit, a new one takes the place of the one that deserves it
 * least.
 *
 * Node's `maxConnections` turns the new one away instead, so callers that send slowly or not at all keep all others
 * out.
 *
 * The least recently used connection gives way. Those of an address
 * with more than an eighth of all connections go first, and those of the owner and those that are being served go last.
 * The owner's requests under way are never ended. Apart from the owner's, a connection's second and later requests take
 * turns with new connections, one in each turn of the event loop. Readers of a node that computes much should therefore
 * send the token. More than 32 unanswered requests close a connection.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { addressPrefixOf } from '../../kernel/network/admission.ts';

export interface Connection {
  readonly socket: Socket;
  readonly address: string;
  /** Whether its last request showed the token. */
  isOwners: boolean;
  isUpgraded: boolean;
  /** The last request whose headers have arrived. */
  latest: IncomingMessage | undefined;
  /**
   * Ends each request that has no complete answer. Node does not report the end of a pipelined one whose connection
   * closes.
   */
  readonly endings: Set<() => void>;
  /** The last request that passed the gate, until it is answered. */
  served: { readonly request: IncomingMessage; readonly response: ServerResponse } | undefined;
}

/** An address with more than this share of the connections loses its own first. */
const fairShare = 1 / 8;

/**
 * Lower ranks are closed first, and Infinity never. The server works only between the end of a request and the end of
 * its answer.
 */
function rankOf({ isOwners, isUpgraded, served }: Connection, isGreedy: boolean): number {
  if (isOwners) return isUpgraded || served !== undefined ? Infinity : 2;
  if (served !== undefined && served.request.complete && !served.response.writableEnded) return 3;
  return isGreedy ? 0 : 1;
}

export class Connections {
  /** The least recently used comes first. */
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

  /** Marks it as used now. Undefined if it is closed. */
  use(socket: Socket): Connection | undefined {
    const connection = this.#open.get(socket);
    if (connection !== undefined && this.#open.delete(socket)) this.#open.set(socket, connection);
    return connection;
  }

  close({ socket, address, endings }: Connection): void {
    if (!this.#open.delete(socket)) return;
    const left = this.#countByAddress.get(address)! - 1;
    if (left === 0) this.#countByAddress.delete(address);
    else this.#countByAddress.set(address, left);
    socket.destroy();
    for (const end of endings) end();
  }

  /** The connection that should make room for `newest`, which is that one itself if the owner is using all others. */
  leastDeserving(newest: Connection): Connection {
    let found = newest;
    let foundRank = Infinity;
    for (const connection of this.#open.values()) {
      const rank = rankOf(connection, this.#countByAddress.get(connection.address)! > fairShare * this.#open.size);
      if (rank < foundRank && connection !== newest) [found, foundRank] = [connection, rank];
      if (foundRank === 0) break;
    }
    return found;
  }
}
