/**
 * Adds a crash without a restart to the end of a path, if `chaos.dead` permits one. Only a whole run can judge what
 * follows.
 */
import { effectOf } from '../../faults/effects.ts';
import type { Fault } from '../../faults/faults.ts';
import { stopsNodes } from '../../scenario/chaos/read.ts';
import type { Bounds } from './bounds.ts';
import { selectNodes } from './mutator.ts';
import { mutationsBefore, type Point } from './paths.ts';
import type { Random } from './random.ts';
import { overAt } from './schedule.ts';

const deathChance = 0.75;

/**
 * Draws such a crash. It hits the node that was struck last, as soon as all strikes are over, so that this node has no
 * time to catch up.
 */
export function deathAfter(point: Point, bounds: Bounds, random: Random): Fault | undefined {
  const { fate } = bounds;
  const candidates = bounds.roles
    .flatMap(({ nodes, deadMax }) => (deadMax > 0 ? nodes : []))
    .filter((node) => fate?.mayDie(fate.ways.machineOf(node)) !== false);
  const kind = bounds.kinds.find(stopsNodes);
  if (candidates.length === 0 || kind === undefined || !random.chance(deathChance)) return undefined;
  const strikes = mutationsBefore(point).filter(({ victim }) => victim !== undefined);
  const atUs = 1 + Math.max(point.atUs, ...strikes.map((mutation) => overAt(mutation, bounds)));
  if (atUs >= bounds.untilUs || strikes.length >= bounds.strikesMax) return undefined;
  const victim =
    strikes.findLast((mutation) => candidates.includes(mutation.victim!))?.victim ?? random.pick(candidates);
  return {
    id: `${kind.name}-${point.path.lastNumber + 1}`,
    drawn: true,
    trigger: { kind: 'time', atUs },
    effect: effectOf(kind.of, { who: selectNodes([victim]) }, {}),
  };
}
