/** The native handle under node:dgram. */
import {
  canonicalAddress,
  destinationOf,
  isBroadcast,
  isMulticast,
  unmapped,
  isWildcard,
  type Endpoint,
} from '../machine/addresses.ts';
import type { UdpOptions, UdpSocket } from '../machine/udp.ts';
import { errorNumber, ignore, requestClass } from '../runtime/binding.ts';
import { asyncFrames } from '../runtime/isolate.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';
import { describeEndpoint } from './addresses.ts';

/** The flags of `uv_udp_bind`. */
const flags = { ipv6Only: 1, reuseAddress: 4, reusePort: 256 } as const;
/** Linux's `rmem_default` and `wmem_default`. */
const defaultBufferBytes = 212_992;
const anySource = '*';

type Sending = [request: object, list: readonly Uint8Array[], count: number, port: number | boolean, address?: string];

class UdpHandle {
  readonly fd = -1;
  declare onmessage: (bytes: number, handle: this, message?: Uint8Array, from?: object) => void;
  readonly #runtime: Runtime;
  readonly #frame = asyncFrames.current();
  readonly #options: UdpOptions = { remote: undefined, mayBroadcast: false, loopsBack: true };
  /** Each is a group and a source. */
  readonly #memberships = new Set<string>();
  readonly #bufferBytes = { receive: defaultBufferBytes, send: defaultBufferBytes };
  #family: 4 | 6 = 4;
  #socket: UdpSocket | undefined;
  #isReceiving = false;
  #isReferenced = true;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  #settle(): number {
    if (this.#isReceiving && this.#isReferenced) this.#runtime.loop.active.add(this);
    else this.#runtime.loop.active.delete(this);
    return 0;
  }

  ref(): void {
    this.#isReferenced = true;
    this.#settle();
  }

  unref(): void {
    this.#isReferenced = false;
    this.#settle();
  }

  hasRef = (): boolean => this.#isReferenced;
  getAsyncId = (): number => 0;
  getSendQueueSize = (): number => 0;
  getSendQueueCount = (): number => 0;
  open = (): never => this.#runtime.refuse('sockets that are opened by their file descriptor');
  bind = (address: string, port: number, given = 0): number => this.#bind(4, address, port, given);
  bind6 = (address: string, port: number, given = 0): number => this.#bind(6, address, port, given);

  #bind(family: 4 | 6, text: string, port: number, given: number): number {
    const { hosts, udp } = this.#runtime.machine;
    this.#family = family;
    const address = this.#parsed(text);
    if (address === undefined || this.#socket !== undefined) return errorNumber('EINVAL');
    if (!isMulticast(address) && !isBroadcast(address) && !hosts.mayBind(address)) return errorNumber('EADDRNOTAVAIL');
    const socket: UdpSocket = {
      address,
      port: Number(port) || udp.ports.freePort(),
      isIpv6Only: (given & flags.ipv6Only) !== 0,
      isShared: (given & (flags.reuseAddress | flags.reusePort)) !== 0,
      options: this.#options,
      hears: (group, source) => [anySource, source].some((one) => this.#memberships.has(`${group} ${one}`)),
      received: (bytes, from) => this.#post(() => this.#received(bytes, from)),
      refused: () => this.#post(() => this.onmessage(errorNumber('ECONNREFUSED'), this)),
    };
    if (socket.port === 0 || !udp.ports.add(socket)) return errorNumber('EADDRINUSE');
    this.#socket = socket;
    return 0;
  }

  #parsed(text: string): string | undefined {
    const address = canonicalAddress(text, this.#family);
    return address === undefined ? undefined : unmapped(address);
  }

  #post(call: () => void): void {
    this.#runtime.loop.post(() => void (this.#isReceiving && call()), this.#frame);
  }

  #received(bytes: Uint8Array, from: Endpoint): void {
    const { realm } = this.#runtime;
    const sender = realm.adopt({});
    describeEndpoint(sender, from, this.#family);
    this.onmessage(bytes.length, this, realm.adopt(Buffer.from(new Uint8Array(bytes).buffer)), sender);
  }

