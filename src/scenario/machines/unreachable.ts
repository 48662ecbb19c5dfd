/**
 * Finds, before a run, the nodes under `carry` (*passengers*) whose carrier can never reach a node that they may talk
 * to.
 */
import type { CarrierLayout } from '../../authoring/actors/carrier.ts';
import { childKey, seedKey } from '../../kernel/draws.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { MachineRoutes, type CarryRule } from '../../kernel/network/machines.ts';
import { firstLeg, SpatialGrid } from '../../simulator/devices/movement.ts';
import type { Registry } from '../registry.ts';
import { startSeedOf, type ResolvedScenario } from '../resolved.ts';
import { mayTalk, nodesOf } from './carry.ts';

const namedNodesMax = 8;
const sentencesMax = 4;

/** A passenger, the first node that it cannot reach, and why. */
interface Gap {
  readonly passenger: NodeId;
  readonly peer: NodeId;
  readonly reason: string;
}

/** The nodes within the radio's range of each carrier node, where the simulator puts them. Undefined if any walks. */
function findNodesInRange({ carriers }: CarryRule, scenario: ResolvedScenario): CarrierLayout['inRange'] {
  const { radio } = scenario.weather;
  if (radio === undefined || (radio.walk?.share ?? 0) > 0) return undefined;

  const root = seedKey(startSeedOf(scenario), scenario.salt);
  const points = carriers.map((node) => firstLeg(radio, childKey(root, `${node} radio`)).from);
  const grid = new SpatialGrid(points, radio.rangeMeters);
  return new Map(carriers.map((node, index) => [node, grid.near(index).map((other) => carriers[other]!)]));
}

function findGaps(rule: CarryRule, scenario: ResolvedScenario, { roles }: Registry): Gap[] {
  const roleOf = (node: NodeId) => roles.get(parseNodeId(node)!.role)!;
  const layout = { nodesOf: (role: string) => nodesOf(scenario, role), inRange: findNodesInRange(rule, scenario) };
  const whyUnreachable = roleOf(rule.carriers[0]!).carrier!.checkReach?.(scenario.sections, layout);
  if (whyUnreachable === undefined) return [];

  const ways = new MachineRoutes(scenario);
  const firstGap = (passenger: NodeId, peers: readonly NodeId[]): Gap[] => {
    for (const peer of peers) {
      const way = ways.between(passenger, peer);
      const reason = way.kind === 'carried' ? whyUnreachable(way.entry, way.exit) : undefined;
      if (reason !== undefined) return [{ passenger, peer, reason }];
    }
    return [];
  };

  const all = Object.keys(scenario.nodes).flatMap(layout.nodesOf);
  return [...Map.groupBy(rule.nodes, roleOf)].flatMap(([role, passengers]) => {
    const peers = all.filter((node) => mayTalk(role, roleOf(node)));
    return passengers.flatMap((passenger) => firstGap(passenger, peers));
  });
}

function namePassengers(gaps: readonly Gap[]): string {
  const named = gaps.slice(0, namedNodesMax).map(({ passenger }) => passenger);
  const more = gaps.length > named.length ? ` and ${gaps.length - named.length} more` : '';
  return named.join(', ') + more;
}

/** One sentence for each node that some passengers of a rule cannot reach, with the reason of the first of them. */
export function describeUnreachable(rule: CarryRule, scenario: ResolvedScenario, registry: Registry): string[] {
  const groups = [...Map.groupBy(findGaps(rule, scenario, registry), ({ peer }) => peer)];
  const sentences = groups
    .slice(0, sentencesMax)
    .map(([peer, gaps]) => `${namePassengers(gaps)} cannot reach ${peer} over ${rule.over}: ${gaps[0]!.reason}`);

  const rest = groups.slice(sentencesMax).flatMap(([, gaps]) => gaps);
  return rest.length === 0 ? sentences : [...sentences, `${namePassengers(rest)} cannot reach some nodes either`];
}
