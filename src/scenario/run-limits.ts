/** The key `limits` of a scenario: its defaults, and the times that it means. */
import { limits } from '../kernel/limits.ts';
import { dimensions, writeQuantity } from '../kernel/text/units.ts';
import type { Micros } from '../kernel/time.ts';
import type { ReportProblem } from './problems.ts';
import type { ScenarioWords } from './words.ts';

/** The end of a run when the file names none. */
export const virtualTimeDefaultUs = 3_600_000_000;
export const eventsDefault = 100_000_000;
/** Far longer than what nodes repeat takes, and a twelfth of a run without limits. */
export const stalledAfterDefaultUs = 300_000_000;

/** The virtual time at which a run ends at the latest. */
export function resolveVirtualTime(words: ScenarioWords, report: ReportProblem): Micros {
  const us = words.limits?.virtualTime ?? virtualTimeDefaultUs;
  if (us === 0) report(['limits', 'virtualTime'], 'a run must last longer than 0us');
  if (us > limits.virtualTimeUsMax) {
    const longest = writeQuantity(limits.virtualTimeUsMax, dimensions.duration);
    report(['limits', 'virtualTime'], `a run may last at most ${longest}`);
  }
  return us;
}

/** The time without progress that makes a run `stalled`; null if stalls are not detected. */
export function resolveStalledAfter(
  words: ScenarioWords,
  isOffByDefault: boolean,
  report: ReportProblem,
): Micros | null {
  const us = words.limits?.stalledAfter;
  if (us === undefined) return isOffByDefault ? null : stalledAfterDefaultUs;
  if (us === 0) report(['limits', 'stalledAfter'], 'must be longer than 0us, or off to disable stall detection');
  return us;
}
