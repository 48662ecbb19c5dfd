/**
 * Keeps each node in a container on the volume that has its records. `deploy` cannot see volumes, so it records where it
 * has put each node.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { podsOf } from '../../../deploy/kubernetes-sets.ts';
import { processOf, type NetworkPlan } from '../../../deploy/network-plan.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { nodeIdsOf } from '../../../live/service/network/roster.ts';
import { parseSource, plainValue } from '../../../scenario/text/source.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { contentOf, recordNames, type DeploymentRecord } from '../../../terminal/deployment-record.ts';
import type { DeployFlags } from '../../../terminal/surroundings.ts';

type Placing = Pick<NetworkPlan, 'name' | 'nodes' | 'machines' | 'shares' | 'scenarioText' | 'overrides'>;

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

/** The file that shows a deployment for a target. */
const mainFiles = { compose: 'compose.yaml', kubernetes: 'kustomization.yaml' } as const;

function readYaml(text: string = ''): Readonly<Record<string, unknown>> {
  const source = parseSource(text, 'a file of the deployment');
  return Object(source.kind === 'parsed' ? plainValue(source.root) : undefined);
}

/** What a scenario and its `--set` say of the volumes. The counts of nodes matter only for who shares a machine. */
function selectPlacingWords(scenarioText: string | undefined, overrides: unknown): unknown[] {
  const words = readYaml(scenarioText);
  const lines = Array.isArray(overrides) ? overrides.map(String) : [];
  const select = (key: string): unknown[] =>
    [words[key] ?? [], ...lines.filter((line) => line.split(/[.=[]/u)[0] === key)].flat();
  const machines = select('machines');
  return [select('name'), machines, machines.length > 0 && select('nodes')];
}

/**
 * Orrery 0.5.0 recorded no volumes, so its nodes are known to keep theirs only if the keys that decide the volumes are
 * unchanged. Throws `CommandRefused` otherwise.
 */
function refuseUnrecordedMoves({ scenarioText, overrides }: Placing, out: string): void {
  const read = (name: string): string | undefined => contentOf(join(out, name))?.toString();
  const former = selectPlacingWords(read('scenario.yaml'), readYaml(read('node.yaml'))['set']);
  if (isDeepStrictEqual(former, selectPlacingWords(scenarioText, overrides))) return;
  throw new CommandRefused(
    `${out} has no record of its nodes' volumes, and the scenario's name, machines or nodes have changed. ` +
      'A node could start without its records, and vote twice or spend a privacy budget again. ' +
      'First deploy with those keys as before, which records the volumes, or name another --out for a new network',
  );
}

/** The record with this deployment's volumes. Throws `CommandRefused` if a node would leave its earlier volume. */
export function withVolumes(record: DeploymentRecord, plan: Placing, { target, out }: DeployFlags): DeploymentRecord {
  if (target !== 'compose' && target !== 'kubernetes') return record;
  const isUnrecorded = record.volumes?.[target] === undefined && existsSync(join(out, mainFiles[target]));
  if (isUnrecorded && existsSync(join(out, 'scenario.yaml'))) refuseUnrecordedMoves(plan, out);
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
