/**
 * Serves the control API of a live node over HTTP.
 *
 * Only operations have a body. On loopback the server answers only requests whose Host names this
 * machine: a web page that uses DNS rebinding sends its own host name.
 */
import type { IncomingMessage } from 'node:http';
import type { WorkDefinition } from '../../../actors/system.ts';
import { bearerOf, callerByToken, type Caller, type GatingOptions } from '../../../platform/http/gated-server.ts';
import { serveReplies, uncachedHeaders, type Reply } from '../../../platform/http/serving.ts';
import { membersPath, operationsPath, type ControlledNode } from './answers.ts';
import { controlHandler, type ControlHandler } from './control-handler.ts';
import { isAskedByLoopbackName, isLoopback } from './loopback.ts';
import { httpLimitsOf, nodeRouter, type ServedOperations } from './operation-requests.ts';
import type { Guarding, OperationRouter } from './operation-router.ts';

export interface ControlOptions {
  readonly host: string;
  /** 0 takes any free port. */
  readonly port: number;
  readonly token: string | undefined;
  /** The work that the node's network can do. */
  readonly work: WorkDefinition;
  /** Those of the node's role, if it has any. */
  readonly operations?: ServedOperations | undefined;
  /** The nodes of a machine, by their ids. */
  readonly members?: ReadonlyMap<string, ControlledMember>;
  readonly gating?: GatingOptions;
}

export interface ControlledMember {
  readonly node: ControlledNode;
  readonly operations: ServedOperations | undefined;
}

type ServedApi = Pick<ControlOptions, 'work' | 'operations' | 'members'>;

export interface ControlServer {
  /** `http://127.0.0.1:7070` */
  readonly address: string;
  close(): Promise<void>;
}

const probePaths: ReadonlySet<string | undefined> = new Set(['/healthz', '/readyz']);

/** What answers the paths of one node, or the usual paths of a machine. */
interface Site extends ControlHandler {
  readonly router: OperationRouter;
}

function siteOf(node: ControlledNode, { work, operations, members }: ServedApi, guarding: Guarding): Site {
  const described = members && new Map([...members].map(([id, one]) => [id, one.operations?.definitions ?? {}]));
  const handler = controlHandler(node, work, guarding, operations?.definitions, described);
  const advice = members && ` One that several nodes of this machine have is at ${membersPath}ID${operationsPath}NAME.`;
  return { ...handler, router: nodeRouter(operations, guarding, advice) };
}

/** Starts the server. Rejects with the system's error where it cannot listen. */
export async function serveControl(node: ControlledNode, options: ControlOptions): Promise<ControlServer> {
  const { host, token, work, operations, members = new Map<string, ControlledMember>() } = options;
  const isOpen = !isLoopback(host);
  const guarding = { token, guardsReading: isOpen };
  const whole = siteOf(node, options, guarding);
  const sites = new Map(
    [...members].map(([id, one]) => [id, siteOf(one.node, { work, operations: one.operations }, guarding)]),
  );
  const routeOf = ({ url = '/' }: IncomingMessage): { readonly site: Site; readonly url: string } => {
    const [id = ''] = url.startsWith(membersPath) ? url.slice(membersPath.length).split('/', 1) : [];
    const site = sites.get(id);
    return site === undefined ? { site: whole, url } : { site, url: url.slice(membersPath.length + id.length) };
  };
  const isJob = (request: IncomingMessage): boolean => {
    const { site, url } = routeOf(request);
    return url.startsWith(operationsPath)
      ? site.router.changes(url)
      : request.method !== 'GET' && request.method !== 'HEAD';
  };
  const callerOf = (request: IncomingMessage): Caller => {
    if (probePaths.has(routeOf(request).url.split('?', 1)[0])) return 'probe';
    const caller = callerByToken(bearerOf(request), token);
    return caller === 'owner' || isOpen || isJob(request) ? caller : 'guest';
  };
  const replyTo = async (request: IncomingMessage, gone: AbortSignal): Promise<Reply> => {
    if (!isOpen && !isAskedByLoopbackName(request)) {
      return refusal(421, 'This server answers at 127.0.0.1 and localhost alone.');
    }
    const { site, url } = routeOf(request);
    if (url.startsWith(operationsPath)) return site.router.replyTo(request, url, gone);
    if (sites.size > 0 && url.startsWith(membersPath)) {
      return refusal(404, 'This machine has no such node. /v1/status lists its members.');
    }
    if (hasBody(request)) return refusal(413, 'Requests must not have a body.');
    return askHandler(request, url, site.handler).catch(() => refusal(400, 'The request is malformed.'));
  };
  const largest = [...members.values()].find((one) => one.operations?.takesLarge === true)?.operations ?? operations;
  const server = await serveReplies({ limits: httpLimitsOf(largest), callerOf, isJob, replyTo }, options);
  const dispose = async (): Promise<void> => {
    for (const site of [whole, ...sites.values()]) await site.dispose();
  };
  return { address: server.address, close: () => server.close().then(dispose) };
}

const hasBody = ({ headers }: IncomingMessage): boolean =>
  headers['transfer-encoding'] !== undefined || (headers['content-length'] ?? '0') !== '0';

function refusal(status: number, message: string): Reply {
  const headers = { 'Content-Type': 'application/json', Connection: 'close' };
  return { status, headers, body: JSON.stringify({ message }) };
}

async function askHandler(request: IncomingMessage, url: string, handler: ControlHandler['handler']): Promise<Reply> {
  const { method = 'GET' } = request;
  const { authorization } = request.headers;
  const headers: Record<string, string> = authorization === undefined ? {} : { authorization };
  // The API does not use the host, and the request's own host could be any text.
  const response = await handler(new Request(new URL(url, 'http://node'), { method, headers }));
  return {
    status: response.status,
    headers: { ...Object.fromEntries(response.headers), ...uncachedHeaders },
    body: Buffer.from(await response.arrayBuffer()),
  };
}
