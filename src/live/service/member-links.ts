/** What the nodes of one process share if their scenario has `machines` or `carry`, and which of them need links. */
import type { RoleDefinition } from '../../actors/define.ts';
import { makeNodeId, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { Ways } from '../../kernel/machines.ts';
import type { LiveMachine } from '../node/machine/machine.ts';
import type { LiveNetwork } from './live-network.ts';

/** A process gives one to all its nodes. It needs no closing. */
export class MemberLinks {
  /** By their first nodes. */
  readonly machines = new Map<NodeId, LiveMachine>();
}

/**
 * Whether a node needs a transport of its own, and so a port. A passenger does not, and neither does a member whose
 * peers are all local or carried.
 */
export function usesLinks({ scenario, registry }: Pick<LiveNetwork, 'scenario' | 'registry'>, id: NodeId): boolean {
  const ways = new Ways(scenario);
  if (ways.carrierOver(id) !== undefined) return false;
  // Without `carry`, a network may admit further nodes.
  if (scenario.carry === undefined || ways.machineOf(id).length === 1) return true;
  const protocolsOf = (role: string): RoleDefinition['protocols'] => registry.roles.get(role)!.protocols;
  const own = new Set(protocolsOf(parseNodeId(id)!.role).map(({ name }) => name));
  return Object.entries(scenario.nodes).some(
    ([role, indices]) =>
      protocolsOf(role).some(({ name }) => own.has(name)) &&
      indices.some((index) => ways.between(id, makeNodeId(role, index)).kind === 'direct'),
  );
}
