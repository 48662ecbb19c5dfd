/** The section `tunnels` of a scenario, or of a live end. Durations are decoded to microseconds. */
import * as Schema from 'effect/Schema';
import { SectionRefused, type PrepareInput } from '../../../authoring/protocols/define.ts';
import { between, listOf, numberBetween } from '../../../authoring/protocols/message-definitions.ts';
import {
  described,
  DurationUs,
  Share,
  SizeBytes,
  shownDefault,
  withDefault,
} from '../../../authoring/protocols/schemas/quantities.ts';
import {
  idleIf,
  onlyOfNodes,
  onlyWith,
  type IdleKeys,
  type Idleness,
  type SectionSettings,
} from '../../../authoring/protocols/sections/idle-keys.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { admissionLimits } from '../htx/admission.ts';
import { profileNames } from '../htx/profiles.ts';
import { findDialProblems, looks, readAddress, shapings, socketKindOf, type RouteProblem } from './addresses.ts';
import { writeBytesMax } from './operations.ts';
import { redundancyObstacles, whyNeverRedundant } from './redundancy.ts';

export const policies = [
  'offline-first',
  'privacy-first',
  'performance-first',
  'cost-aware',
  'battery-aware',
  'adaptive',
] as const;
export type Policy = (typeof policies)[number];

const option = <S extends Schema.Constraint>(schema: S, words: S['Encoded'], about: string) =>
  described(withDefault(schema, words), about);
const Amount = numberBetween(0, 1e9);
const Period = DurationUs.check(Schema.isGreaterThanOrEqualTo(1_000, { expected: 'at least 1ms' }));
const Buffer = SizeBytes.check(
  Schema.isBetween({ minimum: 2 * writeBytesMax, maximum: 4_194_304 }, { expected: '32 KiB to 4 MiB' }),
);
const Name = Schema.String.check(Schema.isMinLength(1), Schema.isMaxLength(512));

const routeOverrideSchema = (key: string) =>
  described(
    Schema.optionalKey(Period),
    `${key} for this route alone. That of a carried route follows from its carrier.`,
  );

/** What policies rank a route by. */
export const DeclaredRoute = Schema.Struct({
  name: described(Name, 'What reports call the route.'),
  address: described(
    Schema.optionalKey(Name),
    'A gateway, by default the one with the same place in id order; or a real address such as h2://example.org:443/feed.',
  ),
  costPerMb: option(Amount, 0, 'The price of a million bytes, in any one currency.'),
  joulesPerMb: option(Amount, 1, 'The energy for a million bytes, sent or received.'),
  watts: option(Amount, 0, 'The power that an open link draws.'),
  privacy: option(
    between(0, 3),
    1,
    'What an observer learns. 0: who talks to whom, and how; 1: who to whom; 2: one end; 3: neither.',
  ),
  needsInternet: option(Schema.Boolean, true, 'False for a local radio or cable.'),
});
export type DeclaredRoute = typeof DeclaredRoute.Type;

export const Route = Schema.Struct({
  ...DeclaredRoute.fields,
  shaping: described(
    Schema.optionalKey(Schema.Literals(shapings)),
    'What decides the sizes and times of messages on a real route; none by default. A run has its delay and rate.',
  ),
  looksLike: described(
    Schema.optionalKey(Schema.Literals(looks)),
    'Whose TLS and HTTP a deployed client imitates on a real route; node by default. A run has no TLS.',
  ),
  standIn: described(
    Schema.optionalKey(Name),
    'The gateway that plays a real route in a run, and is not deployed. By default one is added.',
  ),
  probeEvery: routeOverrideSchema('probeEvery'),
  probeSpareEvery: routeOverrideSchema('probeSpareEvery'),
  silenceFloor: routeOverrideSchema('silenceFloor'),
  giveUpAfter: routeOverrideSchema('giveUpAfter'),
});
export type Route = typeof Route.Type;

/** Whether a route leads to a server's socket, and not to a gateway. */
export const isRealRoute = (route: Route): route is Route & { readonly address: string } =>
  route.address?.includes('://') === true;

export function declaredOf(route: Route): DeclaredRoute {
  return Object.fromEntries(Object.entries(route).filter(([key]) => key in DeclaredRoute.fields)) as DeclaredRoute;
}

export const defaultRoute: Route = Schema.decodeSync(Route)({ name: 'route' });

const OwnBattery = Schema.Struct({
  joules: described(Amount.check(Schema.isGreaterThan(0)), 'The energy of a full battery.'),
  idleWatts: option(Amount, 0, 'The power that the device draws without any link.'),
});

