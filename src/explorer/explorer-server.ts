/**
 * Serves the explorer on 127.0.0.1: the files of its page need no token, all other requests do.
 *
 * The token is random and part of the address that the user gets, so that neither another site nor another
 * user of the machine can read a run or start one. Requests whose Host does not name this machine are refused
 * (DNS rebinding).
 */
import { randomBytes } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { TraceRefused } from '../judge/trace-format.ts';
import { isAskedByLoopbackName } from '../live/node/control/loopback.ts';
import {
  GatedServer,
  bearerOf,
  callerByToken,
  formatBearerChallenge,
  type Caller,
  type GatingOptions,
} from '../platform/http/gated-server.ts';
import { closeServer, type Content } from '../platform/http/serving.ts';
import { FolderRefused } from '../platform/refused.ts';
import type { Refusal } from './api.ts';
import type { Explorer } from './explorer.ts';
import { serveLive } from './live-socket.ts';
import { listening, sendResponse } from './loopback.ts';
import type { PageFile } from './page-files.ts';
import { Query } from './query.ts';
import { RequestRefused } from './request-refused.ts';

export interface ExplorerServer {
  /** `http://127.0.0.1:4181/?token=…` */
  readonly address: string;
  close(): Promise<void>;
}

export interface ExplorerServerOptions {
  readonly explorer: Explorer;
  /** The files of the page, by path; loaded once, while the server already answers. */
  readonly pageFiles: () => Promise<ReadonlyMap<string, PageFile>>;
  /** 0 takes any free port. */
  readonly port: number;
  readonly gating?: GatingOptions;
}

const bodyBytesMax = 1_048_576;

/** Answers the requests below /api/ with bytes, or with a value for JSON. */
interface Api {
  answer(method: string, words: readonly string[], query: Query, body: unknown): Promise<unknown>;
}

/** Serves a page, and its API behind a new token. Throws `PortRefused`. */
export async function serveWithToken(
  api: Api,
  { pageFiles, port, gating }: Omit<ExplorerServerOptions, 'explorer'>,
): Promise<{ readonly gated: GatedServer; readonly token: string; readonly address: string }> {
  const token = randomBytes(24).toString('base64url');
  const callerOf = (request: IncomingMessage): Caller =>
    askedOf(request)?.pathname.startsWith('/api/') === true ? callerByToken(tokenIn(request), token) : 'guest';
  const files = pageFiles();
  files.catch(() => {}); // Requests for the page report the error.
  const gated = new GatedServer(
    {
      limits: { bodyBytes: bodyBytesMax },
      callerOf,
      answer: (request, response) =>
        void answer(request, response, (path, query) => {
          if (!path.startsWith('/api/')) return filesAnswer(files, path, request.method);
          if (callerOf(request) !== 'owner') {
            throw new RequestRefused(401, 'open the whole address that orrery ui printed, with its token');
          }
          return apiAnswer(api, request, path, query);
        }),
    },
    gating,
  );
  const taken = await listening(gated.server, port);
  return { gated, token, address: `http://127.0.0.1:${taken}/?token=${token}` };
}

/** Starts the server. Throws `PortRefused`. */
export async function serveExplorer({ explorer, ...options }: ExplorerServerOptions): Promise<ExplorerServer> {
  const { gated, token, address } = await serveWithToken(explorer, options);
  const { server } = gated;
  const closeLive = serveLive(server, explorer, (request) => {
    const asked = askedOf(request);
    const shown =
      asked?.pathname === '/api/live' && isAskedByLoopbackName(request) ? asked.searchParams.get('token') : null;
    return gated.admitsUpgrade(request, shown ?? '', token);
  });
  return {
    address,
    close: async () => {
      closeLive();
      await closeServer(server);
    },
  };
}

const tokenIn = (request: IncomingMessage): string => bearerOf(request) || (request.headers.authorization ?? '');

/** Path and parameters; null for an invalid address, such as `//`. */
const askedOf = ({ url = '/' }: IncomingMessage): URL | null => URL.parse(url, 'http://explorer');

async function answer(
  request: IncomingMessage,
  response: ServerResponse,
  make: (path: string, query: URLSearchParams) => Promise<Content>,
): Promise<void> {
  try {
    if (!isAskedByLoopbackName(request)) {
      throw new RequestRefused(421, 'this server answers only at 127.0.0.1 and localhost');
    }
    const asked = askedOf(request);
    if (asked === null) throw new RequestRefused(400, 'the URL is not valid');
    sendResponse(response, 200, await make(asked.pathname, asked.searchParams), policy);
  } catch (error) {
    const [status, message] = refusalOf(error);
    if (response.headersSent) return;
    if (status === 401) response.setHeader('WWW-Authenticate', formatBearerChallenge(tokenIn(request)));
    const refusal: Refusal = { message };
    // Errors of page requests are plain text; those of the API are JSON.
    const isForProgram = request.url?.startsWith('/api/') === true;
    const [type, bytes] = isForProgram
      ? ['application/json', JSON.stringify(refusal)]
      : ['text/plain; charset=utf-8', message];
    sendResponse(response, status, { type, bytes }, policy);
  }
}

function refusalOf(error: unknown): [number, string] {
  if (error instanceof RequestRefused) return [error.status, error.message];
  if (error instanceof FolderRefused) return [422, error.message];
  if (error instanceof TraceRefused) return [422, `the trace of the run cannot be read there: ${error.message}`];
  return [500, `internal error of Orrery: ${error instanceof Error ? error.message : String(error)}`];
}

/** The page may load its own files only. */
const policy = [
  "default-src 'none'",
  "script-src 'self' 'wasm-unsafe-eval'",
  "style-src 'self' 'unsafe-inline'",
  "img-src 'self' data: blob:",
  "font-src 'self'",
  "connect-src 'self'",
  "worker-src 'self' blob:",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

async function filesAnswer(
  files: Promise<ReadonlyMap<string, PageFile>>,
  path: string,
  method = 'GET',
): Promise<Content> {
  if (method !== 'GET' && method !== 'HEAD') throw new RequestRefused(405, 'only GET and HEAD are allowed here');
  const all = await files.catch((error: Error) => error);
  if (all instanceof Error) throw new RequestRefused(503, `the files of this page are missing: ${all.message}`);
  const found = all.get(path === '/' ? '/index.html' : path);
  if (found === undefined) throw new RequestRefused(404, `there is no ${path}`);
  return found;
}

async function apiAnswer(api: Api, request: IncomingMessage, path: string, query: URLSearchParams): Promise<Content> {
  const words = path.slice('/api/'.length).split('/').map(decodeWord);
  const { method = 'GET' } = request;
  const body = method === 'POST' ? await bodyOf(request) : undefined;
  const answered = await api.answer(method, words, new Query(query), body);
  if (answered instanceof Uint8Array) return { type: 'application/octet-stream', bytes: answered };
  return { type: 'application/json', bytes: JSON.stringify(answered) };
}

function decodeWord(word: string): string {
  try {
    return decodeURIComponent(word);
  } catch {
    throw new RequestRefused(400, 'the path has an invalid percent-encoding');
  }
}

async function bodyOf(request: IncomingMessage): Promise<unknown> {
  const parts: Buffer[] = [];
  let length = 0;
  for await (const part of request as AsyncIterable<Buffer>) {
    length += part.length;
    if (length > bodyBytesMax) throw new RequestRefused(413, `a request has at most ${bodyBytesMax} bytes`);
    parts.push(part);
  }
  try {
    return JSON.parse(Buffer.concat(parts).toString('utf8'));
  } catch {
    throw new RequestRefused(400, 'the request is not JSON');
  }
}
