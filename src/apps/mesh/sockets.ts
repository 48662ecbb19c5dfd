/** Where the datagrams of a radio travel: over UDP, or between the nodes of one process in the world `memory`. */
import { createSocket, type Socket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describeThrown } from '../../host/describe-thrown.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { TransportOptions } from '../../live/node/transport/options.ts';
import type { Peer } from '../../live/node/transport/transport.ts';
import { NodeRefused, refusalOf } from '../../live/service/node-refused.ts';

export interface DatagramSocket {
  readonly address: string;
  listen(hear: (datagram: Uint8Array) => void): void;
  /** Looks up the name of a neighbour's host again, in the background. */
  locate(neighbour: NodeId): void;
  /** Never throws: a datagram that cannot leave is lost. */
  send(neighbour: NodeId, datagram: Uint8Array): void;
  close(): Promise<void>;
}

const inMemory = new Map<string, (datagram: Uint8Array) => void>();

/** A socket that delivers datagrams to other such sockets of this process. */
export function memorySocket(address: string, neighbours: readonly Peer[]): DatagramSocket {
  const addresses = new Map(neighbours.map(({ id, addresses: [first] }) => [id, first!]));
  return {
    address,
    listen: (hear) => void inMemory.set(address, hear),
    locate: () => {},
    send: (neighbour, datagram) => void setImmediate(() => inMemory.get(addresses.get(neighbour)!)?.(datagram)),
    close: async () => void inMemory.delete(address),
  };
}

/** `family` is 0 for a name that may have addresses of both. */
type Place = { readonly host: string; readonly port: number; readonly family: number };

const placePattern = /^\/(?:ip|dns)([46]?)\/([^/]+)\/(?:tcp|udp)\/(\d+)(?:\/p2p\/[^/]+)?$/u;

/** A roster names TCP ports, and a phone takes the UDP port of that number. */
function placesIn(addresses: readonly string[]): Place[] {
  return addresses.flatMap((address) => {
    const [, family, host, port] = placePattern.exec(address) ?? [];
    return host === undefined || Number(port) > 65_535 ? [] : [{ host, port: Number(port), family: Number(family) }];
  });
}

/** This buffer has room for the bursts of sync and of pieces from several neighbours. The system may grant less. */
const receiveBufferBytes = 4 << 20;

/** Rejects with `NodeRefused`. */
export async function udpSocket(
  { id, listen, log }: Pick<TransportOptions, 'id' | 'listen' | 'log'>,
  neighbours: readonly Peer[],
): Promise<DatagramSocket> {
  const [own] = placesIn(listen);
  if (own === undefined || listen.length > 1) {
    throw new NodeRefused(`${id} needs one address for its radio: set listen to one such as /ip4/0.0.0.0/tcp/4001`);
  }
  const family = own.family === 6 ? 6 : 4;
  const places = new Map(neighbours.map((neighbour) => [neighbour.id, placeOf(neighbour, family, id)]));
  const socket = createSocket(family === 6 ? 'udp6' : 'udp4');
  try {
    await once(socket.bind(own.port, own.host), 'listening');
  } catch (error) {
    socket.close();
    const { code } = error as NodeJS.ErrnoException;
    const known = refusalOf(new Error(`listen ${code}: UDP ${own.host}:${own.port}`, { cause: error }));
    throw known ?? new NodeRefused(`cannot listen on port ${own.port} of ${own.host}: ${describeThrown(error)}`);
  }
  return new UdpSocket(socket, family, places, log ?? (() => {}));
}

function placeOf({ id, addresses }: Peer, family: number, self: NodeId): Place {
  const place = placesIn(addresses).find((one) => one.port > 0 && [family, 0].includes(one.family));
  if (place !== undefined) return place;
  const remedy = `add one such as /ip${family}/HOST/tcp/4001`;
  throw new NodeRefused(`the roster has no IPv${family} address of ${id}, which is a neighbour of ${self}: ${remedy}`);
}

class UdpSocket implements DatagramSocket {
  readonly address: string;
  readonly #socket: Socket;
  readonly #family: number;
  readonly #places: ReadonlyMap<NodeId, Place>;
  readonly #log: (line: string) => void;
  /** The IP addresses of neighbours, as far as they are known. */
  readonly #hosts = new Map<NodeId, string>();
  readonly #locating = new Set<NodeId>();
  /** The neighbours about which the log has a warning. */
  readonly #troubled = new Set<NodeId>();

  constructor(socket: Socket, family: number, places: ReadonlyMap<NodeId, Place>, log: (line: string) => void) {
    const { address, port } = socket.address();
    this.address = `/ip${family}/${address}/udp/${port}`;
    this.#socket = socket;
    this.#family = family;
    this.#places = places;
    this.#log = log;
    for (const [neighbour, { host }] of places) if (isIP(host) !== 0) this.#hosts.set(neighbour, host);
    // Some systems report an earlier datagram's closed port here.
    socket.on('error', () => {});
    try {
      socket.setRecvBufferSize(receiveBufferBytes);
    } catch {
      // A buffer of the default size loses more of a burst, but the mesh repairs such losses.
    }
  }

  listen(hear: (datagram: Uint8Array) => void): void {
    this.#socket.on('message', (datagram) => hear(new Uint8Array(datagram)));
  }

  locate(neighbour: NodeId): void {
    const { host } = this.#places.get(neighbour)!;
    if (isIP(host) !== 0 || this.#locating.has(neighbour)) return;
    this.#locating.add(neighbour);
    void lookup(host, this.#family)
      .then(({ address }) => this.#hosts.set(neighbour, address))
      .catch((error: unknown) => this.#warn(neighbour, error))
      .finally(() => this.#locating.delete(neighbour));
  }

  send(neighbour: NodeId, datagram: Uint8Array): void {
    const host = this.#hosts.get(neighbour);
    const { port } = this.#places.get(neighbour)!;
    if (host !== undefined) this.#socket.send(datagram, port, host, (error) => error && this.#warn(neighbour, error));
  }

  #warn(neighbour: NodeId, error: unknown): void {
    if (this.#troubled.has(neighbour)) return;
    this.#troubled.add(neighbour);
    this.#log(`cannot reach the neighbour ${neighbour}, and keeps trying: ${describeThrown(error)}`);
  }

  async close(): Promise<void> {
    await nextTurn(); // A datagram leaves only after the turn in which it was sent.
    await once(this.#socket.close(), 'close');
  }
}
