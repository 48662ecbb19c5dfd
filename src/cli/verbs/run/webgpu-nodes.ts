/** `orrery run --webgpu NODES`: the nodes of a live run that train through WebGPU. */
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { nodeIdsOf } from '../../../live/service/network/roster.ts';
import { isLiveWorld, type ResolvedScenario } from '../../../scenario/resolved.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';

/** `text` is `all`, or roles and nodes separated by commas. Throws `CommandRefused`. */
export function webGpuNodes(text: string, { world, nodes }: ResolvedScenario): NodeId[] {
  if (!isLiveWorld(world)) {
    throw new CommandRefused(
      '--webgpu requires --world memory or tcp: simulated runs are bit-exact, and devices round differently',
    );
  }
  const ids = nodeIdsOf(nodes);
  const names = text.split(',').map((name) => name.trim());
  const means = (name: string, id: NodeId): boolean => name === 'all' || name === id || name === parseNodeId(id)?.role;
  const unknown = names.find((name) => !ids.some((id) => means(name, id)));
  if (unknown === undefined) return ids.filter((id) => names.some((name) => means(name, id)));
  const known = `all, a role (${Object.keys(nodes).join(', ')}) or a node such as ${ids.at(-1)}`;
  throw new CommandRefused(printable(`--webgpu: the scenario has no node or role "${unknown}"; give ${known}`));
}
