/**
 * Names the nodes that a scenario makes misbehave: those under `wrap`, and those that a key of a system makes dishonest.
 *
 * A deployment leaves faults out, but these nodes attack there as they do in a run. So whoever deploys them is warned,
 * and so is the owner of each one.
 */
import type { Misbehaviour } from '../authoring/protocols/define.ts';
import { makeNodeId, type NodeId } from '../kernel/ids.ts';
import type { Loaded } from './load.ts';

type LoadedScenario = Extract<Loaded, { kind: 'loaded' }>;

/** The paths begin at the top of the scenario. Every entry has a node. */
function listMisbehaviours({ scenario, registry }: LoadedScenario): Misbehaviour[] {
  const wrapped = scenario.wrap.map(({ role, as, nodes }) => ({
    path: ['wrap', role],
    nodes,
    conduct: `attack as the adversary ${as}`,
  }));
  const cast = Object.fromEntries(
    Object.entries(scenario.nodes).map(([role, indices]) => [role, indices.map((index) => makeNodeId(role, index))]),
  );
  const sectionMisbehaviours = Object.entries(scenario.sections).flatMap(([key, section]) => {
    const listed = registry.sections.get(key)?.misbehaviours?.(section, cast) ?? [];
    return listed.map((one) => ({ ...one, path: [key, ...one.path] }));
  });
  return [...wrapped, ...sectionMisbehaviours].filter(({ nodes }) => nodes.length > 0);
}

const describe = ({ path, nodes, conduct }: Misbehaviour): string =>
  `${path.join('.')}: ${nodes.join(', ')} will ${conduct}`;

/** One sentence for each misbehaviour, without a final stop: `wrap.worker: worker-00 will attack as the adversary zero`. */
export const describeMisbehaviours = (loaded: LoadedScenario): string[] => listMisbehaviours(loaded).map(describe);

/** The warnings for whoever hands a scenario to deployed nodes, or, with `node`, for the log of that one. */
export function listMisbehaviourWarnings(loaded: LoadedScenario, node?: NodeId): string[] {
  return listMisbehaviours(loaded)
    .filter(({ nodes }) => node === undefined || nodes.includes(node))
    .map((one) => describe(node === undefined ? one : { ...one, nodes: [node] }))
    .map((sentence) => `warning: ${sentence}. For an honest network, remove that key from the scenario.`);
}
