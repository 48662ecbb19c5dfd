/** How shaping slows a real route. A run's gateways keep to these figures, and time-outs follow from them. */
import { microsPerSecond, type Micros } from '../../../kernel/time.ts';
import { readAddress, type CarrierName } from './addresses.ts';
import type { Route } from './options.ts';

/** One direction of a link. Data waits `waitUs` for the next message. */
export type Pace = { readonly bytesPerSecond: number; readonly waitUs: Micros };

/** By the end that sends. */
export type Paces = { readonly client: Pace; readonly server: Pace };

const pace = (bytesPerSecond: number, waitMs: number): Pace => ({ bytesPerSecond, waitUs: waitMs * 1_000 });

const pageLoads: Paces = { client: pace(940, 1_080), server: pace(30_000, 1_120) };

/** The medians of the shaper `mimic` over many tickets. test/apps/tunnels/disguise/paces.test.ts measures them. */
export const mimicPaces: Readonly<Record<CarrierName, Paces>> = {
  http1: pageLoads,
  h2: pageLoads,
  h3: pageLoads,
  websocket: { client: pace(420, 350), server: pace(470, 150) },
  sse: { client: pace(310, 760), server: pace(1_040, 280) },
  dns: { client: pace(32, 370), server: pace(350, 370) },
};

const coverPace = pace(Infinity, 2.5);

/** The paces at which the client and the server of a route send; undefined for a route without shaping. */
export function pacesOf({ shaping = 'none', address = '' }: Route): Paces | undefined {
  if (shaping === 'none') return undefined;
  if (shaping === 'cover') return { client: coverPace, server: coverPace };
  const read = readAddress(address);
  return read.kind === 'read' ? mimicPaces[read.address.carrier] : undefined;
}

export const mimics = ({ routes }: { readonly routes: readonly { readonly shaping?: string }[] }): boolean =>
  routes.some(({ shaping }) => shaping === 'mimic');

/** The largest carried piece where a route mimics. A piece of the usual size would hold up all others for minutes. */
export const mimicPieceBytes = 2_048;

/** A route that mimics pauses for seconds, which the usual defaults would take for a failure. */
export const mimicTimes = {
  probeEvery: 2_000_000,
  probeSpareEvery: 10_000_000,
  silenceFloor: 10_000_000,
  giveUpAfter: 30_000_000,
};

/** The rate of a mimicking route in its slower direction, and the round trip of a piece; undefined for other routes. */
export function mimicFiguresOf(
  route: Route,
): { readonly bytesPerSecond: number; readonly roundTripUs: Micros } | undefined {
  const paces = route.shaping === 'mimic' ? pacesOf(route) : undefined;
  if (paces === undefined) return undefined;

  const { client, server } = paces;
  const bytesPerSecond = Math.min(client.bytesPerSecond, server.bytesPerSecond);
  const pieceUs = Math.ceil((mimicPieceBytes * microsPerSecond) / bytesPerSecond);
  return { bytesPerSecond, roundTripUs: client.waitUs + server.waitUs + pieceUs };
}
