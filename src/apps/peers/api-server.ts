/**
 * Serves the operations and the page of a peer on 127.0.0.1.
 *
 * Other users of the machine and every web page can reach this port. Host (against DNS rebinding), Origin, token, rate,
 * concurrency and size are therefore checked before a body is read. Requests without the token have their own budget,
 * and cannot use up the owner's.
 */
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { OperationDefinition } from '../../actors/peers/part.ts';
import { isAskedByLoopbackName } from '../../live/node/control/loopback.ts';
import {
  GatedServer,
  bearerOf,
  callerByToken,
  challengeFor,
  type Caller,
  type GatingOptions,
  type HttpRefusal,
} from '../../platform/http/gated-server.ts';
import { decodeText } from '../../scenario/load.ts';
import { openApiOf } from './openapi.ts';
import { OperationRefused, refusals } from './refused.ts';
import { bodyBytesMax, pathOf, type Call, type Json } from './routes.ts';

interface Content {
  readonly type: string;
  readonly bytes: Uint8Array | string;
}

export interface ApiOptions {
  /** 0 takes any free port. */
  readonly port: number;
  readonly token: string;
  readonly operations: readonly OperationDefinition[];
  readonly call: Call;
  readonly pageFiles: () => Promise<ReadonlyMap<string, Content>>;
  readonly gating?: GatingOptions;
  /** Receives errors that are bugs. */
  readonly failed: (error: unknown) => void;
}

export interface ApiServer {
  readonly port: number;
  close(): Promise<void>;
}

export const apiLimits = { rate: { perSecond: 200, burst: 400 }, operationsAtOnce: 32, receiveMs: 30_000 } as const;

const headers = {
  'Content-Security-Policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; " +
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'",
  'X-Content-Type-Options': 'nosniff',
  'Referrer-Policy': 'no-referrer',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Cache-Control': 'no-store',
};

const json = (value: unknown): Content => ({ type: 'application/json', bytes: JSON.stringify(value) });

function send(response: ServerResponse, status: number, { type, bytes }: Content): void {
  response
    .writeHead(status, { ...headers, 'Content-Type': type, 'Content-Length': Buffer.byteLength(bytes) })
    .end(bytes);
}

const kindsOfCodes = { RATE_LIMITED: 'busy', QUOTA_EXCEEDED: 'declined', BACKPRESSURE: 'unavailable' } as const;

const refuse = (response: ServerResponse, { status, code, message }: HttpRefusal): void =>
  send(response, status, json({ error: code === undefined ? 'tooLarge' : kindsOfCodes[code], code, message }));

/** Rejects with the system's error if it cannot listen. */
export async function serveApi(options: ApiOptions): Promise<ApiServer> {
  const api = new Api(options);
  const { rate, receiveMs } = apiLimits;
  const { server } = new GatedServer(
    {
      limits: { perAddress: rate, perIdentity: rate, waitMs: 0, receiveMs, bodyBytes: bodyBytesMax },
      refuse,
      callerOf: (request) => api.callerOf(request),
      isJob: (request) => api.isJob(request),
      answer: (request, response) => void api.answer(request, response),
    },
    options.gating,
  );
  await once(server.listen(options.port, '127.0.0.1'), 'listening');
  server.on('error', () => {}); // An error while accepting a connection loses only that connection.
  return {
    port: (server.address() as AddressInfo).port,
    close: () => new Promise((done) => server.close(() => done()).closeAllConnections()),
  };
}

class Api {
  readonly #options: ApiOptions;
  readonly #routes: ReadonlyMap<string, OperationDefinition>;
  #running = 0;

  constructor(options: ApiOptions) {
    this.#options = options;
    this.#routes = new Map(options.operations.map((operation) => [pathOf(operation.name), operation]));
  }

  callerOf(request: IncomingMessage): Caller {
    const caller = callerByToken(bearerOf(request), this.#options.token);
    return caller === 'tokenless' ? 'guest' : caller;
  }

  isJob({ url = '' }: IncomingMessage): boolean {
    const operation = this.#routes.get(url);
    return operation !== undefined && operation.readOnly !== true;
  }

  async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const gone = new AbortController();
    response.once('close', () => gone.abort());
    try {
      send(response, 200, await this.#route(request, gone.signal));
    } catch (error) {
      if (gone.signal.aborted) return;
      if (!(error instanceof OperationRefused)) this.#options.failed(error);
      const { kind, message } =
        error instanceof OperationRefused ? error : new OperationRefused('broken', "a bug: see the node's output");
      if (kind === 'busy') response.setHeader('Retry-After', 1);
      if (kind === 'unauthorized') response.setHeader('WWW-Authenticate', challengeFor(bearerOf(request)));
      if (kind === 'wrongMethod') response.setHeader('Allow', 'POST');
      send(
        response,
        refusals[kind][0],
        json({ error: kind, ...(kind === 'busy' && { code: 'RATE_LIMITED' }), message }),
      );
    }
  }

  async #route(request: IncomingMessage, gone: AbortSignal): Promise<Content> {
    const {
      method,
      url = '/',
      headers: { host, origin },
    } = request;
    const { operations, pageFiles, call } = this.#options;
    if (!isAskedByLoopbackName(request))
      throw new OperationRefused('misdirected', 'this server answers only at 127.0.0.1 and localhost');
    if (origin !== undefined && origin !== `http://${host}`)
      throw new OperationRefused('forbidden', 'other origins may not use this node');
    const isOwner = this.callerOf(request) === 'owner';
    const [path = '', query] = url.split('?');
    if (method === 'GET' && (path === '/' || path.startsWith('/assets/'))) {
      const file = (await pageFiles()).get(path === '/' ? '/index.html' : path);
      if (file !== undefined) return file;
    }
    if (!isOwner)
      throw new OperationRefused(
        'unauthorized',
        "send the token from the node's control.json: Authorization: Bearer TOKEN",
      );
    if (method === 'GET' && path === '/openapi.json') return json(openApiOf(operations));
    const operation = this.#routes.get(path);
    if (operation === undefined) throw new OperationRefused('unknown', 'no such operation: /openapi.json lists them');
    if (method !== 'POST' && !(method === 'GET' && operation.readOnly))
      throw new OperationRefused('wrongMethod', `use POST for ${path}`);
    if (query !== undefined)
      throw new OperationRefused('invalid', 'operations take no query: POST the input as a JSON object');
    if (this.#running >= apiLimits.operationsAtOnce)
      throw new OperationRefused('busy', 'too many operations at once: wait for one to end');
    this.#running += 1;
    try {
      return json(await call(operation.name, await bodyOf(request), gone));
    } finally {
      this.#running -= 1;
    }
  }
}

async function bodyOf(request: IncomingMessage): Promise<Json> {
  const checkSize = (bytes: number): void => {
    if (bytes > bodyBytesMax) throw new OperationRefused('tooLarge', `the body is larger than ${bodyBytesMax} bytes`);
  };
  checkSize(Number(request.headers['content-length'] ?? 0));
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    checkSize(bytes);
    chunks.push(chunk);
  }
  if (bytes === 0) return {};
  const body = decodeText(Buffer.concat(chunks));
  if (body.kind === 'refused') throw new OperationRefused('invalid', 'the body is not UTF-8 text');
  try {
    return JSON.parse(body.text) as Json;
  } catch {
    throw new OperationRefused('invalid', 'the body is not JSON'); // The parser's message would quote the body.
  }
}
