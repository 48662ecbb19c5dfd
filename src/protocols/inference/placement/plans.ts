/**
 * Which server holds which span. Every server keeps a whole plan, and all rank plans by one potential.
 *
 * A server adopts a plan, found or received, only if it ranks strictly higher than its current plan. The order is total
 * and there are finitely many plans. So while the members stay the same, a server's plan changes finitely often, no
 * matter what it receives or when. Servers with the same members end with the highest plan that any of them held.
 *
 * In Petals (Borzunov et al. 2023) each server moves alone on what it last heard, so two can move to the same gap and
 * back for ever. Here two proposals are two whole plans, and one of them wins.
 */
import { compareText, type NodeId } from '../../../kernel/ids.ts';
import type { Plan } from './messages.ts';
import { lengthOf, memoryOf, overlapOf, reachOf, stepUs, type Figures, type LayerCosts, type Span } from './spans.ts';
import { tile } from './tiling.ts';

export type Member = Figures & {
  readonly server: NodeId;
  readonly memoryBytes: number;
  readonly fixed: { readonly span: Span | null } | null;
  /** False if the server is doubted, or if its device declines work or is leaving. */
  readonly isReliable: boolean;
  /**
   * These two fields guide the search, and do not affect the order of plans. A metered server moves only to fill a
   * hole: a layer with too few holders for requests to find a route.
   */
  readonly isMetered: boolean;
  readonly serving: Span | null;
};

/** `members` are in id order. */
export type Planning = {
  readonly costs: LayerCosts;
  readonly members: readonly Member[];
  readonly replicas: number;
  readonly margin: number;
  /** Whether clients verify, so that a layer with only one reliable holder is a hole too. */
  readonly needsTwo?: boolean | undefined;
};

/** The span of each member. */
export type Spans = readonly (Span | null)[];

/**
 * The rank of a plan, compared term by term from the left. The first seven terms count:
 * - the layers with a holder;
 * - the layers with at least one, two and three reliable holders;
 * - the layers with at least two and three holders of any kind;
 * - the servers with a span.
 *
 * The last term is the tokens per second of the slowest layer. Because holders of any kind come first, a false doubt
 * never costs a layer its only holder.
 */
type Potential = readonly number[];
const countTerms = 7;
/** How many leading terms of a potential show holes. */
const holeTermsOf = ({ needsTwo }: Planning): number => (needsTwo === true ? 3 : 2);

/**
 * For each layer: its holders, its reliable holders, and their total tokens per second. `busy` counts the servers with
 * a span.
 */
type Tally = { holders: number[]; reliable: number[]; rates: number[]; busy: number };

const rateOf = (costs: LayerCosts, member: Member, span: Span): number => 1e6 / stepUs(costs, member, span);

function tallyOf({ costs, members }: Planning, spans: Spans): Tally {
  const zeros = (): number[] => Array.from({ length: costs.count }, () => 0);
  const tally = { holders: zeros(), reliable: zeros(), rates: zeros(), busy: 0 };
  for (const [index, span] of spans.entries()) if (span !== null) addToTally(tally, costs, members[index]!, span);
  return tally;
}

function addToTally(tally: Tally, costs: LayerCosts, member: Member, span: Span): Tally {
  const rate = rateOf(costs, member, span);
  for (let layer = span.from; layer < span.to; layer += 1) {
    tally.holders[layer]! += 1;
    tally.reliable[layer]! += Number(member.isReliable);
    tally.rates[layer]! += rate;
  }
  tally.busy += 1;
  return tally;
}

function potentialOfTally({ holders, reliable, rates, busy }: Tally, replicas: number): Potential {
  const layers = (counts: readonly number[], least: number): number =>
    least > replicas ? 0 : counts.reduce((sum, count) => sum + Number(count >= least), 0);
  return [
    layers(holders, 1),
    layers(reliable, 1),
    layers(reliable, 2),
    layers(reliable, 3),
    layers(holders, 2),
    layers(holders, 3),
    busy,
    Math.min(...rates),
  ];
}

