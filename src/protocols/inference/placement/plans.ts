/**
 * Which server holds which span. Every server keeps a whole plan, and all rank plans by one potential.
 *
 * A server replaces its plan only by one that ranks strictly higher, whether it found that plan or heard it. The order
 * is total and plans are finite, so while the members stay the same its plan changes finitely often, no matter what
 * others send or when. Servers with the same members end with the same plan, the highest that any of them held.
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
  /** False if it is doubted, or if its device declines or leaves. */
  readonly isReliable: boolean;
  /** These two guide the search, and do not affect the order of plans. A metered server moves only to fill a hole. */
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
 * Compared from the left: the layers with a holder; with one, two and three reliable holders; with two and three of any
 * kind; the servers with a span; the tokens per second of the slowest layer. A false doubt thus never costs a layer its
 * only holder.
 */
type Potential = readonly number[];
const countTerms = 7;
/** The first terms, which fall short if requests find no route. */
const holeTermsOf = ({ needsTwo }: Planning): number => (needsTwo === true ? 3 : 2);

/** By layer: its holders, its reliable holders, and their tokens per second together. */
type Tally = { holders: number[]; reliable: number[]; rates: number[]; busy: number };

const rateOf = (costs: LayerCosts, member: Member, span: Span): number => 1e6 / stepUs(costs, member, span);

function tallyOf({ costs, members }: Planning, spans: Spans): Tally {
  const zeros = (): number[] => Array.from({ length: costs.count }, () => 0);
  const tally = { holders: zeros(), reliable: zeros(), rates: zeros(), busy: 0 };
  for (const [index, span] of spans.entries()) if (span !== null) add(tally, costs, members[index]!, span);
  return tally;
}

function add(tally: Tally, costs: LayerCosts, member: Member, span: Span): Tally {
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

function isWorthMoving(after: Potential, before: Potential, margin: number): boolean {
  const counts = comparePotentials(after, before, countTerms);
  return counts > 0 || (counts === 0 && after[countTerms]! > before[countTerms]! * (1 + margin + 1e-9));
}

/** What any plan, also a hostile one, means for these members. */
function spansOf({ costs, members }: Planning, plan: Plan): Spans {
  return members.map(({ server, fixed, memoryBytes }) => {
    const span = (fixed === null ? plan.find((hop) => hop.server === server) : fixed.span) ?? null;
    const fits = span !== null && span.from < span.to && span.to <= costs.count && memoryOf(costs, span) <= memoryBytes;
    return fits ? { from: span.from, to: span.to } : null;
  });
}

/** The spans that fit and lie in no longer one that does. */
function longestSpans(costs: LayerCosts, memoryBytes: number): Span[] {
  const spans: Span[] = [];
  for (let from = 0; from < costs.count; from += 1) {
    const to = reachOf(costs, from, memoryBytes);
    if (to > Math.max(from, spans.at(-1)?.to ?? 0)) spans.push({ from, to });
  }
  return spans;
}

/** The best move of one of the `movers`. Among equals it fetches the fewest layers, and then helps the slowest ones. */
function bestMove(planning: Planning, spans: Spans, movers: readonly number[]): Spans | null {
  const { costs, members, replicas, margin } = planning;
  const holeTerms = holeTermsOf(planning);
  const before = potentialOf(planning, spans);
  let best: { spans: Spans; rank: Potential } | null = null;
  for (const index of movers) {
    const member = members[index]!;
    const { holders, reliable, rates, busy } = tallyOf(planning, spans.with(index, null));
    for (const span of longestSpans(costs, member.memoryBytes)) {
      const tally = add(
        { holders: [...holders], reliable: [...reliable], rates: [...rates], busy },
        costs,
        member,
        span,
      );
      const after = potentialOfTally(tally, replicas);
      const isImprovement = member.isMetered
        ? comparePotentials(after, before, holeTerms) > 0
        : isWorthMoving(after, before, margin);
      if (!isImprovement) continue;
      const fetched = lengthOf(span) - lengthOf(overlapOf(span, member.serving));
      const slowness = tally.rates.reduce((sum, rate) => sum + (rate > 0 ? 1 / rate : 0), 0);
      const rank = [...after.slice(0, countTerms), -Number(member.isMetered), after[countTerms]!, -fetched, -slowness];
      if (best === null || comparePotentials(rank, best.rank) > 0) best = { spans: spans.with(index, span), rank };
    }
  }
  return best?.spans ?? null;
}

/** Places the idle servers, largest first, and then makes the best move until none is worth it. */
function climb(planning: Planning, start: Spans): Spans {
  const { members } = planning;
  const movers = [...members.keys()].filter((index) => members[index]!.fixed === null);
  const idle = movers.filter((index) => start[index] === null && !members[index]!.isMetered);
  let spans = start;
  for (const index of idle.sort((a, b) => members[b]!.memoryBytes - members[a]!.memoryBytes)) {
    spans = bestMove(planning, spans, [index]) ?? spans;
  }
  for (let next = bestMove(planning, spans, movers); next !== null; next = bestMove(planning, spans, movers)) {
    spans = next;
  }
  return spans;
}

/**
 * Single moves come first, because they disturb least. All servers are placed afresh only at the start, or if a hole
 * remains.
 */
function improve(planning: Planning, spans: Spans): Spans {
  const { costs, members, margin } = planning;
  const isFirst = members.every(({ fixed }, index) => fixed !== null || spans[index] === null);
  const holeTerms = holeTermsOf(planning);
  let best = climb(planning, spans);
  const tried = new Set<number>();
  for (const admits of [
    (one: Member) => one.isReliable && !one.isMetered,
    (one: Member) => one.isReliable,
    () => true,
  ]) {
    const before = potentialOf(planning, best);
    const admitted = members.filter(admits).length;
    if (tried.has(admitted) || (before[holeTerms - 1] === costs.count && (!isFirst || tried.size > 0))) continue;
    tried.add(admitted);
    const tiled = tile(planning, spans, admits);
    if (tiled === null) continue;
    const fresh = climb(planning, tiled);
    const after = potentialOf(planning, fresh);
    if (comparePotentials(after, before, holeTerms) > 0 || (isFirst && isWorthMoving(after, before, margin))) {
      best = fresh;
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

/** The highest of some plans, of which there is at least one. */
export function highestPlan(planning: Planning, plans: readonly Plan[]): RankedPlan {
  const distinct = [...new Map(plans.map((plan) => [planText(plan), plan])).values()];
  const isHigher = (a: RankedPlan, b: RankedPlan): boolean =>
    comparePlans({ ...a, plan: planText(a.plan) }, { ...b, plan: planText(b.plan) }) > 0;
  return distinct
    .map((plan) => toRankedPlan(planning, spansOf(planning, plan)))
    .reduce((best, one) => (isHigher(one, best) ? one : best));
}

/** The highest of a server's own plan and those that it heard, improved as far as moves are worth it. */
export function nextPlan(planning: Planning, plans: readonly Plan[]): RankedPlan {
  return toRankedPlan(planning, improve(planning, spansOf(planning, highestPlan(planning, plans).plan)));
}

export function plannedSpan(plan: Plan, server: NodeId): Span | null {
  const hop = plan.find((one) => one.server === server);
  return hop === undefined ? null : { from: hop.from, to: hop.to };
}
