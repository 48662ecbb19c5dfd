/** What tunnels promise. These properties read observations only, and share no code with the choice of routes. */
import { sometimesObserved } from '../../../authoring/protocols/sometimes.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type Observation,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import { microsPerSecond } from '../../../kernel/time.ts';
import { flowWindow } from './delivery.ts';
import type { TunnelData, TunnelObserved } from './observations.ts';
import type { Route } from './options.ts';

const { property } = observing<TunnelData>();

const violationAt = (observation: Observation, words: string): PropertyOutcome =>
  violated(`${observation.node} ${words}`, factOf(observation, words));

/** This property's state holds what each direction of each flow has written and not read. */
const deliveredOnce: Property<Record<string, string[]>> = property({
  name: 'a tunnel loses, doubles and reorders nothing',
  kind: 'always',
  watches: ['tunnel-written', 'tunnel-read'],
  start: () => ({}),
  observe(unread, observation) {
    const { session, flow, writer, content } = observation.data;
    const queue = (unread[`${session} ${flow} ${writer}`] ??= []);
    if (observation.kind === 'tunnel-written') {
      queue.push(content);
      return irrelevant;
    }
    const due = queue.shift() ?? 'nothing';
    return due === content
      ? satisfied
      : violationAt(observation, `read ${content} from flow ${flow} of ${session}, where ${due} was due`);
  },
});

const ticketsHold: Property<Record<string, boolean>> = property({
  name: 'only fresh tickets of clients open a link',
  kind: 'always',
  watches: ['tunnel-server-started', 'tunnel-ticket-made', 'tunnel-ticket-admitted'],
  start: () => ({}),
  observe(isSpent, observation) {
    // The replay window is in memory.
    if (observation.kind === 'tunnel-server-started') for (const made of Object.keys(isSpent)) isSpent[made] = false;
    if (observation.kind === 'tunnel-ticket-made') isSpent[observation.data.ticket] = false;
    if (observation.kind !== 'tunnel-ticket-admitted') return irrelevant;
    const { ticket } = observation.data;
    if (isSpent[ticket] !== false) {
      return violationAt(observation, `admitted the ${ticket in isSpent ? 'spent' : 'forged'} ticket ${ticket}`);
    }
    isSpent[ticket] = true;
    return satisfied;
  },
});

const buffersHold: Property<null> = property({
  name: 'the buffers of a tunnel are bounded',
  kind: 'always',
  watches: ['tunnel-held'],
  start: () => null,
  observe(_, observation) {
    const { unacknowledged, unacknowledgedMax, mostUnread } = observation.data;
    if (unacknowledged > unacknowledgedMax) {
      return violationAt(observation, `holds ${unacknowledged} unacknowledged bytes`);
    }
    return mostUnread > flowWindow
      ? violationAt(observation, `holds ${mostUnread} unread bytes of one flow`)
      : satisfied;
  },
});

type Client = TunnelObserved<'tunnel-client-started'> & {
  /**
   * The state of each route's link. A route without an entry has never been tried, or was closed although it worked.
   */
  readonly links: Record<string, 'opening' | 'ready' | 'failed'>;
  active: string | null;
  /** The accounts in a row at which the client had something to change. */
  lingered: number;
};

const choiceKinds = [
  'tunnel-link-dialled',
  'tunnel-link-ready',
  'tunnel-link-silent',
  'tunnel-link-closed',
  'tunnel-moved',
  'tunnel-redundancy',
  'tunnel-account',
] as const;

/** Whether the policy demands `one` before `other` under all measurements. */
function comesBefore({ policy, lowBattery }: Client, battery: number, one: Route, other: Route): boolean {
  if (policy === 'offline-first') return other.needsInternet && !one.needsInternet;
  if (policy === 'privacy-first') return one.privacy > other.privacy;
  if (policy === 'cost-aware') return one.costPerMb < other.costPerMb;
  const drawsNoMore = one.watts <= other.watts && one.joulesPerMb <= other.joulesPerMb;
  const drawsAlike = one.watts === other.watts && one.joulesPerMb === other.joulesPerMb;
  return policy === 'battery-aware' && battery < lowBattery && drawsNoMore && !drawsAlike;
}

function betterThanActive(client: Client, battery: number): Route[] {
  const active = client.routes.find(({ name }) => name === client.active);
  return active === undefined ? [] : client.routes.filter((route) => comesBefore(client, battery, route, active));
}

/** What the client has yet to change, in words. */
function debtOf(client: Client, battery: number): string | undefined {
  const { links, policy, lowBattery } = client;
  if (client.active === null || links[client.active] !== 'ready') return undefined;
  const better = betterThanActive(client, battery);
  const isTrying = better.some(({ name }) => links[name] === 'opening');
  const missed = better.find(({ name }) => links[name] === 'ready' || (!(name in links) && !isTrying));
  if (missed !== undefined) return `stays on ${client.active}, although ${policy} prefers ${missed.name}`;
  const isSaving = (policy === 'battery-aware' || policy === 'adaptive') && battery < lowBattery;
  return isSaving && Object.values(links).filter((link) => link === 'ready').length > 1
    ? 'keeps a warm route on a low battery'
    : undefined;
}

