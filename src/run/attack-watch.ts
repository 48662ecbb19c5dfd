import { isAttackOnLearning, takesLadder } from '../scenario/faults/attack-ladder.ts';
/** Decides which runs have their merges measured, and starts the watch for one (scenario/merge-watch.ts). */
import { listFirstAttackRounds } from '../scenario/faults/attack-plans.ts';
import type { FirstAttackRounds, MergeWatch } from '../scenario/merge-watch.ts';
import type { Registry } from '../scenario/registry.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';
import { systemServices } from '../scenario/system-services.ts';

/** A watch for one run. Without attackers it measures nothing, and only counts the merges. */
export async function startMergeWatch(attackers: FirstAttackRounds = new Map()): Promise<MergeWatch | undefined> {
  return systemServices.find(({ watchMerges }) => watchMerges !== undefined)?.watchMerges?.(attackers);
}

/** A watch for a run in which an adversary wraps nodes that send updates. No other run loads or pays for one. */
export async function startAttackWatch(
  { wrap }: ResolvedScenario,
  registry: Registry,
): Promise<MergeWatch | undefined> {
  const attacks = wrap.filter((one) => isAttackOnLearning(registry, one) || takesLadder(registry, one.role));
  const attackers = attacks.flatMap((attack) =>
    listFirstAttackRounds(attack).flatMap((fromRound = 0, rank) =>
      fromRound === Infinity ? [] : [[attack.nodes[rank]!, fromRound] as const],
    ),
  );
  return attackers.length === 0 ? undefined : startMergeWatch(new Map(attackers));
}