const potentialOf = (planning: Planning, spans: Spans): Potential =>
  potentialOfTally(tallyOf(planning, spans), planning.replicas);

/** Positive if `a` is higher in its first `terms` terms. */
function comparePotentials(a: Potential, b: Potential, terms = a.length): number {
  for (let term = 0; term < terms; term += 1) if (a[term] !== b[term]) return a[term]! - b[term]!;
  return 0;
}

function isWorthMoving(potentialAfter: Potential, potentialBefore: Potential, margin: number): boolean {
  const counts = comparePotentials(potentialAfter, potentialBefore, countTerms);
  return (
    counts > 0 || (counts === 0 && potentialAfter[countTerms]! > potentialBefore[countTerms]! * (1 + margin + 1e-9))
  );
}

/** The span that a plan gives each member. The plan may be hostile, so an invalid or oversized span becomes null. */
function spansOf({ costs, members }: Planning, plan: Plan): Spans {
  return members.map(({ server, fixed, memoryBytes }) => {
    const span = (fixed === null ? plan.find((hop) => hop.server === server) : fixed.span) ?? null;
    const fits = span !== null && span.from < span.to && span.to <= costs.count && memoryOf(costs, span) <= memoryBytes;
    return fits ? { from: span.from, to: span.to } : null;
  });
}

/** The spans that fit into this memory, and that are not part of a longer span that fits. */
function longestSpans(costs: LayerCosts, memoryBytes: number): Span[] {
  const spans: Span[] = [];
  for (let from = 0; from < costs.count; from += 1) {
    const to = reachOf(costs, from, memoryBytes);
    if (to > Math.max(from, spans.at(-1)?.to ?? 0)) spans.push({ from, to });
  }
  return spans;
}

/**
 * The best move of any of the `movers`. Ties go to the move that fetches the fewest layers, and then to the move that
 * helps the slowest layers.
 */
function bestMove(planning: Planning, spans: Spans, movers: readonly number[]): Spans | null {
  const { costs, members, replicas, margin } = planning;
  const holeTerms = holeTermsOf(planning);
  const potentialBefore = potentialOf(planning, spans);
  let best: { spans: Spans; rank: Potential } | null = null;
  for (const index of movers) {
    const member = members[index]!;
    const { holders, reliable, rates, busy } = tallyOf(planning, spans.with(index, null));
    for (const span of longestSpans(costs, member.memoryBytes)) {
      const tally = addToTally(
        { holders: [...holders], reliable: [...reliable], rates: [...rates], busy },
        costs,
        member,
        span,
      );
      const potentialAfter = potentialOfTally(tally, replicas);
      const isImprovement = member.isMetered
        ? comparePotentials(potentialAfter, potentialBefore, holeTerms) > 0
        : isWorthMoving(potentialAfter, potentialBefore, margin);
      if (!isImprovement) continue;
      const layersToFetch = lengthOf(span) - lengthOf(overlapOf(span, member.serving));
      const slowness = tally.rates.reduce((sum, rate) => sum + (rate > 0 ? 1 / rate : 0), 0);
      const rank = [
        ...potentialAfter.slice(0, countTerms),
        -Number(member.isMetered),
        potentialAfter[countTerms]!,
        -layersToFetch,
        -slowness,
      ];
      if (best === null || comparePotentials(rank, best.rank) > 0) best = { spans: spans.with(index, span), rank };
    }
  }
  return best?.spans ?? null;
}

/** Places the idle servers, largest first, and then repeats the best move until no move is worthwhile. */
function climb(planning: Planning, start: Spans): Spans {
  const { members } = planning;
  const movers = [...members.keys()].filter((index) => members[index]!.fixed === null);
  const idleMovers = movers.filter((index) => start[index] === null && !members[index]!.isMetered);
  let spans = start;
  for (const index of idleMovers.sort((a, b) => members[b]!.memoryBytes - members[a]!.memoryBytes)) {
    spans = bestMove(planning, spans, [index]) ?? spans;
  }
  for (let next = bestMove(planning, spans, movers); next !== null; next = bestMove(planning, spans, movers)) {
    spans = next;
  }
  return spans;
}

