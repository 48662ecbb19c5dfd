/**
 * Serves the control API of a live node over HTTP.
 *
 * Only operations have a body. On loopback the server answers only requests whose Host names this
 * machine: a web page that uses DNS rebinding sends its own host name.
 */
import type { IncomingMessage } from 'node:http';
import type { WorkDefinition } from '../../../authoring/actors/system.ts';
import { bearerOf, callerByToken, type Caller, type GatingOptions } from '../../../platform/http/gated-server.ts';
import { serveReplies, uncachedHeaders, type Reply } from '../../../platform/http/serving.ts';
import { membersPath, operationsPath, type ControlledNode } from './answers.ts';
import { controlHandler, type ControlHandler } from './control-handler.ts';
import { controlDescription } from './description.ts';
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
  /** The operations of the node's role, if it has any. */
  readonly operations?: ServedOperations | undefined;
  /** The nodes of a machine, by their ids. */
  readonly members?: ReadonlyMap<string, ControlledMember>;
  readonly gating?: GatingOptions;
}

export interface ControlledMember {
  readonly node: ControlledNode;
  readonly operations: ServedOperations | undefined;
}

/** What a server answers from. */
export interface ServedApi extends Pick<ControlOptions, 'work' | 'operations' | 'members'> {
  readonly node: ControlledNode;
}

export interface ControlServer {
  /** `http://127.0.0.1:7070` */
  readonly address: string;
  /** Answers from another API of the same nodes and work. False if its requests need other limits, which are fixed. */
  replace(api: ServedApi): boolean;
  close(): Promise<void>;
}

const probePaths: ReadonlySet<string | undefined> = new Set(['/healthz', '/readyz']);

/** What answers the paths of one node, or the usual paths of a machine. */
interface Site {
  readonly node: ControlledNode;
  readonly router: OperationRouter;
  readonly describe: () => object;
}

function siteOf({ node, work, operations, members }: ServedApi, guarding: Guarding): Site {
  const described = members && new Map([...members].map(([id, one]) => [id, one.operations?.definitions ?? {}]));
  const advice = members && ` One that several nodes of this machine have is at ${membersPath}ID${operationsPath}NAME.`;
  let description: object | undefined;
  const describe = (): object => (description ??= controlDescription(work, operations?.definitions, described));
  return { node, describe, router: nodeRouter(operations, guarding, advice) };
}

/** Builds the API of each member, keyed by its id. The API at the usual paths has the empty id. */
function sitesOf(api: ServedApi, guarding: Guarding): ReadonlyMap<string, Site> {
  const sites = new Map([['', siteOf(api, guarding)]]);
  for (const [id, member] of api.members ?? []) sites.set(id, siteOf({ ...member, work: api.work }, guarding));
  return sites;
}

function limitsOf({ operations, members }: Omit<ServedApi, 'node'>): ReturnType<typeof httpLimitsOf> {
  const largest = [...(members?.values() ?? [])].find((member) => member.operations?.takesLarge === true);
  return httpLimitsOf(largest?.operations ?? operations);
}

/** Starts the server. Rejects with the system's error where it cannot listen. */
export async function serveControl(node: ControlledNode, options: ControlOptions): Promise<ControlServer> {
  const { host, token, work } = options;
  const isOpen = !isLoopback(host);
  const guarding = { token, guardsReading: isOpen };
  const limits = limitsOf(options);
  let sites = sitesOf({ ...options, node }, guarding);
  const isMachine = sites.size > 1;
  const handlers = new Map(
    [...sites.keys()].map((id) => [id, controlHandler(() => sites.get(id)!, work, guarding, isMachine && id === '')]),
  );

  const routeOf = ({ url = '/' }: IncomingMessage): { readonly id: string; readonly url: string } => {
    const [id = ''] = url.startsWith(membersPath) ? url.slice(membersPath.length).split('/', 1) : [];
    return id !== '' && sites.has(id) ? { id, url: url.slice(membersPath.length + id.length) } : { id: '', url };
  };
  const isJob = (request: IncomingMessage): boolean => {
    const { id, url } = routeOf(request);
    return url.startsWith(operationsPath)
      ? sites.get(id)!.router.changes(url)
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
    const { id, url } = routeOf(request);
    if (url.startsWith(operationsPath)) return sites.get(id)!.router.replyTo(request, url, gone);
    if (isMachine && url.startsWith(membersPath)) {
      return refusal(404, 'This machine has no such node. /v1/status lists its members.');
    }
    if (hasBody(request)) return refusal(413, 'Requests must not have a body.');
    return askHandler(request, url, handlers.get(id)!.handler).catch(() => refusal(400, 'The request is malformed.'));
  };

  const server = await serveReplies({ limits, callerOf, isJob, replyTo }, options);
  return {
    address: server.address,
    replace(api) {
      if (limitsOf(api).bodyBytes !== limits.bodyBytes) return false;
      sites = sitesOf(api, guarding);
      return true;
    },
    async close() {
      await server.close();
      for (const handler of handlers.values()) await handler.dispose();
    },
  };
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
