/** The defaults of tunnels that follow from routes, `machines` and `carry`: the times of routes, and the battery. */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { slowestLine } from '../../../authoring/protocols/sections/carried-timeouts.ts';
import type { CarrierPace, PlacedInput } from '../../../authoring/protocols/sections/placed-sections.ts';
import type { DefaultsInput } from '../../../authoring/protocols/sections/section-defaults.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { microsPerSecond } from '../../../kernel/time.ts';
import { carriedFlightMax } from './delivery.ts';
import { defaultRoute, isRealRoute, type Route, type RouteTimes, type TunnelOptions } from './options.ts';
import { mimicFiguresOf, mimicTimes } from './paces.ts';

const inWholeMs = (us: number): number => Math.ceil(us / 1_000) * 1_000;

/**
 * A probe waits behind all data that may be under way in each direction, and a carrier repeats a lost piece after two
 * round trips. The carrier itself ends a link whose peer is gone.
 */
function timesOver({ bytesPerSecond, roundTripUs, patienceUs }: CarrierPace, usual: TunnelOptions): RouteTimes {
  const silenceUs = 4 * roundTripUs + (2 * carriedFlightMax(usual) * microsPerSecond) / bytesPerSecond;
  // The server closes a link that has been silent for `forgetAfter`.
  const probeUs = (roundTrips: number): number => inWholeMs(Math.min(roundTrips * roundTripUs, usual.forgetAfter / 4));
  return {
    probeEvery: Math.max(usual.probeEvery, probeUs(4)),
    probeSpareEvery: Math.max(usual.probeSpareEvery, probeUs(16)),
    silenceFloor: Math.max(usual.silenceFloor, inWholeMs(silenceUs)),
    giveUpAfter: Math.max(usual.giveUpAfter, inWholeMs(Math.max(patienceUs, silenceUs))),
  };
}

function placedRoutes(options: TunnelOptions, { nodesOf, paceBetween }: PlacedInput): readonly Route[] {
  const gateways = nodesOf('gateway');
  const ends = [...nodesOf('tunnel-client'), ...nodesOf('tunnel-server')];
  const routes =
    options.routes.length > 0 ? options.routes : gateways.map((name): Route => ({ ...defaultRoute, name }));
  const paces = routes.map(({ address }, index) => {
    const gateway = address ?? gateways[index];
    if (gateway === undefined || !gateways.includes(gateway)) return undefined;
    return ends.map((end) => paceBetween(end, gateway)).find((pace) => pace !== undefined);
  });
  if (paces.every((pace) => pace === undefined)) return options.routes;
  return routes.map((route, index) => ({ ...(paces[index] && timesOver(paces[index], options)), ...route }));
}

export function placedOptions(section: ValueMap, input: PlacedInput): ValueMap {
  const options = section as TunnelOptions;
  const client = input.nodesOf('tunnel-client').find((node) => input.batteryKeyOf(node) !== undefined);
  if (client !== undefined && typeof options.battery === 'object') {
    const words = `${input.batteryKeyOf(client)} gives the machine of ${client} a battery, and it has only one`;
    throw new SectionRefused(`${words}: remove this key, and the client reads that battery`, ['battery']);
  }
  return { ...section, routes: placedRoutes(options, input), ...(client !== undefined && { battery: 'device' }) };
}

/** A route that mimics needs the times of a slow carrier. */
function withMimicTimes(route: Route, options: TunnelOptions): Route {
  const figures = mimicFiguresOf(route);
  if (figures === undefined) return route;
  return { ...timesOver({ ...figures, patienceUs: mimicTimes.giveUpAfter }, options), ...route };
}

/** Each acknowledgement costs steps at both ends. With this buffer, one covers four pieces. */
const fastBufferBytes = 1_048_576;

const isFast = (route: Route): boolean =>
  isRealRoute(route) && route.shaping !== 'mimic' && !/^dns:/iu.test(route.address);

/** To open a link through a gateway, messages cross a line about 16 times. The rest is a margin for queues. */
const crossingsOfOpening = 50;

/** A link stays open as long as a far or narrow line needs. That delays no other route. */
function withLineDefaults(section: ValueMap, { isWritten, latencyUs = 0 }: DefaultsInput): ValueMap {
  // The server closes a link that has been silent for `forgetAfter`.
  const probeSlowEvery = Math.min(5 * microsPerSecond, inWholeMs((section as TunnelOptions).forgetAfter / 4));
  const probed = isWritten(['tunnels', 'probeEvery']) ? section : { probeSlowEvery, ...section };
  if (isWritten(['tunnels', 'giveUpAfter'])) return probed;

  const giveUpAfter = crossingsOfOpening * Math.max(latencyUs, slowestLine.latencyUs);
  return { dialNextAfter: section['giveUpAfter']!, ...probed, giveUpAfter };
}

/** Fills in the times and the buffer that follow from the line and from real routes. */
export function withRouteDefaults(written: ValueMap, input: DefaultsInput): ValueMap {
  const { isWritten } = input;
  const section = withLineDefaults(written, input);
  const options = section as TunnelOptions;
  if (!options.routes.some(isRealRoute)) return section;

  const routes = options.routes.map((route) => withMimicTimes(route, options));
  // Frequent probes only hasten the move to another route.
  const probesSeldom = routes.length === 1 && !isWritten(['tunnels', 'probeEvery']);
  const buffersMore = routes.every(isFast) && !isWritten(['tunnels', 'buffer']);
  return {
    ...section,
    routes,
    ...(probesSeldom && { probeEvery: options.probeSpareEvery }),
    ...(buffersMore && { buffer: fastBufferBytes }),
  };
}
