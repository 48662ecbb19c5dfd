/** Collects what each fault did before a failure, and selects the *main faults*, which the story describes in full. */
import type { Fault } from '../../../faults/faults.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { Needs } from '../needed-faults.ts';
import type { Disputed } from './disputed.ts';
import { fateOf, type FaultImpact } from './fault-moments.ts';
import type { FaultWatch, DisruptedMessage, NodeStrike } from './fault-watch.ts';
import type { Move } from './moves.ts';
import type { Routine } from './routine.ts';
import type { FullStep } from './step-watch.ts';

/** What is known of the faults of a run. */
export interface FaultSources {
  readonly faults: readonly Fault[];
  readonly needs: Needs;
  readonly programNodes: ReadonlySet<NodeId>;
  readonly hits: FaultWatch;
  readonly steps: ReadonlyMap<number, FullStep>;
  /** When the failure was complete. */
  readonly endAt: Micros;
}

/**
 * Untested faults become main faults only up to this number. If more faults are needed, most of them only shift the
 * timing.
 */
export const usualMainFaultsMax = 12;
const mainFaultsMax = 50;

/** The nodes and messages that each fault hit. `moves` are the moves of the disputed values. */
export function collectFaultImpacts(
  { needs, faults, hits, steps, endAt, programNodes }: FaultSources,
  messages: readonly DisruptedMessage[],
  moves: readonly Move[],
  routine: Routine,
): FaultImpact[] {
  // A kill or a pause is shown with its node's last step that was not routine.
  const movingSteps = new Set(moves.map(({ step }) => step));
  const isNotable = (step: FullStep): boolean => {
    if (step.input.kind === 'restored') return step.isRestart;
    if (programNodes.has(step.node) && step.sent.length > 0) return true;
    const hasSaved = step.saves.some(({ after }) => after !== undefined);
    return hasSaved || step.observed.length > 0 || movingSteps.has(step) || routine.hasRareChange(step);
  };
  const notableSteps = Map.groupBy([...steps.values()].filter(isNotable), ({ node }) => node);
  const findLastStep = ({ node, what, after, isDeath }: NodeStrike): FullStep | undefined =>
    (isDeath || what === 'pause') && steps.has(after)
      ? notableSteps.get(node)?.findLast(({ sequence }) => sequence <= after)
      : undefined;

  const faultsById = new Map(faults.map((fault) => [fault.id, fault]));
  const strikesByFault = Map.groupBy(
    hits.strikes.filter(({ at }) => at <= endAt),
    ({ fault }) => fault,
  );
  const messagesByFault = Map.groupBy(
    messages.flatMap((message) => Array.from(message.faults, (fault) => ({ fault, message }))),
    ({ fault }) => fault,
  );

  return needs.faults.map((need) => {
    const strikes = strikesByFault.get(need.id) ?? [];
    return {
      ...need,
      fault: faultsById.get(need.id),
      strikes: strikes.map((strike, place) => ({
        ...strike,
        lastStep: place === 0 ? findLastStep(strike) : undefined,
      })),
      messages: (messagesByFault.get(need.id) ?? []).map(({ message }) => message),
      held: strikes.flatMap((strike) => (strike.isDeath ? listHeldValues(strike, moves) : [])),
      hasMore: hits.overflowing.has(need.id),
    };
  });
}

/** The disputed values that a node had in memory when a fault struck it. */
function listHeldValues({ node, after }: NodeStrike, moves: readonly Move[]): string[] {
  const earlierMoves = moves.filter(
    ({ step, isWhole, fields }) => isWhole && fields.length > 0 && step.node === node && step.sequence <= after,
  );
  const latestVerbs = new Map(earlierMoves.map(({ value, verb }) => [value.words, verb]));
  return [...latestVerbs].flatMap(([value, verb]) => (verb === 'creates' || verb === 'stores' ? value : []));
}

/**
 * How directly a fault touched a disputed value: 2 for stopping a node that held such a value, plus 1 for hitting a
 * message that carried one.
 */
function scoreRelevance({ need, held, messages }: FaultImpact, disputed: Disputed): number {
  const hasHitValue = messages.some(
    (message) => disputed.areIn(message.fields) && (need !== 'spare' || fateOf(message) !== 'delayed'),
  );
  return (held.length > 0 ? 2 : 0) + (hasHitValue ? 1 : 0);
}

const hasHit = ({ strikes, messages }: FaultImpact): boolean => strikes.length + messages.length > 0;

/** Whether the failure needs a fault, or may need it. */
const mayBeNeeded = (impact: FaultImpact): boolean =>
  impact.need === 'untested' ? hasHit(impact) : impact.need !== 'spare';

/**
 * Divides faults into the `main` faults, further `relevant` faults that touched a disputed value, and `background`
 * faults that may be needed.
 */
export function rankFaults(
  impacts: readonly FaultImpact[],
  disputed: Disputed,
  isEveryHitRelevant = false,
): Record<'main' | 'relevant' | 'background', FaultImpact[]> {
  const relevance = new Map(impacts.map((impact) => [impact, scoreRelevance(impact, disputed)]));
  const candidates = impacts.filter(mayBeNeeded);
  const testedCount = candidates.filter(({ need }) => need !== 'untested').length;

  const main = candidates
    .toSorted(
      (a, b) => Number(b.need === 'needed') - Number(a.need === 'needed') || relevance.get(b)! - relevance.get(a)!,
    )
    .slice(0, Math.min(mainFaultsMax, Math.max(usualMainFaultsMax, testedCount)));

  const otherImpacts = impacts.filter((impact) => !main.includes(impact));
  const isRelevant = (impact: FaultImpact): boolean =>
    relevance.get(impact)! > 0 || (isEveryHitRelevant && hasHit(impact));
  return {
    main,
    relevant: otherImpacts.filter(isRelevant),
    background: otherImpacts.filter((impact) => !isRelevant(impact) && mayBeNeeded(impact)),
  };
}
