/**
 * Serves the operations and the page of a peer on 127.0.0.1.
 *
 * Other users of the machine and every web page can reach this port. Host (against DNS rebinding), Origin, token, rate,
 * concurrency and size are therefore checked before a body is read. Requests without the token have their own budget,
 * and cannot use up the owner's.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { PeerOperation } from '../../actors/peers/part.ts';
import { decodeText } from '../../kernel/text/text-encoding.ts';
import { isAskedByLoopbackName, isFromForeignOrigin } from '../../live/node/control/loopback.ts';
import { OperationRouter, type OperationRoute } from '../../live/node/control/operation-router.ts';
import {
  bearerOf,
  callerByToken,
  type Caller,
  type GatingOptions,
  type HttpRefusal,
} from '../../platform/http/gated-server.ts';
import {
  sameOriginHeaders,
  sendReply,
  serveReplies,
  type Content,
  type Reply,
  type RunningServer,
} from '../../platform/http/serving.ts';
import { openApiOf } from './openapi.ts';
import { OperationRefused, refusals, type RefusalKind } from './refused.ts';
import { bodyBytesMax, pathOf, type Call, type Json } from './routes.ts';

export interface ApiOptions {
  /** 0 takes any free port. */
  readonly port: number;
  readonly token: string;
  readonly operations: readonly PeerOperation[];
  readonly call: Call;
  readonly pageFiles: () => Promise<ReadonlyMap<string, Content>>;
  readonly gating?: GatingOptions;
  /** Receives errors that are bugs. */
  readonly failed: (error: unknown) => void;
}

export const apiLimits = { rate: { perSecond: 200, burst: 400 }, operationsAtOnce: 32, receiveMs: 30_000 } as const;

const policy =
  "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; " +
  "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

/** Rejects with the system's error if it cannot listen. */
export function serveApi(options: ApiOptions): Promise<RunningServer> {
  const { port, token, operations, pageFiles, gating, failed } = options;
  const router = peerRouter(options);
  const callerOf = (request: IncomingMessage): Caller => {
    const caller = callerByToken(bearerOf(request), token);
    return caller === 'tokenless' ? 'guest' : caller;
  };
  const documentAt = async (path: string, request: IncomingMessage): Promise<Content | undefined> => {
    if (path === '/') return (await pageFiles()).get('/index.html');
    if (path.startsWith('/assets/')) return (await pageFiles()).get(path);
    if (path === '/openapi.json' && callerOf(request) === 'owner') return json(openApiOf(operations));
    return undefined;
  };
  const replyTo = async (request: IncomingMessage, gone: AbortSignal): Promise<Reply> => {
    if (!isAskedByLoopbackName(request)) {
      return refusal('misdirected', 'this server answers only at 127.0.0.1 and localhost');
    }
    if (isFromForeignOrigin(request)) return refusal('forbidden', 'other origins may not use this node');
    const [path = ''] = (request.url ?? '/').split('?');
    try {
      const document = request.method === 'GET' ? await documentAt(path, request) : undefined;
      return document === undefined ? await router.replyTo(request, path, gone) : reply(200, document);
    } catch (error) {
      if (error instanceof OperationRefused) return refusal(error.kind, error.message);
      if (!gone.aborted) failed(error);
      return refusal('broken', "a bug: see the node's output");
    }
  };
  const { rate, receiveMs } = apiLimits;
  const limits = { perAddress: rate, perIdentity: rate, waitMs: 0, receiveMs, bodyBytes: bodyBytesMax };
  const isJob = ({ url = '' }: IncomingMessage): boolean => router.changes(url);
  return serveReplies({ limits, refuse: refuseAtGate, callerOf, isJob, replyTo }, { host: '127.0.0.1', port, gating });
}

function peerRouter({ token, operations, call }: ApiOptions): OperationRouter {
  const routeOf = ({ name, readOnly }: PeerOperation): OperationRoute => ({
    changes: readOnly !== true,
    methods: readOnly === true ? ['GET', 'POST'] : ['POST'],
    run: async (body, gone) => reply(200, json(await call(name, inputOf(body), gone))),
  });
  return new OperationRouter({
    token,
    guardsReading: true,
    routes: new Map(operations.map((operation) => [pathOf(operation.name), routeOf(operation)])),
    bodyBytesMax,
    refusals: {
      unauthorized: () =>
        refusal('unauthorized', "send the token from the node's control.json: Authorization: Bearer TOKEN"),
      unknown: () => refusal('unknown', 'no such operation: /openapi.json lists them'),
      wrongMethod: (path) => refusal('wrongMethod', `use POST for ${path}`),
      tooLarge: () => refusal('tooLarge', `the body is larger than ${bodyBytesMax} bytes`),
    },
    checkHead: ({ url = '' }) =>
      url.includes('?') ? refusal('invalid', 'operations take no query: POST the input as a JSON object') : undefined,
    concurrency: {
      max: apiLimits.operationsAtOnce,
      refusal: refusal('busy', 'too many operations at once: wait for one to end'),
    },
  });
}

function inputOf(body: Buffer): Json {
  if (body.length === 0) return {};
  const decoded = decodeText(body);
  if (decoded.problem !== undefined) throw new OperationRefused('invalid', 'the body is not UTF-8 text');
  try {
    return JSON.parse(decoded.text) as Json;
  } catch {
    throw new OperationRefused('invalid', 'the body is not JSON'); // The parser's message would quote the body.
  }
}

const json = (value: unknown): Content => ({ type: 'application/json', bytes: JSON.stringify(value) });

function reply(status: number, content: Content, headers?: Reply['headers']): Reply {
  return { status, headers: { ...headers, ...sameOriginHeaders(content, policy) }, body: content.bytes };
}

function refusal(kind: RefusalKind, message: string): Reply {
  const [status] = refusals[kind];
  if (kind === 'busy') return reply(status, json({ error: kind, code: 'RATE_LIMITED', message }), { 'Retry-After': 1 });
  return reply(status, json({ error: kind, message }), kind === 'wrongMethod' ? { Allow: 'POST' } : {});
}

const kindsOfCodes = { RATE_LIMITED: 'busy', QUOTA_EXCEEDED: 'declined', BACKPRESSURE: 'unavailable' } as const;

function refuseAtGate(response: ServerResponse, { status, code, message }: HttpRefusal): void {
  const error = code === undefined ? 'tooLarge' : kindsOfCodes[code];
  sendReply(response, reply(status, json({ error, code, message })));
}
