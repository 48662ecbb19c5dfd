/**
 * An HTTP server behind a gate: limits on connections, sizes, time and rates, with refusals that are counted and
 * sparsely logged.
 *
 * Each kind of caller has its own budget, so an abuser cannot use up that of the token's holder or of a probe at the
 * same address.
 *
 * Back-pressure. The processor's share is the utilisation of the event loop. The memory's share is that of the
 * container's limit, of what the machine has free, or of V8's heap, whichever is largest. Both are measured twice a
 * second at most. Pressure ends ten points below where it began.
 *
 * Memory. The gate remembers 4,096 addresses. It forgets none that is listed, has a job, or came again within ten
 * minutes. If it finds no place, new addresses share one budget.
 */
import { hash, timingSafeEqual } from 'node:crypto';
import { STATUS_CODES, createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import {
  AdmissionGate,
  refusalStatuses,
  type Admitted,
  type GateReason,
  type Pressure,
  type RefusalCode,
  type GateRefusal,
} from '../../kernel/network/admission.ts';
import { TokenBucket, type MonotonicClock } from '../../kernel/network/token-bucket.ts';
import { pressureGauge } from '../pressure.ts';
import { Connections, type Connection } from './connections.ts';
import { standardLimits, type HttpLimits, type HttpSettings } from './limits.ts';

/**
 * An `owner` shows the token, and a `guest` needs none. Where one is needed, an `impostor` shows a wrong one, and a
 * `tokenless` caller none: it always gets its 401, because clients send their token only then. A `probe` always gets
 * its answer.
 */
export type Caller = 'owner' | 'guest' | 'impostor' | 'tokenless' | 'probe';

export type HttpReason =
  | GateReason
  | 'wrongToken'
  | 'noToken'
  | 'connections'
  | 'pipelining'
  | 'slow'
  | 'malformed'
  | 'headerSize'
  | 'bodySize';

export interface HttpRefusal {
  readonly status: number;
  /** Undefined for a body that is too large. */
  readonly code: RefusalCode | undefined;
  readonly message: string;
}

/** What the program that starts a server may choose. */
export interface GatingOptions {
  readonly settings?: HttpSettings | undefined;
  readonly count?: (reason: HttpReason) => void;
  readonly log?: (line: string) => void;
  readonly now?: MonotonicClock;
  readonly pressure?: () => Pressure | undefined;
}

export interface HttpService {
  /** Where it differs from the standard. A service that reads bodies names the `bodyBytes` at which it stops. */
  readonly limits?: HttpSettings;
  readonly callerOf: (request: IncomingMessage) => Caller;
  readonly isJob?: (request: IncomingMessage) => boolean;
  readonly answer: (request: IncomingMessage, response: ServerResponse) => void;
  /** Sends a refusal in the service's own format; by default as JSON with `code` and `message`. */
  readonly refuse?: (response: ServerResponse, refusal: HttpRefusal) => void;
}

const messages: Readonly<Record<GateReason, string>> = {
  addressRate: 'Too many requests come from this address.',
  identityRate: 'Too many requests come with this token.',
  greylisted:
    'This address is on the greylist for wrong tokens or too many requests. Requests with the right token are served.',
  banned: 'This address is banned for wrong tokens or too many requests. Requests with the right token are served.',
  jobs: 'Too many jobs of this caller are under way.',
  processor: 'The server is short of processor time.',
  memory: 'The server is short of memory.',
};

/** A listed caller waits this long for its refusal: answering at once would cost as much as serving it. */
const listedWaitMs = 1_000;

/**
 * Callers that are never refused wait `waitMs` once their kind exceeds this rate. Kubernetes gives a probe one second.
 */
const neverRefused = { perSecond: 200, burst: 400, waitMs: 250 } as const;

const pipelinedMax = 32;
const loggedEveryMs = 60_000;

const clientErrors: Readonly<Record<string, readonly [HttpReason, status: number]>> = {
  HPE_HEADER_OVERFLOW: ['headerSize', 431],
  HPE_CHUNK_EXTENSIONS_OVERFLOW: ['bodySize', 413],
};

/** The token of `Authorization: Bearer TOKEN` (RFC 6750, 2.1), or the empty text. */
export const bearerOf = ({ headers: { authorization = '' } }: IncomingMessage): string =>
  /^Bearer +(.*)$/iu.exec(authorization)?.[1] ?? '';

/** Digests have equal lengths, so their comparison reveals nothing about the token. */
export function callerByToken(shown: string, token: string | undefined): 'owner' | 'impostor' | 'tokenless' {
  if (shown === '' || token === undefined) return 'tokenless';
  return timingSafeEqual(hash('sha256', shown, 'buffer'), hash('sha256', token, 'buffer')) ? 'owner' : 'impostor';
}

/** The value of WWW-Authenticate for a 401. A request without a token gets no error code (RFC 6750, 3.1). */
export const formatBearerChallenge = (shown: string): string =>
  `Bearer realm="orrery"${shown === '' ? '' : ', error="invalid_token"'}`;

function refuseInJson(response: ServerResponse, { status, code, message }: HttpRefusal): void {
  const headers = {
    'Content-Type': 'application/json',
    'Cache-Control': 'no-store',
    'X-Content-Type-Options': 'nosniff',
  };
  response.writeHead(status, headers).end(JSON.stringify({ code, message }));
}

const bareAnswer = (status: number, headers = ''): string =>
  `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n${headers}Connection: close\r\nContent-Length: 0\r\n\r\n`;

/**
 * Node parses all that it has read from a closed socket, which may be thousands of pipelined requests. No public
 * interface stops that. The parser ends when this callback answers 2, which means that the protocol changes.
 */
function stopParsing({ parser }: Socket & { readonly parser?: { onIncoming: () => number } | null }): void {
  if (parser !== undefined && parser !== null) parser.onIncoming = () => 2;
}

/**
 * Ends a kept connection whose time is up. Node would do so without reading it, and so lose a request that arrived
 * while the event loop was busy.
 */
function closeIfIdle(socket: Socket): void {
  const { bytesRead } = socket;
  setImmediate(() => {
    if (socket.bytesRead === bytesRead) socket.destroy();
  });
}

export class GatedServer {
  /** The server, which does not listen yet. */
  readonly server: Server;
  readonly #service: HttpService;
  readonly #options: GatingOptions;
  readonly #limits: HttpLimits;
  readonly #gate: AdmissionGate;
  readonly #now: MonotonicClock;
  readonly #pressure: () => Pressure | undefined;
  readonly #neverRefused: Readonly<Record<'probe' | 'tokenless', TokenBucket>>;
  readonly #connections = new Connections();
  readonly #logged = new Map<HttpReason, { atMs: number; since: number }>();
  readonly #turns = new Set<() => void>();
  #isTurning = false;

  constructor(service: HttpService, options: GatingOptions = {}) {
    this.#service = service;
    this.#options = options;
    this.#limits = { ...standardLimits, ...service.limits, ...options.settings };
    this.#gate = new AdmissionGate(this.#limits);
    this.#now = options.now ?? (() => performance.now());
    this.#pressure = options.pressure ?? pressureGauge(this.#limits);
    this.#neverRefused = {
      probe: new TokenBucket(neverRefused, this.#now),
      tokenless: new TokenBucket(neverRefused, this.#now),
    };
    const { receiveMs, headerBytes: maxHeaderSize } = this.#limits;
    const timeouts = {
      requestTimeout: receiveMs,
      headersTimeout: receiveMs,
      connectionsCheckingInterval: Math.ceil(receiveMs / 10),
    };
    // Node would itself answer requests without Host or with an unknown Expect, at any rate.
    this.server = createServer({ ...timeouts, maxHeaderSize, requireHostHeader: false })
      .on('request', (request, response) => this.#take(request, response))
      .on('checkExpectation', ({ socket }) => this.#reject(socket, 'malformed', 417))
      .on('connection', (socket) => this.#connect(socket))
      .on('timeout', closeIfIdle)
      .on('clientError', (error, socket) => this.#fail(error, socket as Socket));
  }

  /** Whether a request for a websocket shows the token. If not, it has been answered. */
  admitsUpgrade({ socket }: IncomingMessage, shown: string, token: string): boolean {
    const connection = this.#connections.use(socket);
    if (connection === undefined) return false;
    const caller = callerByToken(shown, token);
    if (caller === 'owner') return (connection.isOwners = connection.isUpgraded = true);
    this.#count(caller === 'impostor' ? 'wrongToken' : 'noToken', connection);
    socket.end(bareAnswer(401, `WWW-Authenticate: ${formatBearerChallenge(shown)}\r\n`), () => socket.destroy());
    return false;
  }

  #connect(socket: Socket): void {
    const newest = this.#connections.add(socket);
    if (this.#connections.size <= this.#limits.connections) return;
    this.#drop(this.#limits.favoursNewcomers ? this.#connections.leastDeserving(newest) : newest, 'connections');
  }

  #drop(connection: Connection, reason: HttpReason): void {
    this.#count(reason, connection);
    this.#connections.close(connection);
  }

  #fail({ code = '' }: NodeJS.ErrnoException, socket: Socket): void {
    if (code === 'ERR_HTTP_REQUEST_TIMEOUT') return this.#timeOut(socket);
    const [reason, status] = clientErrors[code] ?? [code.startsWith('HPE_') ? 'malformed' : undefined, 400];
    this.#reject(socket, reason, status);
  }

  /** The delay may be the server's own, so it first reads what arrived while its event loop was busy. */
  #timeOut(socket: Socket): void {
    const connection = this.#connections.use(socket);
    if (connection === undefined) return;
    const earlier = connection.latest?.complete === true ? connection.latest : undefined;
    setImmediate(() => {
      const { latest, isUpgraded } = connection;
      const hasArrived = isUpgraded || (latest !== earlier && latest?.complete === true);
      if (!hasArrived) this.#reject(socket, 'slow', 408);
    });
  }

  /** Closes the connection. With a reason, the caller gets the status and is counted. */
  #reject(socket: Socket, reason: HttpReason | undefined, status: number): void {
    const connection = this.#connections.use(socket);
    if (connection === undefined) return stopParsing(socket);
    // Browsers open connections that they never use.
    if (reason === undefined || socket.bytesRead === 0) return this.#connections.close(connection);
    if (socket.writable && connection.served?.response.headersSent !== true) socket.write(bareAnswer(status));
    this.#drop(connection, reason);
  }

  #take(request: IncomingMessage, response: ServerResponse): void {
    const connection = this.#connections.use(request.socket);
    if (connection === undefined) return stopParsing(request.socket);
    if (connection.endings.size >= pipelinedMax) return this.#drop(connection, 'pipelining');
    if (request.httpVersion === '1.1' && request.headers.host === undefined) {
      return this.#reject(request.socket, 'malformed', 400);
    }
    const caller = this.#service.callerOf(request);
    connection.isOwners = caller === 'owner';
    const isFirst = connection.latest === undefined;
    const decision = this.#decide(caller, request, connection.address, isFirst);
    const isListed = decision.kind === 'refused' && (decision.reason === 'greylisted' || decision.reason === 'banned');
    const waitMs = decision.kind === 'admitted' ? decision.waitMs : Number(isListed) * listedWaitMs;
    const go = (): void =>
      decision.kind === 'admitted'
        ? this.#serve(request, response, connection)
        : this.#refuse(decision, response, connection);
    connection.latest = request;
    const begin = isFirst || caller === 'owner' || !this.#limits.favoursNewcomers ? go : () => this.#takeTurn(go);
    const timer = waitMs > 0 ? setTimeout(begin, waitMs) : undefined;
    const end = (): void => {
      if (!connection.endings.delete(end)) return;
      clearTimeout(timer);
      this.#turns.delete(go);
      if (decision.kind === 'admitted') decision.release();
      if (connection.served?.response === response) connection.served = undefined;
      if (response.statusCode === 401) this.#count(caller === 'impostor' ? 'wrongToken' : 'noToken', connection);
      if (response.statusCode === 413) this.#count('bodySize', connection);
    };
    connection.endings.add(end);
    response.once('close', end);
    if (timer === undefined) begin();
  }

  /**
   * Runs one waiting request in each turn of the event loop. Node accepts one connection in each turn, so a turn that
   * served all open connections would leave new callers in the kernel's backlog.
   */
  #takeTurn(go: () => void): void {
    this.#turns.add(go);
    const turn = (): void => {
      const [next] = this.#turns;
      this.#isTurning = next !== undefined;
      if (next === undefined) return;
      this.#turns.delete(next);
      setImmediate(turn);
      next();
    };
    if (!this.#isTurning) setImmediate(turn);
    this.#isTurning = true;
  }

  #decide(caller: Caller, request: IncomingMessage, address: string, isFirst: boolean): Admitted | GateRefusal {
    if (caller === 'probe' || caller === 'tokenless') {
      // A connection that waits may lose its place, so a flood of probes must not delay the only request of a real one.
      const isInTime =
        this.#limits.perAddress === null || (caller === 'probe' && isFirst) || this.#neverRefused[caller].take();
      return { kind: 'admitted', waitMs: isInTime ? 0 : neverRefused.waitMs, release: () => {} };
    }
    const nowMs = this.#now();
    if (caller === 'impostor') {
      const asked = { address: `${address} impostor`, isForgiven: true };
      return this.#gate.offend(asked, nowMs) ?? this.#gate.admit(asked, nowMs);
    }
    const asked = { address, isJob: this.#service.isJob?.(request) === true, pressure: this.#pressure() };
    const who =
      caller === 'owner'
        ? { identity: 'owner', isTrusted: true, isForgiven: true }
        : { isForgiven: !this.#limits.listsGuests };
    return this.#gate.admit({ ...asked, ...who }, nowMs);
  }

  #serve(request: IncomingMessage, response: ServerResponse, connection: Connection): void {
    const { answer, refuse = refuseInJson, limits } = this.#service;
    const { bodyBytes } = this.#limits;
    const { 'content-length': length = 0, 'transfer-encoding': chunked } = request.headers;
    connection.served = { request, response };
    // The service holds its own limit while it reads. A lower one can be checked only by the declared length.
    const fits = bodyBytes >= (limits?.bodyBytes ?? Infinity) || (chunked === undefined && Number(length) <= bodyBytes);
    if (fits) return answer(request, response);
    response.setHeader('Connection', 'close');
    refuse(response, {
      status: 413,
      code: undefined,
      message: `Send a body of at most ${bodyBytes} bytes, with Content-Length.`,
    });
  }

  #refuse({ reason, code, retryAfterMs }: GateRefusal, response: ServerResponse, connection: Connection): void {
    const seconds = Math.ceil(retryAfterMs / 1_000);
    this.#count(reason, connection);
    response.setHeader('Retry-After', seconds);
    const { 'content-length': length, 'transfer-encoding': chunked } = response.req.headers;
    // Otherwise Node would read the rest of the body.
    if (reason === 'banned' || chunked !== undefined || Number(length) > this.#limits.headerBytes) {
      response.setHeader('Connection', 'close');
    }
    const { refuse = refuseInJson } = this.#service;
    refuse(response, {
      status: refusalStatuses[code],
      code,
      message: `${messages[reason]} Try again in ${seconds} s.`,
    });
  }

  /** Logs the first refusal of each reason, and then one line a minute at most. */
  #count(reason: HttpReason, { address }: Connection): void {
    const { count, log } = this.#options;
    count?.(reason);
    if (log === undefined || reason === 'noToken') return;
    const { atMs, since } = this.#logged.get(reason) ?? { atMs: -Infinity, since: 0 };
    if (this.#now() - atMs < loggedEveryMs) return void this.#logged.set(reason, { atMs, since: since + 1 });
    this.#logged.set(reason, { atMs: this.#now(), since: 0 });
    log(
      `refused an HTTP caller at ${address}: ${reason}${since === 0 ? '' : ` (and ${since} more since the last such line)`}`,
    );
  }
}
