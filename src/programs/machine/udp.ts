/** The UDP of a machine, over the datagrams of the world. A large one travels in fragments, and is lost with any. */
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { programLimits } from '../limits.ts';
import type { Packet } from '../protocol.ts';
import { destinationOf, isBroadcast, isIpv6, isLoopback, isMulticast, isWildcard, type Endpoint } from './addresses.ts';
import type { Machine } from './machine.ts';
import { Ports, type Bound } from './ports.ts';

export interface UdpOptions {
  /** The only endpoint that a connected socket hears. */
  remote: Endpoint | undefined;
  mayBroadcast: boolean;
  /** Whether the own machine gets what the socket sends to a group. */
  loopsBack: boolean;
}

export interface UdpSocket extends Bound {
  readonly options: UdpOptions;
  hears(group: string, source: string): boolean;
  received(bytes: Uint8Array, from: Endpoint): void;
  /** Nothing listens where a connected socket has sent to. */
  refused(): void;
}

type Fragment = Extract<Packet, { kind: 'Datagram' }>;

const { fragmentBytes, partialDatagramsMax } = programLimits;
const payloadBytesMax = { ipv4: 65_507, ipv6: 65_527 };

const isGroup = (address: string): boolean => isBroadcast(address) || isMulticast(address);

export class Udp {
  readonly ports: Ports<UdpSocket>;
  readonly #machine: Machine;
  /** The fragments of datagrams that are not whole, by their index. The oldest datagram comes first. */
  readonly #partial = new Map<string, Map<number, Uint8Array>>();
  #loopback: Packet[] = [];
  #datagrams = 0;

  constructor(machine: Machine) {
    this.#machine = machine;
    this.ports = new Ports(machine);
  }

  /** Gives the name of an error, if there is one. */
  send(socket: UdpSocket, { address: given, port }: Endpoint, bytes: Uint8Array): string | undefined {
    const { hosts, identity } = this.#machine;
    const address = destinationOf(given);
    if (bytes.length > payloadBytesMax[isIpv6(address) ? 'ipv6' : 'ipv4']) return 'EMSGSIZE';
    if (isBroadcast(address) && !socket.options.mayBroadcast) return 'EACCES';
    const receivers = this.#receiversAt({ address, port }, socket.options);
    if (receivers === undefined) return 'ENETUNREACH';
    const isOpen = isWildcard(socket.address) || isGroup(socket.address);
    const fromAddress = isOpen ? hosts.sourceFor(address) : socket.address;
    if (isLoopback(fromAddress) && receivers.some((node) => node !== hosts.self)) return 'EINVAL';
    this.#datagrams += 1;
    const datagram = `${identity.incarnation}:${this.#datagrams}`;
    const count = Math.max(1, Math.ceil(bytes.length / fragmentBytes));
    const isConnected = socket.options.remote !== undefined;
    const header = { datagram, count, address, port, fromAddress, fromPort: socket.port, isConnected };
    for (let index = 0; index < count; index += 1) {
      const part = new Uint8Array(bytes.subarray(index * fragmentBytes, (index + 1) * fragmentBytes));
      for (const node of receivers) this.#send(node, { kind: 'Datagram', ...header, index, bytes: part });
    }
    return undefined;
  }

  #receiversAt(endpoint: Endpoint, { loopsBack }: UdpOptions): readonly NodeId[] | undefined {
    const { hosts } = this.#machine;
    if (isGroup(endpoint.address) && !isIpv6(endpoint.address)) {
      return hosts.nodes.filter((node) => node !== hosts.self || loopsBack || isBroadcast(endpoint.address));
    }
    const node = hosts.reach(endpoint);
    return node === undefined ? undefined : [node];
  }

  #send(to: NodeId, message: Packet): void {
    if (to === this.#machine.hosts.self) this.#loopback.push(message);
    else this.#machine.issue({ type: 'send', to, message });
  }

  /** The world has not taken a fragment. */
  refused(reason: string): void {
    if (reason !== 'tooLargeForDatagram') return;
    this.#machine.note('a datagram is lost, because its fragments do not fit: raise network.mtu to 1200 bytes');
  }

  get isBusy(): boolean {
    return this.#loopback.length > 0;
  }

  poll(): void {
    if (!this.isBusy) return;
    const packets = this.#loopback;
    this.#loopback = [];
    for (const packet of packets) this.receive(this.#machine.hosts.self, packet);
  }

  receive(from: NodeId, packet: Packet): void {
    const { address, port, fromAddress, fromPort } = packet;
    const sockets = this.ports.at(packet).filter(({ options: { remote } }) => {
      return remote === undefined || (remote.address === fromAddress && remote.port === fromPort);
    });
    if (packet.kind === 'Unreachable') return sockets.find(({ options }) => options.remote !== undefined)?.refused();
    const bytes = this.#assemble(from, packet);
    if (bytes === undefined) return;
    const members = isMulticast(address) ? sockets.filter((socket) => socket.hears(address, fromAddress)) : sockets;
    const receivers = isGroup(address) ? members : members.slice(-1);
    for (const socket of receivers) socket.received(bytes, { address: fromAddress, port: fromPort });
    if (receivers.length > 0 || isGroup(address) || !packet.isConnected) return;
    this.#send(from, {
      kind: 'Unreachable',
      address: fromAddress,
      port: fromPort,
      fromAddress: address,
      fromPort: port,
    });
  }

  #assemble(from: NodeId, { datagram, index, count, bytes }: Fragment): Uint8Array | undefined {
    if (count === 1) return bytes;
    const key = `${from} ${datagram}`;
    const parts = this.#partial.get(key) ?? new Map<number, Uint8Array>();
    this.#partial.set(key, parts.set(index, bytes));
    if (this.#partial.size > partialDatagramsMax) this.#partial.delete(this.#partial.keys().next().value!);
    if (parts.size !== count) return undefined;
    this.#partial.delete(key);
    return concatBytes(...[...parts].sort(([one], [other]) => one - other).map(([, part]) => part));
  }
}
