/** The native handles under node:net: TCP and Unix sockets. */
import { canonicalAddress, unmapped } from '../machine/addresses.ts';
import { attempt, FileError } from '../machine/files/paths.ts';
import type { KeepAlive } from '../machine/outage.ts';
import type { Bound } from '../machine/ports.ts';
import type { Listener } from '../machine/tcp.ts';
import { errorNumber, requestClass } from '../runtime/binding.ts';
import type { Makers } from '../runtime/runtime.ts';
import { describeEndpoint } from './addresses.ts';
import { SocketHandle } from './socket.ts';
import type { Request } from './stream.ts';

/** The flags of `uv_tcp_bind`. */
const flags = { ipv6Only: 1, reusePort: 2 } as const;

/** libuv leaves Linux's defaults in place unless it is given a delay. */
const systemKeepAlive: KeepAlive = { idleUs: 7_200_000_000, intervalUs: 75_000_000, probes: 9 };

class TcpHandle extends SocketHandle {
  #family: 4 | 6 = 4;
  #bound: Bound | undefined;
  #listener: Listener | undefined;
  #keepAlive: KeepAlive | undefined;
  #typeOfService = 0;

  bind(address: string, port: number, given = 0): number {
    return this.#bind(4, address, port, given);
  }

  bind6(address: string, port: number, given = 0): number {
    return this.#bind(6, address, port, given);
  }

  /** As in libuv, `listen` reports an address that is in use. */
  #bind(family: 4 | 6, text: string, port: number, given: number): number {
    const { hosts, tcp } = this.runtime.machine;
    const address = canonicalAddress(text, family);
    if (address === undefined) return errorNumber('EINVAL');
    if (!hosts.mayBind(unmapped(address))) return errorNumber('EADDRNOTAVAIL');
    this.#family = family;
    this.#bound = {
      address: unmapped(address),
      port: Number(port) || tcp.ports.freePort(),
      isIpv6Only: (given & flags.ipv6Only) !== 0,
      isShared: (given & flags.reusePort) !== 0,
    };
    return this.#bound.port === 0 ? errorNumber('EADDRINUSE') : 0;
  }

  listen(): number {
    if (this.isListening || this.runtime.hasEnded) return 0;
    const listener: Listener = {
      ...this.#bound!,
      accept: (connection) => this.accept(connection, (accepted) => void (accepted.#family = this.#family)),
    };
    if (!this.runtime.machine.tcp.ports.add(listener)) return errorNumber('EADDRINUSE');
    this.#listener = listener;
    this.isListening = true;
    this.settle();
    return 0;
  }

  protected stopListening(): void {
    this.runtime.machine.tcp.ports.delete(this.#listener!);
  }

  connect(request: Request, address: string, port: number): number {
    return this.#connect(4, request, address, port);
  }

  connect6(request: Request, address: string, port: number): number {
    return this.#connect(6, request, address, port);
  }

  #connect(family: 4 | 6, request: Request, text: string, port: number): number {
    if (this.connection !== undefined) return errorNumber(this.connection.isConnecting ? 'EALREADY' : 'EISCONN');
    const address = canonicalAddress(text, family);
    if (address === undefined || this.runtime.hasEnded) return errorNumber('EINVAL');
    this.#family = family;
    const connection = this.runtime.machine.tcp.open({ address: unmapped(address), port }, this.#bound);
    if (typeof connection === 'string') return errorNumber(connection);
    connection.setKeepAlive(this.#keepAlive);
    this.awaitConnection(request, connection);
    return 0;
  }

  getsockname(out: object): number {
    const unbound = { address: this.#family === 4 ? '0.0.0.0' : '::', port: 0 };
    return describeEndpoint(out, this.connection?.route.local ?? this.#bound ?? unbound, this.#family);
  }

  getpeername(out: object): number {
    if (this.connection === undefined) return errorNumber('ENOTCONN');
    return describeEndpoint(out, this.connection.route.remote, this.#family);
  }

  setKeepAlive(isOn: boolean, idleSeconds = 0, intervalSeconds = 1, probes = 10): number {
    const own = { idleUs: idleSeconds * 1e6, intervalUs: Math.max(1, intervalSeconds) * 1e6, probes };
    const chosen = idleSeconds > 0 ? own : (this.#keepAlive ?? systemKeepAlive);
    this.#keepAlive = isOn ? chosen : undefined;
    this.connection?.setKeepAlive(this.#keepAlive);
    return 0;
  }

  /** Small writes are never held back. */
  setNoDelay(): number {
    return 0;
  }

  setTypeOfService(value: number): number {
    this.#typeOfService = value;
    return 0;
  }

  getTypeOfService(): number {
    return this.#typeOfService;
  }

  reset(done: () => void): number {
    this.connection?.reset();
    this.close(done);
    return 0;
  }
}

const isAbstract = (path: string): boolean => path.startsWith('\0');

/** The errors of making a socket's file, as libuv reports them. */
const bindErrors: Readonly<Record<string, string>> = { EEXIST: 'EADDRINUSE', ENOENT: 'EACCES' };

/** A Unix socket. Its file stays if its process is killed. */
class PipeHandle extends SocketHandle {
  #path = '';
  #address = '';

  /** A listener is known by the number of its file, which may be renamed. */
  #addressOf(path: string): string | FileError {
    return isAbstract(path) ? path : attempt(() => String(this.runtime.machine.names.find(path).number));
  }

  bind(path: string): number {
    const { tcp, drive, names } = this.runtime.machine;
    if (isAbstract(path) && tcp.paths.has(path)) return errorNumber('EADDRINUSE');
    const made = isAbstract(path) ? undefined : drive.call(() => names.makeSocket(path));
    const address = made instanceof FileError ? made : this.#addressOf(path);
    if (address instanceof FileError) return errorNumber(bindErrors[address.code] ?? address.code);
    [this.#path, this.#address] = [path, address];
    return 0;
  }

  listen(): number {
    const listener: Listener = { address: this.#address, port: 0, accept: (connection) => this.accept(connection) };
    this.runtime.machine.tcp.paths.set(this.#address, listener);
    this.isListening = true;
    this.settle();
    return 0;
  }

  protected stopListening(): void {
    const { tcp, drive, names } = this.runtime.machine;
    tcp.paths.delete(this.#address);
    if (!isAbstract(this.#path) && !this.runtime.hasEnded) drive.call(() => names.unlink(this.#path));
  }

  connect(request: Request, path: string): number {
    const address = this.#addressOf(path);
    this.awaitConnection(
      request,
      address instanceof FileError ? undefined : this.runtime.machine.tcp.openPath(address),
    );
    if (address instanceof FileError) this.connected(address.code);
    return 0;
  }

  /** The machine has one user. */
  fchmod(): number {
    return 0;
  }
}

/** Node's library adds to the prototypes, so each process has classes of its own. */
export const tcpBindings: Makers = {
  pipe_wrap: (runtime) => ({
    Pipe: class Pipe extends PipeHandle {
      constructor() {
        super(runtime);
      }
    },
    PipeConnectWrap: requestClass(),
  }),
  tcp_wrap: (runtime) => ({
    TCP: class TCP extends TcpHandle {
      constructor() {
        super(runtime);
      }
    },
    TCPConnectWrap: requestClass(),
  }),
};
