/** Shortens a failing run: the idle time before and between its faults and calls, and the time after its failure. */
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { awaitsProgress, calmed, isLack, lastChangeOf, type FailingRun } from './fairness.ts';
import { plainNumbersBetween, roundedUp, smallestWhole } from './plain-numbers.ts';
import { shorterSpan } from './simpler-faults.ts';
import type { Smallest } from './smallest.ts';
import { leastSpanUs, lengthOf, momentsOf, spanning, startOf, withoutSpan } from './spans.ts';

/** A gap is worth closing if it takes this share of the time up to the last written moment. */
const gapShareMin = 0.1;
/** A gap becomes at most this many times shorter in one step. */
const gapFactorMax = 50;
/** A trial goes on for this many times the time that the failure needed. */
const marginFactor = 1.25;
/** A shrunk run goes on for at least this long after its failure, so that fixed code gets to act. */
const aftermathUs = 500_000;
const longEndUs = 60_000_000;

/** Moves all that follows a gap to an earlier time, from the last gap to the first. */
export async function closeGaps(smallest: Smallest): Promise<void> {
  const moments = momentsOf(smallest.scenario);
  for (let place = moments.length - 1; place > 0; place -= 1) {
    const fromUs = moments[place - 1]!;
    const toUs = moments[place]!;
    if (toUs - fromUs < gapShareMin * moments.at(-1)!) continue;
    for (const earlierUs of timesWithin(fromUs, toUs)) {
      if (await offerIfSooner(smallest, withoutSpan(smallest.scenario, earlierUs, toUs))) break;
    }
  }
}

/** Earlier faults are no gain if the failure comes as late as before. A stall comes at the end in any case. */
async function offerIfSooner(smallest: Smallest, changed: ResolvedScenario): Promise<boolean> {
  const { trials, shape, scenario } = smallest;
  if ((await trials.ask(changed, shape)) !== 'same') return false;
  const isSooner = (await trials.failureTimeOf(changed)) < (await trials.failureTimeOf(scenario));
  return (isSooner || shape.class === 'stalled') && smallest.offer(changed);
}

/** Lets each fault that lasts begin at the latest round time, and end no later than before. */
export async function beginLater(smallest: Smallest): Promise<void> {
  for (const fault of smallest.scenario.faults) {
    const [startUs, lengthUs = 0] = [startOf(fault), lengthOf(fault)];
    if (startUs === undefined || !('forUs' in fault.effect) || lengthUs <= leastSpanUs) continue;
    const unitUs = Number(`1e${String(Math.ceil(lengthUs / 3)).length - 1}`);
    const endUs = startUs + lengthUs;
    const offer = (units: number): Promise<boolean> =>
      smallest.offerFault(spanning(fault, endUs - units * unitUs, endUs));
    if (unitUs >= leastSpanUs) await smallestWhole(Math.ceil(lengthUs / unitUs), offer);
    await shorterSpan(smallest.fault(fault.id)!, smallest);
  }
}

/**
 * Times in a gap, earliest first: round ones, and those a round span before its end, which keep the phase of timers.
 */
function timesWithin(fromUs: Micros, toUs: Micros): Micros[] {
  const gapUs = toUs - fromUs;
  const times = plainNumbersBetween(Math.max(leastSpanUs, gapUs / gapFactorMax), gapUs).flatMap((unitUs) => [
    (Math.floor(fromUs / unitUs) + 1) * unitUs,
    toUs - Math.floor((gapUs - 1) / unitUs) * unitUs,
    toUs - unitUs,
  ]);
  return [...new Set(times)].filter((atUs) => atUs <= toUs - gapUs / 5).sort((a, b) => a - b);
}

/**
 * The time at which a trial may end: a while after the failure. A stall has no such moment, and gets twice the time of
 * its faults and of its calm run, which took `calmUs`.
 */
export function horizonOf(run: FailingRun, calmUs: Micros): Micros {
  const { finding, notes } = run;
  // A final check may date its finding back, such as to the last change of a state.
  const detectedAtUs = Math.max(finding.at, notes.checkedAtUs);
  const horizonUs = finding.class === 'stalled' ? 2 * (lastChangeOf(run) + calmUs) : marginFactor * detectedAtUs;
  return roundedUp(Math.ceil(Math.max(leastSpanUs, horizonUs)));
}

/** Before any other trial, cuts a run that would go on for minutes after its failure and its faults. */
export async function cutLongEnd(smallest: Smallest, found: FailingRun): Promise<void> {
  const { scenario, registry } = smallest;
  if (isLack(found, registry) || awaitsProgress({ ...scenario, expect: [] }, registry) || scenario.calls) return;
  const virtualTimeMaxUs = roundedUp(longEndUs + 2 * Math.max(found.finding.at, lastChangeOf(found)), 1);
  if (virtualTimeMaxUs < scenario.virtualTimeMaxUs) await smallest.offer({ ...scenario, virtualTimeMaxUs });
}

/**
 * Ends the run soon after its failure and its faults. A scenario that waits for something keeps its limit, since no run
 * tells how long the fixed code will take.
 */
export async function endEarlier(smallest: Smallest): Promise<void> {
  const { scenario, registry, trials } = smallest;
  const run = await smallest.observed();
  if (isLack(run, registry) || awaitsProgress(scenario, registry) || awaitsCalls(scenario)) return;
  // After a crash, no run tells when a `sometimes` will hold.
  const isUnproven = Object.values(run.execution.summary.sometimes).includes(0);
  if (isUnproven && !scenario.faults.some(({ drawn }) => drawn)) return;
  const calm = await trials.findingsOf(calmed(scenario));
  const leastUs = Math.max(run.finding.at, lastChangeOf(run)) + aftermathUs;
  const longestUs = run.execution.complete ? run.execution.virtualUs : scenario.virtualTimeMaxUs;
  const { length: findingsMax } = run.execution.summary.findings;
  for (
    let endUs = roundedUp(Math.ceil(leastUs / microsPerSecond) * microsPerSecond);
    endUs < longestUs;
    endUs = roundedUp(2 * endUs, 1)
  ) {
    const calls = scenario.calls && { calls: { ...scenario.calls, endsAfterUs: null } };
    const shorter = { ...scenario, ...calls, virtualTimeMaxUs: endUs };
    if ((await trials.findingsOf(calmed(shorter))).length > calm.length) continue;
    if ((await trials.execute(shorter)).summary.findings.length > findingsMax) continue;
    if (await smallest.offer(shorter)) return;
  }
}

/** Whether a run has final checks, or a call has to end as expected or to wait for its moment or its node. */
function awaitsCalls({ calls }: ResolvedScenario): boolean {
  if (calls?.ending !== undefined) return true;
  return (calls?.written ?? []).some(
    ({ expect, trigger, who }) => expect !== undefined || trigger.kind !== 'time' || who.kind !== 'nodes',
  );
}
