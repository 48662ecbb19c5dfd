/**
 * Serves the control API of a live node over HTTP.
 *
 * Only operations have a body. On loopback the server answers only requests whose Host names this
 * machine: a web page that uses DNS rebinding sends its own host name.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { WorkDefinition } from '../../../actors/system.ts';
import {
  GatedServer,
  bearerOf,
  callerByToken,
  challengeFor,
  type Caller,
  type GatingOptions,
} from '../../../platform/http/gated-server.ts';
import { valueToJson } from '../../../platform/json-value.ts';
import { operationsPath, type ControlledNode } from './answers.ts';
import { controlHandler, tokenRefusal } from './control-handler.ts';
import { isAskedByLoopbackName, isLoopback } from './loopback.ts';
import { answerOperation, bodyBytesMax, type OperationAnswer, type ServedOperations } from './operation-requests.ts';

export interface ControlOptions {
  readonly host: string;
  /** 0 takes any free port. */
  readonly port: number;
  readonly token: string | undefined;
  /** The work that the node's network can do. */
  readonly work: WorkDefinition;
  /** Those of the node's role, if it has any. */
  readonly operations?: ServedOperations | undefined;
  readonly gating?: GatingOptions;
}

export interface ControlServer {
  /** `http://127.0.0.1:7070` */
  readonly address: string;
  close(): Promise<void>;
}

const probePaths: ReadonlySet<string | undefined> = new Set(['/healthz', '/readyz']);

/** Starts the server. Rejects with the system's error where it cannot listen. */
export async function serveControl(node: ControlledNode, options: ControlOptions): Promise<ControlServer> {
  const { host, port, token, work, operations } = options;
  const isOpen = !isLoopback(host);
  const { handler, dispose } = controlHandler(node, work, { token, guardsReading: isOpen }, operations?.definitions);
  const isJob = ({ method, url = '' }: IncomingMessage): boolean =>
    url.startsWith(operationsPath)
      ? operations?.definitions[url.slice(operationsPath.length)]?.changes === true
      : method !== 'GET' && method !== 'HEAD';
  const callerOf = (request: IncomingMessage): Caller => {
    if (probePaths.has(request.url?.split('?', 1)[0])) return 'probe';
    const caller = callerByToken(bearerOf(request), token);
    return caller === 'owner' || isOpen || isJob(request) ? caller : 'guest';
  };
  const route = (request: IncomingMessage, response: ServerResponse): void => {
    if (!isOpen && !isAskedByLoopbackName(request))
      return refuse(response, 421, 'This server answers at 127.0.0.1 and localhost alone.');
    if (request.url?.startsWith(operationsPath) === true) {
      const shown = bearerOf(request);
      const unauthorized = (changes: boolean): string | undefined =>
        changes || isOpen ? tokenRefusal(token, shown) : undefined;
      return void send(
        response,
        answerOperation(request, request.url.slice(operationsPath.length), operations, unauthorized),
      );
    }
    if (hasBody(request)) return refuse(response, 413, 'Requests must not have a body.');
    void answer(request, response, handler);
  };
  const { server } = new GatedServer(
    { limits: { bodyBytes: bodyBytesMax }, callerOf, isJob, answer: route },
    options.gating,
  );
  await listening(server, host, port);
  const { address, family, port: taken } = server.address() as AddressInfo;
  return {
    address: `http://${family === 'IPv6' ? `[${address}]` : address}:${taken}`,
    close: async () => {
      await new Promise<void>((done) => {
        server.close(() => done());
        server.closeAllConnections();
      });
      await dispose();
    },
  };
}

function listening(server: Server, host: string, port: number): Promise<void> {
  return new Promise((done, failed) => {
    server.once('error', failed);
    server.listen(port, host, () => {
      server.off('error', failed);
      server.on('error', () => {}); // An error while accepting a connection loses that connection and must not end the node.
      done();
    });
  });
}

const hasBody = ({ headers }: IncomingMessage): boolean =>
  headers['transfer-encoding'] !== undefined || (headers['content-length'] ?? '0') !== '0';

function refuse(response: ServerResponse, status: number, message: string): void {
  response.writeHead(status, { 'Content-Type': 'application/json', Connection: 'close' });
  response.end(JSON.stringify({ message }));
}

/** The connection closes after a refusal, which may have left a body unread. */
async function send(response: ServerResponse, answered: Promise<OperationAnswer>): Promise<void> {
  try {
    const { status, body } = await answered;
    if (status === 401) response.setHeader('WWW-Authenticate', challengeFor(bearerOf(response.req)));
    const headers = {
      'Content-Type': 'application/json',
      'Cache-Control': 'no-store',
      'X-Content-Type-Options': 'nosniff',
    };
    response.writeHead(status, status === 200 ? headers : { ...headers, Connection: 'close' }).end(valueToJson(body));
  } catch {
    response.destroy(); // The client went away in the middle of its body.
  }
}

async function answer(
  request: IncomingMessage,
  response: ServerResponse,
  handler: (request: Request) => Promise<Response>,
): Promise<void> {
  const {
    method = 'GET',
    url = '/',
    headers: { authorization },
  } = request;
  try {
    const headers: Record<string, string> = authorization === undefined ? {} : { authorization };
    // The API does not use the host, and the request's own host could be any text.
    const answered = await handler(new Request(new URL(url, 'http://node'), { method, headers }));
    const body = Buffer.from(await answered.arrayBuffer());
    response.setHeaders(answered.headers);
    if (answered.status === 401) response.setHeader('WWW-Authenticate', challengeFor(bearerOf(request)));
    response.writeHead(answered.status, { 'Cache-Control': 'no-store', 'X-Content-Type-Options': 'nosniff' });
    response.end(body);
  } catch {
    if (response.headersSent) return void response.destroy();
    refuse(response, 400, 'The request is malformed.');
  }
}
