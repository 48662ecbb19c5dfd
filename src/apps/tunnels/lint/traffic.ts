/** What the rules need of a capture: its connections, each with the route that it belongs to. */
import { BlockList, isIP, isIPv6 } from 'node:net';
import { isLoopback } from '../../../live/node/control/loopback.ts';
import { readFlows, type CaptureSummary, type Flow } from '../capture/flows.ts';
import { beginsHello } from '../capture/handshake.ts';
import type { ClientHello, Hello } from '../capture/hello.ts';
import { tcpFlags, type Packet } from '../capture/packets.ts';
import { beginsQuic } from '../capture/quic-initial.ts';
import { ticketCookie, ticketField } from '../carriers/opening.ts';
import type { LintedRoute } from './rule.ts';

export interface Connection {
  readonly flow: Flow;
  route: LintedRoute | undefined;
  readonly firstPacket: number;
  readonly startMs: number;
  /** The time of the client's last payload, and of the first FIN or RST. */
  lastSentMs: number;
  closedMs: number | undefined;
  /** Whether the server sent any payload. */
  isAnswered: boolean;
  /** The sequence number of the client's first byte, if the SYN was captured. */
  readonly firstSequence: number | undefined;
  /** Whether it began with a TLS record or a QUIC packet. Undefined if its beginning was not captured. */
  opening: { readonly packet: number; readonly isEncrypted: boolean } | undefined;
  /** The first packet in which a ticket can be read. */
  ticketPacket: number | undefined;
  /** The first hello of each side. */
  client: { readonly packet: number; readonly hello: ClientHello } | undefined;
  server: { readonly packet: number; readonly version: number } | undefined;
}

/** A time in which a client and its route exchanged no payload on an open connection. `packet` ended it. */
export interface Silence {
  readonly route: LintedRoute;
  readonly packet: number;
  readonly lengthMs: number;
}

export interface Traffic extends CaptureSummary {
  /** In the order of their first packets, also those of no route. */
  readonly connections: readonly Connection[];
  readonly silences: readonly Silence[];
}

/** Shorter silences concern no rule. */
const silenceMsMin = 1_000;
const entriesMax = 100_000;
/** The largest size of all hellos together, measured as JSON. */
const hellosBytesMax = 32 * 1_048_576;

/** A ticket has at least 105 bytes, which are 140 characters of base64. */
const ticketText = new RegExp(`(?:${ticketField}=|${ticketCookie}=|tok=:?)[\\w-]{100}`, 'u');

/** Whether an address in a capture can be the host of a route. The address of a name is not looked up. */
function hostTest({ address: { host, carrier } }: LintedRoute): (address: string) => boolean {
  if (host === 'localhost') return isLoopback;
  if (host === '0.0.0.0' || host === '::') return () => true;
  // DNS has no SNI by which a resolver's name could be found.
  if (isIP(host) === 0) return () => carrier === 'dns';
  const list = new BlockList();
  list.addAddress(host, isIPv6(host) ? 'ipv6' : 'ipv4');
  return (address) => list.check(address, isIPv6(address) ? 'ipv6' : 'ipv4');
}

class Observer {
  readonly connections = new Map<Flow, Connection>();
  readonly silences: Silence[] = [];
  /** The packet at which a limit was reached. */
  fullAt: number | undefined;
  readonly #routes: readonly { readonly route: LintedRoute; readonly isHost: (address: string) => boolean }[];
  /** By route and client address. */
  readonly #lastPayloadMs = new Map<string, number>();
  #hellosBytes = 0;

  constructor(routes: readonly LintedRoute[]) {
    this.#routes = routes.map((route) => ({ route, isHost: hostTest(route) }));
  }

