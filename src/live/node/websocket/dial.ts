/** Opens a WebSocket, directly or through a proxy. */
import type { LookupAddress } from 'node:dns';
import { lookup } from 'node:dns/promises';
import { connect, type Socket, type TcpNetConnectOpts } from 'node:net';
import { WebSocket } from 'ws';
import { mayDial, rangeOf, type AddressRange } from '../../../kernel/network/address-ranges.ts';
import { ProxyFailed, type ProxyDialer } from '../proxy/proxy-dialer.ts';
import { hostOf, isEndpoint, isOnion, type Endpoint } from '../proxy/proxy.ts';
import { socketOptions } from './connection.ts';
import { webSocketPath, type WebSocketLimits } from './options.ts';

export interface Network {
  readonly resolve: (host: string) => Promise<LookupAddress[]>;
  readonly connect: (options: TcpNetConnectOpts) => Socket;
}

const systemNetwork: Network = { resolve: (host) => lookup(host, { all: true }), connect };

export interface DialParts {
  /** For an address that a peer has announced: where that peer was met. */
  readonly metIn?: AddressRange | undefined;
  readonly proxy: ProxyDialer | undefined;
  readonly limits: WebSocketLimits;
  readonly cancelled: AbortSignal;
  /** Called before the socket emits its first message. */
  readonly opened: (socket: WebSocket) => void;
  readonly failed: (reason: string) => void;
}

const endpointOf = (url: URL): Endpoint => ({ host: hostOf(url), port: url.port === '' ? 80 : Number(url.port) });

/** The URL of a link written as `ws://HOST:PORT/PATH` or `HOST:PORT`; undefined if it cannot be dialled. */
export function urlOf(link: string): URL | undefined {
  const url = URL.parse(/^[^/]+:\d+$/u.test(link) ? `ws://${link}` : link);
  if (url?.protocol !== 'ws:' || /[#@]/u.test(link) || !isEndpoint(endpointOf(url))) return undefined;
  if (url.pathname === '/') url.pathname = webSocketPath;
  return url;
}

async function socketTo(target: Endpoint, parts: DialParts, network: Network): Promise<Socket | string> {
  const { proxy, cancelled, metIn } = parts;
  if (proxy !== undefined) {
    // Only the proxy resolves names. Behind it, all callers seem to come from loopback.
    const range = rangeOf(target.host);
    if (metIn !== undefined && (range === 'loopback' || !mayDial(range, metIn))) return 'localAddress';
    return proxy
      .connect(target, cancelled)
      .catch((error: unknown) => (error instanceof ProxyFailed ? error.reason : 'unreachable'));
  }
  // RFC 7686 §2: an onion name must not reach the DNS.
  if (isOnion(target.host)) return 'needsProxy';
  if (metIn === undefined) return network.connect(target).on('error', () => {});
  const found = await network.resolve(target.host).catch(() => []);
  const allowed = found.filter(({ address }) => mayDial(rangeOf(address), metIn));
  if (allowed.length === 0) return found.length === 0 ? 'unreachable' : 'localAddress';
  if (cancelled.aborted) return 'broken';
  // The socket gets the addresses that were checked, since a second lookup could give others.
  return network
    .connect({
      ...target,
      autoSelectFamily: true,
      lookup: (_host, _options, done) => void setImmediate(() => done(null, allowed)),
    })
    .on('error', () => {});
}

export async function dial(url: URL, parts: DialParts, network: Network = systemNetwork): Promise<void> {
  const { proxy, limits, cancelled, opened, failed } = parts;
  const target = endpointOf(url);
  const tcp = await socketTo(target, parts, network);
  if (typeof tcp === 'string') return failed(tcp);
  if (cancelled.aborted) return void tcp.destroy();
  const socket = new WebSocket(url, { ...socketOptions(limits), followRedirects: false, createConnection: () => tcp });
  const outcome = Promise.withResolvers<string | undefined>();
  const deadline = setTimeout(() => outcome.resolve(tcp.connecting ? 'unreachable' : 'timeout'), limits.dialTimeoutMs);
  cancelled.addEventListener('abort', () => outcome.resolve('broken'));
  socket.on('error', ({ code = '' }: NodeJS.ErrnoException) => {
    outcome.resolve(/UNREACH|NOTFOUND|EAI_|TIMEDOUT/u.test(code) ? 'unreachable' : 'refused');
  });
  socket.once('unexpected-response', (_request, { statusCode }) =>
    outcome.resolve(statusCode === 503 ? 'full' : 'refused'),
  );
  socket.once('open', () => {
    outcome.resolve(undefined);
    if (!cancelled.aborted) opened(socket);
  });
  const reason = await outcome.promise;
  clearTimeout(deadline);
  if (reason === undefined) return;
  socket.terminate();
  tcp.destroy();
  if (!cancelled.aborted) failed(proxy === undefined || reason === 'full' ? reason : proxy.misled(target).reason);
}
