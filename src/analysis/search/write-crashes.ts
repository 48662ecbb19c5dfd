/** Aims some crashes of a program at its file calls, which are too short for a crash at a drawn time to meet. */
import type { StrikeDraws } from '../../faults/drawn-kind.ts';
import type { FaultEffect } from '../../faults/faults.ts';
import { drawKillPoint, waitsForWrite } from '../../faults/kinds/kill.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { MoverParts } from './moves.ts';
import { healedAt, type Origin } from './paths.ts';

/** How often a crash waits for a file call. A program that has not used its disk so far may never do so. */
const waitChances = { withFiles: 0.5, withoutFiles: 0.125 } as const;
/** How often a crash that does not wait is followed by one in the file calls of the recovery. */
const recoveryChance = 0.3;
/** The longest wait, in time-outs. The node counts as struck for all of it, but a program may write rarely. */
const waitTimeouts = [2, 6, Infinity];

/** By when the programs that a run stops in their file calls have had the time to read their files again; or 0. */
export function endOfWriteCrashes({ schedule, timeoutUs }: MoverParts): Micros {
  const crashes = schedule.path.moves.filter(({ fault }) => waitsForWrite(fault.effect));
  return Math.max(0, ...crashes.map((move) => healedAt(move) + timeoutUs));
}

/** Adds a strike to the schedule, and returns whether the bounds had room for it. Only crashes of programs change. */
export function strikeAimingAtWrites(
  { bounds, choices, schedule, stage, timeoutUs }: MoverParts,
  victim: NodeId,
  atUs: Micros,
  effect: FaultEffect,
  origin: Origin,
): boolean {
  const { hosted, disk } = stage.nodes.get(victim)!;
  if (hosted.role.isProgram !== true || (effect.kind !== 'kill' && effect.kind !== 'powerOff')) {
    return schedule.strike(victim, atUs, effect, origin);
  }

  const { restartAfterUs: downUs = 0 } = effect;
  const draws: Pick<StrikeDraws, 'between' | 'pick'> = {
    between: (_, min, max) => choices.between(min, max),
    pick: (_, items) => choices.pick(items),
  };
  const strikeInWrite = (fromUs: Micros, waitUs: Micros): boolean => {
    const forUs = Math.min(Math.ceil(waitUs), bounds.untilUs - fromUs - downUs);
    const inWrite = drawKillPoint(draws, victim);
    return forUs > 0 && schedule.strike(victim, fromUs, { ...effect, forUs, inWrite }, origin);
  };

  const hasFiles = disk.values().next().done !== true;
  const waits = choices.chance(hasFiles ? waitChances.withFiles : waitChances.withoutFiles);
  if (waits && strikeInWrite(atUs, timeoutUs * choices.pick(waitTimeouts))) return true;

  if (!schedule.strike(victim, atUs, effect, origin)) return false;
  if (hasFiles && choices.chance(recoveryChance)) strikeInWrite(atUs + 1, downUs + timeoutUs);
  return true;
}
