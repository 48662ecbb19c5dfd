/** Kinds of abusive load on an HTTP server of Orrery on 127.0.0.1, and the honest request beside them. */
import { request, type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';

export interface Target {
  readonly port: number;
  /**
   * A path for GET that needs no token, if the server has one, and a path for POST that needs one, if it has a token.
   */
  readonly open: string;
  readonly guarded: string;
}

interface Load {
  /** What a connection sends first. */
  readonly bytes: (target: Target) => string;
  /** After that it sends the same on every answer, adds a byte every second, or closes. By default it waits. */
  readonly next?: 'repeat' | 'drip' | 'close';
  readonly isFromManyAddresses?: true;
}

const head = (line: string, headers = ''): string => `${line} HTTP/1.1\r\nHost: 127.0.0.1\r\n${headers}`;
const get = ({ open }: Target): string => `${head(`GET ${open}`)}\r\n`;
const post = (path: string, bytes: number): string =>
  `${head(`POST ${path}`, `Content-Type: application/json\r\nContent-Length: ${bytes}\r\n`)}\r\n`;

export const loads: Readonly<Record<string, Load>> = {
  'request flood': { bytes: get, next: 'repeat' },
  'flood from many addresses': { bytes: get, next: 'repeat', isFromManyAddresses: true },
  'probe flood': { bytes: () => `${head('GET /healthz')}\r\n`, next: 'repeat' },
  'wrong tokens': {
    bytes: ({ guarded }) => `${head(`POST ${guarded}`, 'Authorization: Bearer wrong\r\n')}\r\n`,
    next: 'repeat',
  },
  'slow headers': { bytes: ({ open }) => head(`GET ${open}`, 'Slow: '), next: 'drip' },
  'slow bodies': { bytes: ({ guarded }) => post(guarded, 1_000), next: 'drip' },
  'connection storm': { bytes: () => '', next: 'close' },
  'oversize headers': { bytes: ({ open }) => head(`GET ${open}`, `Large: ${'x'.repeat(65_536)}`) },
  'oversize bodies': { bytes: ({ guarded }) => post(guarded, 1e9) + 'x'.repeat(65_536), next: 'drip' },
  pipelining: { bytes: (target) => get(target).repeat(1_000), next: 'repeat' },
};

/** More than a server keeps. */
export const loadConnections = 192;

export interface RunningLoad {
  /** Resolves when all its connections have been made once. */
  readonly begun: Promise<void>;
  readonly stop: () => void;
}

/** A connection that closes is made again after `againMs`. */
export function startLoad(name: string, target: Target, againMs: number): RunningLoad {
  const { bytes: bytesOf, next, isFromManyAddresses } = loads[name]!;
  const [bytes, sockets, begun] = [Buffer.from(bytesOf(target)), new Set<Socket>(), Promise.withResolvers<void>()];
  let [made, connected, isStopped] = [0, 0, false];
  const open = (): void => {
    if (isStopped) return;
    made += 1;
    const from = isFromManyAddresses === true ? { localAddress: `127.1.${(made >> 7) % 256}.${1 + (made % 128)}` } : {};
    const socket = connect({ host: '127.0.0.1', port: target.port, ...from }, () => {
      connected += 1;
      if (connected === loadConnections) begun.resolve();
      if (next === 'close') socket.resetAndDestroy();
      else socket.write(bytes);
    });
    sockets.add(socket);
    socket
      .on('error', () => {})
      .on('data', () => next === 'repeat' && socket.write(bytes))
      .on('close', () => {
        sockets.delete(socket);
        setTimeout(open, againMs);
      });
  };
  for (let count = 0; count < loadConnections; count += 1) open();
  const dripping = setInterval(() => next === 'drip' && sockets.forEach((socket) => socket.write('x')), 1_000);
  const stop = (): void => {
    isStopped = true;
    clearInterval(dripping);
    for (const socket of sockets) socket.destroy();
  };
  return { begun: begun.promise, stop };
}

export interface Asked {
  readonly path: string;
  readonly method?: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string;
  /** The source address. */
  readonly localAddress?: string;
  readonly signal?: AbortSignal;
}

export interface Answered {
  /** 0 if no answer came. */
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** One request on a new connection, which is what abuse hurts most. */
export function askOnce(port: number, { body: sent, ...asked }: Asked): Promise<Answered> {
  return new Promise((done) => {
    const fail = (): void => done({ status: 0, headers: {}, body: '' });
    request({ host: '127.0.0.1', port, agent: false, ...asked }, (response) => {
      text(response).then((body) => done({ status: response.statusCode!, headers: response.headers, body }), fail);
    })
      .on('error', fail)
      .end(sent);
  });
}
