/**
 * Ends the faults of a run, and cuts off a node or two, so that the others have to go on from what they hold. Damage
 * that no property has seen yet comes to light that way.
 */
import type { NodeId } from '../../kernel/ids.ts';
import { stopsNodes } from '../../scenario/chaos/read.ts';
import type { Choices } from './choices.ts';
import { cutOff } from './links.ts';
import { peersOf, type MoverParts } from './moves.ts';
import type { Origin } from './paths.ts';
import { strike } from './strikes.ts';
import { settlingTuning as tuning } from './tuning.ts';

const restartsMax = 6;

/** `keepers` are the nodes that would be missed most. */
export function settle(parts: MoverParts, keepers: readonly NodeId[]): void {
  const { choices, schedule, bounds, timeoutUs, kinds } = parts;
  const { struck } = bounds.field;
  for (const move of schedule.inForce()) if (choices.chance(tuning.endChance)) schedule.endAt(move, schedule.soonUs);
  if (struck.length === 0 || !choices.chance(tuning.cutChance)) return;
  const aims = choices.chance(tuning.keeperChance) ? keepers.filter((node) => struck.includes(node)) : [];
  const victim = choices.pick(aims.length > 0 ? aims : struck);
  const origin = { occasion: 0, salt: choices.salt() };
  const forUs = 5 * timeoutUs;
  const peers = peersOf(parts, victim);
  if (choices.chance(tuning.restartChance)) {
    cutOff(parts, [victim], forUs, origin);
    return restartInTurn(
      parts,
      peers.filter((node) => node !== victim),
      origin,
    );
  }
  if (aims.length > 1 && 2 * aims.length <= peers.length) return cutOff(parts, aims, forUs, origin);
  if (peers.length > 3 && choices.chance(tuning.halfChance)) {
    return cutOff(parts, halfOf(peers, choices), forUs, origin);
  }
  const cutting = kinds.filter((kind) => stopsNodes(kind) || kind.name === 'partition');
  if (cutting.length === 0) return;
  const kind =
    (choices.chance(0.6) ? cutting.find(({ name }) => name === 'partition') : undefined) ?? choices.pick(cutting);
  strike(parts, { kind, victim, atUs: schedule.soonUs + 1, forUs }, origin);
}

function halfOf(nodes: readonly NodeId[], choices: Choices): NodeId[] {
  const half = [...nodes];
  while (2 * half.length > nodes.length) half.splice(choices.between(0, half.length - 1), 1);
  return half;
}

/** What the nodes have not saved is lost, although only one is down at a time. */
function restartInTurn(parts: MoverParts, nodes: readonly NodeId[], origin: Origin): void {
  const { bounds, choices, kinds, schedule, timeoutUs } = parts;
  const kind = kinds.find(stopsNodes);
  if (kind === undefined) return;
  const everyUs =
    bounds.strikeUsMin + bounds.recoveryUs + choices.between(2, 2 + timeoutUs * choices.pick([0.01, 0.5]));
  for (const [turn, victim] of nodes.slice(0, restartsMax).entries()) {
    strike(parts, { kind, victim, atUs: schedule.soonUs + 1 + turn * everyUs, forUs: 0 }, origin);
  }
}
