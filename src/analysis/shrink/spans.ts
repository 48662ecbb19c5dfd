/** When faults begin and how long they last, and scenarios from which a span of time is cut out. */
import type { BasicEffect } from '../../faults/define.ts';
import type { Fault, Trigger } from '../../faults/faults.ts';
import { faultKindOf } from '../../faults/registry.ts';
import type { Micros } from '../../kernel/time.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';

/** One millisecond: the shortest duration that a user would write. */
export const leastSpanUs = 1_000;

/** When a fault begins; undefined if it waits for an observation or a frame. */
export function startOf({ trigger, effect }: Fault): Micros | undefined {
  return trigger.kind === 'time' && faultKindOf(effect).fromStart !== true ? trigger.atUs : undefined;
}

/** How long a fault lasts, or its nodes stay down; undefined if it states no duration. */
export function lengthOf({ effect }: { readonly effect: BasicEffect }): Micros | undefined {
  return 'inWrite' in effect ? effect.restartAfterUs : (effect.forUs ?? effect.restartAfterUs);
}

/** The kind of a fault, where all that take nodes down count as one. */
export const familyOf = ({ effect }: Fault): string => (faultKindOf(effect).lasts === 'restart' ? 'kill' : effect.kind);

export const startingAt = (fault: Fault, atUs: Micros): Fault => ({ ...fault, trigger: { kind: 'time', atUs } });

/** The fault with another duration, if it states one. */
export function lasting(fault: Fault, lengthUs: Micros): Fault {
  const { effect } = fault;
  if ('forUs' in effect && !('inWrite' in effect)) return { ...fault, effect: { ...effect, forUs: lengthUs } };
  return 'restartAfterUs' in effect ? { ...fault, effect: { ...effect, restartAfterUs: lengthUs } } : fault;
}

/** The fault moved to begin at `fromUs` and last until `toUs`, but at least 1 µs. */
export const spanning = (fault: Fault, fromUs: Micros, toUs: Micros): Fault =>
  lasting(startingAt(fault, fromUs), Math.max(1, toUs - fromUs));

/** The earliest time at which a trigger can fire. */
export const earliestOf = (trigger: Trigger): Micros =>
  trigger.kind === 'time' ? trigger.atUs : (trigger.sinceUs ?? 0);

/** Time 0 and the written times of faults and calls, in order and each once. */
export function momentsOf({ faults, calls }: ResolvedScenario): Micros[] {
  const starts = [...faults, ...(calls?.written ?? [])].map(({ trigger }) => earliestOf(trigger));
  const ends = faults.flatMap((fault) => {
    const startUs = startOf(fault);
    return startUs === undefined ? [] : [startUs + (lengthOf(fault) ?? 0)];
  });
  return [...new Set([0, ...starts, ...ends])].sort((a, b) => a - b);
}

/** The scenario in which all that is written for `toUs` or later happens `toUs − fromUs` earlier. */
export function withoutSpan(scenario: ResolvedScenario, fromUs: Micros, toUs: Micros): ResolvedScenario {
  const timeAfterCut = (atUs: Micros): Micros => (atUs >= toUs ? atUs - (toUs - fromUs) : Math.min(atUs, fromUs));
  const movedTrigger = (trigger: Trigger): Trigger => {
    if (trigger.kind === 'time') return { kind: 'time', atUs: timeAfterCut(trigger.atUs) };
    return trigger.sinceUs === undefined ? trigger : { ...trigger, sinceUs: timeAfterCut(trigger.sinceUs) };
  };
  const faults = scenario.faults.map((fault) => {
    const startUs = startOf(fault);
    if (startUs === undefined) return { ...fault, trigger: movedTrigger(fault.trigger) };
    return spanning(fault, timeAfterCut(startUs), timeAfterCut(startUs + (lengthOf(fault) ?? 0)));
  });
  const reseed = scenario.reseed.map(({ atUs, salt }) => ({ atUs: timeAfterCut(atUs), salt }));
  const { calls } = scenario;
  if (calls === undefined) return { ...scenario, faults, reseed };
  const written = calls.written.map((call) => ({ ...call, trigger: movedTrigger(call.trigger) }));
  const ending = calls.ending && { ending: { ...calls.ending, healAtUs: timeAfterCut(calls.ending.healAtUs) } };
  return { ...scenario, faults, reseed, calls: { ...calls, written, ...ending } };
}

/** The scenario without the faults and reseeds that begin after a time. */
export function withoutLaterThan(scenario: ResolvedScenario, lastUs: Micros): ResolvedScenario {
  const faults = scenario.faults.filter(({ trigger }) => earliestOf(trigger) <= lastUs);
  return { ...scenario, faults, reseed: scenario.reseed.filter(({ atUs }) => atUs <= lastUs) };
}
