/** Lets a node stay dead after a path, where `chaos.dead` permits it. Only a whole run can judge what follows. */
import { effectOf } from '../../faults/effects.ts';
import type { Fault } from '../../faults/faults.ts';
import { stopsNodes } from '../../scenario/chaos/read.ts';
import type { Bounds } from './bounds.ts';
import type { Choices } from './choices.ts';
import { only } from './moves.ts';
import { movesBefore, type Point } from './paths.ts';
import { overAt } from './schedule.ts';

const deathChance = 0.75;

/** The node that was struck last dies as soon as all strikes are over, so that it never really comes back. */
export function deathAfter(point: Point, bounds: Bounds, choices: Choices): Fault | undefined {
  const { fate } = bounds;
  const mortal = bounds.roles
    .flatMap(({ nodes, deadMax }) => (deadMax > 0 ? nodes : []))
    .filter((node) => fate?.mayDie(fate.ways.machineOf(node)) !== false);
  const kind = bounds.kinds.find(stopsNodes);
  if (mortal.length === 0 || kind === undefined || !choices.chance(deathChance)) return undefined;
  const strikes = movesBefore(point).filter(({ victim }) => victim !== undefined);
  const atUs = 1 + Math.max(point.atUs, ...strikes.map((move) => overAt(move, bounds)));
  if (atUs >= bounds.untilUs || strikes.length >= bounds.strikesMax) return undefined;
  const victim = strikes.findLast((move) => mortal.includes(move.victim!))?.victim ?? choices.pick(mortal);
  return {
    id: `${kind.name}-${point.path.lastNumber + 1}`,
    drawn: true,
    trigger: { kind: 'time', atUs },
    effect: effectOf(kind.of, { who: only([victim]) }, {}),
  };
}
