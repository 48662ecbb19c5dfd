/** What follows from a scenario's `machines` and `carry` in a network with invitations. All worlds decide it here. */
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import type { CarryRule, MachineNodes, Placing, MachineRoutes } from '../../../kernel/network/machines.ts';
import type { SignedRoster } from './signed-roster.ts';

type FullPlacing = { readonly machines: MachineNodes[]; readonly carry: CarryRule[] };

/** An invited passenger and its carrier. */
type Site = { readonly node: NodeId; readonly mate: NodeId };

/**
 * The scenario places the founders, and the roster all invited nodes. Invitations may come in another order than the
 * scenario has them.
 */
export function placingUnder({ nodes }: SignedRoster, placing: Placing): FullPlacing {
  const founders = new Set(nodes.filter(({ invitation }) => invitation === undefined).map(({ id }) => id));
  const sites = nodes.flatMap(({ id, beside }) =>
    beside === undefined || founders.has(id) ? [] : [{ node: beside, mate: id }],
  );
  return addSitesToPlacing(placing, sites, (node) => founders.has(node));
}

/** The machines and passengers that are kept, and these sites. All rules of a network with invitations name one carrier. */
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

/** The node whose steward that of `node` follows. Beside a passenger, only the passenger asks the registrar. */
export function upstreamOf(node: NodeId, registrar: NodeId, ways: MachineRoutes): NodeId {
  const { kind } = ways.between(node, registrar);
  if (kind === 'local' || kind === 'carried') return registrar;
  return ways.machineOf(node).find((mate) => ways.between(mate, registrar).kind === 'carried') ?? registrar;
}
