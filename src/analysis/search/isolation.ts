/**
 * Ends the faults of a run and isolates a node or a few, so that the other nodes must go on with the data that they
 * hold. This reveals damage that no property has seen yet, such as a committed entry that only the isolated node has.
 */
import type { NodeId } from '../../kernel/ids.ts';
import { stopsNodes } from '../../scenario/chaos/read.ts';
import { cutOff } from './link-faults.ts';
import { drawOrigin, peersOf, type MutatorContext } from './mutator.ts';
import { strike } from './node-faults.ts';
import type { Origin } from './paths.ts';
import type { Random } from './random.ts';
import { isolationTuning as tuning } from './tuning.ts';

const restartsMax = 6;

/** Ends most active faults, and then isolates nodes. It prefers `holders`, the nodes that hold the data of a hazard. */
export function healAndIsolate(context: MutatorContext, holders: readonly NodeId[]): void {
  const { random, schedule, bounds, timeoutUs, kinds } = context;
  const { struck } = bounds.topology;
  for (const mutation of schedule.listActive()) {
    if (random.chance(tuning.endChance)) schedule.endAt(mutation, schedule.nextUs);
  }
  if (struck.length === 0 || !random.chance(tuning.cutChance)) return;
  const targets = random.chance(tuning.holderChance) ? holders.filter((node) => struck.includes(node)) : [];
  const victim = random.pick(targets.length > 0 ? targets : struck);
  const origin = drawOrigin(random);
  const forUs = 5 * timeoutUs;
  const peers = peersOf(context, victim);
  if (random.chance(tuning.restartChance)) {
    cutOff(context, [victim], forUs, origin);
    return restartInTurn(
      context,
      peers.filter((node) => node !== victim),
      origin,
    );
  }
  if (targets.length > 1 && 2 * targets.length <= peers.length) return cutOff(context, targets, forUs, origin);
  if (peers.length > 3 && random.chance(tuning.halfChance)) {
    return cutOff(context, halfOf(peers, random), forUs, origin);
  }
  const cutting = kinds.filter((kind) => stopsNodes(kind) || kind.name === 'partition');
  if (cutting.length === 0) return;
  const kind =
    (random.chance(0.6) ? cutting.find(({ name }) => name === 'partition') : undefined) ?? random.pick(cutting);
  strike(context, { kind, victim, atUs: schedule.nextUs + 1, forUs }, origin);
}

function halfOf(nodes: readonly NodeId[], random: Random): NodeId[] {
  const half = [...nodes];
  while (2 * half.length > nodes.length) half.splice(random.between(0, half.length - 1), 1);
  return half;
}

/** Restarts nodes one after another. All of them lose their unsaved state, although only one is down at a time. */
function restartInTurn(context: MutatorContext, nodes: readonly NodeId[], origin: Origin): void {
  const { bounds, random, kinds, schedule, timeoutUs } = context;
  const kind = kinds.find(stopsNodes);
  if (kind === undefined) return;
  const everyUs = bounds.strikeUsMin + bounds.recoveryUs + random.between(2, 2 + timeoutUs * random.pick([0.01, 0.5]));
  for (const [turn, victim] of nodes.slice(0, restartsMax).entries()) {
    strike(context, { kind, victim, atUs: schedule.nextUs + 1 + turn * everyUs, forUs: 0 }, origin);
  }
}
