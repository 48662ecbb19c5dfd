/**
 * Extends a scenario's `machines` and `carry`, its *placing*, to the nodes that join by invitation. All worlds share
 * this code. host/carriage/carriage.ts defines passengers and carriers.
 */
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import type { CarryRule, MachineNodes, Placing, MachineRoutes } from '../../../kernel/network/machines.ts';
import type { SignedRoster } from './signed-roster.ts';

type FullPlacing = { readonly machines: MachineNodes[]; readonly carry: CarryRule[] };

/** An invited passenger and its carrier. */
type Site = { readonly node: NodeId; readonly mate: NodeId };

/**
 * The placing under a roster. Founders, which needed no invitation, stay where the scenario puts them. Invited nodes
 * are placed as the roster says, because invitations may come in another order than the scenario has them.
 */
export function placingUnder({ nodes }: SignedRoster, placing: Placing): FullPlacing {
  const founders = new Set(nodes.filter(({ invitation }) => invitation === undefined).map(({ id }) => id));
  const sites = nodes.flatMap(({ id, beside }) =>
    beside === undefined || founders.has(id) ? [] : [{ node: beside, mate: id }],
  );
  return addSitesToPlacing(placing, sites, (node) => founders.has(node));
}

/**
 * Keeps the machines, passengers and carriers that pass `isKept`, and adds a machine for each site. The `carry` rules
 * are merged into one, because all rules of a network with invitations name the same carrier.
 */
export function addSitesToPlacing(
  { machines = [], carry = [] }: Placing,
  sites: readonly Site[],
  isKept: (node: NodeId) => boolean,
): FullPlacing {
  const passengers = carry.flatMap(({ nodes }) => nodes.filter(isKept));
  return {
    machines: [
      ...machines.filter((machine) => machine.every(isKept)),
      ...sites.map(({ node, mate }) => inIdOrder([node, mate])),
    ],
    carry: carry.slice(0, 1).map(({ over, carriers }) => ({
      over,
      nodes: [...passengers, ...sites.map(({ node }) => node)],
      carriers: [...carriers.filter(isKept), ...sites.map(({ mate }) => mate)],
    })),
  };
}

/**
 * The node whose steward gives the roster to the steward of `node`. That is the registrar, unless `node` shares its
 * machine with a passenger that reaches the registrar over a carrier: then it is that passenger.
 */
export function upstreamOf(node: NodeId, registrar: NodeId, ways: MachineRoutes): NodeId {
  const { kind } = ways.between(node, registrar);
  if (kind === 'local' || kind === 'carried') return registrar;
  return ways.machineOf(node).find((mate) => ways.between(mate, registrar).kind === 'carried') ?? registrar;
}
