/** The TCP of a machine, and its Unix sockets: listeners and connections, as messages over the links of the world. */
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Segment } from '../protocol.ts';
import { destinationOf, endpointText, isLoopback, isWildcard, type Endpoint } from './addresses.ts';
import { adviseOnLocalPort } from './advice.ts';
import type { Clock } from './clock.ts';
import { Connection, type Route, type Socket, type Stack } from './connection.ts';
import type { Machine } from './machine.ts';
import { Ports, type Bound } from './ports.ts';
import { ReadChance } from './read-chance.ts';

/** A holder of a connection that reads everything at once. Errors are named as in POSIX. */
export interface ConnectionOwner {
  connected(error?: string): void;
  /** Bytes, `EOF`, or the name of an error. */
  received(item: Uint8Array | string): void;
}

export interface Listener extends Bound {
  accept(connection: Connection): void;
}

type Connect = Extract<Segment, { kind: 'Connect' }>;

/** How long a closed connection is kept in case its last segments are lost. */
const lingerUs = 120_000_000;

const keyOf = (name: string, isClient: boolean): string => `${name} ${isClient}`;

export class Tcp implements Stack {
  readonly clock: Clock;
  readonly ports: Ports<Listener>;
  /** Listeners of Unix sockets. */
  readonly paths = new Map<string, Listener>();
  /** Whether the machine has had power since its previous process ended. */
  isSameBoot = false;
  isCatchingUp = false;
  readonly #machine: Machine;
  readonly #connections = new Map<string, Connection>();
  /** Connections that this process has had. The end of the previous one has not closed them. */
  readonly #removed = new Set<string>();
  /** The connections with writes to flush: `local` ones write to the loopback, and `remote` ones to other nodes. */
  readonly #unflushed = { local: new Set<Connection>(), remote: new Set<Connection>() };
  /** Connections that a `ConnectionOwner` holds, such as the client of a scenario's calls. */
  readonly #owned = new WeakSet<Connection>();
  #loopback: Segment[] = [];
  #connects = 0;
  #chance: ReadChance | undefined;
  #sweptUs: Micros = 0;

  constructor(machine: Machine) {
    this.#machine = machine;
    this.clock = machine.clock;
    this.ports = new Ports(machine);
  }

  connect(remote: Endpoint, owner: ConnectionOwner): Connection | string {
    const connection = this.open(remote, undefined);
    if (typeof connection === 'string') return connection;
    this.#owned.add(connection);
    let hasEnded = false;
    const changed = (): void => {
      while (!hasEnded && !connection.isClosed && connection.isReadable) {
        const item = connection.read();
        hasEnded = typeof item === 'string';
        owner.received(item);
      }
    };
    connection.socket = { connected: (error) => owner.connected(error), changed } satisfies Socket;
    return connection;
  }

  /** Begins a connection, for which the caller sets the socket. */
  open({ address: given, port }: Endpoint, bound: Endpoint | undefined): Connection | string {
    const { hosts } = this.#machine;
    const remote = hosts.forward({ address: destinationOf(given), port });
    const peer = hosts.reach(remote);
    if (peer === undefined) return 'ENETUNREACH';
    const address = bound === undefined || isWildcard(bound.address) ? hosts.sourceFor(remote.address) : bound.address;
    if (peer !== hosts.self && isLoopback(address)) return 'EINVAL';
    return this.#dial(peer, { address, port: bound?.port ?? this.ports.freePort() }, remote);
  }

  openPath(path: string): Connection {
    return this.#dial(this.#machine.hosts.self, { address: '', port: 0 }, { address: path, port: 0 });
  }

