/** What Orrery's HTTP servers share: listening, closing, bounded bodies, headers, and replies as values. */
import { once } from 'node:events';
import type { IncomingMessage, OutgoingHttpHeaders, Server, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { GatedServer, bearerOf, formatBearerChallenge, type GatingOptions, type HttpService } from './gated-server.ts';

/** Port 0 takes any free port. Rejects with the system's error if the server cannot listen. */
export async function listen(server: Server, host: string, port: number): Promise<AddressInfo> {
  await once(server.listen(port, host), 'listening');
  server.on('error', () => {}); // An error while accepting a connection loses only that connection.
  return server.address() as AddressInfo;
}

/** Stops answering, and closes all connections. */
export function closeServer(server: Server): Promise<void> {
  return new Promise((done) => server.close(() => done()).closeAllConnections());
}

/** The body of a request; undefined if it is too long. The rest of such a body stays unread. */
export async function readBody(request: IncomingMessage, bytesMax: number): Promise<Buffer | undefined> {
  if (Number(request.headers['content-length']) > bytesMax) return undefined;
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    bytes += part.length;
    if (bytes > bytesMax) return undefined;
    parts.push(part);
  }
  return Buffer.concat(parts);
}

export interface Content {
  /** The value of the header Content-Type. */
  readonly type: string;
  readonly bytes: Uint8Array | string;
}

/** Headers that keep caches from storing a reply, and browsers from guessing its type. */
export const uncachedHeaders = { 'Cache-Control': 'no-store', 'X-Content-Type-Options': 'nosniff' } as const;

/** The headers of content that no other site may use. `policy` limits what the content may load itself. */
export function sameOriginHeaders({ type, bytes }: Content, policy: string): OutgoingHttpHeaders {
  return {
    'Content-Type': type,
    'Content-Length': Buffer.byteLength(bytes),
    'Content-Security-Policy': policy,
    'Referrer-Policy': 'no-referrer',
    'Cross-Origin-Resource-Policy': 'same-origin',
    'Cross-Origin-Opener-Policy': 'same-origin',
    ...uncachedHeaders,
  };
}

export interface Reply {
  readonly status: number;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: Uint8Array | string;
  /** Called once the body has left, or never will. A caller that stops reading it loses its connection. */
  readonly sent?: () => void;
}

const unreadMsMax = 30_000;

/** A reply with the status 401 also gets its challenge. */
export function sendReply(response: ServerResponse, { status, headers, body, sent }: Reply): void {
  if (sent !== undefined) whenSent(response, sent);
  if (status === 401) response.setHeader('WWW-Authenticate', formatBearerChallenge(bearerOf(response.req)));
  response.writeHead(status, headers).end(body);
}

function whenSent(response: ServerResponse, sent: () => void): void {
  // A reply that waits behind another one of its connection gets no event when that closes.
  const { socket } = response.req;
  if (socket.destroyed) return sent();
  let isOver = false;
  const end = (): void => {
    socket.off('close', end);
    if (!isOver) sent();
    isOver = true;
  };
  socket.setMaxListeners(0).once('close', end);
  response.setTimeout(unreadMsMax).once('close', end);
}

export interface ReplyService extends Omit<HttpService, 'answer'> {
  /** `gone` aborts if the caller leaves before the reply. A rejection closes the connection. */
  readonly replyTo: (request: IncomingMessage, gone: AbortSignal) => Promise<Reply>;
}

export interface ListenOptions {
  readonly host: string;
  readonly port: number;
  readonly gating?: GatingOptions | undefined;
}

export interface RunningServer {
  /** `http://127.0.0.1:7070` */
  readonly address: string;
  readonly port: number;
  readonly close: () => Promise<void>;
}

/** Serves an API behind the gate. Rejects with the system's error if it cannot listen. */
export async function serveReplies(service: ReplyService, options: ListenOptions): Promise<RunningServer> {
  const answer = (request: IncomingMessage, response: ServerResponse): void => {
    const gone = new AbortController();
    response.once('close', () => {
      if (!response.writableEnded) gone.abort();
    });
    service
      .replyTo(request, gone.signal)
      .then((reply) => sendReply(response, reply))
      .catch(() => response.destroy());
  };
  const { server } = new GatedServer({ ...service, answer }, options.gating);
  const { address, family, port } = await listen(server, options.host, options.port);
  const host = family === 'IPv6' ? `[${address}]` : address;
  return { address: `http://${host}:${port}`, port, close: () => closeServer(server) };
}
