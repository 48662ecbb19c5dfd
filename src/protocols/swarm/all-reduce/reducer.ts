/** A member as a reducer: of its own part, and of any part that failed its cross-check. */
import type { Micros } from '../../../kernel/time.ts';
import type { Mean } from './messages.ts';
import { passOn } from './ring.ts';
import {
  blame,
  changePart,
  isRobust,
  noMean,
  noteSilent,
  othersOf,
  ownWeight,
  seedFor,
  startJob,
  sendToMember,
  type Collection,
  type Purpose,
  type AllReduceStep,
} from './session.ts';
import type { ReduceInput, ReduceResult } from './tasks.ts';

function missingMembers(step: AllReduceStep, { passed, offers }: Pick<Collection, 'passed' | 'offers'>): number[] {
  const heard = new Set([passed ?? noMean, ...offers].flatMap(({ contributors }) => contributors));
  return othersOf(step).filter((member) => !heard.has(member));
}

/** Asks the members whose values are not in `passed` to send them directly. */
export function collectDirectly(step: AllReduceStep, part: number, passed: Mean | null, waitUs: Micros): void {
  const collection = { passed, offers: [], awaitsRing: false, dueUs: step.mono + waitUs };
  changePart(step, part, { collection });
  for (const member of missingMembers(step, collection)) {
    sendToMember(step, member, { kind: 'PartRequested', group: step.state.beginning.group, part });
  }
}

/**
 * Reduces a part once its collection is complete or due. The contributions go in by place, so their order of arrival
 * decides nothing.
 */
export function advanceCollection(step: AllReduceStep, part: number): void {
  const session = step.state;
  const { settings } = step;
  const { collection, piece } = session.parts[part]!;
  if (collection === null) return;
  const isDue = step.mono >= collection.dueUs;
  if (collection.awaitsRing) {
    if (isDue) collectDirectly(step, part, null, session.plan.stepUs);
    return;
  }
  const missing = missingMembers(step, collection);
  if (missing.length > 0 && !isDue) return;
  noteSilent(step, missing);
  changePart(step, part, { collection: null });
  const own = { values: piece, weight: ownWeight(step), contributors: [session.me] };
  const means = [collection.passed ?? noMean, own, ...collection.offers]
    .filter(({ values }) => values !== null)
    .toSorted((a, b) => a.contributors[0]! - b.contributors[0]!);
  const isShared = session.phase === 'reducing';
  const isMixed = (collection.passed?.values ?? null) !== null;
  startJob(step, { what: 'reduce', part, means, isMixed }, `${session.phase}-${part}`, {
    compression: settings.compression,
    span: session.plan.spans[part]!,
    ownWeight: own.weight,
    isShared,
    rule: isMixed ? { name: 'mean' } : settings.rule,
    // A mean from the ring can hold anything, so its error must not enter the next contribution of a member that
    // expects attacks.
    owed: isShared && !(isMixed && isRobust(step)) ? session.owed : null,
    terms: means.map(({ values, weight }) => ({ values: values!, weight })),
    seed: seedFor(step, 'reduce', part),
  } satisfies ReduceInput);
}

export function finishReduction(
  step: AllReduceStep,
  { part, means, isMixed }: Extract<Purpose, { what: 'reduce' }>,
  { values, error, unfit, refusal }: ReduceResult,
): void {
  const { group } = step.state.beginning;
  for (const { index, words } of unfit) {
    blame(step, means[index]!.contributors[0]!, 'unfitPart', `part ${part}: ${words}`);
  }
  if (refusal !== null) {
    step.reject('tooFewParts', { group, words: `part ${part}: ${refusal}` });
  }
  const counted = values === null ? [] : means.filter((_, place) => !unfit.some(({ index }) => index === place));
  const mean = {
    values,
    weight: counted.reduce((sum, { weight }) => sum + weight, 0),
    contributors: counted.flatMap(({ contributors }) => contributors).toSorted((a, b) => a - b),
  };
  const isPlain = step.state.phase === 'replacing';
  changePart(step, part, { result: { ...mean, isDirect: false, isRingMean: isMixed, isPlain } });
  if (isPlain) return;
  step.set({ shared: mean, sharedError: error });
  const relay = isMixed && values !== null;
  if (relay) passOn(step, { kind: 'PartReduced', group, part, ...mean, relay });
  for (const member of othersOf(step)) {
    if (!relay || step.state.seen.includes(`ResultRequested ${member}`)) shareWith(step, member);
  }
}

/** Sends the result of this member's part directly, if there is one yet. */
export function shareWith(step: AllReduceStep, member: number): void {
  const {
    shared,
    beginning: { group },
    me: part,
  } = step.state;
  if (shared !== null) sendToMember(step, member, { kind: 'PartReduced', group, part, ...shared, relay: false });
}
