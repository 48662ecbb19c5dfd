/** Dials the routes of a client, and tells its user why one fails. */
import { randomInt } from 'node:crypto';
import type { ValueMap } from '../../kernel/codec.ts';
import { observing } from '../../kernel/properties.ts';
import type { CarrierName } from '../../protocols/tunnels/tunnel/addresses.ts';
import type { TunnelData } from '../../protocols/tunnels/tunnel/observations.ts';
import { describeObstacle } from '../../protocols/tunnels/tunnel/redundancy.ts';
import { CarrierFailure, parseAddress, ticketPlaces, type DialOptions, type TicketPlace } from './carriers/carrier.ts';
import { dial } from './carriers/dial.ts';
import type { ClientConfiguration } from './configuration.ts';
import { shaperOf } from './disguise/shaping.ts';
import type { Log } from './live-end.ts';
import type { Dial } from './transport.ts';

const { isKind } = observing<TunnelData>();

export interface DialSettings
  extends Pick<ClientConfiguration, 'profile' | 'ticketPlaces'>, Pick<DialOptions, 'proxy'> {
  readonly routes: readonly Pick<ClientConfiguration['routes'][number], 'name' | 'address' | 'shaping' | 'looksLike'>[];
  /** The advice for a ticket that the server refuses. */
  readonly whenRefused: string;
}

function drawPlace({ profile, ticketPlaces: weights }: DialSettings, carrier: CarrierName): TicketPlace {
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

/** A shorter loss of the second route is not logged. Under load, false alarms would use up the log's lines. */
const lastingLossMs = 3_000;

/** Dials routes, and remembers why each failed. A route that keeps failing in one way is logged once. */
export class Dialer {
  readonly problems = new Map<string, { readonly reason: string; readonly message: string }>();
  /** How far the present link of each route has come. */
  readonly #stages = new Map<string, 'failed' | 'admitted' | 'ready'>();
  readonly #configuration: DialSettings;
  /** What was trusted at the start. A route that looks like a browser keeps it: its library impit cannot change it. */
  readonly #firstTrust: string | undefined;
  #trust: string | undefined;
  readonly #log: Log;
  /** What the log has last said of a redundant session, and the timer of a line that waits. */
  #redundancyLine: string | undefined;
  #redundancyTimer: NodeJS.Timeout | undefined;

  constructor(configuration: DialSettings, trust: string | undefined, log: Log) {
    this.#configuration = configuration;
    this.#firstTrust = trust;
    this.#trust = trust;
    this.#log = log;
  }

  /** Later dials trust these certificates, in PEM. Open links go on. */
  changeTrust(trust: string): void {
    this.#trust = trust;
    for (const { name, looksLike } of this.#configuration.routes) {
      if (looksLike === 'node') continue;
      this.#log(
        `Route ${name} looks like ${looksLike}, so it trusts the former certificates until the client restarts.`,
      );
    }
  }

  readonly dial: Dial = async (address, ticket, signal) => {
    const { name, shaping, looksLike } = this.#configuration.routes.find((route) => route.address === address)!;
    const { carrier } = parseAddress(address);
    const ticketPlace = drawPlace(this.#configuration, carrier);
    try {
      const shaper = shaperOf(shaping, carrier, 'client', ticket);
      const { proxy } = this.#configuration;
      const trust = looksLike === 'node' ? this.#trust : this.#firstTrust;
      const pipe = await dial(address, { ticket, ticketPlace, trust, looksLike, shaper, proxy, signal });
      this.#stages.set(name, 'admitted');
      return pipe;
    } catch (error) {
      if (!(error instanceof CarrierFailure)) throw error;
      if (error.reason === 'aborted') return undefined;
      const advice = error.reason === 'refused' ? ` ${this.#configuration.whenRefused}` : '';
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
    } else if (isKind(seen, 'tunnel-redundancy')) {
      this.#noteRedundancy(seen.data);
    } else if (isKind(seen, 'tunnel-session-ended')) {
      this.#log(`The session has ended (${seen.data.reason}); its connections are reset.`);
    }
  }

  #noteRedundancy({ state, routes }: TunnelData['tunnel-redundancy']): void {
    if (state === 'oldServer') return; // Only stored journals have this state.
    const line = state === 'on' ? `The session sends on ${routes.join(' and ')} at once.` : describeObstacle(state);
    const logChange = (): void => {
      if (line !== this.#redundancyLine) this.#log(line);
      this.#redundancyLine = line;
    };
    clearTimeout(this.#redundancyTimer);
    if (state === 'noSecondRoute') this.#redundancyTimer = setTimeout(logChange, lastingLossMs).unref();
    else logChange();
  }

  #note(route: string, reason: string, message: string): void {
    if (this.problems.get(route)?.reason !== reason) this.#log(`Route ${route}: ${message}`);
    this.problems.set(route, { reason, message });
  }
}
