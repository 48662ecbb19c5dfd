/** Which socket has which address and port. TCP and UDP have a table each. */
import { isIpv6, type Endpoint } from './addresses.ts';
import type { Machine } from './machine.ts';

export interface Bound extends Endpoint {
  /** Without it, `::` also stands for all addresses of IPv4. */
  readonly isIpv6Only?: boolean;
  /** Whether other sockets that say the same may have the port too. */
  readonly isShared?: boolean;
}

/** Linux's `ip_local_port_range`. */
const firstEphemeralPort = 32_768;
const ephemeralPorts = 28_232;

function covers(bound: Bound, address: string): boolean {
  if (bound.address === '::') return isIpv6(address) || bound.isIpv6Only !== true;
  return bound.address === '0.0.0.0' ? !isIpv6(address) : bound.address === address;
}

function collide(one: Bound, other: Bound): boolean {
  if (one.isShared === true && other.isShared === true) return false;
  return covers(one, other.address) || covers(other, one.address);
}

export class Ports<Socket extends Bound> {
  readonly #machine: Machine;
  readonly #byPort = new Map<number, readonly Socket[]>();
  #cursor: number | undefined;

  constructor(machine: Machine) {
    this.#machine = machine;
  }

  /** The first port is drawn, so that a restarted program seldom gets the one it had. It is 0 if all are taken. */
  freePort(): number {
    this.#cursor ??= Math.floor(this.#machine.random('ports').uniform() * ephemeralPorts);
    for (let tries = 0; tries < ephemeralPorts; tries += 1) {
      this.#cursor = (this.#cursor + 1) % ephemeralPorts;
      if (!this.#byPort.has(firstEphemeralPort + this.#cursor)) return firstEphemeralPort + this.#cursor;
    }
    return 0;
  }

  /** Returns false if the address is in use. */
  add(socket: Socket): boolean {
    const others = this.#byPort.get(socket.port) ?? [];
    if (others.some((other) => collide(socket, other))) return false;
    this.#byPort.set(socket.port, [...others, socket]);
    return true;
  }

  delete(socket: Socket): void {
    const others = (this.#byPort.get(socket.port) ?? []).filter((other) => other !== socket);
    if (others.length === 0) this.#byPort.delete(socket.port);
    else this.#byPort.set(socket.port, others);
  }

  get taken(): number[] {
    return [...this.#byPort.keys()];
  }

  clear(): void {
    this.#byPort.clear();
  }

  /** The sockets that receive for an endpoint, the oldest first. */
  at({ address, port }: Endpoint): Socket[] {
    return (this.#byPort.get(port) ?? []).filter((socket) => covers(socket, address));
  }
}
