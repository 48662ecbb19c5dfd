/**
 * What all carriers share: addresses, options, limits and failures. A carrier is an ordered, reliable byte pipe with
 * back-pressure. `dial` (dial.ts) and `listen` (listen.ts) make its two ends.
 */
import type { Duplex } from 'node:stream';
import type { TokenRate } from '../../../kernel/network/token-bucket.ts';
import type { ProxyDialer } from '../../../live/node/proxy/proxy-dialer.ts';
import { isOnion } from '../../../live/node/proxy/proxy.ts';
import {
  readAddress,
  socketKindOf,
  whyNoLook,
  type CarrierAddress,
  type Look,
} from '../../../protocols/tunnels/tunnel/addresses.ts';

export const ticketPlaces = ['cookie', 'query', 'body'] as const;
/** `header` is the `BN-Ticket` of HTX 1.2, and takes only that profile's tickets. */
export type TicketPlace = (typeof ticketPlaces)[number] | 'header';
export const ticketBytesMax = 256;

/** A certificate chain and its private key, in PEM. */
export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

/** One request, response chunk, event or WebSocket message: `bytes` of data and padding, sent after `delayMs`. */
export interface Emission {
  readonly delayMs: number;
  readonly bytes: number;
  /** If set, data that are written before the emission is due cancel it, and the shaper is asked again. */
  readonly yieldsToData?: true;
}

/** Decides the sizes and times of what one end of one pipe sends. */
export interface Shaper {
  /** A cookie pads the head of a WebSocket's opening request to this size, unless it is larger already. */
  readonly openingBytes?: number | undefined;
  /**
   * Plans the next emission, or returns undefined. The pipe asks at its start, after each emission and, while nothing
   * is planned, whenever it has written or received something. When a planned emission is due, the pipe takes the
   * waiting data and pads the rest.
   */
  next(waitingBytes: number, nowMs: number): Emission | undefined;
  /** Called when an emission of `bytes` from the other end has arrived completely. */
  received?(bytes: number, nowMs: number): void;
}

export interface DialOptions {
  readonly ticket: Uint8Array;
  /** By default a cookie. `websocket` has no body; `dns` ignores the place. */
  readonly ticketPlace?: TicketPlace | undefined;
  /**
   * The certificate to trust, in PEM: the server's own or its authority's. Without it, the usual authorities are
   * trusted.
   */
  readonly trust?: string | undefined;
  readonly looksLike?: Look | undefined;
  readonly shaper?: Shaper | undefined;
  /** Opens every connection of the pipe, and resolves its host. */
  readonly proxy?: Pick<ProxyDialer, 'connect'> | undefined;
  /** Aborts the dial. It has no effect on the pipe once that is open. */
  readonly signal?: AbortSignal | undefined;
  readonly limits?: Partial<CarrierLimits> | undefined;
}

export interface ListenOptions {
  /** Every carrier but `dns` needs a certificate. */
  readonly certificate?: Certificate | undefined;
  /** Checks a ticket. Resolves to the function that takes the pipe, or to `undefined` to refuse. */
  readonly admit: (ticket: Uint8Array, remoteAddress: string) => Promise<Admission | undefined>;
  readonly refused?: ((reason: Refusal) => void) | undefined;
  /** The folder of the decoy site that visitors without a ticket see. By default they get an empty 404. */
  readonly decoyFolder?: string | undefined;
  /** Makes the shaper of each pipe. */
  readonly shaper?: ((ticket: Uint8Array) => Shaper | undefined) | undefined;
  readonly limits?: Partial<CarrierLimits> | undefined;
}

/** Called exactly once, even if the client has left meanwhile; the pipe then closes at once. */
export type Admission = (pipe: Duplex) => void;

export interface Listener {
  /** The address with the port that was bound. */
  readonly address: string;
  /**
   * Uses this certificate for new connections, and leaves open connections alone. The carrier `dns` has no certificate.
   */
  renew(certificate: Certificate): void;
  /** Destroys all pipes and connections. */
  close(): Promise<void>;
}

export type Refusal =
  | 'no-ticket'
  | 'bad-ticket'
  | 'unknown-session'
  | 'malformed'
  | 'too-large'
  | 'too-slow'
  | 'idle'
  | 'too-many-attempts'
  | 'too-many-sessions'
  | 'too-many-connections';

