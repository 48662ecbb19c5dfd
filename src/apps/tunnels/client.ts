/** The client of a tunnel: it listens on a loopback port, and gives each connection a flow. */
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { tunnelClient } from '../../actors/tunnels/client.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { observing } from '../../kernel/properties.ts';
import { policyText } from '../../protocols/tunnels/htx/ticket-text.ts';
import { ticketPadding } from '../../protocols/tunnels/htx/tickets.ts';
import type { TunnelData } from '../../protocols/tunnels/tunnel/observations.ts';
import type { ClientStatus, RouteStatus } from '../../protocols/tunnels/tunnel/operations.ts';
import { batteryLevel } from './battery.ts';
import { CarrierFailure, parseAddress, ticketPlaces, type CarrierName, type TicketPlace } from './carriers/carrier.ts';
import { dial } from './carriers/dial.ts';
import { endpointOf, endpointText, type ClientConfiguration } from './configuration.ts';
import { shaperOf } from './disguise/shaping.ts';
import { Connections } from './forward.ts';
import { readChain, readKey } from './key-files.ts';
import { describeRoute, startEnd, type Log, type RouteDescription, type RunningEnd } from './live-end.ts';
import { refuseListening } from './refused.ts';
import type { Dial } from './transport.ts';

const { isKind } = observing<TunnelData>();

export type ClientView = Omit<ClientStatus, 'routes'> & {
  readonly end: 'client';
  readonly listen: string;
  readonly profile: string;
  /** Where tickets travel, in the words of the profile. */
  readonly tickets: string;
  /** `problem` is why the route last failed, until it works again. */
  readonly routes: readonly (RouteStatus & RouteDescription & { readonly problem: string | null })[];
  readonly refused: Readonly<Record<string, number>>;
};

const batteryEveryMs = 30_000;

function drawPlace({ profile, ticketPlaces: weights }: ClientConfiguration, carrier: CarrierName): TicketPlace {
  if (profile === '1.2') return 'header';
  const places = ticketPlaces.filter((place) => weights[place] > 0 && (place !== 'body' || carrier !== 'websocket'));
  let left = (randomInt(1e9) / 1e9) * places.reduce((sum, place) => sum + weights[place], 0);
  return places.find((place) => (left -= weights[place]) < 0) ?? places[0]!;
}

const closeWords = {
  admitted:
    'The server took the ticket but gave no session. Check server.key, and that the server lists this client and has room',
  ready: 'Its link has ended',
};

/** Dials routes, and remembers why each failed. A route that keeps failing in one way is logged once. */
class Dialer {
  readonly problems = new Map<string, { readonly reason: string; readonly message: string }>();
  /** How far the present link of each route has come. */
  readonly #stages = new Map<string, 'failed' | 'admitted' | 'ready'>();
  readonly #configuration: ClientConfiguration;
  readonly #trust: string | undefined;
  readonly #log: Log;

  constructor(configuration: ClientConfiguration, trust: string | undefined, log: Log) {
    this.#configuration = configuration;
    this.#trust = trust;
    this.#log = log;
  }