  recvStart(): number {
    this.#isReceiving = true;
    return this.#settle();
  }

  recvStop(): number {
    this.#isReceiving = false;
    return this.#settle();
  }

  connect = (text: string, port: number): number => {
    const address = this.#parsed(text);
    if (address === undefined) return errorNumber('EINVAL');
    const remote = { address: destinationOf(address), port };
    const isGroup = isMulticast(address) || isBroadcast(address);
    if (!isGroup && this.#runtime.machine.hosts.reach(remote) === undefined) return errorNumber('ENETUNREACH');
    this.#options.remote = remote;
    return 0;
  };
  connect6 = this.connect;

  disconnect(): number {
    this.#options.remote = undefined;
    return 0;
  }

  /** Gives one more than the size, which tells Node's library that the datagram has left. */
  send = (...[, list, , port, text]: Sending): number => {
    const address = typeof port === 'number' ? this.#parsed(text!) : this.#options.remote?.address;
    if (address === undefined || this.#socket === undefined) return errorNumber('EINVAL');
    const to = typeof port === 'number' ? { address, port } : this.#options.remote!;
    const bytes = Buffer.concat(list);
    const error = this.#runtime.hasEnded ? undefined : this.#runtime.machine.udp.send(this.#socket, to, bytes);
    return error === undefined ? bytes.length + 1 : errorNumber(error);
  };
  send6 = this.send;

  getsockname(out: object): number {
    if (this.#socket === undefined) return errorNumber('EBADF');
    const { address, port } = this.#socket;
    const { remote } = this.#options;
    const isChosen = remote !== undefined && isWildcard(address);
    const local = isChosen ? this.#runtime.machine.hosts.sourceFor(remote.address) : address;
    return describeEndpoint(out, { address: local, port }, this.#family);
  }

  getpeername(out: object): number {
    const { remote } = this.#options;
    return remote === undefined ? errorNumber('ENOTCONN') : describeEndpoint(out, remote, this.#family);
  }

  setBroadcast(isOn: number): number {
    this.#options.mayBroadcast = isOn !== 0;
    return 0;
  }

  setMulticastLoopback(isOn: number): number {
    this.#options.loopsBack = isOn !== 0;
    return 0;
  }

  /** All nodes are one hop apart, on one interface. */
  setTTL = (hops: number): number => (hops >= 1 && hops <= 255 ? 0 : errorNumber('EINVAL'));
  setMulticastTTL = (hops: number): number => (hops >= -1 && hops <= 255 ? 0 : errorNumber('EINVAL'));
  setMulticastInterface = (): number => 0;

  addMembership = (group: string): number => this.addSourceSpecificMembership(anySource, group);
  dropMembership = (group: string): number => this.dropSourceSpecificMembership(anySource, group);

  addSourceSpecificMembership(source: string, group: string): number {
    if (!isMulticast(group)) return errorNumber('EINVAL');
    this.#memberships.add(`${group} ${source}`);
    return 0;
  }

  dropSourceSpecificMembership(source: string, group: string): number {
    return this.#memberships.delete(`${group} ${source}`) ? 0 : errorNumber('EADDRNOTAVAIL');
  }

  /** A size of 0 only asks. Linux doubles what it is given. */
  bufferSize(bytes: number, isReceive: boolean): number {
    const direction = isReceive ? 'receive' : 'send';
    if (bytes > 0) this.#bufferBytes[direction] = 2 * Math.min(bytes, defaultBufferBytes);
    return this.#bufferBytes[direction];
  }

  close(done: () => void = ignore): void {
    if (this.#socket !== undefined) this.#runtime.machine.udp.ports.delete(this.#socket);
    this.#socket = undefined;
    this.recvStop();
    this.#runtime.loop.postClose(done);
  }
}

export const udpBindings: Makers = {
  udp_wrap: (runtime) => ({
    UDP: class UDP extends UdpHandle {
      constructor() {
        super(runtime);
      }
    },
    SendWrap: requestClass(),
  }),
};
