/**
 * Serves a language model on 127.0.0.1 through OpenAI's HTTP API, with a chat page.
 *
 * Other users of the machine and every web page can reach this port. Host (against DNS rebinding), Origin, key and the
 * rate of requests are therefore checked before a body is read.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { unescape } from 'node:querystring';
import { listening, sendResponse } from '../../explorer/loopback.ts';
import { isAskedByLoopbackName, isFromForeignOrigin } from '../../live/node/control/loopback.ts';
import {
  GatedServer,
  bearerOf,
  callerByToken,
  formatBearerChallenge,
  type Caller,
  type GatingOptions,
  type HttpReason,
  type HttpRefusal,
} from '../../platform/http/gated-server.ts';
import { closeServer, readBody, type Content } from '../../platform/http/serving.ts';
import { ApiError } from './api-error.ts';
import { Completion } from './completion.ts';
import { modelNotFound, readRequest, type CompletionKind } from './requests.ts';
import type { ServedModel } from './served-model.ts';

export interface EndpointOptions {
  readonly model: ServedModel;
  /** 0 takes any free port. */
  readonly port: number;
  /** With a key, every request but those for the page must show it. */
  readonly key: string | undefined;
  /** The files of the chat page, by path. */
  readonly pageFiles: () => Promise<ReadonlyMap<string, Content>>;
  readonly gating?: Omit<GatingOptions, 'count'>;
  /** Receives errors that are bugs. */
  readonly failed: (error: unknown) => void;
}

export interface Endpoint {
  /** `http://127.0.0.1:8080` */
  readonly address: string;
  close(): Promise<void>;
}

export const endpointLimits = {
  completionsAtOnce: 16,
  bodyBytes: 1_048_576,
  /** A stream ends when this much waits for a caller that does not read. */
  unreadBytes: 1_048_576,
} as const;

const policy =
  "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; " +
  "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

const kinds: ReadonlyMap<string, CompletionKind> = new Map([
  ['/v1/completions', 'text'],
  ['/v1/chat/completions', 'chat'],
]);
const modelsPath = '/v1/models';

const pathOf = ({ url = '' }: IncomingMessage): string => url.split('?', 1)[0]!;
const sendJson = (response: ServerResponse, status: number, value: object): void =>
  sendResponse(response, status, { type: 'application/json', bytes: JSON.stringify(value) }, policy);

const errorsOfCodes = {
  RATE_LIMITED: 'rate_limit_exceeded',
  QUOTA_EXCEEDED: 'quota_exceeded',
  BACKPRESSURE: 'backpressure',
} as const;

/** The gate's refusals that have no error object, by their names in the metrics. */
const bareReasons: Readonly<Partial<Record<HttpReason, string>>> = {
  connections: 'too_many_connections',
  pipelining: 'too_many_pipelined',
  slow: 'request_too_slow',
  malformed: 'malformed_request',
  headerSize: 'header_too_large',
};

/** Serves the inference API on a local port. Throws `PortRefused`. */
export async function serveEndpoint(options: EndpointOptions): Promise<Endpoint> {
  const api = new Api(options);
  const { server } = new GatedServer(
    {
      limits: { bodyBytes: endpointLimits.bodyBytes },
      callerOf: (request) => api.callerOf(request),
      isJob: (request) => kinds.has(pathOf(request)),
      answer: (request, response) => void api.answer(request, response),
      refuse: (response, refusal) => api.turnAway(response, refusal),
    },
    { ...options.gating, count: (reason) => api.count(bareReasons[reason]) },
  );
  const port = await listening(server, options.port);
  return { address: `http://127.0.0.1:${port}`, close: () => closeServer(server) };
}

class Api {
  readonly #options: EndpointOptions;
  readonly #created = Math.floor(Date.now() / 1_000);
  readonly #refused = new Map<string, number>();
  #running = 0;
  #tokens = 0;

  constructor(options: EndpointOptions) {
    this.#options = options;
  }

