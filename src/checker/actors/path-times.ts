/**
 * Assigns times to the steps of a checker's path, so that the simulator's timers and disks keep the path's order.
 *
 * A path of the checker is an order without times. In the simulator, a timer fires exactly its delay after it was
 * armed, and a disk answers a fixed time after a save. These rules, and a gap between consecutive steps, are difference
 * constraints on the times of the steps. The earliest solution comes from longest paths (Bellman 1958). If the
 * constraints have no solution, no times can reproduce the path.
 */
import type { Micros } from '../../kernel/time.ts';

/** Step `later` happens at least `byUs` after step `earlier`. The step −1 is the start of the run, at time 0. */
export interface TimeConstraint {
  readonly earlier: number;
  readonly later: number;
  /** May be negative: then `later` comes at most this much before `earlier`. */
  readonly byUs: Micros;
}

/** Time reserved for each step, so that its frames are sent before the next step. */
export const stepGapUs: Micros = 50_000;

/** `later` comes exactly `byUs` after `earlier`. */
export function exactly(earlier: number, later: number, byUs: Micros): TimeConstraint[] {
  return [
    { earlier, later, byUs },
    { earlier: later, later: earlier, byUs: -byUs },
  ];
}

/** `later` comes less than `byUs` after `earlier`, by a margin of `stepGapUs`. */
export function before(earlier: number, later: number, byUs: Micros): TimeConstraint {
  return { earlier: later, later: earlier, byUs: stepGapUs - byUs };
}

/** The earliest times of `steps` steps under the constraints; undefined where they contradict each other. */
export function earliestTimes(steps: number, constraints: readonly TimeConstraint[]): readonly Micros[] | undefined {
  const inOrder = Array.from({ length: steps }, (_, step) => ({ earlier: step - 1, later: step, byUs: stepGapUs }));
  const allConstraints = [...inOrder, ...constraints];
  // Position 0 is the beginning, so that step n is at n + 1.
  const times = Array.from({ length: steps + 1 }, () => 0);
  for (let round = 0; round <= steps + 1; round += 1) {
    let changed = false;
    for (const { earlier, later, byUs } of allConstraints) {
      const earliestUs = times[earlier + 1]! + byUs;
      if (times[later + 1]! >= earliestUs) continue;
      times[later + 1] = earliestUs;
      changed = true;
    }
    if (!changed) return times[0] === 0 ? times.slice(1) : undefined;
  }
  return undefined;
}
