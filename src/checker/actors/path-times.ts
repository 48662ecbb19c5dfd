/**
 * When the steps of a path would have to happen, so that timers and disks of real time keep its order.
 *
 * A path of the checker is an order without times. Run by the simulator, a timer fires exactly its
 * delay after it was armed, and a disk answers exactly its time after a save. These are difference
 * constraints between the times of steps, together with a gap between one step and the next; the
 * earliest solution comes from longest paths (Bellman 1958), and where there is none, no times are right.
 */
import type { Micros } from '../../kernel/time.ts';

/** The time of step `later` is at least `byUs` after that of step `earlier`; −1 is the beginning, at 0. */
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

/** `later` comes before `byUs` after `earlier` have gone by, with the gap of a step to spare. */
export function before(earlier: number, later: number, byUs: Micros): TimeConstraint {
  return { earlier: later, later: earlier, byUs: stepGapUs - byUs };
}

/** The earliest times of `steps` steps under the constraints; undefined where they contradict each other. */
export function earliestTimes(steps: number, constraints: readonly TimeConstraint[]): readonly Micros[] | undefined {
  const inOrder = Array.from({ length: steps }, (_, step) => ({ earlier: step - 1, later: step, byUs: stepGapUs }));
  const all = [...inOrder, ...constraints];
  // Position 0 is the beginning, so that step n is at n + 1.
  const times = Array.from({ length: steps + 1 }, () => 0);
  for (let round = 0; round <= steps + 1; round += 1) {
    let changed = false;
    for (const { earlier, later, byUs } of all) {
      const least = times[earlier + 1]! + byUs;
      if (times[later + 1]! >= least) continue;
      times[later + 1] = least;
      changed = true;
    }
    if (!changed) return times[0] === 0 ? times.slice(1) : undefined;
  }
  return undefined;
}