function judgeChoice(
  client: Client,
  observation: ObservationOfKind<TunnelData, (typeof choiceKinds)[number]>,
): PropertyOutcome {
  const { kind, data } = observation;
  switch (kind) {
    case 'tunnel-link-dialled': {
      const { route } = data;
      client.links[route] = 'opening';
      const { privacy } = client.routes.find(({ name }) => name === route)!;
      const isExposed = client.policy === 'privacy-first' && privacy < client.privacyFloor;
      return isExposed ? violationAt(observation, `opened ${route}, which is below its privacy floor`) : irrelevant;
    }
    case 'tunnel-moved': {
      const { to, battery } = data;
      Object.assign(client, { active: to, lingered: 0 });
      const missed = betterThanActive(client, battery).find(({ name }) => client.links[name] === 'ready');
      return missed === undefined
        ? satisfied
        : violationAt(observation, `moved to ${to}, although ${client.policy} prefers ${missed.name}`);
    }
    case 'tunnel-redundancy': {
      const pair = client.routes.filter(({ name }) => data.routes.includes(name));
      const active = pair.find(({ name }) => name === client.active);
      // The accounts show whether a client with a low battery keeps a second link, so the battery counts as full here.
      const worse = active && pair.find((route) => comesBefore(client, 1, active, route));
      return worse === undefined
        ? irrelevant
        : violationAt(observation, `sends copies on ${worse.name}, although ${client.policy} prefers ${client.active}`);
    }
    case 'tunnel-account': {
      const debt = debtOf(client, data.battery);
      client.lingered = debt === undefined ? 0 : client.lingered + 1;
      return client.lingered > client.dwellUs / microsPerSecond + 3 ? violationAt(observation, debt!) : irrelevant;
    }
    case 'tunnel-link-closed':
      if (data.reason === 'surplus' || data.reason === 'sessionEnded') delete client.links[data.route];
      else client.links[data.route] = 'failed';
      return irrelevant;
    default:
      client.links[data.route] = kind === 'tunnel-link-ready' ? 'ready' : 'failed';
      return irrelevant;
  }
}

const policyKept: Property<Record<string, Client>> = property({
  name: 'a tunnel keeps its policy',
  kind: 'always',
  watches: ['tunnel-client-started', ...choiceKinds],
  start: () => ({}),
  observe(clients, observation) {
    if (observation.kind !== 'tunnel-client-started') return judgeChoice(clients[observation.node]!, observation);
    clients[observation.node] = {
      ...observation.data,
      links: {},
      active: null,
      lingered: 0,
    };
    return irrelevant;
  },
});

export const tunnelInvariants: readonly Property[] = [deliveredOnce, policyKept, ticketsHold, buffersHold];

const allDelivered: Property<Record<string, boolean>> = property({
  name: 'every tunnel delivers all its messages',
  kind: 'eventually',
  watches: ['tunnel-client-started', 'tunnel-workload-done'],
  start: () => ({}),
  observe(isDone, { kind, node }) {
    isDone[node] ||= kind === 'tunnel-workload-done';
    return Object.values(isDone).every(Boolean) ? satisfied : unmet;
  },
});

/**
 * A session that ends takes its unread messages with it, and the workload begins again: no other property sees that.
 */
const sessionsLast: Property<null> = property({
  name: 'no session of a tunnel ends',
  kind: 'always',
  watches: ['tunnel-read', 'tunnel-moved', 'tunnel-session-ended'],
  start: () => null,
  observe(_, observation) {
    if (observation.kind !== 'tunnel-session-ended') return satisfied;
    const { session, reason } = observation.data;
    return violationAt(observation, `ended the session ${session} (${reason})`);
  },
});

const outlives: Property<Record<string, number>> = property({
  name: 'battery-aware outlives performance-first by half',
  kind: 'eventually',
  watches: ['tunnel-battery-empty'],
  start: () => ({}),
  observe(lifetimes, { data }) {
    const { policy, seconds } = data;
    lifetimes[policy] = seconds;
    return (lifetimes['battery-aware'] ?? 0) >= 1.5 * (lifetimes['performance-first'] ?? Infinity) ? satisfied : unmet;
  },
});

/** A move between routes of which only one needs the internet. Its state holds the routes that need none. */
const crosses = (name: string, { isToLocal }: { readonly isToLocal: boolean }): Property<{ local: string[] }> =>
  property({
    name,
    kind: 'sometimes',
    watches: ['tunnel-client-started', 'tunnel-moved'],
    start: () => ({ local: [] as string[] }),
    observe(state, { kind, data }) {
      if (kind === 'tunnel-client-started') {
        state.local = data.routes.filter(({ needsInternet }) => !needsInternet).map((route) => route.name);
        return irrelevant;
      }
      if (data.from === null || state.local.includes(data.from) === isToLocal) return irrelevant;
      return state.local.includes(data.to) === isToLocal ? satisfied : irrelevant;
    },
  });

const sometimesRefused = (name: string, ...reasons: readonly string[]): Property =>
  sometimesObserved(name, 'tunnel-refused', ({ reason }) => reasons.includes(reason as string));

export const tunnelPhrases: readonly Property[] = [
  allDelivered,
  sessionsLast,
  outlives,
  sometimesObserved('a session left a silent route', 'tunnel-moved', ({ why }) => why === 'silence'),
  sometimesObserved('a session moved to a better route', 'tunnel-moved', ({ why }) => why === 'better'),
  sometimesObserved('a session used two routes at once', 'tunnel-redundancy', ({ state }) => state === 'on'),
  crosses('a session left the internet', { isToLocal: true }),
  crosses('a session returned to the internet', { isToLocal: false }),
  sometimesRefused('a forged ticket was refused', 'forgedTicket'),
  sometimesRefused('a replayed ticket was refused', 'replayedTicket'),
  sometimesRefused('a false handshake was refused', 'handshakeFailed'),
  sometimesRefused(
    'a damaged frame was refused',
    'notAuthentic',
    'malformedFrame',
    'frameTooLarge',
    'unknownFrameType',
  ),
];
