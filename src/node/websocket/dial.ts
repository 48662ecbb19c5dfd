/** Opens a WebSocket, directly or through a proxy. */
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { WebSocket } from 'ws';
import { ProxyFailed } from '../proxy/proxy-dialer.ts';
import type { ProxyDialer } from '../proxy/proxy-dialer.ts';
import { hostOf, isEndpoint, isOnion } from '../proxy/proxy.ts';
import type { Endpoint } from '../proxy/proxy.ts';
import { socketOptions } from './connection.ts';
import { webSocketPath } from './options.ts';
import type { WebSocketLimits } from './options.ts';

export interface DialParts {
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

async function socketTo(target: Endpoint, { proxy, cancelled }: DialParts): Promise<Socket | string> {
  if (proxy !== undefined) {
    return proxy.connect(target, cancelled).catch((error: unknown) => (error instanceof ProxyFailed ? error.reason : 'unreachable'));
  }
  // RFC 7686 §2: an onion name must not reach the DNS.
  return isOnion(target.host) ? 'needsProxy' : connect(target).on('error', () => {});
}

export async function dial(url: URL, parts: DialParts): Promise<void> {
  const { proxy, limits, cancelled, opened, failed } = parts;
  const target = endpointOf(url);
  const tcp = await socketTo(target, parts);
  if (typeof tcp === 'string') return failed(tcp);
  if (cancelled.aborted) return void tcp.destroy();
  const socket = new WebSocket(url, { ...socketOptions(limits), followRedirects: false, createConnection: () => tcp });
  const outcome = Promise.withResolvers<string | undefined>();
  const deadline = setTimeout(() => outcome.resolve(tcp.connecting ? 'unreachable' : 'timeout'), limits.dialTimeoutMs);
  cancelled.addEventListener('abort', () => outcome.resolve('broken'));
  socket.on('error', ({ code = '' }: NodeJS.ErrnoException) => {
    outcome.resolve(/UNREACH|NOTFOUND|EAI_|TIMEDOUT/u.test(code) ? 'unreachable' : 'refused');
  });
  socket.once('unexpected-response', (_request, { statusCode }) => outcome.resolve(statusCode === 503 ? 'full' : 'refused'));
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
