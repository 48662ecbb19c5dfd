/**
 * Decides whether a control run has failed in the same way as the run that it is compared with.
 *
 * A run that stalls, ends early or cannot merge misses a bound on accuracy too, but says nothing about the attack.
 */
import { limitOf } from '../../judge/end-bounds.ts';
import { failsTheSameWay } from '../../judge/failure-shape.ts';
import { compares } from '../../judge/measures.ts';
import type { Finding } from '../../judge/verdict.ts';
import { abridged, counted, printable } from '../../kernel/text/plain-words.ts';
import type { Execution } from '../../run/execute.ts';
import { trialEnd } from '../../run/trial.ts';
import type { MeasureExpectation } from '../../scenario/resolved.ts';

/** The failure that a control has to repeat. `property` is empty if it concerns none, as a stall does. */
export interface WantedFailure {
  readonly property: string;
  /** Present if the property is a bound on a measure. */
  readonly bound: MeasureExpectation | undefined;
}

const quote = (text: string): string => abridged(printable(text.split('\n')[0]!), 160);

/** A finding as the end of a sentence. */
export function describeFinding({ class: kind, property, message }: Finding): string {
  return `${kind}: ${property === '' ? '' : `${quote(property)}: `}${quote(message)}`;
}

/** The stall or the crash that has ended a run. */
const findBreakdown = ({ findings }: Execution): Finding | undefined =>
  findings.find(({ property }) => property === '');

function describeProgress({ outcome: { rounds } }: Execution): string {
  if (rounds === null) return '';
  return rounds === 0 ? ' before its first round had ended' : ` after ${counted(rounds, 'round')}`;
}

/** How the course of the control differs: in whether it broke down, in its rounds, or in its merges. */
function compareCourses(control: Execution, failed: Execution): string | undefined {
  const breakdown = findBreakdown(control);
  const wanted = findBreakdown(failed);
  const [rounds = 0, wantedRounds = 0] = [control, failed].map(({ outcome }) => outcome.rounds ?? 0);
  if (breakdown !== undefined && (breakdown.class !== wanted?.class || rounds !== wantedRounds)) {
    const verb = breakdown.class === 'stalled' ? 'stalled' : 'crashed';
    return `the run ${verb}${describeProgress(control)}: ${quote(breakdown.message)}`;
  }
  if (breakdown === undefined && wanted !== undefined) return 'the run came to its end, which the failing run did not';
  if (rounds < wantedRounds) {
    const reason = control.stopReason === undefined ? '' : `: ${quote(control.stopReason)}`;
    return `the run ended${describeProgress(control)}, and the failing run after ${wantedRounds}${reason}`;
  }

  const [merged = 0, wantedMerged = 0] = [control, failed].map(({ merges }) => merges?.mergedRounds);
  if (merged >= wantedMerged) return undefined;
  const reason = control.merges?.firstFailure === undefined ? '' : `: ${quote(control.merges.firstFailure)}`;
  return `the run merged updates in ${counted(merged, 'round')}, and the failing run in ${wantedMerged}${reason}`;
}

/** Whether the final value is within the bound. The run has then missed it only in time, or only for a while. */
function endsWithin({ outcome }: Execution, bound: MeasureExpectation): boolean {
  const value = outcome.measures[bound.measure];
  const limit = limitOf(bound);
  return value !== undefined && limit !== undefined && compares(value, bound.comparison, limit);
}

/**
 * What a control has done instead of failing as `failed` did; undefined if it has failed in the same way. Both runs
 * must have a finding about the property.
 */
export function describeOtherEnd(
  control: Execution,
  failed: Execution,
  { property, bound }: WantedFailure,
): string | undefined {
  const course = compareCourses(control, failed);
  const lacksValue = ({ outcome }: Execution): boolean => bound !== undefined && !(bound.measure in outcome.measures);
  if (lacksValue(control) && !lacksValue(failed)) {
    const how = course?.replace('the run', 'it') ?? 'too few nodes may have been left for a quorum';
    return `the run ended without ${bound!.measure}; ${how}`;
  }
  if (course !== undefined) return course;

  const [own, wanted] = [control, failed].map(trialEnd);
  const [finding, wantedFinding] = [own!, wanted!].map(({ findings }) =>
    findings.find((one) => one.property === property),
  );
  const otherwise = `the run failed for another reason (${describeFinding(finding!)})`;
  if (finding!.class !== wantedFinding?.class) return otherwise;
  if (bound !== undefined) {
    const isOnlyLate = bound.kind === 'eventually' && endsWithin(control, bound) && !endsWithin(failed, bound);
    return isOnlyLate ? `the run reached the bound on ${bound.measure}, only too late` : undefined;
  }
  // Only the most severe finding of a run has a shape.
  const hasShapes = finding === own!.findings[0] && wantedFinding === wanted!.findings[0];
  return hasShapes && !failsTheSameWay(own!.shape!, wanted!.shape!) ? otherwise : undefined;
}
