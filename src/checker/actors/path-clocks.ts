/**
 * Derives the constraints that timers and disks put on the times of a path's steps, and solves them by path-times.ts.
 *
 * A timer that fires does so exactly its delay after it was armed. Any other timer must be cancelled, armed again or
 * lost in a crash before it is due, unless the path ends first. For a drawn delay, the declared value of `uniform`
 * counts as the shortest. A disk answers saves one after another, each a fixed time after it became free for that save.
 */
import { microsPerMs, type Micros } from '../../kernel/time.ts';
import { timerWords } from './action-text.ts';
import type { ActorSystem } from './actor-model.ts';
import type { NodeState } from './node-states.ts';
import { before, earliestTimes, exactly, stepGapUs, type TimeConstraint } from './path-times.ts';
import { CheckRefused } from './refused.ts';
import type { PathStep } from './scenario.ts';

export interface PathTimes {
  /** The time of each step of the path. */
  readonly times: readonly Micros[];
  /** How long a disk takes for a save. */
  readonly saveUs: Micros;
}

/** Times for the steps of a path of `length` steps. Throws `CheckRefused` where there are none. */
export function timesOfPath(system: ActorSystem, steps: readonly PathStep[], length: number): PathTimes {
  // Longer than a whole path without timers, so that nothing has to wait for a disk before the path says so.
  const saveUs = (length + 2) * stepGapUs;
  const constraints = system.nodes.flatMap(({ states }, node) => {
    const ownSteps = steps.filter((step) => step.node === node);
    const own = ownSteps.map((step): OwnStep => ({ ...step, after: states.stateOf(step.step.nodeAfter) }));
    return [...timerConstraints(own, length - 1), ...saveConstraints(own, length - 1, saveUs)];
  });
  const times = earliestTimes(length, constraints);
  if (times === undefined) {
    throw new CheckRefused(
      `with ${stepGapUs / microsPerMs} ms between its steps and ${saveUs / microsPerMs} ms for a save, timers and ` +
        'disks cannot keep the order of the path. A run with other times may still fail in this way: write one ' +
        'after path.txt, or look for one with `orrery hunt`',
    );
  }
  return { times, saveUs };
}

/**
 * Times at which timers and disks are punctual, and every other step comes `gapUs` after all before it. They always
 * exist, but may change the order of the path, so only a run tells whether it still fails.
 */
export function timesAtPace(system: ActorSystem, steps: readonly PathStep[], gapUs: Micros, saveUs: Micros): PathTimes {
  const times: Micros[] = [];
  const timersDue = new Map<string, Micros>();
  const savesDue = system.nodes.map((): Micros[] => []);
  let latestUs = 0;
  for (const { index, node, move, step } of steps) {
    const saves = savesDue[node]!;
    let atUs = move === undefined ? 0 : latestUs + gapUs;
    if (move?.kind === 'fire') atUs = timersDue.get(`${node} ${move.about}`)!;
    if (move?.kind === 'saved') atUs = saves.shift()!;
    if (move?.kind === 'crash') saves.length = 0;
    for (const { id, delayUs } of step.armed) timersDue.set(`${node} ${id}`, atUs + delayUs);
    const after = system.nodes[node]!.states.stateOf(step.nodeAfter);
    while (saves.length < after.saves.length) saves.push(Math.max(atUs, saves.at(-1) ?? 0) + saveUs);
    if (index >= 0) times[index] = atUs;
    latestUs = Math.max(latestUs, atUs);
  }
  return { times, saveUs };
}

/** A step of one node with the node's state after it. */
type OwnStep = PathStep & { readonly after: NodeState };

/** Constraints from the timers of one node; `last` is the last step of the path. */
function timerConstraints(steps: readonly OwnStep[], last: number): TimeConstraint[] {
  const constraints: TimeConstraint[] = [];
  const armed = new Map<string, { readonly at: number; readonly delayUs: Micros; readonly isDrawn: boolean }>();
  for (const { index, move, step, after } of steps) {
    if (move?.kind === 'fire') {
      const { at, delayUs, isDrawn } = armed.get(move.about)!;
      if (isDrawn) {
        throw new CheckRefused(
          `the ${timerWords(move.about)} of the path may have a delay that a run draws for itself`,
        );
      }
      constraints.push(...exactly(at, index, delayUs));
      armed.delete(move.about);
    }
    const isArmed = new Set(after.timers.map(([id]) => id));
    const isRearmed = new Set(step.armed.map(({ id }) => id));
    for (const [id, { at, delayUs }] of armed) {
      if (isArmed.has(id) && !isRearmed.has(id)) continue;
      constraints.push(before(at, index, delayUs));
      armed.delete(id);
    }
    for (const { id, delayUs, isDrawn } of step.armed) {
      if (isArmed.has(id)) armed.set(id, { at: index, delayUs, isDrawn });
    }
  }
  for (const { at, delayUs } of armed.values()) constraints.push(before(at, last, delayUs));
  return constraints;
}

/** Constraints from the disk of one node, which works on one save at a time. */
function saveConstraints(steps: readonly OwnStep[], last: number, saveUs: Micros): TimeConstraint[] {
  const constraints: TimeConstraint[] = [];
  /** When each save under way was asked for, oldest first. */
  let asked: number[] = [];
  let free = -1;
  for (const { index, move, after } of steps) {
    const [oldest] = asked;
    if (move?.kind === 'saved') {
      constraints.push(...exactly(Math.max(oldest!, free), index, saveUs));
      asked = asked.slice(1);
      free = index;
    } else if (move?.kind === 'crash') {
      if (oldest !== undefined) constraints.push(before(Math.max(oldest, free), index, saveUs));
      asked = [];
      free = index;
    }
    while (asked.length < after.saves.length) asked.push(index);
  }
  if (asked.length > 0) constraints.push(before(Math.max(asked[0]!, free), last, saveUs));
  return constraints;
}
