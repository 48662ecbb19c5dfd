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
  tell,
  type Collection,
  type Purpose,
  type Turn,
} from './session.ts';
import type { ReduceInput, ReduceResult } from './tasks.ts';

function lacking(turn: Turn, { passed, offers }: Pick<Collection, 'passed' | 'offers'>): number[] {
  const heard = new Set([passed ?? noMean, ...offers].flatMap(({ contributors }) => contributors));
  return othersOf(turn).filter((member) => !heard.has(member));
}

/** Asks the members whose values are not in `passed` to send them directly. */
export function collectDirectly(turn: Turn, part: number, passed: Mean | null, waitUs: Micros): void {
  const collection = { passed, offers: [], awaitsRing: false, dueUs: turn.nowUs + waitUs };
  changePart(turn, part, { collection });
  for (const member of lacking(turn, collection)) {
    tell(turn, member, { kind: 'PartRequested', group: turn.session.beginning.group, part });
  }
}

/**
 * Reduces a part once its collection is complete or due. The contributions go in by place, so their order of arrival
 * decides nothing.
 */
export function advanceCollection(turn: Turn, part: number): void {
  const { session, settings } = turn;
  const { collection, piece } = session.parts[part]!;
  if (collection === null) return;
  const isDue = turn.nowUs >= collection.dueUs;
  if (collection.awaitsRing) {
    if (isDue) collectDirectly(turn, part, null, session.plan.stepUs);
    return;
  }
  const missing = lacking(turn, collection);
  if (missing.length > 0 && !isDue) return;
  noteSilent(turn, missing);
  changePart(turn, part, { collection: null });
  const own = { values: piece, weight: ownWeight(turn), contributors: [session.me] };
  const means = [collection.passed ?? noMean, own, ...collection.offers]
    .filter(({ values }) => values !== null)
    .toSorted((a, b) => a.contributors[0]! - b.contributors[0]!);
  const isShared = session.phase === 'reducing';
  const isMixed = (collection.passed?.values ?? null) !== null;
  startJob(turn, { what: 'reduce', part, means, isMixed }, `${session.phase}-${part}`, {
    compression: settings.compression,
    span: session.plan.spans[part]!,
    ownWeight: own.weight,
    isShared,
    rule: isMixed ? { name: 'mean' } : settings.rule,
    // A mean from the ring can hold anything, so its error must not enter the next contribution of a member that
    // expects attacks.
    owed: isShared && !(isMixed && isRobust(turn)) ? session.owed : null,
    terms: means.map(({ values, weight }) => ({ values: values!, weight })),
    seed: seedFor(turn, 'reduce', part),
  } satisfies ReduceInput);
}

export function finishReduction(
  turn: Turn,
  { part, means, isMixed }: Extract<Purpose, { what: 'reduce' }>,
  { values, error, unfit, refusal }: ReduceResult,
): void {
  const { session } = turn;
  const { group } = session.beginning;
  for (const { index, words } of unfit) {
    blame(turn, means[index]!.contributors[0]!, 'unfitPart', `part ${part}: ${words}`);
  }
  if (refusal !== null) {
    turn.commands.push({ type: 'reject', reason: 'tooFewParts', data: { group, words: `part ${part}: ${refusal}` } });
  }
  const counted = values === null ? [] : means.filter((_, place) => !unfit.some(({ index }) => index === place));
  const mean = {
    values,
    weight: counted.reduce((sum, { weight }) => sum + weight, 0),
    contributors: counted.flatMap(({ contributors }) => contributors).toSorted((a, b) => a - b),
  };
  const isPlain = session.phase === 'replacing';
  changePart(turn, part, { result: { ...mean, isDirect: false, isRingMean: isMixed, isPlain } });
  if (isPlain) return;
  session.shared = mean;
  session.sharedError = error;
  const relay = isMixed && values !== null;
  if (relay) passOn(turn, { kind: 'PartReduced', group, part, ...mean, relay });
  for (const member of othersOf(turn)) {
    if (!relay || session.seen.includes(`ResultRequested ${member}`)) shareWith(turn, member);
  }
}

/** Sends the result of this member's part directly, if there is one yet. */
export function shareWith(turn: Turn, member: number): void {
  const {
    shared,
    beginning: { group },
    me: part,
  } = turn.session;
  if (shared !== null) tell(turn, member, { kind: 'PartReduced', group, part, ...shared, relay: false });
}
