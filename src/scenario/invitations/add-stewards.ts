/** Gives each node of a simulated network with invitations its steward, on its machine and over its carrier. */
import { SectionRefused } from '../../authoring/protocols/define.ts';
import { stewardOf } from '../../authoring/protocols/roster/messages.ts';
import { upstreamOf } from '../../authoring/protocols/roster/placing.ts';
import { roleOf } from '../../authoring/protocols/roster/signed-roster.ts';
import type { StewardConfig } from '../../authoring/protocols/roster/supervision.ts';
import { lateInviteesOf } from '../../faults/members.ts';
import type { NodeSpecification } from '../../host/node.ts';
import { assert } from '../../kernel/assert.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { MachineRoutes, type Placing } from '../../kernel/network/machines.ts';
import type { InvitedNetwork } from '../../simulator/supervisor/invited-network.ts';
import { SimSupervisor } from '../../simulator/supervisor/supervisor.ts';
import { sharesProtocol } from '../machines/carry.ts';
import { besideOf, isDialled } from '../machines/invited-machines.ts';
import { specificationsOf, type Prepared } from '../prepare.ts';
import { checkInvitations, listStewards, planOf, withoutStandIns } from './check.ts';
import { sitesOf } from './first-roster.ts';
import type { PreparedRun } from './stewardship.ts';

/** The prepared run with its stewards and their supervisor. Throws `SectionRefused`. */
export function addStewards(run: PreparedRun): Prepared {
  const { scenario, registry, prepared } = run;
  // The shrinker makes scenarios that no file has resolved to.
  checkInvitations(scenario, registry, (path, message) => {
    throw new SectionRefused(message, path.map(String));
  });
  const plan = planOf(scenario, registry);
  assert(!('refusal' in plan), 'a checked scenario has a first roster');

  const sites = [...plan.invited, ...sitesOf(lateInviteesOf(scenario), scenario)];
  const ids = [...listStewards(scenario, registry).values()];
  const joins = scenario.calls?.written.filter(({ name }) => name === 'roster.join') ?? [];
  const jobs = registry.stewardship!.simulation?.queue?.prepareJobs(run);
  const deployed = { scenario: withoutStandIns(scenario, registry), registry };
  const network: InvitedNetwork = {
    ...plan,
    sites,
    placeOf: (id) => ({ isDialled: isDialled(id, deployed), ...besideOf(id, deployed) }),
    placing: placeStewards(ids, plan.registrar, scenario),
    joinsOnCall: joins.flatMap(({ who }) => (who.kind === 'nodes' ? who.nodes : [])),
    relays: relaysOf(run),
    operations: registry.stewardship!.operations,
    superviseWork: jobs?.superviseWork,
  };

  const nodes = prepared.specifications.map((node) => jobs?.specifications.find(({ id }) => id === node.id) ?? node);
  return {
    ...prepared,
    specifications: [...nodes, ...specifyStewards(ids, plan.registrar, run)],
    invited: { placing: network.placing, supervise: (parts) => new SimSupervisor(parts, network) },
    ...(jobs && { watchJobs: jobs.watchJobs }),
  };
}

/** Stewards come last, because a machine draws its region and its clock by its first node. */
function placeStewards(ids: readonly NodeId[], registrar: NodeId, placing: Placing): Placing {
  const ways = new MachineRoutes(placing);
  const withStewards = (nodes: readonly NodeId[]): NodeId[] => [
    ...nodes,
    ...nodes.map((id) => stewardOf(id, registrar)),
  ];
  return {
    machines: ids.filter((id) => ways.firstOf(id) === id).map((id) => withStewards(ways.machineOf(id))),
    carry: placing.carry?.map((rule) => ({ ...rule, nodes: withStewards(rule.nodes) })),
  };
}

function relaysOf({ scenario, prepared: { specifications } }: PreparedRun): Set<NodeId> {
  const carriers = specifications.filter(({ id }) => scenario.carry?.some((rule) => rule.carriers.includes(id)));
  const isRelay = ({ role }: NodeSpecification): boolean =>
    role.proxies !== undefined || carriers.some((carrier) => sharesProtocol(role, carrier.role));
  return new Set(specifications.filter(isRelay).map(({ id }) => id));
}

function specifyStewards(ids: readonly NodeId[], registrar: NodeId, run: PreparedRun): NodeSpecification[] {
  const { scenario, registry, prepared, supplies } = run;
  const ways = new MachineRoutes(scenario);
  return ids.map((node) => {
    const id = stewardOf(node, registrar);
    const only = { [roleOf({ id })]: [id] };
    const [specification] = specificationsOf(scenario, registry, prepared.sections, { ...supplies, only });
    const steward: StewardConfig = { node, registrar, upstream: upstreamOf(node, registrar, ways), build: null };
    // A scenario's own steward may have a section of this name.
    const { config } = specification!;
    return { ...specification!, config: { ...config, steward: { ...(config['steward'] as object), ...steward } } };
  });
}