export const tunnelOptions = {
  routes: option(
    listOf(Route, 16),
    [],
    'The routes of each client. If empty, each gateway is a route with the defaults.',
  ),
  policy: option(Schema.Literals(policies), 'adaptive', 'How a client ranks its routes.'),
  policyOf: option(
    Schema.Record(Schema.String, Schema.Literals(policies)),
    {},
    'Another policy for some clients, by node.',
  ),
  redundant: described(
    Schema.optionalKey(Schema.Boolean),
    'Whether both ends send everything on two routes at once, so that the loss of one leaves no gap. It doubles the bytes; false by default.',
  ),
  privacyFloor: option(between(0, 3), 2, 'privacy-first never opens a route with less privacy.'),
  lowBattery: option(Share, '30%', 'Below this charge, battery-aware and adaptive save energy and keep no warm route.'),
  profile: option(Schema.Literals(profileNames), '1.2', 'The profile of HTX.'),
  keyUpdate: option(
    Schema.Struct({
      bytes: option(
        SizeBytes.check(Schema.isGreaterThanOrEqualTo(1, { expected: 'at least 1 B' })),
        '8 GiB',
        'After this many bytes.',
      ),
      frames: option(between(1, 0xffff_ffff), 65_536, 'After this many frames.'),
      every: option(Period, '1h', 'After this time.'),
    }),
    {},
    'When an end updates the sending key of a link.',
  ),
  ticketRate: option(
    Schema.Struct({
      perSecond: option(between(1, 1_000_000), admissionLimits.rate.perSecond, 'In the long run.'),
      burst: option(between(1, 1_000_000), admissionLimits.rate.burst, 'At once.'),
    }),
    {},
    'How many tickets a server checks for one source. As a carrier, its burst is at least two for each client.',
  ),
  probeEvery: option(
    Period,
    '250ms',
    'The time between probes of the active route. With only one route, a real one, the default is probeSpareEvery.',
  ),
  probeSpareEvery: option(Period, '1s', 'The time between probes of the warm route.'),
  probeSlowEvery: described(
    Schema.optionalKey(Period),
    'The time between probes of an only route, or of one whose round trip exceeds 500ms; 5s by default.',
  ),
  silenceFloor: option(Period, '200ms', 'The least time that a probe may take before its route counts as silent.'),
  giveUpAfter: option(
    Period,
    '3s',
    'How long a link may take to open, or stay silent, before the client closes it. The default is longer on a network with over 600ms of latency.',
  ).annotateKey(shownDefault('30s')),
  dialNextAfter: described(
    Schema.optionalKey(Period),
    'How long a link may take to open before the next route is dialled beside it; 3s by default.',
  ),
  retryAfter: option(Period, '1s', 'The wait before a failed route is tried again. It doubles up to 32 times this.'),
  dwell: option(Period, '2s', 'The least time on a working route before the session moves to a better one.'),
  forgetAfter: option(Period, '2m', 'How long the server keeps a silent link, or a session without a link.'),
  buffer: option(
    Buffer,
    '256 KiB',
    'The most unacknowledged content of a session, in each direction. The default is 1 MiB if all routes are real, and none has dns or mimic.',
  ),
  flowsMax: option(between(1, 256), 64, 'The most flows of a session.'),
  sessionsMax: option(
    between(1, 1_024),
    16,
    'The most sessions of a server. As a carrier, it has at least one for each client of the scenario.',
  ),
  owner: option(
    Schema.Literals(['workload', 'operations']),
    'workload',
    'What supplies keys and content: the scenario, or a live owner.',
  ),
  workload: option(
    Schema.Struct({
      flows: option(between(1, 16), 2, 'The flows that each client opens.'),
      messages: option(between(1, 1_000_000), 40, 'The messages that each end writes to each flow.'),
      every: option(Period, '250ms', 'The time between two messages of a flow.'),
      bytes: option(between(16, writeBytesMax), 200, 'The size of a message.'),
    }),
    {},
    'What simulated ends send, unless they carry other nodes.',
  ),
  battery: described(
    Schema.optionalKey(Schema.Union([OwnBattery, Schema.Literal('device')])),
    'Gives each client a battery; it stops when that is empty. With device, it reads that of its machine, which is the default beside machines or carry.',
  ),
};

export type TunnelOptions = Schema.Struct<typeof tunnelOptions>['Type'];

export type RouteTimes = Pick<TunnelOptions, 'probeEvery' | 'probeSpareEvery' | 'silenceFloor' | 'giveUpAfter'>;

/** The battery that a client drains itself. */
export const ownBatteryOf = ({ battery }: TunnelOptions): typeof OwnBattery.Type | undefined =>
  battery === 'device' ? undefined : battery;

/** How long a link may take to open on the slowest route. */
export const longestOpeningUs = ({ routes, giveUpAfter }: TunnelOptions): number =>
  Math.max(giveUpAfter, ...routes.map((route) => route.giveUpAfter ?? 0));

