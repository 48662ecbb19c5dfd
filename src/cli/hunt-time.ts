/** How long a hunt may take, and how long its baseline runs say that it will. */
import type { HuntPlan } from '../analysis/hunt/work.ts';
import { counted } from '../kernel/text/plain-words.ts';
import type { HuntFlags } from '../terminal/surroundings.ts';
import type { HuntKind } from './hunt-session.ts';

/** The time of a hunt of projects whose flags do not say how long it is. It includes the baseline runs. */
const projectSeconds = 300;
/** What is left for runs with faults, however long the baseline runs took. */
const projectSecondsMin = 60;

function describeSeconds(seconds: number): string {
  if (seconds < 100) return `${Math.ceil(seconds)} s`;
  return seconds < 6_000 ? `${Math.round(seconds / 60)} minutes` : `${Math.round(seconds / 3_600)} hours`;
}

/** The wall time after which no run is begun, and a sentence on the expected time if that is known. */
export function budgetTime(
  { scenarios: planned, seeds }: HuntPlan,
  { minutes }: Pick<HuntKind, 'minutes'>,
  flags: Pick<HuntFlags, 'search' | 'defaulted'>,
  jobs: number,
): { readonly timeMsBudget: number; readonly estimate?: string } {
  // A scenario whose baseline run failed makes no further run.
  const scenarios = planned.filter(({ failedBaseline }) => failedBaseline === undefined);
  const isMeasured = flags.search !== 'guided' && scenarios.every(({ baseline }) => baseline !== undefined);
  if (!isMeasured || scenarios.length === 0) return { timeMsBudget: minutes * 60_000 };

  const seedSeconds = scenarios.reduce((sum, { baseline }) => sum + baseline!.wallSeconds, 0);
  const hasNoStatedEnd = minutes === Infinity && flags.defaulted?.includes('seeds') === true;
  const isLimited = hasNoStatedEnd && scenarios.every(({ isProject }) => isProject);
  const seconds = isLimited ? Math.max(projectSecondsMin, projectSeconds - seedSeconds) : minutes * 60;
  const timeMsBudget = seconds * 1_000;
  if (jobs === 0) return { timeMsBudget };

  const neededSeconds = seedSeconds * Math.ceil(seeds.length / jobs);
  const all = `At that pace, ${counted(seeds.length, 'seed')} would take ${describeSeconds(neededSeconds)}.`;
  if (neededSeconds <= seconds) return { timeMsBudget, estimate: all };

  const reached = counted(Math.ceil(seconds / seedSeconds) * jobs, 'seed');
  const end = `The hunt ends after ${describeSeconds(seconds)}, or about ${reached}; --minutes changes that.`;
  return { timeMsBudget, estimate: `${all} ${end}` };
}
