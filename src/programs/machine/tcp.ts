/** The TCP of a machine: ports and connections, as messages over the links of the world. */
import { concatBytes } from '../../kernel/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Segment } from '../protocol.ts';
import type { Machine } from './machine.ts';

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

/** The holder of a connection. Errors are named as in POSIX. */
export interface ConnectionOwner {
  connected(error?: string): void;
  /** Bytes, `EOF`, or the name of an error. */
  received(item: Uint8Array | string): void;
}

const segmentBytes = 32_768;
const firstEphemeralPort = 32_768;

export class Connection {
  owner: ConnectionOwner | undefined;
  isConnecting = false;
  hasEnded = false;
  sentBytes = 0;
  receivedBytes = 0;
  unsent: Uint8Array[] = [];
  readonly name: string;
  readonly isClient: boolean;
  readonly peer: NodeId;
  readonly local: Endpoint;
  readonly remote: Endpoint;

  constructor(name: string, isClient: boolean, peer: NodeId, local: Endpoint, remote: Endpoint) {
    this.name = name;
    this.isClient = isClient;
    this.peer = peer;
    this.local = local;
    this.remote = remote;
  }

  get key(): string {
    return `${this.name} ${this.isClient}`;
  }

  get header(): { connection: string; toClient: boolean } {
    return { connection: this.name, toClient: !this.isClient };
  }
}

export class Tcp {
  readonly #machine: Machine;
  readonly #listeners = new Map<number, (connection: Connection) => void>();
  readonly #connections = new Map<string, Connection>();
  readonly #writing = new Set<Connection>();
  #loopback: Segment[] = [];
  #nextPort = firstEphemeralPort;

  constructor(machine: Machine) {
    this.#machine = machine;
  }

  freePort(): number {
    return this.#nextPort++;
  }

  listen(port: number, accept: (connection: Connection) => void): string | undefined {
    if (this.#listeners.has(port)) return 'EADDRINUSE';
    this.#listeners.set(port, accept);
    return undefined;
  }

  stopListening(port: number): void {
    this.#listeners.delete(port);
  }

  connect(remote: Endpoint, owner: ConnectionOwner): Connection | string {
    const { hosts, identity } = this.#machine;
    const peer = hosts.nodeAt(remote.address);
    if (peer === undefined) return 'ENETUNREACH';
    const local = {
      address: peer === hosts.self ? remote.address : hosts.addressOf(hosts.self),
      port: this.freePort(),
    };
    const connection = new Connection(`${hosts.self}#${identity.incarnation}:${local.port}`, true, peer, local, remote);
    connection.owner = owner;
    connection.isConnecting = true;
    this.#connections.set(connection.key, connection);
    this.#send(peer, { kind: 'Connect', ...connection.header, port: remote.port, fromPort: local.port });
    return connection;
  }

  write(connection: Connection, bytes: Uint8Array): string | undefined {
    if (!this.#connections.has(connection.key)) return 'EPIPE';
    connection.unsent.push(bytes);
    this.#writing.add(connection);
    return undefined;
  }

  end(connection: Connection): void {
    this.#flushOne(connection);
    if (connection.hasEnded || !this.#connections.has(connection.key)) return;
    connection.hasEnded = true;
    this.#send(connection.peer, { kind: 'End', ...connection.header, offset: connection.sentBytes });
  }

  close(connection: Connection): void {
    this.end(connection);
    this.#connections.delete(connection.key);
  }

  reset(connection: Connection): void {
    this.#flushOne(connection);
    if (this.#connections.delete(connection.key)) this.#send(connection.peer, { kind: 'Reset', ...connection.header });
  }

  closeAll(): void {
    this.#listeners.clear();
    for (const connection of this.#connections.values()) this.close(connection);
  }

  /** The writes of one step travel together. */
  flush(): void {
    for (const connection of this.#writing) this.#flushOne(connection);
  }

  #flushOne(connection: Connection): void {
    if (!this.#writing.delete(connection)) return;
    const all = concatBytes(...connection.unsent.splice(0));
    for (let start = 0; start < all.length; start += segmentBytes) {
      const bytes = all.slice(start, start + segmentBytes);
      this.#send(connection.peer, { kind: 'Data', ...connection.header, offset: connection.sentBytes, bytes });
      connection.sentBytes += bytes.length;
    }
  }

  #send(to: NodeId, message: Segment): void {
    if (to === this.#machine.hosts.self) this.#loopback.push(message);
    else this.#machine.issue({ type: 'send', to, message });
  }

  get isBusy(): boolean {
    return this.#loopback.length > 0 || this.#writing.size > 0;
  }

  poll(): void {
    this.flush();
    const segments = this.#loopback;
    this.#loopback = [];
    for (const segment of segments) this.receive(this.#machine.hosts.self, segment);
  }

  receive(from: NodeId, segment: Segment): void {
    const connection = this.#connections.get(`${segment.connection} ${segment.toClient}`);
    if (segment.kind === 'Connect' && this.#listeners.has(segment.port)) return this.#accept(from, segment);
    if (connection === undefined) {
      if (segment.kind === 'Reset' || segment.kind === 'End') return;
      return this.#send(from, { kind: 'Reset', connection: segment.connection, toClient: !segment.toClient });
    }
    if (segment.kind === 'Accept') {
      connection.isConnecting = false;
      return connection.owner?.connected();
    }
    const isInOrder = 'offset' in segment && segment.offset === connection.receivedBytes;
    if (!isInOrder) return this.#fail(connection, 'ECONNREFUSED', 'ECONNRESET');
    if (segment.kind === 'End') return connection.owner?.received('EOF');
    connection.receivedBytes += segment.bytes.length;
    connection.owner?.received(segment.bytes);
  }

  #accept(from: NodeId, { connection: name, port, fromPort }: Extract<Segment, { kind: 'Connect' }>): void {
    const { hosts } = this.#machine;
    const addressOf = (node: NodeId): string => (from === hosts.self ? '127.0.0.1' : hosts.addressOf(node));
    const local = { address: addressOf(hosts.self), port };
    const connection = new Connection(name, false, from, local, { address: addressOf(from), port: fromPort });
    this.#connections.set(connection.key, connection);
    this.#send(from, { kind: 'Accept', ...connection.header });
    this.#listeners.get(port)!(connection);
  }

  #fail(connection: Connection, whileConnecting: string, otherwise: string): void {
    this.#connections.delete(connection.key);
    this.#writing.delete(connection);
    if (connection.isConnecting) connection.owner?.connected(whileConnecting);
    else connection.owner?.received(otherwise);
  }

  linkDown(peer: NodeId, reason: string): void {
    const isRefused = reason === 'reset' || reason === 'refused';
    for (const connection of this.#connections.values()) {
      if (connection.peer !== peer || (reason === 'replaced' && !connection.isConnecting)) continue;
      if (isRefused) this.#fail(connection, 'ECONNREFUSED', 'ECONNRESET');
      else this.#fail(connection, 'ETIMEDOUT', 'ETIMEDOUT');
    }
  }
}
