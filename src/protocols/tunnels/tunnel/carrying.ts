/** What tunnels can do as a carrier, and how much a server holds for its clients. */
import type { ValueMap } from '../../../kernel/codec.ts';
import { weightOf } from './delivery.ts';
import { carriedPieceBytesMax } from './operations.ts';
import type { TunnelOptions } from './options.ts';

/** The pieces that wait for `carry.receive`. */
export const inboxPiecesMax = 256;

/** The most clients of one server. */
export const clientsMax = 512;
/** Twice the window of one link of passengers. */
const queueWeightMax = 128 * weightOf(carriedPieceBytesMax);
const sharedWeightMax = 20 * 1024 * 1024;

/**
 * Whether a server's queue for one client takes another piece. `weights` are those of all its queues. Each has an equal
 * share that the others cannot take, so all together hold at most twice `sharedWeightMax`.
 */
export function hasPlace(weight: number, weights: readonly number[]): boolean {
  if (weight >= queueWeightMax) return false;
  const total = weights.reduce((sum, one) => sum + one, 0);
  return total < sharedWeightMax || weight < sharedWeightMax / weights.length;
}

/** Why the tunnels of a scenario cannot carry. */
export function whyNoCarrier(section: ValueMap, counts: Readonly<Record<string, number>>): string | undefined {
  const { routes } = section as TunnelOptions;
  const [servers, clients] = [counts['tunnel-server'] ?? 0, counts['tunnel-client'] ?? 0];
  if (servers !== 1) {
    return `tunnels carry through exactly one tunnel-server, not ${servers}: put a tunnel-client on each other machine`;
  }
  if (clients > clientsMax) {
    return `a tunnel-server carries for at most ${clientsMax} clients, not ${clients}: put more nodes on each machine`;
  }
  if (routes.length === 0 && (counts['gateway'] ?? 0) === 0) {
    return 'the tunnels have no route: add a gateway under nodes, or a route with an address under tunnels.routes';
  }
  return undefined;
}
