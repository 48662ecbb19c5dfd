/**
 * Aims some crashes of a program at its file calls. Those calls are so short that a crash at a random time misses them.
 */
import type { StrikeDraws } from '../../faults/drawn-kind.ts';
import type { FaultEffect } from '../../faults/faults.ts';
import { drawKillPoint, waitsForWrite } from '../../faults/kinds/kill.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { MutatorContext } from './mutator.ts';
import { healedAt, type Origin } from './paths.ts';

/**
 * The chance that a crash waits for a file call. It is lower if the program has no files yet, since it may never write.
 */
const waitChances = { withFiles: 0.5, withoutFiles: 0.125 } as const;
/** The chance that a crash which does not wait is followed by a second crash during the file calls of the recovery. */
const recoveryChance = 0.3;
/** The longest wait, in time-outs. A long wait blocks other strikes, but is needed for a program that rarely writes. */
const waitTimeouts = [2, 6, Infinity];

/**
 * The time by which all programs that crash in a file call have restarted and read their files; 0 if there are none.
 */
export function endOfWriteCrashes({ schedule, timeoutUs }: MutatorContext): Micros {
  const crashes = schedule.path.mutations.filter(({ fault }) => waitsForWrite(fault.effect));
  return Math.max(0, ...crashes.map((mutation) => healedAt(mutation) + timeoutUs));
}

/**
 * Adds a strike to the schedule, and returns whether the bounds had room for it. Only a crash of a program may be aimed
 * at a file call.
 */
export function strikeAimingAtWrites(
  { bounds, random, schedule, simulation, timeoutUs }: MutatorContext,
  victim: NodeId,
  atUs: Micros,
  effect: FaultEffect,
  origin: Origin,
): boolean {
  const { hosted, disk } = simulation.nodes.get(victim)!;
  if (hosted.role.isProgram !== true || (effect.kind !== 'kill' && effect.kind !== 'powerOff')) {
    return schedule.strike(victim, atUs, effect, origin);
  }

  const { restartAfterUs: downUs = 0 } = effect;
  const draws: Pick<StrikeDraws, 'between' | 'pick'> = {
    between: (_, min, max) => random.between(min, max),
    pick: (_, items) => random.pick(items),
  };
  const strikeInWrite = (fromUs: Micros, waitUs: Micros): boolean => {
    const forUs = Math.min(Math.ceil(waitUs), bounds.untilUs - fromUs - downUs);
    const inWrite = drawKillPoint(draws, victim);
    return forUs > 0 && schedule.strike(victim, fromUs, { ...effect, forUs, inWrite }, origin);
  };

  const hasFiles = disk.values().next().done !== true;
  const waits = random.chance(hasFiles ? waitChances.withFiles : waitChances.withoutFiles);
  if (waits && strikeInWrite(atUs, timeoutUs * random.pick(waitTimeouts))) return true;

  if (!schedule.strike(victim, atUs, effect, origin)) return false;
  if (hasFiles && random.chance(recoveryChance)) strikeInWrite(atUs + 1, downUs + timeoutUs);
  return true;
}
