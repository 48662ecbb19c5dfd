/**
 * What tunnels can do as a carrier of other nodes' frames (authoring/actors/carrier.ts), and how much a server holds
 * for its clients.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { weightOf } from './delivery.ts';
import { carriedPieceBytesMax } from './operations.ts';
import { defaultRoute, isRealRoute, type Route, type TunnelOptions } from './options.ts';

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
  const servers = counts['tunnel-server'] ?? 0;
  const clients = counts['tunnel-client'] ?? 0;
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

/** Why a client has no route that it may take to the server. */
export function whyNoRoute(options: TunnelOptions, client: NodeId, gateways: readonly NodeId[]): string | undefined {
  const { routes: written, policy, policyOf, privacyFloor } = options;
  const routes = written.length > 0 ? written : gateways.map((name): Route => ({ ...defaultRoute, name }));
  const isOnWay = (node: string): boolean => gateways.includes(node) || parseNodeId(node)?.role === 'tunnel-server';
  const leading = routes.filter((route) => route.address === undefined || isOnWay(route.address) || isRealRoute(route));
  if (leading.length === 0) return 'no route has a gateway of this scenario, or a real address: correct tunnels.routes';

  const floor = (policyOf[client] ?? policy) === 'privacy-first' ? privacyFloor : 0;
  if (leading.some(({ privacy }) => privacy >= floor)) return undefined;
  return `${client} takes only routes with a privacy of ${floor}: lower tunnels.privacyFloor, or add such a route`;
}
