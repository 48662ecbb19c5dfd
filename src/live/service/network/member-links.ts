/**
 * The state that the nodes of one process share if their scenario has `machines` or `carry`, and which nodes need
 * links.
 */
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import { makeNodeId, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { MachineRoutes } from '../../../kernel/network/machines.ts';
import type { LiveMachine } from '../../node/machine/machine.ts';
import type { LiveNetwork } from './live-network.ts';

type Placed = Pick<LiveNetwork, 'scenario' | 'registry'>;

/** A process shares one instance among all its nodes. It needs no closing. */
export class MemberLinks {
  /** The machines, by the id of their first node. */
  readonly machines = new Map<NodeId, LiveMachine>();
}

/**
 * Whether a node needs a transport of its own, and so a port. A node whose frames a carrier takes does not, and neither
 * does a member whose peers are all local or carried.
 */
export function usesLinks(network: Placed, id: NodeId): boolean {
  const { scenario } = network;
  const routes = new MachineRoutes(scenario);
  if (routes.carrierOver(id) !== undefined) return false;
  // Without `carry`, a network may admit further nodes.
  if (scenario.carry === undefined || routes.machineOf(id).length === 1) return true;
  return directPeersOf(network, id).length > 0;
}

/** The nodes that share a protocol with the node `id`, and are neither on its machine nor reached through a carrier. */
export function directPeersOf({ scenario, registry }: Placed, id: NodeId): NodeId[] {
  const routes = new MachineRoutes(scenario);
  const protocolsOf = (role: string): RoleDefinition['protocols'] => registry.roles.get(role)!.protocols;
  const protocolNames = new Set(protocolsOf(parseNodeId(id)!.role).map(({ name }) => name));
  return Object.entries(scenario.nodes)
    .filter(([role, { length }]) => length > 0 && protocolsOf(role).some(({ name }) => protocolNames.has(name)))
    .flatMap(([role, indices]) => indices.map((index) => makeNodeId(role, index)))
    .filter((peer) => routes.between(id, peer).kind === 'direct');
}
