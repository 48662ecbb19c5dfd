/** Accepts WebSocket connections. Everything that can be refused without reading a message is refused here. */
import { once } from 'node:events';
import { STATUS_CODES, createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { WebSocketServer, type WebSocket } from 'ws';
import { addressPrefixOf } from '../../../kernel/network/admission.ts';
import { mostCrowded, subnetOf } from '../../../kernel/network/crowding.ts';
import type { MonotonicClock } from '../../../kernel/network/token-bucket.ts';
import { isLoopback } from '../control/loopback.ts';
import { endpointText, type Endpoint } from '../proxy/proxy.ts';
import { Callers, type Caller } from './callers.ts';
import { socketOptions } from './connection.ts';
import { webSocketPath, type WebSocketLimits } from './options.ts';

export interface ListenerParts {
  readonly limits: WebSocketLimits;
  readonly now: MonotonicClock;
  /** Whether there is a place for one more connection, if necessary that of another caller. */
  readonly makesRoom: (caller: Caller) => boolean;
  readonly hasProxy: () => boolean;
  /** Resolves when the node is not paused. */
  readonly running: () => Promise<void> | undefined;
  readonly accepted: (socket: WebSocket, caller: Caller) => void;
  readonly turnedAway: (reason: string) => void;
}

/** Sockets that may wait for their HTTP answer. A further one takes the place of another. */
const requestsMax = 256;

/** Programs send no origin. A page in a browser does, and may connect only if it comes from this machine. */
const isAllowedOrigin = (origin: string | undefined): boolean =>
  origin === undefined || ['localhost', '127.0.0.1', '[::1]'].includes(URL.parse(origin)?.hostname ?? '');

export class Listener {
  readonly #parts: ListenerParts;
  readonly #server = createServer();
  readonly #upgrader: WebSocketServer;
  readonly #callers: Callers;
  /** Sockets before their upgrade. */
  readonly #pending = new Map<Socket, Caller>();
  #anonymous = 0;

  constructor(parts: ListenerParts) {
    this.#parts = parts;
    this.#callers = new Callers(parts.limits, parts.now);
    this.#upgrader = new WebSocketServer({ ...socketOptions(parts.limits), noServer: true, clientTracking: false });
    this.#upgrader.on('wsClientError', (_error, _socket, request) => this.#refuse(request.socket, 400, 'malformed'));
    this.#server
      .on('connection', (socket) => this.#connected(socket))
      .on('clientError', (_error, socket) => this.#refuse(socket as Socket, 400, 'malformed'))
      .on('request', ({ socket, url }) => this.#refuse(socket, url === webSocketPath ? 426 : 404, 'malformed'))
      .on('upgrade', (request, _socket, head) => void this.#upgrade(request, head));
  }

  /** Returns the URL at which it listens. */
  async listen({ host, port }: Endpoint): Promise<string> {
    await once(this.#server.listen(port, host), 'listening');
    this.#server.on('error', () => this.#parts.turnedAway('full')); // Accepting fails when the process has no file descriptor left.
    return `ws://${endpointText({ host, port: (this.#server.address() as AddressInfo).port })}${webSocketPath}`;
  }

  #connected(socket: Socket): void {
    socket.on('error', () => socket.destroy());
    const caller = this.#callerOf(socket);
    const refusal = caller?.enter();
    if (caller === undefined || refusal !== undefined) {
      socket.destroy();
      return this.#parts.turnedAway(refusal ?? 'direct');
    }
    if (this.#pending.size >= requestsMax) this.#evict();
    this.#pending.set(socket, caller);
    const deadline = setTimeout(() => this.#refuse(socket, 408, 'handshake'), this.#parts.limits.handshakeTimeoutMs);
    socket.once('close', () => {
      clearTimeout(deadline);
      this.#pending.delete(socket);
      caller.leave();
    });
  }

  #evict(): void {
    const [socket] = mostCrowded(
      [...this.#pending],
      ([, { address }]) => subnetOf(address),
      ([, { wasAnswered }]) => wasAnswered,
    )!;
    this.#pending.delete(socket);
    this.#parts.turnedAway('evicted');
    socket.destroy();
  }

  /**
   * Behind a proxy only an onion service on this machine may call. Its callers cannot be told apart, so each gets an
   * address of its own: otherwise one of them could have all others banned.
   */
  #callerOf({ remoteAddress = '0.0.0.0' }: Socket): Caller | undefined {
    const address = addressPrefixOf(remoteAddress);
    if (!this.#parts.hasProxy()) return this.#callers.of(address);
    return isLoopback(address) ? this.#callers.of(`anonymous-${(this.#anonymous += 1)}`) : undefined;
  }

  async #upgrade(request: IncomingMessage, head: Buffer): Promise<void> {
    const { socket, url = '', headers } = request;
    await this.#parts.running();
    const caller = this.#pending.get(socket);
    if (caller === undefined) return;
    if (url.split('?')[0] !== webSocketPath) return this.#refuse(socket, 404, 'malformed');
    if (!isAllowedOrigin(headers.origin)) return this.#refuse(socket, 403, 'origin');
    if (!this.#parts.makesRoom(caller)) return this.#refuse(socket, 503, 'full');
    this.#upgrader.handleUpgrade(request, socket, head, (upgraded) => {
      this.#pending.delete(socket);
      this.#parts.accepted(upgraded, caller);
    });
  }

  #refuse(socket: Socket, status: number, reason: string): void {
    const caller = this.#pending.get(socket);
    if (caller === undefined) return;
    this.#pending.delete(socket);
    if (reason !== 'full') caller.offended();
    this.#parts.turnedAway(reason);
    socket.end(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`, () =>
      socket.destroy(),
    );
  }

  dropPending(): void {
    for (const socket of this.#pending.keys()) socket.destroy();
    this.#pending.clear();
  }

  /** Frees the port. Upgraded connections stay open. */
  close(): void {
    this.dropPending();
    this.#server.close();
  }
}
