/**
 * Lists the nodes that a scenario makes misbehave, either under `wrap` or by a key of a system.
 *
 * A deployment leaves faults out, but these nodes attack in a deployment as they do in a run. They are therefore
 * deployed only on request, and each such node tells its owner.
 */
import type { Misbehaviour } from '../authoring/protocols/define.ts';
import { makeNodeId, type NodeId } from '../kernel/ids.ts';
import type { Loaded } from './load.ts';

type LoadedScenario = Extract<Loaded, { kind: 'loaded' }>;

/** Each `path` is a key path from the top of the scenario. Entries without nodes are left out. */
function listMisbehaviours({ scenario, registry }: LoadedScenario): Misbehaviour[] {
  const wrapped = scenario.wrap.map(({ role, as, nodes }) => ({
    path: ['wrap', role],
    nodes,
    conduct: `attack as the adversary ${as}`,
  }));
  const nodesByRole = Object.fromEntries(
    Object.entries(scenario.nodes).map(([role, indices]) => [role, indices.map((index) => makeNodeId(role, index))]),
  );
  const sectionMisbehaviours = Object.entries(scenario.sections).flatMap(([key, section]) => {
    const listed = registry.sections.get(key)?.misbehaviours?.(section, nodesByRole) ?? [];
    return listed.map((misbehaviour) => ({ ...misbehaviour, path: [key, ...misbehaviour.path] }));
  });
  return [...wrapped, ...sectionMisbehaviours].filter(({ nodes }) => nodes.length > 0);
}

const describe = ({ path, nodes, conduct }: Misbehaviour): string =>
  `${path.join('.')}: ${nodes.join(', ')} will ${conduct}`;

/** One sentence for each misbehaviour, without a final stop: `wrap.worker: worker-00 will attack as the adversary zero`. */
export const describeMisbehaviours = (loaded: LoadedScenario): string[] => listMisbehaviours(loaded).map(describe);

/** The refusal of a scenario whose live network would attack itself; undefined if all its nodes are honest. */
export function whyNotHonest(loaded: LoadedScenario): string | undefined {
  const sentences = describeMisbehaviours(loaded);
  if (sentences.length === 0) return undefined;
  const remedy = 'For an honest network, remove that key from the scenario. For a drill, add --with-attackers';
  return `${sentences.join('; ')}. ${remedy}`;
}

/** The warnings for the user who has asked to deploy attackers. With `node`, only the warnings for that node's log. */
export function listMisbehaviourWarnings(loaded: LoadedScenario, node?: NodeId): string[] {
  return listMisbehaviours(loaded)
    .filter(({ nodes }) => node === undefined || nodes.includes(node))
    .map((misbehaviour) => describe(node === undefined ? misbehaviour : { ...misbehaviour, nodes: [node] }))
    .map((sentence) => `warning: ${sentence}. For an honest network, remove that key from the scenario.`);
}