  #dial(peer: NodeId, local: Endpoint, remote: Endpoint): Connection {
    const { self, incarnation } = this.#machine.identity;
    this.#connects += 1;
    const name = `${self}#${incarnation}:${this.#connects}`;
    const connection = this.#add({ name, isClient: true, peer, local, remote });
    connection.probe();
    return connection;
  }

  #add(route: Route): Connection {
    this.#sweep();
    const isLocal = route.peer === this.#machine.hosts.self;
    const chance = isLocal ? undefined : (this.#chance ??= new ReadChance(this.#machine.random('reads')));
    const connection = new Connection(route, this, chance);
    this.#connections.set(keyOf(route.name, route.isClient), connection);
    return connection;
  }

  /** A timer for each closed connection would cost a step. */
  #sweep(): void {
    const beforeUs = this.clock.monoUs - lingerUs;
    if (this.#sweptUs > beforeUs) return;
    this.#sweptUs = this.clock.monoUs;
    for (const connection of this.#connections.values()) if (connection.isSpentSince(beforeUs)) this.remove(connection);
  }

  remove({ route }: Connection): void {
    this.#connections.delete(keyOf(route.name, route.isClient));
    if (this.isSameBoot && route.peer !== this.#machine.hosts.self) this.#removed.add(route.name);
  }

  closeAll(): void {
    this.ports.clear();
    this.paths.clear();
    for (const connection of this.#connections.values()) connection.close();
  }

  send(to: NodeId, message: Segment): void {
    if (to === this.#machine.hosts.self) this.#loopback.push(message);
    else this.#machine.issue({ type: 'send', to, message });
  }

  flushLater(connection: Connection): void {
    this.#unflushed[connection.route.peer === this.#machine.hosts.self ? 'local' : 'remote'].add(connection);
  }

  /** The writes of one step travel together. */
  flush(): void {
    flushAll(this.#unflushed.remote);
  }

  get isBusy(): boolean {
    return this.#loopback.length > 0 || this.#unflushed.local.size > 0;
  }

  poll(): void {
    if (!this.isBusy) return;
    flushAll(this.#unflushed.local);
    const segments = this.#loopback;
    this.#loopback = [];
    for (const segment of segments) this.receive(this.#machine.hosts.self, segment);
  }

  /** Delivers what the process has written to owners on this machine. They read even while the process is blocked. */
  deliverToOwners(): void {
    if (!this.isBusy) return;
    const isOwned = (name: string): boolean => {
      const client = this.#connections.get(keyOf(name, true));
      return client !== undefined && this.#owned.has(client);
    };
    for (const connection of this.#unflushed.local) {
      if (!connection.route.isClient && isOwned(connection.route.name)) connection.flush();
    }

    const due = new Set(this.#loopback.filter(({ toClient, connection }) => toClient && isOwned(connection)));
    this.#loopback = this.#loopback.filter((segment) => !due.has(segment));
    for (const segment of due) this.receive(this.#machine.hosts.self, segment);
  }

  receive(from: NodeId, segment: Segment): void {
    const connection = this.#connections.get(keyOf(segment.connection, segment.toClient));
    if (connection !== undefined) return connection.receive(segment);
    if (segment.kind === 'Reset' || segment.kind === 'Ack') return;
    if (segment.kind === 'Connect' && this.#accept(from, segment)) return;
    const cause = this.isSameBoot && !this.#removed.has(segment.connection) ? 'processEnded' : 'unknown';
    this.send(from, { kind: 'Reset', connection: segment.connection, toClient: !segment.toClient, cause });
  }

  #accept(peer: NodeId, { connection: name, address, port, fromAddress, fromPort }: Connect): boolean {
    const local = { address, port };
    const listeners = this.ports.at(local);
    const listener = port === 0 ? this.paths.get(address) : listeners[fromPort % listeners.length];
    if (listener === undefined) {
      if (peer === this.#machine.hosts.self) this.#machine.advise(adviseOnLocalPort(port));
      else this.#explainRefusal(peer, port);
      return false;
    }
    const connection = this.#add({
      name,
      isClient: false,
      peer,
      local,
      remote: { address: fromAddress, port: fromPort },
    });
    connection.accept();
    listener.accept(connection);
    return true;
  }

  #explainRefusal(peer: NodeId, port: number): void {
    const [hidden] = ['127.0.0.1', '::1'].flatMap((address) => this.ports.at({ address, port }));
    if (hidden === undefined) return;
    this.#machine.note(`${peer} is refused: ${endpointText(hidden)} is not open to other nodes; listen without a host`);
  }

  /** A segment to or from another node is lost, although the link is up. */
  segmentLost(name: string): void {
    (this.#connections.get(keyOf(name, true)) ?? this.#connections.get(keyOf(name, false)))?.missedSegment();
  }

  /** `sinceUs` is when the link stopped carrying frames. */
  linkDown(peer: NodeId, reason: string, sinceUs: Micros = this.clock.monoUs): void {
    if (reason === 'unknownProtocol') this.#machine.note(`${peer} is no program, so it refuses all connections`);
    for (const connection of this.#connections.values()) {
      if (connection.route.peer !== peer) continue;
      if (reason === 'broken') connection.fail('ECONNRESET');
      else if (meansNoProcess(reason, connection.isConnecting)) connection.peerDied(sinceUs);
      else connection.linkLost(sinceUs);
    }
  }
}

/** After a link has ended, the peer may have started again. Only a new dial tells that. */
function meansNoProcess(reason: string, isConnecting: boolean): boolean {
  if (reason === 'reset' || reason === 'closed') return !isConnecting;
  return reason === 'refused' || reason === 'unknownProtocol' || reason === 'unknownPeer';
}

function flushAll(connections: Set<Connection>): void {
  if (connections.size === 0) return;
  for (const connection of connections) connection.flush();
  connections.clear();
}
