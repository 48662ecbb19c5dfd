/**
 * Makes each fault of a failing scenario simpler: fewer members, a shorter span, a rounder moment, less
 * strength, a plainer kind.
 *
 * Every step offers one change and keeps it when the scenario still fails in the same way. Spans and
 * factors shrink towards numbers that a person would write. Which faults are there at all is decided
 * before, by delta debugging over their list.
 */
import type { Amount } from '../../faults/define.ts';
import type { Fault, FaultEffect } from '../../faults/faults.ts';
import { faultKindOf } from '../../faults/registry.ts';
import { smallestFailingPart } from './delta-debugging.ts';
import { rounderNumber, smallerNumber, smallestWhole } from './plain-numbers.ts';
import { selectionPlaces } from './selections.ts';
import type { Smallest } from './smallest.ts';
import { lasting, leastSpanUs, lengthOf, spanning, startingAt } from './spans.ts';

/** Simplifies every fault that is left. `kinds` are the message kinds that the run uses. */
export async function simplifyFaults(smallest: Smallest, kinds: readonly string[]): Promise<void> {
  for (const { id } of smallest.scenario.faults) {
    for (const simplify of [fewerMembers, plainerKind, rounderMoment, shorterSpan, lessStrength]) {
      const fault = smallest.fault(id);
      if (fault !== undefined) await simplify(fault, smallest);
    }
    const fault = smallest.fault(id);
    if (fault !== undefined) await oneMessageKind(fault, smallest, kinds);
  }
}

async function fewerMembers({ id, effect }: Fault, smallest: Smallest): Promise<void> {
  for (const place of selectionPlaces(effect).keys()) {
    // Members removed from one selection stay removed while the next is shrunk.
    const now = smallest.fault(id)!;
    const found = selectionPlaces(now.effect)[place];
    // A three-way partition may have lost a whole side, so its last selection may no longer exist.
    if (found === undefined || found.selection.kind !== 'nodes') continue;
    await smallestFailingPart(found.selection.nodes, async (nodes) => {
      const changed = found.put({ kind: 'nodes', nodes });
      return changed !== undefined && smallest.offerFault({ ...now, effect: changed });
    });
  }
}

async function plainerKind(fault: Fault, smallest: Smallest): Promise<void> {
  for (const effect of faultKindOf(fault.effect).weaker?.plainer?.(fault.effect, false) ?? []) {
    if (await smallest.offerFault({ ...fault, effect })) return plainerKind({ ...fault, effect }, smallest);
  }
}

async function oneMessageKind(fault: Fault, smallest: Smallest, kinds: readonly string[]): Promise<void> {
  for (const effect of faultKindOf(fault.effect).weaker?.ofOneMessage?.(fault.effect, kinds) ?? []) {
    if (await smallest.offerFault({ ...fault, effect })) return;
  }
}

/** Shortens the duration of a fault while the scenario still fails. */
export async function shorterSpan(fault: Fault, smallest: Smallest): Promise<void> {
  const lengthUs = lengthOf(fault) ?? 0;
  const offer = (otherUs: number): Promise<boolean> => smallest.offerFault(lasting(fault, otherUs));
  if (lengthUs === 0 || (lengthUs < leastSpanUs && (await offer(leastSpanUs)))) return;
  await smallerNumber(lengthUs, offer, leastSpanUs);
}

async function rounderMoment(fault: Fault, smallest: Smallest): Promise<void> {
  const { trigger } = fault;
  if (trigger.kind === 'time') {
    if (trigger.atUs === 0 || faultKindOf(fault.effect).fromStart === true) return;
    const endUs = trigger.atUs + (lengthOf(fault) ?? 0);
    // The fault keeps its duration, or else its end.
    const offer = async (atUs: number): Promise<boolean> =>
      (await smallest.offerFault(startingAt(fault, atUs))) ||
      (atUs < endUs && smallest.offerFault(spanning(fault, atUs, endUs)));
    await rounderNumber(trigger.atUs, offer, 'down');
    return;
  }
  await plainerRecord({ ...fault, trigger }, smallest);
}

/** A fault that is triggered by an observation. */
type AwaitingFault = Fault & { readonly trigger: Extract<Fault['trigger'], { kind: 'record' }> };

/**
 * Simplifies the trigger: an earlier observation (round 1 instead of round 5), no deadline, and no delay before the
 * fault.
 */
async function plainerRecord(fault: AwaitingFault, smallest: Smallest): Promise<void> {
  let { trigger } = fault;
  const offer = async (changed: AwaitingFault['trigger']): Promise<boolean> => {
    const fails = await smallest.offerFault({ ...fault, trigger: changed });
    if (fails) trigger = changed;
    return fails;
  };
  const { beforeUs, ...unending } = trigger;
  if (beforeUs !== undefined) await offer(unending);
  const { atOnce, ...unbounded } = trigger;
  if (atOnce !== undefined) await offer(unbounded);
  const { occurrence, ...atFirst } = trigger;
  if (occurrence !== undefined && !(await offer(atFirst))) {
    await smallestWhole(occurrence, (earlier) => offer({ ...trigger, occurrence: earlier }));
  }
  const { sinceUs, ...fromStart } = trigger;
  if (sinceUs !== undefined && !(await offer(fromStart))) {
    await rounderNumber(sinceUs, (rounderUs) => offer({ ...trigger, sinceUs: rounderUs }), 'down');
  }
  for (const [field, value] of Object.entries(trigger.where)) {
    if (typeof value !== 'number' || !Number.isSafeInteger(value) || value <= 1) continue;
    await smallestWhole(value, (number) => offer({ ...trigger, where: { ...trigger.where, [field]: number } }));
  }
  if (trigger.offsetUs === 0 || (await offer({ ...trigger, offsetUs: 0 }))) return;
  await smallerNumber(trigger.offsetUs, (offsetUs) => offer({ ...trigger, offsetUs }), leastSpanUs);
}

/** Reduces factors, delays, jumps, drifts and task failure rates. Link probabilities are handled in named-frames.ts. */
async function lessStrength({ id, effect }: Fault, smallest: Smallest): Promise<void> {
  const amountsOf = (one: FaultEffect): readonly Amount<FaultEffect>[] => faultKindOf(one).weaker?.amounts?.(one) ?? [];
  for (const place of amountsOf(effect).keys()) {
    // A reduced amount stays reduced while the next is shrunk.
    const fault = smallest.fault(id)!;
    const { size, least, put } = amountsOf(fault.effect)[place]!;
    if (size > least) {
      await smallerNumber(size, (smaller) => smallest.offerFault({ ...fault, effect: put(smaller) }), least);
    }
  }
}