  async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const left = new AbortController();
    response.once('close', () => left.abort());
    try {
      await this.#route(request, response, left.signal);
    } catch (error) {
      if (!left.signal.aborted && !request.socket.destroyed) this.#refuse(error, request, response);
    }
  }

  callerOf(request: IncomingMessage): Caller {
    const { key } = this.#options;
    const path = pathOf(request);
    return key !== undefined && (path.startsWith('/v1/') || path === '/metrics')
      ? callerByToken(bearerOf(request), key)
      : 'guest';
  }

  count(reason: string | undefined): void {
    if (reason !== undefined) this.#refused.set(reason, (this.#refused.get(reason) ?? 0) + 1);
  }

  turnAway(response: ServerResponse, { code, message }: HttpRefusal): void {
    const refusal = new ApiError(code === undefined ? 'request_too_large' : errorsOfCodes[code], message);
    this.count(refusal.code);
    sendJson(response, refusal.status, refusal);
  }

  #refuse(error: unknown, request: IncomingMessage, response: ServerResponse): void {
    if (!(error instanceof ApiError)) this.#options.failed(error);
    const refusal =
      error instanceof ApiError ? error : new ApiError('internal_error', 'The server failed. Its log says why.');
    this.count(refusal.code);
    if (response.headersSent) return void response.end(`data: ${JSON.stringify(refusal)}\n\n`);
    if (refusal.status === 429 || refusal.status === 503) response.setHeader('Retry-After', 1);
    if (refusal.status === 401) response.setHeader('WWW-Authenticate', formatBearerChallenge(bearerOf(request)));
    if (!request.readableEnded) response.setHeader('Connection', 'close');
    sendJson(response, refusal.status, refusal);
  }

  async #route(request: IncomingMessage, response: ServerResponse, left: AbortSignal): Promise<void> {
    const { method } = request;
    const path = pathOf(request);
    if (!isAskedByLoopbackName(request)) {
      throw new ApiError('foreign_host', 'This server answers at 127.0.0.1 and localhost alone.');
    }
    if (isFromForeignOrigin(request)) throw new ApiError('foreign_origin', 'Other web pages may not ask here.');
    this.#checkKey(request);
    const kind = kinds.get(path);
    if (kind === undefined && method === 'GET') return this.#read(path, response);
    if (kind === undefined) throw unknownUrl();
    if (method !== 'POST') throw new ApiError('method_not_allowed', `${path} takes a POST.`);
    // The body comes first, so that a caller who sends it slowly holds no place.
    const body = await jsonOf(request);
    const { completionsAtOnce } = endpointLimits;
    if (this.#running >= completionsAtOnce) {
      throw new ApiError(
        'rate_limit_exceeded',
        `${completionsAtOnce} completions are under way, which is the limit. Try again soon.`,
      );
    }
    this.#running += 1;
    try {
      await this.#complete(kind, body, response, left);
    } finally {
      this.#running -= 1;
    }
  }

  #checkKey(request: IncomingMessage): void {
    const caller = this.callerOf(request);
    if (caller === 'owner' || caller === 'guest') return;
    throw new ApiError(
      'invalid_api_key',
      "The key is missing or wrong. Send that of the server's --key-file: Authorization: Bearer KEY",
    );
  }

  async #read(path: string, response: ServerResponse): Promise<void> {
    const { model, pageFiles } = this.#options;
    const { name, shape, tokenizer } = model;
    const own = { context_length: shape.contextTokens, chat: tokenizer.hasChatTemplate };
    const card = { id: name, object: 'model', created: this.#created, owned_by: 'orrery', ...own };
    if (path === modelsPath) return sendJson(response, 200, { object: 'list', data: [card] });
    if (path.startsWith(`${modelsPath}/`)) {
      const asked = unescape(path.slice(modelsPath.length + 1));
      if (asked !== name) throw modelNotFound(asked, model);
      return sendJson(response, 200, card);
    }
    if (path === '/metrics') {
      return sendResponse(response, 200, { type: 'text/plain; version=0.0.4', bytes: this.#metrics() }, policy);
    }
    const file = path.startsWith('/v1/') ? undefined : (await pageFiles()).get(path === '/' ? '/index.html' : path);
    if (file === undefined) throw unknownUrl();
    sendResponse(response, 200, file, policy);
  }

  /** In the text format of Prometheus. */
  #metrics(): string {
    return [
      '# TYPE orrery_endpoint_completions gauge',
      `orrery_endpoint_completions ${this.#running}`,
      '# TYPE orrery_endpoint_tokens_total counter',
      `orrery_endpoint_tokens_total ${this.#tokens}`,
      '# TYPE orrery_endpoint_refused_total counter',
      ...[...this.#refused].map(([code, count]) => `orrery_endpoint_refused_total{reason="${code}"} ${count}`),
      '',
    ].join('\n');
  }

  async #complete(kind: CompletionKind, body: unknown, response: ServerResponse, left: AbortSignal): Promise<void> {
    const { model } = this.#options;
    const request = readRequest(kind, body, model);
    const completion = new Completion(kind, request, model);
    try {
      if (request.isStreamed) await stream(completion.chunks(left), response);
      else sendJson(response, 200, await completion.whole(left));
    } finally {
      this.#tokens += completion.tokens;
    }
  }
}

const unknownUrl = (): ApiError =>
  new ApiError('unknown_url', `This server has GET ${modelsPath}, and POST ${[...kinds.keys()].join(' and ')}.`);

async function jsonOf(request: IncomingMessage): Promise<unknown> {
  // A web page cannot send this type without the server's consent.
  if (!/^application\/json\s*(?:;|$)/iu.test(request.headers['content-type'] ?? '')) {
    throw new ApiError('unsupported_media_type', 'Send the body with Content-Type: application/json.');
  }
  const body = await readBody(request, endpointLimits.bodyBytes);
  if (body === undefined) {
    throw new ApiError('request_too_large', `The body is larger than ${endpointLimits.bodyBytes} bytes.`);
  }
  try {
    return JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(body));
  } catch {
    throw new ApiError('invalid_json', 'The body is not JSON in UTF-8.');
  }
}

/** Sends chunks as server-sent events. */
async function stream(chunks: AsyncIterable<object>, response: ServerResponse): Promise<void> {
  const headers = {
    'Content-Type': 'text/event-stream; charset=utf-8',
    'Cache-Control': 'no-store',
    'X-Content-Type-Options': 'nosniff',
  };
  for await (const chunk of chunks) {
    if (!response.headersSent) response.writeHead(200, headers);
    if (response.writableLength > endpointLimits.unreadBytes) return void response.destroy();
    response.write(`data: ${JSON.stringify(chunk)}\n\n`);
  }
  response.end('data: [DONE]\n\n');
}
