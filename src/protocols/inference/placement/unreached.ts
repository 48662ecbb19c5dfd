/**
 * Finds the servers that the shared plan relies on, but that one client cannot reach. Their layers are missing only for
 * that client.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Offer } from './messages.ts';
import type { Span } from './spans.ts';

/** A worker and a checker. */
const holdersNeeded = 2;

/** `offers` are those of the servers that the client reaches. */
export function missedServers(servers: readonly NodeId[], offers: ReadonlyMap<NodeId, Offer>): NodeId[] {
  const unreached = servers.filter((server) => !offers.has(server));
  if (unreached.length === 0) return [];
  const served = [...offers.values()].flatMap(({ serving }) => serving ?? []);
  const planned = [...offers.values()].flatMap(({ plan }) => plan);
  return unreached.filter((server) => planned.some((hop) => hop.server === server && lacksHolders(hop, served)));
}

function lacksHolders(span: Span, served: readonly Span[]): boolean {
  for (let layer = span.from; layer < span.to; layer += 1) {
    if (served.filter(({ from, to }) => from <= layer && layer < to).length < holdersNeeded) return true;
  }
  return false;
}