/**
 * Improves a plan. Single moves come first, because they disturb least. All servers are placed afresh only at the
 * start, or if a hole remains.
 */
function improve(planning: Planning, spans: Spans): Spans {
  const { costs, members, margin } = planning;
  const isFirst = members.every(({ fixed }, index) => fixed !== null || spans[index] === null);
  const holeTerms = holeTermsOf(planning);
  let best = climb(planning, spans);
  const triedCounts = new Set<number>();
  for (const admits of [
    (member: Member) => member.isReliable && !member.isMetered,
    (member: Member) => member.isReliable,
    () => true,
  ]) {
    const potentialBefore = potentialOf(planning, best);
    const admittedCount = members.filter(admits).length;
    if (
      triedCounts.has(admittedCount) ||
      (potentialBefore[holeTerms - 1] === costs.count && (!isFirst || triedCounts.size > 0))
    ) {
      continue;
    }
    triedCounts.add(admittedCount);
    const tiledSpans = tile(planning, spans, admits);
    if (tiledSpans === null) continue;
    const freshSpans = climb(planning, tiledSpans);
    const potentialAfter = potentialOf(planning, freshSpans);
    if (
      comparePotentials(potentialAfter, potentialBefore, holeTerms) > 0 ||
      (isFirst && isWorthMoving(potentialAfter, potentialBefore, margin))
    ) {
      best = freshSpans;
    }
  }
  return best;
}

export const planText = (plan: Plan): string => plan.map(({ server, from, to }) => `${server}:${from}-${to}`).join(' ');

export type RankedPlan = { readonly plan: Plan; readonly potential: Potential };

/** Whether every layer has the holders that requests need, reliable or not. */
export const isHeld = ({ costs, needsTwo }: Planning, { potential }: RankedPlan): boolean =>
  potential[needsTwo === true ? 4 : 0] === costs.count;

function toRankedPlan(planning: Planning, spans: Spans): RankedPlan {
  const plan = spans.flatMap((span, index) =>
    span === null ? [] : [{ server: planning.members[index]!.server, ...span }],
  );
  return { plan, potential: potentialOf(planning, spans) };
}

type PlanInWords = { readonly plan: string; readonly potential: Potential };

/** The total order of plans: positive if `a` is higher. The text breaks ties. */
export const comparePlans = (a: PlanInWords, b: PlanInWords): number =>
  comparePotentials(a.potential, b.potential) || compareText(b.plan, a.plan);

/** The highest of these plans. The list must not be empty. */
export function highestPlan(planning: Planning, plans: readonly Plan[]): RankedPlan {
  const distinctPlans = [...new Map(plans.map((plan) => [planText(plan), plan])).values()];
  const isHigher = (a: RankedPlan, b: RankedPlan): boolean =>
    comparePlans({ ...a, plan: planText(a.plan) }, { ...b, plan: planText(b.plan) }) > 0;
  return distinctPlans
    .map((plan) => toRankedPlan(planning, spansOf(planning, plan)))
    .reduce((best, candidate) => (isHigher(candidate, best) ? candidate : best));
}

/**
 * Takes the highest of a server's own plan and the plans that it has received, and improves it while moves are
 * worthwhile.
 */
export function nextPlan(planning: Planning, plans: readonly Plan[]): RankedPlan {
  return toRankedPlan(planning, improve(planning, spansOf(planning, highestPlan(planning, plans).plan)));
}

export function plannedSpan(plan: Plan, server: NodeId): Span | null {
  const hop = plan.find((candidate) => candidate.server === server);
  return hop === undefined ? null : { from: hop.from, to: hop.to };
}