export interface CarrierLimits {
  /**
   * A session is an open pipe, or a ticket that is being checked. A network is a /24 or a /56, and loopback has no
   * per-network limits.
   */
  readonly sessionsMax: number;
  readonly sessionsOfNetworkMax: number;
  readonly attemptsOfNetwork: TokenRate;
  readonly connectionsMax: number;
  readonly connectionsOfNetworkMax: number;
  /** Time for a dial, and for a new connection to send the head of its first request. */
  readonly openMs: number;
  /** A pipe fails, and a visitor's connection is closed, after a silence of this length. */
  readonly idleMs: number;
}

export const defaultCarrierLimits: CarrierLimits = {
  sessionsMax: 256,
  sessionsOfNetworkMax: 32,
  attemptsOfNetwork: { perSecond: 5, burst: 50 },
  connectionsMax: 1_024,
  connectionsOfNetworkMax: 128,
  openMs: 10_000,
  idleMs: 60_000,
};

/** Options with every limit filled in. */
export type Limited<Options> = Omit<Options, 'limits'> & { readonly limits: CarrierLimits };

/**
 * The options of one carrier's client. `signal` aborts when the dial has failed for any reason, and the client must
 * then release its sockets.
 */
export type Dialing = Limited<DialOptions> & { readonly signal: AbortSignal };

export type FailureReason =
  | 'bad-options'
  | 'unreachable'
  | 'wrong-certificate'
  | 'captive-portal'
  | 'refused'
  | 'timed-out'
  | 'aborted'
  | 'lost'
  | 'idle'
  | 'malformed';

/** What `dial` and `listen` reject with, and what a pipe is destroyed with. */
export class CarrierFailure extends Error {
  readonly reason: FailureReason;

  constructor(reason: FailureReason, message: string) {
    super(message);
    this.name = 'CarrierFailure';
    this.reason = reason;
  }
}

export const portalAdvice = 'A captive portal may be in the way: sign in to the network with a browser.';

/** Parses a carrier's address. Throws a `CarrierFailure` that says what is wrong. */
export function parseAddress(text: string): CarrierAddress {
  const read = readAddress(text);
  if (read.kind === 'refused') throw new CarrierFailure('bad-options', `${read.message}.`);
  return read.address;
}

/** `host:port`, with an IPv6 address in brackets. */
export const authorityOf = ({ host, port }: CarrierAddress): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`;

export const formatAddress = (address: CarrierAddress): string =>
  `${address.carrier}://${authorityOf(address)}${address.path}`;

/** Throws if the carrier cannot do what the options ask for. */
export function checkDialOptions({ carrier, host }: CarrierAddress, options: Partial<DialOptions>): void {
  const { looksLike = 'node', ticketPlace, ticket, proxy } = options;
  if (ticket !== undefined && (ticket.length === 0 || ticket.length > ticketBytesMax)) {
    throw new CarrierFailure('bad-options', `A ticket has 1 to ${ticketBytesMax} bytes, not ${ticket.length}.`);
  }
  const lookProblem = whyNoLook(carrier, looksLike);
  if (lookProblem !== undefined) throw new CarrierFailure('bad-options', `${lookProblem}.`);
  if (proxy !== undefined && socketKindOf(carrier) === 'UDP') {
    throw new CarrierFailure('bad-options', `The carrier ${carrier} uses UDP, which the proxy does not carry.`);
  }
  if (proxy === undefined && isOnion(host)) {
    throw new CarrierFailure('bad-options', "An onion address is reached only through Tor: set the node's proxy.");
  }
  if (ticketPlace === 'header' && ticket !== undefined && ticket.length !== 120) {
    throw new CarrierFailure(
      'bad-options',
      `The header BN-Ticket takes the 120 bytes of a ticket of HTX 1.2, not ${ticket.length}.`,
    );
  }
  if (carrier === 'websocket' && ticketPlace === 'body') {
    throw new CarrierFailure(
      'bad-options',
      'A WebSocket handshake has no body. Put the ticket into the cookie or the query.',
    );
  }
}
