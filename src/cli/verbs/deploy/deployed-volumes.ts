/**
 * Keeps each node in a container on the volume that has its records. `deploy` cannot see volumes, so it records where it
 * has put each node.
 */
import { join } from 'node:path';
import { podsOf } from '../../../deploy/kubernetes-sets.ts';
import { processOf, type NetworkPlan } from '../../../deploy/network-plan.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { nodeIdsOf } from '../../../live/service/network/roster.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { recordNames, type DeploymentRecord } from '../../../terminal/deployment-record.ts';
import type { DeployFlags } from '../../../terminal/surroundings.ts';

type Placing = Pick<NetworkPlan, 'name' | 'nodes' | 'machines' | 'shares'>;

/** Each node's volume, as Compose or Kubernetes names it. A node that shares it has a folder of its own there. */
function listVolumes(plan: Placing, isCompose: boolean): Record<NodeId, string> {
  const pods = podsOf(plan);
  const places = nodeIdsOf(plan.nodes).map((id) => {
    const members = processOf(plan, id);
    const volume = isCompose ? `${plan.name}_${members[0]}` : `data-${pods.get(id)!.pod}`;
    return [id, members.length === 1 ? volume : `${volume}/${id}`] as const;
  });
  return Object.fromEntries(places);
}

/** The record with this deployment's volumes. Throws `CommandRefused` if a node would leave its earlier volume. */
export function withVolumes(record: DeploymentRecord, plan: Placing, { target, out }: DeployFlags): DeploymentRecord {
  if (target !== 'compose' && target !== 'kubernetes') return record;
  const former = record.volumes?.[target] ?? {};
  const wanted = listVolumes(plan, target === 'compose');
  const moved = Object.keys(wanted).find((id) => Object.hasOwn(former, id) && former[id] !== wanted[id]);
  if (moved === undefined) return { ...record, volumes: { ...record.volumes, [target]: { ...former, ...wanted } } };

  throw new CommandRefused(
    `${moved} was deployed with the volume ${printable(former[moved]!)}, and would now have ${wanted[moved]}. ` +
      'It would start there without its records, so it could vote twice or spend a privacy budget again. ' +
      "Keep the scenario's machines, name and data as before, or name another --out for a new network. " +
      `To move the node, stop it, copy its files, and remove it from "volumes" in ${join(out, recordNames[0]!)}`,
  );
}
