/**
 * A client's way through the layers: a shortest path over the boundaries between layers, as in Petals (Borzunov et al.
 * 2023).
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { DeviceReport } from '../../device-policy/rules.ts';
import { includes, layersOf, stepUs, type Hop, type Span } from './spans.ts';
import { serversOf, type Watch } from './view.ts';
import { shortageWords } from './words.ts';

export type RouteWishes = {
  /** The whole model by default. */
  readonly span?: Span;
  readonly isExcluded?: (server: NodeId, layer: number) => boolean;
  /** Multiplies a server's time, for its device and its reputation. Infinity bars it. */
  readonly factorOf?: (server: NodeId, device: DeviceReport) => number;
};

/** The expected time of a step of `tokens` tokens; 0 for a server that is not in the view. */
export function hopUs({ setup, view }: Watch, hop: Hop, tokens = 1): Micros {
  const sighting = view[hop.server];
  if (sighting === undefined) return 0;
  return stepUs(
    setup.costs,
    { ...sighting.offer, roundTripUs: sighting.roundTripUs ?? sighting.offer.roundTripUs },
    hop,
    tokens,
  );
}

/**
 * The route with the least time for one token, or null if a layer has no server. A hop may be a part of its server's
 * span.
 */
export function cheapestRoute(watch: Watch, { span, isExcluded, factorOf }: RouteWishes = {}): Hop[] | null {
  const whole = span ?? { from: 0, to: watch.setup.costs.count };
  const servers = serversOf(watch.view).map((server) => {
    const { serving, device } = watch.view[server]!.offer;
    return { server, serving, factor: factorOf?.(server, device) ?? 1 };
  });
  const best = new Map<number, { cost: number; hops: Hop[] }>([[whole.from, { cost: 0, hops: [] }]]);
  for (const from of layersOf(whole)) {
    const before = best.get(from);
    if (before === undefined) continue;
    for (const { server, serving, factor } of servers) {
      for (
        let to = from + 1;
        to <= whole.to && includes(serving, to - 1) && isExcluded?.(server, to - 1) !== true;
        to += 1
      ) {
        const hop = { server, from, to };
        const cost = before.cost + factor * hopUs(watch, hop);
        if (cost < (best.get(to)?.cost ?? Infinity)) best.set(to, { cost, hops: [...before.hops, hop] });
      }
    }
  }
  return best.get(whole.to)?.hops ?? null;
}

/** For a person whose request found no route. */
export function whyNoRoute({ setup: { costs }, view }: Watch): string {
  const offers = serversOf(view).map((server) => view[server]!.offer);
  if (offers.length === 0) return 'no layer server answers. Start one, or check the addresses of the servers';
  const holes = layersOf({ from: 0, to: costs.count }).filter(
    (layer) => !offers.some(({ serving }) => includes(serving, layer)),
  );
  if (holes.length === 0) return 'every server of some layer has failed or is barred. Add or restart a server';
  const missing = `no server holds ${holes.length === 1 ? 'layer' : 'the layers'} ${holes.join(', ')}`;
  const isPlanned = (layer: number): boolean =>
    offers.some(({ plan }) => plan.some((hop) => hop.server in view && includes(hop, layer)));
  if (!holes.every(isPlanned)) {
    return shortageWords(
      costs,
      offers.map(({ memoryBytes }) => memoryBytes),
    );
  }
  if (offers.some(({ hasAllWeights }) => hasAllWeights)) {
    return `${missing} yet: servers are fetching and loading the weights`;
  }
  return `${missing}, and no server has their weights. Start a server of inference.weightsOn (by default the first)`;
}