/** Refuses routes that clients could not tell apart or reach. */
export function checkedOptions(section: ValueMap, { counts }: Pick<PrepareInput, 'counts'>): ValueMap {
  const { routes } = section as TunnelOptions;
  const gateways = counts['gateway'] ?? 0;
  routes.forEach(({ name, address }, index) => {
    if (routes.findIndex((other) => other.name === name) < index) {
      throw new SectionRefused(`two routes are named "${name}": rename one`, ['routes']);
    }
    if (address === undefined && index >= gateways) {
      throw new SectionRefused(`the route "${name}" has no gateway: raise nodes.gateway, or give it an address`, [
        'routes',
      ]);
    }
  });
  return section;
}

/** Why the real routes cannot be dialled, or one server cannot listen on all of them. */
export function findRouteProblems(routes: readonly Route[]): RouteProblem[] {
  const problems = findDialProblems(routes.map((route) => (isRealRoute(route) ? route : undefined)));

  const routeOfSocket = new Map<string, string>();
  for (const [index, { name, address = '' }] of routes.entries()) {
    const read = readAddress(address);
    if (read.kind === 'refused') continue;
    const { carrier, port } = read.address;
    const socket = `${socketKindOf(carrier)} ${port}`;
    const earlier = routeOfSocket.get(socket);
    routeOfSocket.set(socket, earlier ?? name);
    if (earlier === undefined) continue;
    problems.push({ index, key: 'address', message: `the route "${earlier}" has the port ${port} too: name another` });
  }
  return problems;
}

/** Why a deployed end cannot be the passenger of another carrier. */
export function whyNotDeployedAsPassenger({ routes }: TunnelOptions, end: string): string | undefined {
  if (!routes.some(isRealRoute)) return undefined;
  return `${end} is a passenger, so it cannot use a real route: carry a gateway instead`;
}

export function adviceOn(section: ValueMap): readonly string[] {
  const options = section as TunnelOptions;
  const undeployable = findRouteProblems(options.routes).map(
    ({ message }) => `tunnels.routes cannot be deployed: ${message}`,
  );
  return [...adviceOnPrivacy(options), ...undeployable];
}

function adviceOnPrivacy({ routes, policy, policyOf, privacyFloor }: TunnelOptions): readonly string[] {
  const isStuck =
    [policy, ...Object.values(policyOf)].includes('privacy-first') &&
    !routes.some(({ privacy }) => privacy >= privacyFloor);
  return isStuck && privacyFloor > (routes.length === 0 ? defaultRoute.privacy : 0)
    ? [
        `no route has a privacy of ${privacyFloor}, so privacy-first will never connect: lower privacyFloor, or add such a route`,
      ]
    : [];
}

/** The workload uses keys that follow from node ids, which the vault of a deployed node refuses. */
export function whyNoTunnelOpens(section: ValueMap, carriers: readonly string[]): string | undefined {
  if ((section as TunnelOptions).owner !== 'workload' || carriers.includes('tunnels')) return undefined;
  return 'deployed ends would open no tunnel, because the workload has only keys for tests: add carry, or use orrery tunnel init';
}

function onlyUnder(wanted: readonly string[], key: string): IdleKeys {
  const names = wanted.join(' or ');
  const isIdle = ({ at }: SectionSettings): boolean =>
    ![at('policy'), ...Object.values(at('policyOf') ?? {})].some((policy) => wanted.includes(String(policy)));
  return idleIf([key], isIdle, `no client has the policy ${names}`, `set policy to ${names}`);
}

const isCarrier = ({ carriers = [] }: SectionSettings): boolean => carriers.includes('tunnels');

/** Why no client can send on two routes at once. */
function whyRedundancyIsIdle({ at, nodes }: SectionSettings): Idleness | undefined {
  const { redundant, routes: written, policy, policyOf, privacyFloor, lowBattery } = at('') as TunnelOptions;
  if (redundant !== true) return undefined;

  const routes = written.length > 0 ? written : (nodes['gateway'] ?? []).map(() => defaultRoute);
  const reasons = [policy, ...Object.values(policyOf)].map((one) =>
    whyNeverRedundant(routes, { policy: one, privacyFloor, lowBattery }),
  );
  return reasons.includes(undefined) ? undefined : redundancyObstacles[reasons[0]!];
}

export const idleTunnelKeys: readonly IdleKeys[] = [
  idleIf(['owner', 'workload', 'flowsMax'], isCarrier, 'the tunnels carry other nodes', 'remove it'),
  onlyOfNodes('tunnel-client', 'policyOf'),
  { keys: ['redundant'], why: whyRedundancyIsIdle },
  onlyUnder(['privacy-first'], 'privacyFloor'),
  onlyUnder(['battery-aware', 'adaptive'], 'lowBattery'),
  idleIf(
    ['lowBattery'],
    // A deployed carrier reads its device.
    (settings) => settings.at('battery') === undefined && settings.at('owner') === 'workload' && !isCarrier(settings),
    'the clients have no battery',
    'set battery',
  ),
  onlyWith('owner', ['workload'], ['workload']),
];
