/** The key `limits` of a scenario: its defaults, and the times that it means. */
import { limits } from '../kernel/limits.ts';
import { dimensions, writeQuantity } from '../kernel/text/units.ts';
import type { Micros } from '../kernel/time.ts';
import type { ReportProblem } from './problems.ts';
import type { ResolveContext } from './resolve-context.ts';
import type { ResolvedScenario } from './resolved.ts';
import type { DecodedScenario } from './words.ts';

/** The end of a run when the file names none. */
export const virtualTimeDefaultUs = 3_600_000_000;
export const eventsDefault = 100_000_000;
/** Far longer than what nodes repeat takes, and a twelfth of a run without limits. */
export const stalledAfterDefaultUs = 300_000_000;

/** The virtual time at which a run ends at the latest. */
export function resolveVirtualTime(words: DecodedScenario, report: ReportProblem): Micros {
  const us = words.limits?.virtualTime ?? virtualTimeDefaultUs;
  if (us === 0) report(['limits', 'virtualTime'], 'a run must last longer than 0us');
  if (us > limits.virtualTimeUsMax) {
    const longest = writeQuantity(limits.virtualTimeUsMax, dimensions.duration);
    report(['limits', 'virtualTime'], `a run may last at most ${longest}`);
  }
  return us;
}

/** The default end of a run comes an hour later for each so many bytes of its largest model or data set. */
const bytesPerFurtherHour = 16 * 1024 * 1024;

/** Moves the default end of a run, so that a training on millions of rows can finish on simulated devices. */
export function fitVirtualTime(us: Micros, largestBlobBytes: number): Micros {
  if (us !== virtualTimeDefaultUs) return us;
  return Math.min(limits.virtualTimeUsMax, us * (1 + Math.floor(largestBlobBytes / bytesPerFurtherHour)));
}

/** The time without progress that makes a run `stalled`; null if time alone never does. */
export function resolveStalledAfter(
  words: DecodedScenario,
  isOffByDefault: boolean,
  report: ReportProblem,
): Micros | null {
  const us = words.limits?.stalledAfter;
  if (us === undefined) return isOffByDefault ? null : stalledAfterDefaultUs;
  if (us === 'certain') return null;
  if (us === 0) report(['limits', 'stalledAfter'], 'must be longer than 0us, or off to disable stall detection');
  return us;
}

/** The part of a resolved scenario that `stalledAfter: certain` adds. */
export function resolveCertainStall(
  words: DecodedScenario,
  { vocabulary, report }: ResolveContext,
): Pick<ResolvedScenario, 'stallsWhenCertain'> {
  if (words.limits?.stalledAfter !== 'certain') return {};
  if (![...vocabulary.roles.values()].some(({ stalledAfter }) => stalledAfter !== undefined)) {
    report(
      ['limits', 'stalledAfter'],
      'no role of this scenario can tell that it is stalled: write a duration, or off',
    );
  }
  return { stallsWhenCertain: true };
}

/** The part of a resolved scenario that `taskTimeout` adds. */
export function resolveTaskTimeout(
  words: DecodedScenario,
  report: ReportProblem,
): Pick<ResolvedScenario, 'taskTimeoutUs'> {
  const us = words.limits?.taskTimeout;
  if (us === 0) report(['limits', 'taskTimeout'], 'must be longer than 0us');
  return us === undefined ? {} : { taskTimeoutUs: us };
}
