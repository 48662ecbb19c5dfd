/**
 * Simulates a stopped process for one node of a process that hosts several: the node reads no incoming data.
 *
 * Its peers see the same as with a stopped process: their machine can connect, but there is no handshake;
 * their requests get no answer; the data that they send waits.
 */
import type { MultiaddrConnection } from '@libp2p/interface';

/** The method by which libp2p informs a connection that its other end has closed. */
interface Endable {
  onTransportClosed?: (error?: Error) => void;
}

export class Stillness {
  /** The raw connections below the encryption, and the unread bytes that each may buffer. */
  readonly #connections = new Map<MultiaddrConnection, number>();
  /** Connections within this process whose other end has closed meanwhile. */
  readonly #ended = new WeakSet<MultiaddrConnection>();
  #isStill = false;

  get isStill(): boolean {
    return this.#isStill;
  }

  /** Handles a new connection, dialed by either side. */
  watch(connection: MultiaddrConnection): void {
    if (this.#connections.has(connection)) return;
    this.#connections.set(connection, connection.maxReadBufferLength);
    connection.addEventListener('close', () => this.#connections.delete(connection), { once: true });
    if (this.#isStill) this.#hold(connection);
  }

  begin(): void {
    this.#isStill = true;
    for (const connection of this.#connections.keys()) this.#hold(connection);
  }

  end(): void {
    this.#isStill = false;
    for (const [connection, unreadMax] of this.#connections) {
      delete (connection as Endable).onTransportClosed;
      if (connection.status === 'open') connection.resume();
      connection.maxReadBufferLength = unreadMax;
      if (this.#ended.delete(connection)) (connection as Endable).onTransportClosed?.();
    }
  }

  #hold(connection: MultiaddrConnection): void {
    if (connection.status !== 'open') return;
    connection.pause();
    if (!connection.remoteAddr.toString().startsWith('/memory/')) return;
    // Between nodes of one process only the windows of its streams limit the sender, and there is no socket
    // that keeps unread data after the sender has gone: the connection would lose it when it closes.
    connection.maxReadBufferLength = Infinity;
    (connection as Endable).onTransportClosed = () => void this.#ended.add(connection);
  }
}
