/** Says in sentences what a search for a rule's worst case has found. */
import type { ValueMap } from '../../../kernel/codec.ts';
import { groupDigits } from '../../../kernel/text/plain-words.ts';
import { describePlan, isHonestPart, type ForgeryPlan } from '../../../ml/attacks/worst-case/plan.ts';
import type { SearchResult } from '../../../ml/attacks/worst-case/search.ts';
import type { WorstCase } from '../../../scenario/rule-search.ts';

/** The rule that was searched. `title` names it in a sentence. */
export interface Subject {
  readonly title: string;
  readonly workers: number;
  readonly attackers: number;
}

/** The search is too coarse for more than two digits. */
const roundKappa = (kappa: number): number => (kappa === Infinity ? kappa : Number(kappa.toPrecision(2)));
const formatKappa = (kappa: number): string =>
  kappa < 1_000 ? `${roundKappa(kappa)}` : groupDigits(Math.round(roundKappa(kappa)));
const toValue = (plan: ForgeryPlan): ValueMap => plan as unknown as ValueMap;

function describeBound(result: SearchResult, { title, workers, attackers }: Subject): string[] {
  const { boundedBy, kappa, drawnKappa, realKappa } = result;
  const setting = `for ${title}, with ${attackers} of ${workers} workers attacking`;
  if (boundedBy === 'nothing') {
    return [`κ is unbounded ${setting}: the larger the forgeries, the farther they move the result.`];
  }
  const lowerBound = 'A search finds only a lower bound';
  if (boundedBy === 'length') {
    const where =
      realKappa === undefined ? 'on synthetic rounds whose honest updates are nearly equal' : 'on the real rounds';
    return [
      `κ is at least ${formatKappa(kappa)} ${where} ${setting}. ${lowerBound}.`,
      "The rule's error is bounded by the length of the updates or by a fixed radius, and not by their spread, " +
        'so κ grows as the honest updates get closer to each other.',
    ];
  }
  const hasBoth = drawnKappa !== undefined && realKappa !== undefined;
  const parts = hasBoth
    ? ` (${formatKappa(drawnKappa)} on synthetic rounds, ${formatKappa(realKappa)} on the real ones)`
    : '';
  return [`κ is at least ${formatKappa(kappa)} ${setting}${parts}. ${lowerBound}.`];
}

/** The two figures are the lower bound and the median's bound of Allouah et al. (ml/attacks/worst-case/search.ts). */
function explainKappa({ workers, attackers }: Subject): string[] {
  const least = attackers / (workers - 2 * attackers);
  const ofMedian = 4 * (1 + least) * (1 + least);
  return [
    'κ is the squared distance of the result from the honest mean, divided by the variance of the honest updates. ' +
      `No rule can promise less than ${formatKappa(least)} here, and the median is proven to stay below ${formatKappa(ofMedian)}.`,
  ];
}

function describeSmallest({ smallest: { plan, kappa, isReal } }: SearchResult): string {
  const where = `${isReal ? 'a real' : 'a synthetic'} round`;
  if (plan.parts.every(isHonestPart)) {
    return `No forgery is needed for most of it: the differences among honest updates give κ ${formatKappa(kappa)} in ${where}.`;
  }
  const unit = plan.parts.some(({ along }) => along !== undefined)
    ? ' A spread is the root of the honest variance, and each direction has the length 1.'
    : '';
  const place = { first: ' as the first workers', last: ' as the last workers', spread: '' }[plan.placement];
  return `The smallest forgery that shows it has κ ${formatKappa(kappa)} in ${where}${place && `, with the attackers${place}`}: ${describePlan(plan)}.${unit}`;
}

function describeLimits(result: SearchResult): string[] {
  const { failure, whyNotDrawn, roundsInRow, trials, trialsWanted } = result;
  const lines: string[] = [];
  if (failure !== undefined) {
    const cause = failure.plan.parts.every(isHonestPart)
      ? 'The rule can fail even without forgeries:'
      : `Attackers can also stop a round: if ${describePlan(failure.plan)},`;
    lines.push(`${cause} ${failure.message}.`);
  }
  if (roundsInRow > 1) lines.push(`The rule depends on earlier rounds, so the search played ${roundsInRow} in a row.`);
  if (whyNotDrawn !== undefined) {
    lines.push(`Only real rounds were searched, because for small synthetic updates ${whyNotDrawn}.`);
  }
  if (trials < trialsWanted) {
    const share = `${groupDigits(trials)} of ${groupDigits(trialsWanted)} trials`;
    lines.push(
      `The rule is costly, so the search made only ${share}. searchWorstCase of orrery/testing makes them all.`,
    );
  }
  return lines;
}

/** The result of a search, as users get it. */
export function summarizeSearch(result: SearchResult, subject: Subject): WorstCase {
  const { boundedBy, kappa, drawnKappa, realKappa, smallest, aimed, failure, trials, trialsWanted } = result;
  return {
    kappa: roundKappa(kappa),
    boundedBy,
    ...(drawnKappa !== undefined && { drawnKappa: roundKappa(drawnKappa) }),
    ...(realKappa !== undefined && { realKappa: roundKappa(realKappa) }),
    forgery: describePlan(smallest.plan),
    plan: toValue(smallest.plan),
    ...(aimed && { aimedPlan: toValue(aimed) }),
    ...(failure && {
      failure: { message: failure.message, forgery: describePlan(failure.plan), plan: toValue(failure.plan) },
    }),
    workers: subject.workers,
    attackers: subject.attackers,
    trials,
    trialsWanted,
    summary: [
      ...describeBound(result, subject),
      ...explainKappa(subject),
      describeSmallest(result),
      ...describeLimits(result),
    ],
  };
}