  packet(flow: Flow, packet: Packet, isFromClient: boolean): void {
    if (this.connections.size + this.silences.length >= entriesMax || this.#hellosBytes > hellosBytesMax) {
      this.fullAt ??= packet.number;
    }
    if (this.fullAt !== undefined) return;
    const { number, timeMs, payload, flags } = packet;
    const connection = this.connections.get(flow) ?? this.#open(flow, packet, isFromClient);
    if (packet.payloadBytes > 0) {
      if (isFromClient) connection.lastSentMs = timeMs;
      else connection.isAnswered = true;
      if (isFromClient && payload.length > 0) connection.opening ??= openingOf(connection, packet);
      if (connection.route !== undefined) {
        if (ticketText.test(payload.toString('latin1'))) connection.ticketPacket ??= number;
        this.#noteSilence(connection, connection.route, packet);
      }
    }
    if (flags & (tcpFlags.fin | tcpFlags.reset)) connection.closedMs ??= timeMs;
  }

  hello(flow: Flow, { number: packet }: Packet, hello: Hello): void {
    const connection = this.connections.get(flow);
    if (connection === undefined || this.fullAt !== undefined) return;
    if (hello.kind === 'server') connection.server ??= { packet, version: hello.version };
    if (hello.kind === 'server' || connection.client !== undefined) return;
    connection.client = { packet, hello };
    connection.route ??= this.#routeOf(flow, hello.serverName?.toLowerCase());
    this.#hellosBytes += JSON.stringify(hello).length;
  }

  /** Both ends are tried, because a capture that begins within a connection does not show which one dialled. */
  #routeOf({ protocol, client, server }: Flow, serverName?: string): LintedRoute | undefined {
    return this.#routes.find(
      ({
        route: {
          address: { carrier, host, port },
        },
        isHost,
      }) => {
        const isOfCarrier = carrier === 'dns' || protocol === (carrier === 'h3' ? 'udp' : 'tcp');
        return (
          isOfCarrier &&
          [server, client].some(
            (end) => end.port === port && (isHost(end.address) || host.toLowerCase() === serverName),
          )
        );
      },
    )?.route;
  }

  #open(flow: Flow, { number, timeMs, flags, sequence }: Packet, isFromClient: boolean): Connection {
    const connection: Connection = {
      flow,
      route: this.#routeOf(flow),
      firstPacket: number,
      startMs: timeMs,
      lastSentMs: timeMs,
      closedMs: undefined,
      isAnswered: false,
      firstSequence: isFromClient && flags & tcpFlags.syn ? (sequence + 1) >>> 0 : undefined,
      opening: undefined,
      ticketPacket: undefined,
      client: undefined,
      server: undefined,
    };
    this.connections.set(flow, connection);
    return connection;
  }

  #noteSilence({ flow, startMs, closedMs }: Connection, route: LintedRoute, { number, timeMs }: Packet): void {
    const key = `${route.index} ${flow.client.address}`;
    const lastMs = this.#lastPayloadMs.get(key) ?? timeMs;
    this.#lastPayloadMs.set(key, timeMs);
    const wasOpen = startMs <= lastMs && closedMs === undefined;
    if (wasOpen && timeMs - lastMs >= silenceMsMin) {
      this.silences.push({ route, packet: number, lengthMs: timeMs - lastMs });
    }
  }
}

/** A datagram that is not a first one of QUIC may be a later one, so UDP never counts as plaintext here. */
function openingOf(
  { firstSequence }: Connection,
  { protocol, number, payload, sequence }: Packet,
): Connection['opening'] {
  if (protocol === 'udp') return beginsQuic(payload) ? { packet: number, isEncrypted: true } : undefined;
  return sequence === firstSequence ? { packet: number, isEncrypted: beginsHello(payload) } : undefined;
}

/**
 * Reads the connections on the given routes from a packet capture. Throws `Malformed` if the bytes are not a capture.
 */
export async function readTraffic(chunks: AsyncIterable<Uint8Array>, routes: readonly LintedRoute[]): Promise<Traffic> {
  const observer = new Observer(routes);
  const { packets, gaps } = await readFlows(chunks, observer);
  const { connections, silences, fullAt } = observer;
  const unread =
    fullAt === undefined
      ? []
      : [`from packet ${fullAt} on it has too many connections to lint; filter it by host or port`];
  return { packets, gaps: [...gaps, ...unread], connections: [...connections.values()], silences };
}

export const connectionsOf = (traffic: Traffic | undefined, route: LintedRoute): Connection[] =>
  traffic?.connections.filter((connection) => connection.route === route) ?? [];