  readonly dial: Dial = async (address, ticket, signal) => {
    const { name, shaping, looksLike } = this.#configuration.routes.find((route) => route.address === address)!;
    const { carrier } = parseAddress(address);
    const ticketPlace = drawPlace(this.#configuration, carrier);
    try {
      const shaper = shaperOf(shaping, carrier, 'client', ticket);
      const pipe = await dial(address, { ticket, ticketPlace, trust: this.#trust, looksLike, shaper, signal });
      this.#stages.set(name, 'admitted');
      return pipe;
    } catch (error) {
      if (!(error instanceof CarrierFailure)) throw error;
      if (error.reason === 'aborted') return undefined;
      const advice =
        error.reason === 'refused'
          ? ' Compare server.ticketKey, the profile and the clock with those of the server.'
          : '';
      this.#stages.set(name, 'failed');
      this.#note(name, error.reason, error.message + advice);
      return error.reason === 'refused' ? 'refused' : undefined;
    }
  };

  observed(kind: string, data: ValueMap): void {
    const seen = { kind, data };
    if (isKind(seen, 'tunnel-link-ready')) {
      const { route } = seen.data;
      this.#stages.set(route, 'ready');
      this.problems.delete(route);
    } else if (isKind(seen, 'tunnel-link-closed')) {
      const { route, reason } = seen.data;
      const stage = this.#stages.get(route);
      this.#stages.delete(route);
      if (stage === 'failed' || reason === 'surplus' || reason === 'sessionEnded') return;
      const words =
        reason === 'noAnswer' || stage === undefined ? 'It gave no answer within giveUpAfter' : closeWords[stage];
      this.#note(route, `${stage} ${reason}`, `${words} (${reason}).`);
    } else if (isKind(seen, 'tunnel-moved')) {
      const { from, to, why } = seen.data;
      this.#log(
        (from ?? to) === to ? `The session uses ${to}.` : `The session has moved from ${from} to ${to} (${why}).`,
      );
    } else if (isKind(seen, 'tunnel-session-ended')) {
      this.#log(`The session has ended (${seen.data.reason}); its connections are reset.`);
    }
  }

  #note(route: string, reason: string, message: string): void {
    if (this.problems.get(route)?.reason !== reason) this.#log(`Route ${route}: ${message}`);
    this.problems.set(route, { reason, message });
  }
}

/** Throws `TunnelRefused`, and then leaves nothing open. It does not wait for the server. */
export async function connectTunnel(configuration: ClientConfiguration, log: Log): Promise<RunningEnd<ClientView>> {
  const {
    folder,
    server: { key: serverKey, ticketKey, certificateFile },
    routes,
  } = configuration;
  const secret = readKey(folder, configuration.keyFile);
  const dialer = new Dialer(configuration, certificateFile && (await readChain(folder, certificateFile)).pem, log);
  const end = await startEnd({
    role: tunnelClient,
    configuration,
    dial: dialer.dial,
    observed: (kind, data) => dialer.observed(kind, data),
    routes: routes.map(({ shaping: _shaping, looksLike: _looksLike, ...route }) => route),
  });
  const { operate, failure } = end;
  const connections = new Connections(operate, (reason) => end.transport.turnAway(reason));
  const listener = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => connections.open(socket));
  const tellBattery = async (): Promise<null> => operate('tunnel-battery', { level: await batteryLevel() });
  const batteryTimer = setInterval(() => void tellBattery().catch(() => {}), batteryEveryMs);
  const close = async (): Promise<void> => {
    clearInterval(batteryTimer);
    listener.close();
    await connections.close(async () => (await operate<ClientStatus>('tunnel-status')).unacknowledgedBytes);
    await end.stop();
  };
  try {
    await operate('tunnel-dial', { secret, serverKey, ticketKey });
    await tellBattery();
    await once(listener.listen(endpointOf(configuration.listen)!), 'listening').catch(
      refuseListening(configuration.placeOf(['listen'])),
    );
  } catch (error) {
    await close();
    throw error;
  }
  listener.on('error', () => end.transport.turnAway('acceptFailed'));
  const { address: host, port } = listener.address() as AddressInfo;
  const { profile, ticketPlaces: places } = configuration;
  const tickets = profile === '1.2' ? 'header BN-Ticket' : policyText({ places, padding: ticketPadding[profile] });
  const status = async (): Promise<ClientView> => {
    const told = await operate<ClientStatus>('tunnel-status');
    const views = told.routes.map((route, place) => ({
      ...route,
      ...describeRoute(routes[place]!),
      problem: dialer.problems.get(route.name)?.message ?? null,
    }));
    return {
      end: 'client',
      listen: endpointText({ host, port }),
      profile,
      tickets,
      ...told,
      routes: views,
      refused: end.refused(),
    };
  };
  return { status, failure, close };
}
