/** Which `machines` and `carry` a network with invitations can have. `run` and `deploy` both ask here. */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import type { RoleTerms } from '../../authoring/protocols/roster/signed-roster.ts';
import { makeNodeId, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { MachineRoutes, type CarryRule } from '../../kernel/network/machines.ts';
import type { Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';
import { sharesProtocol } from './carry.ts';

interface Network {
  readonly scenario: Pick<ResolvedScenario, 'nodes' | 'machines' | 'carry'>;
  readonly registry: Pick<Registry, 'roles'>;
}

/** What is wrong under a key of the scenario. */
export type PlacingProblem = { readonly key: 'machines' | 'carry'; readonly message: string };

const roleOf = (node: NodeId, { registry }: Network): RoleDefinition => registry.roles.get(parseNodeId(node)!.role)!;

/** The carrier of a passenger, if the two have a machine to themselves. */
function mateOf(node: NodeId, ways: MachineRoutes): NodeId | undefined {
  const over = ways.carrierOver(node);
  return over !== undefined && ways.machineOf(node).length === 2 ? ways.carrierBeside(node, over) : undefined;
}

/** What the first roster says of the machine of a founder. Its nodes are removed together. */
export function besideOf(node: NodeId, network: Network): { readonly beside?: NodeId } {
  const machine = new MachineRoutes(network.scenario).machineOf(node);
  const beside = machine.find((one) => roleOf(one, network).carrier === undefined) ?? machine[0]!;
  return beside === node ? {} : { beside };
}

/** Whether a founder gets an address. A passenger gets none, and of the carriers only an entrance that gateways dial. */
export function isDialled(node: NodeId, network: Network): boolean {
  const { nodes, carry = [] } = network.scenario;
  if (carry.some((rule) => rule.nodes.includes(node))) return false;
  const rule = carry.find(({ carriers }) => carriers.includes(node));
  if (rule === undefined) return true;

  const { name, carrier } = roleOf(node, network);
  const others = [...network.registry.roles.values()].filter((role) => !role.carrier && nodes[role.name]?.length);
  return name === carrier!.entrance && others.some((role) => servesCarrier(role, rule, network));
}

/** The first reason why these nodes, without their mates, cannot be invited. */
export function findPlacingProblem(
  network: Network,
  registrar: NodeId,
  invited: readonly NodeId[],
): PlacingProblem | undefined {
  const ways = new MachineRoutes(network.scenario);
  for (const rule of network.scenario.carry ?? []) {
    const message = whyNoFirstContact(rule, registrar, network) ?? whyCarrierInvited(rule, invited, network);
    if (message !== undefined) return { key: 'carry', message };
  }

  const crowded = invited.find((node) => ways.machineOf(node).length > 1 && mateOf(node, ways) === undefined);
  if (crowded === undefined) return undefined;
  const others = ways.machineOf(crowded).filter((node) => node !== crowded);
  const rule = 'an invitation admits one node, or a passenger and its carrier';
  const remedy = 'give it a machine of its own, or invite another role';
  return { key: 'machines', message: `${crowded} shares a machine with ${others.join(', ')}, but ${rule}: ${remedy}` };
}

function whyNoFirstContact({ over, carriers }: CarryRule, registrar: NodeId, network: Network): string | undefined {
  const { entrance } = roleOf(carriers[0]!, network).carrier!;
  if (entrance === undefined) {
    return `${over} carries only for the nodes that it started with: carry over tunnels, or leave out the invitations`;
  }

  const ways = new MachineRoutes(network.scenario);
  const beside = ways.carrierBeside(registrar, over);
  if (beside === undefined || roleOf(beside, network).name !== entrance) {
    return `an invited site reaches only the machine of the ${entrance}: put the registrar ${registrar} on it`;
  }

  const cutOff = Object.entries(network.scenario.nodes)
    .flatMap(([role, indices]) => indices.map((index) => makeNodeId(role, index)))
    .find((node) => ways.between(node, registrar).kind === 'none');
  if (cutOff === undefined) return undefined;
  return `${cutOff} cannot ask the registrar ${registrar} for the roster: take ${registrar} out of the passengers`;
}

function whyCarrierInvited(rule: CarryRule, invited: readonly NodeId[], network: Network): string | undefined {
  const node = invited.find((one) => servesCarrier(roleOf(one, network), rule, network));
  return node && `${node} is part of ${rule.over}, and gets no invitation of its own: invite the passengers' role`;
}

const servesCarrier = (role: RoleDefinition, { carriers }: CarryRule, network: Network): boolean =>
  sharesProtocol(role, roleOf(carriers[0]!, network));

/** What `carry` changes in the terms on which a further node of a role joins. */
export function carriedTermsOf(role: RoleDefinition, network: Network): Partial<RoleTerms> {
  const { carry = [] } = network.scenario;
  const served = carry.find((rule) => servesCarrier(role, rule, network));
  if (served !== undefined) {
    return { keepsScenario: true, whyFixed: `it is part of ${served.over}. Invite the passengers' role` };
  }

  const mate = carry
    .find(({ nodes }) => nodes.some((node) => roleOf(node, network) === role))
    ?.carriers.map((node) => roleOf(node, network))
    .find(({ name, carrier }) => name !== carrier!.entrance);
  if (mate !== undefined) return { mates: [mate.name] };

  const passenger = carry.flatMap(({ nodes }) => nodes).find((node) => sharesProtocol(role, roleOf(node, network)));
  return passenger === undefined ? {} : { whyFixed: `it would have no carrier to reach ${passenger}` };
}
