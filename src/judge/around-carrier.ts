/** The invariant of a scenario with `carry`: no node that has a carrier uses a direct link to another machine. */
import { MachineRoutes, type Placing } from '../kernel/network/machines.ts';
import { factOf, observing, satisfied, violated, type Property } from '../kernel/properties.ts';

export const aroundCarrierPhrase = 'nothing goes around the carrier';

/** The property that a node which has a carrier sends and receives no frame over a direct link to another machine. */
export function nothingAroundCarrier(placing: Placing): Property<null> {
  const ways = new MachineRoutes(placing);
  return observing<{}>().property({
    name: aroundCarrierPhrase,
    kind: 'always',
    watches: ['world-link-used'],
    start: () => null,
    observe(_, observation) {
      const from = observation.node;
      const to = observation.data.to;
      const over = ways.carrierOver(from) ?? ways.carrierOver(to);
      if (over === undefined || ways.areTogether(from, to)) return satisfied;
      const fact = factOf(observation, `${from} sent a ${observation.data.kind} to ${to} over a link`);
      return violated(`a frame from ${from} to ${to} went around the carrier ${over}`, fact);
    },
  });
}
