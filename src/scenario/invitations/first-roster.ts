/** Who signs, founds and is invited to a network with invitations. `orrery run` and `orrery deploy` decide it alike. */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import type { Founding, RoleDuties } from '../../authoring/actors/system.ts';
import { rosterMembersMax, roleOf, type RoleTerms } from '../../authoring/protocols/roster/signed-roster.ts';
import { lateInviteesOf } from '../../faults/members.ts';
import { makeNodeId, type NodeId } from '../../kernel/ids.ts';
import { MachineRoutes } from '../../kernel/network/machines.ts';
import { printable } from '../../kernel/text/plain-words.ts';
import type { FirstRoster, InvitedSite } from '../../simulator/supervisor/invited-network.ts';
import { carriedTermsOf, findPlacingProblem } from '../machines/invited-machines.ts';
import type { Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';

/** Whether a role has operations that the network's token opens. */
export const isOperated = ({ operations, hasOwnToken }: RoleDefinition): boolean =>
  operations !== undefined && hasOwnToken !== true;

/**
 * A scenario's own role takes the duties of its namesake, unless that has operations: it is then not the same kind of
 * node.
 */
export function dutiesOf({ systems, own }: Registry): RoleDuties[] {
  const isReplaced = (role: RoleDefinition): boolean => own.has(role.name) && isOperated(role);
  return systems.flatMap(({ duties, roles }) => (roles.some(isReplaced) ? [] : (duties ?? [])));
}

const idsOf = ({ nodes }: ResolvedScenario, roles: readonly string[] = Object.keys(nodes)): NodeId[] =>
  roles.flatMap((role) => (nodes[role] ?? []).map((index) => makeNodeId(role, index)));

/** The `Founding` of a network with nodes of the roles `present`. Beside its own roles, it may have only carriers. */
export function foundingOf(
  { systems, own, roles }: Registry,
  present: readonly string[],
  { invite = [], sections }: Pick<ResolvedScenario, 'invite' | 'sections'>,
): Founding | undefined {
  if (present.some((role) => own.has(role))) return undefined;

  const carrierSystemRoles = systems.flatMap((system) =>
    system.roles.some(({ carrier }) => carrier) ? system.roles : [],
  );
  const isRelay = (role: string): boolean =>
    roles.get(role)!.proxies !== undefined || carrierSystemRoles.some(({ name }) => name === role);

  return systems
    .flatMap(({ foundings = [] }) => foundings)
    .filter(({ founder, invited }) => present.includes(founder) && invite.every((role) => role === invited))
    .filter(({ founder, invited }) => present.every((role) => role === founder || role === invited || isRelay(role)))
    .find(({ appliesTo }) => appliesTo?.(sections) ?? true);
}

/**
 * `scenario` has no stand-ins. `invite` names the invited roles, and `members` the nodes of an earlier deployment, which
 * keep their keys.
 */
export function planFirstRoster(
  scenario: ResolvedScenario,
  registry: Registry,
  invite: readonly string[],
  members: readonly NodeId[] = [],
): FirstRoster | { readonly refusal: string } {
  const roles = [...registry.roles.values()].filter(({ name }) => idsOf(scenario, [name]).length > 0);
  const [refusal] = invite.flatMap((role) => whyNotInvitable(role, roles) ?? []);
  if (refusal !== undefined) return { refusal };

  const late = lateInviteesOf(scenario);
  const listed = idsOf(scenario).filter((id) => !late.includes(id));
  if (listed.length > rosterMembersMax) {
    return { refusal: `a signed roster takes at most ${rosterMembersMax} nodes, and these are ${listed.length}` };
  }

  // The nodes of an earlier deployment go on with their own scenario.
  const present = roles.map(({ name }) => name);
  const founding = members.length > 0 ? undefined : foundingOf(registry, present, { ...scenario, invite });
  const founder = founding && idsOf(scenario, [founding.founder]).slice(0, 1);
  const keyless = idsOf(scenario, invite).filter((id) => listed.includes(id) && !(founder ?? members).includes(id));
  const candidates = founder ?? candidatesToSign(scenario, registry);
  const registrar = candidates.find((id) => !keyless.includes(id) && !late.includes(id));
  if (registrar === undefined) {
    return {
      refusal: `a node of your own must sign the roster: do not invite the role ${roleOf({ id: candidates[0]! })}`,
    };
  }

  const lateSites = sitesOf(late, scenario).map(({ node }) => node);
  const problem = findPlacingProblem({ scenario, registry }, registrar, [...keyless, ...lateSites]);
  if (problem !== undefined) return { refusal: problem.message };

  const invited = sitesOf(keyless, scenario);
  const founders = listed.filter((id) => !invited.some(({ node, mates }) => node === id || mates.includes(id)));
  return { registrar, founders, invited, roles: termsOf(roles, scenario, registry, founding) };
}

/** The machines of some nodes. The first of these nodes on a machine redeems its invitation. */
export function sitesOf(nodes: readonly NodeId[], scenario: ResolvedScenario): InvitedSite[] {
  const ways = new MachineRoutes(scenario);
  return [...Map.groupBy(nodes, (id) => ways.firstOf(id)).values()].map(([node]) => ({
    node: node!,
    mates: ways.machineOf(node!).filter((id) => id !== node),
  }));
}

function whyNotInvitable(role: string, roles: readonly RoleDefinition[]): string | undefined {
  const names = roles.map(({ name }) => name);
  if (!names.includes(role)) {
    return `the scenario has no role ${printable(role)} to invite: expected ${names.join(', ')}`;
  }

  const deaf = roles.find(({ knowsKeysOf, followsRoster }) => knowsKeysOf?.includes(role) && followsRoster !== true);
  if (deaf === undefined) return undefined;

  const reason = `the role ${deaf.name} needs their keys at its start, and does not handle rosterChanged`;
  return `nodes of the role ${role} cannot be invited: ${reason}`;
}

/** The nodes that ask for the network's work, because the registrar also signs the list of that. Else entrances first. */
function candidatesToSign(scenario: ResolvedScenario, registry: Registry): NodeId[] {
  const askingRoles = registry.systems.flatMap(({ work }) => work?.asker.role ?? []);
  const askers = idsOf(scenario, askingRoles.slice(0, 1));
  if (askers.length > 0) return askers;

  const entrances = dutiesOf(registry).flatMap(({ entrance }) => entrance ?? []);
  const candidates = [...idsOf(scenario, entrances), ...idsOf(scenario)];
  if (scenario.carry === undefined) return candidates;

  // An invited passenger reaches only the machine of its carrier's entrance.
  const ways = new MachineRoutes(scenario);
  const isEntrance = (id: NodeId): boolean => registry.roles.get(roleOf({ id }))!.carrier?.entrance === roleOf({ id });
  const beside = candidates.filter((id) => !isEntrance(id) && ways.machineOf(id).some(isEntrance));
  return beside.length > 0 ? beside : candidates;
}

function termsOf(
  roles: readonly RoleDefinition[],
  scenario: ResolvedScenario,
  registry: Registry,
  founding: Founding | undefined,
): FirstRoster['roles'] {
  const terms = roles.map((role): [string, RoleTerms] => {
    const { name, knows } = role;
    const knowing = roles.filter((other) => other.knows.includes(name) || other.knowsKeysOf?.includes(name));
    const unnoticedBy = knowing.filter(({ followsRoster }) => followsRoster !== true).map((other) => other.name);
    const needsMajority = dutiesOf(registry).some(({ committee }) => committee === name);
    const carried = carriedTermsOf(role, { scenario, registry });
    // Each piece of work names its own nodes, so a further one is noticed by the next.
    const working = name === founding?.invited && { takesWork: true, unnoticedBy: [] };
    return [name, { unnoticedBy, needsAddress: knows.includes(name), needsMajority, ...carried, ...working }];
  });
  return Object.fromEntries(terms);
}
