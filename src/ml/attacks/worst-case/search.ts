/**
 * Searches the worst case of an aggregation rule. A rule is (f, κ)-robust if, whatever f attackers send, the squared
 * distance of its result from the honest mean is at most κ times the variance of the honest updates.
 *
 * Y. Allouah, S. Farhadkhani, R. Guerraoui, N. Gupta, R. Pinot, J. Stephan, "Fixing by Mixing: A Recipe for Optimal
 * Byzantine ML under Heterogeneity", AISTATS 2023.
 *
 * The search tries forgeries, and so finds a lower bound of κ. It cannot prove that a rule is robust.
 */
import { seedKey } from '../../../kernel/draws.ts';
import { streamOf } from '../../streams.ts';
import { AttackedRounds, type GivenRound, type Outcome } from './attacked-rounds.ts';
import { climb } from './climb.ts';
import { drawnShapes, drawRounds, type Drawing } from './drawn-rounds.ts';
import { Effort, type TimeLimit } from './effort.ts';
import { findSoundKappaMax, growsToTheLimit, measureKappa, Searcher, type Failed, type Found } from './growth.ts';
import { findReach, scalePlan, type ForgeryPlan } from './plan.ts';
import { shrinkPlan } from './smallest-plan.ts';

/** The rule to search, and the rounds to search it on. */
export interface SearchedRule {
  readonly workers: number;
  /** At least 1, and fewer than half of the workers of each round. */
  readonly attackers: number;
  /** For how many consecutive drawn rounds a rule with memory is attacked. */
  readonly roundsInRow: number;
  /** The rule for the drawn round of this number, which has these honest updates. */
  readonly bindToDrawn: (round: number, honest: GivenRound['updates']) => GivenRound['apply'];
  /** The first rounds of a real training without attackers. The list may be empty. */
  readonly real: readonly GivenRound[];
  /** Without a clock, the search makes all its trials. */
  readonly readSeconds?: TimeLimit['readSeconds'] | undefined;
}

/** What a search has found. */
export interface SearchResult {
  /** See `WorstCase` in scenario/rule-search.ts. */
  readonly boundedBy: 'spread' | 'length' | 'nothing';
  /** See `WorstCase` in scenario/rule-search.ts. */
  readonly kappa: number;
  /** The highest κ on each kind of round; undefined if that kind was not searched. */
  readonly drawnKappa: number | undefined;
  readonly realKappa: number | undefined;
  /** The smallest plan that reaches `kappa`, or that shows that κ has no bound. */
  readonly smallest: { readonly plan: ForgeryPlan; readonly kappa: number; readonly isReal: boolean };
  /** The plan that harms a training most. It is present only if κ is too high for a sound rule. */
  readonly aimed: ForgeryPlan | undefined;
  /** A plan for which the rule gives no result. */
  readonly failure: { readonly plan: ForgeryPlan; readonly message: string } | undefined;
  /** Why the rule fails even for honest drawn updates, as it does if it needs the real model. */
  readonly whyNotDrawn: string | undefined;
  /** More than 1 if earlier rounds change the rule's result. */
  readonly roundsInRow: number;
  readonly trials: number;
  readonly trialsWanted: number;
}

/** The result of a search, or why the rule cannot be searched. */
type SearchOutcome =
  | { readonly ok: true; readonly result: SearchResult }
  | { readonly ok: false; readonly reason: string };

/**
 * The trials of each step. A real round costs far more than a drawn round, so its search starts from the plans of the
 * drawn rounds.
 */
const stepTrials = { drawn: 350, tight: 150, wide: 50, real: 50, aim: 100, shrink: 60 } as const;
/** A trial of a rule with memory plays all rounds, so such a rule gets only this share of the trials. */
const shareWithMemory = 0.4;
const drawnSecondsMax = 3;
const wideSecondsMax = 0.75;
const realSecondsMax = 1.5;
const memoryProbes = 8;
/** The smallest plan of a bounded rule keeps this share of its κ. */
const keptShare = 0.9;

const makeHonestPlan = (attackers: number): ForgeryPlan => ({
  placement: 'last',
  parts: [{ attackers, start: 'own' }],
});
const playOnce = (rounds: AttackedRounds, plan: ForgeryPlan): Outcome => rounds.play(plan, streamOf(seedKey(0, 0)));
const findHighest = (found: readonly Found[]): Found | undefined => found.toSorted((a, b) => b.kappa - a.kappa)[0];

function drawAttackedRounds(rule: SearchedRule, drawing: Omit<Drawing, 'workers' | 'attackers'>): AttackedRounds {
  const { workers, attackers, bindToDrawn } = rule;
  const given = drawRounds({ ...drawing, workers, attackers }).map((updates, index) => ({
    updates,
    past: { lastAggregate: undefined, memory: {} },
    apply: bindToDrawn(index + 1, updates),
  }));
  return new AttackedRounds(given, attackers);
}

/**
 * Whether the rule writes to its memory, or merges the last round differently with and without the earlier rounds, for one
 * of a few random plans. `alone` is that last round by itself. A randomised rule gets the same random numbers in both.
 */
function dependsOnPast(inRow: AttackedRounds, alone: AttackedRounds): boolean {
  let differs = false;
  const compare = (plan: ForgeryPlan): number => {
    const [after, first] = [inRow, alone].map((rounds) => rounds.play(plan, () => 0.5)) as [Outcome, Outcome];
    differs ||= after.hasStored === true || after.result?.join() !== first.result?.join();
    return 0;
  };
  const { attackers, reachMax: reach } = alone;
  const random = streamOf(seedKey(0, 0));
  climb({
    attackers,
    reach,
    random,
    rounds: 1,
    known: [],
    trials: memoryProbes,
    score: (plan) => (differs ? 0 : compare(plan)),
  });
  return differs;
}

/** The findings on one kind of round. */
interface Findings {
  readonly found: readonly Found[];
  readonly unbounded: Found | undefined;
  readonly growsWithTightness: boolean;
  /** The rounds on which a plan can be aimed. */
  readonly aimedAt: readonly AttackedRounds[];
  readonly searcher: Searcher;
  readonly effort: Effort;
}

function makeEffort(rounds: AttackedRounds, planned: number, secondsMax: number, rule: SearchedRule): Effort {
  const { attackers, readSeconds } = rule;
  // A rule with several steps takes longest when it has something to remove.
  const plan: ForgeryPlan = { placement: 'spread', parts: [{ attackers, start: 'opposite', along: { ownNoise: 3 } }] };
  return new Effort(planned, readSeconds && { secondsMax, readSeconds }, () => playOnce(rounds, plan));
}

function searchDrawn(rule: SearchedRule, rounds: number): Findings {
  const share = rounds === 1 ? 1 : shareWithMemory;
  const [trials, tightTrials] = [share * stepTrials.drawn, share * stepTrials.tight];
  const all = drawnShapes.map((shape) => drawAttackedRounds(rule, { shape, rounds, tightness: 1 }));
  const effort = makeEffort(all[0]!, all.length * 4 * trials + 2 * tightTrials, drawnSecondsMax, rule);
  const searcher = new Searcher(effort);

  const sweeps: ReturnType<Searcher['enlargeForgeries']>[] = [];
  for (const attacked of all) {
    const startingPlans = sweeps.map(({ found }) => findHighest(found)!.plan);
    sweeps.push(searcher.enlargeForgeries(attacked, startingPlans, trials));
  }
  const tighten = (tightness: number): AttackedRounds =>
    drawAttackedRounds(rule, { shape: 'cloud', rounds, tightness });
  const cloudPlans = sweeps[0]!.found.map(({ plan }) => plan);
  const tight = searcher.tightenHonest([tighten(0.01), tighten(0.001)], cloudPlans, tightTrials);
  return {
    found: [...sweeps.flatMap(({ found }) => found), ...tight.found],
    unbounded: sweeps.find(({ unbounded }) => unbounded !== undefined)?.unbounded,
    growsWithTightness: tight.grows,
    aimedAt: all.slice(0, 1),
    searcher,
    effort,
  };
}

/** The best plans so far, which are tried first on larger rounds. */
function listBestPlans(findings: readonly Findings[]): ForgeryPlan[] {
  const unbounded = findings.flatMap((finding) => finding.unbounded ?? []);
  const boundedPlans = findings.flatMap(({ found }) => found).toSorted((a, b) => b.kappa - a.kappa);
  return [...new Set([...unbounded, ...boundedPlans].map(({ plan }) => plan))];
}

/** Searches one drawn round with many coordinates. */
function searchWide(rule: SearchedRule, small: Findings): Findings {
  const rounds = drawAttackedRounds(rule, { shape: 'wide', rounds: 1, tightness: 1 });
  const effort = makeEffort(rounds, 4 * stepTrials.wide, wideSecondsMax, rule);
  const searcher = new Searcher(effort);
  const inEachCoordinate = [4, 12].map((spreads): ForgeryPlan => ({
    placement: 'spread',
    parts: [{ attackers: rule.attackers, start: 'mean', along: { signs: -spreads } }],
  }));
  const smallPlans = listBestPlans([small]).filter(({ honestRounds = 0 }) => honestRounds === 0);
  const sweep = searcher.enlargeForgeries(rounds, [...inEachCoordinate, ...smallPlans], stepTrials.wide);
  return { ...sweep, growsWithTightness: false, aimedAt: [rounds], searcher, effort };
}

/** A rule without memory is searched on the first round, whose mean is long, and on the last, whose mean is short. */
function searchReal(rule: SearchedRule, remembers: boolean, drawn: readonly Findings[]): Findings {
  const { real, attackers } = rule;
  const chosen = remembers ? [real] : [...new Set([real[0]!, real.at(-1)!])].map((round) => [round]);
  const all = chosen.map((given) => new AttackedRounds(given, attackers));
  const effort = makeEffort(all[0]!, all.length * (4 * stepTrials.real + stepTrials.aim), realSecondsMax, rule);
  const searcher = new Searcher(effort);

  const startingPlans = listBestPlans(drawn).filter(({ honestRounds = 0 }) => honestRounds < real.length);
  const sweeps = all.map((attacked) => searcher.enlargeForgeries(attacked, startingPlans, stepTrials.real));
  return {
    found: sweeps.flatMap(({ found }) => found),
    unbounded: sweeps.find(({ unbounded }) => unbounded !== undefined)?.unbounded,
    growsWithTightness: false,
    aimedAt: all,
    searcher,
    effort,
  };
}

/** The smallest plan that still has about the same κ as a found plan, or is still unbounded. */
function shrinkFound(
  { rounds, plan, kappa }: Found,
  isUnbounded: boolean,
  { effort }: Findings,
): Omit<Found, 'rounds'> {
  const shows = (smaller: ForgeryPlan): boolean =>
    isUnbounded
      ? measureKappa(rounds, smaller) > findSoundKappaMax(rounds) && growsToTheLimit(rounds, smaller)
      : measureKappa(rounds, smaller) >= keptShare * kappa;
  const smallest = shrinkPlan(plan, shows, effort.grant(stepTrials.shrink));
  return { plan: smallest, kappa: measureKappa(rounds, smallest) };
}

function shrinkFailed({ rounds, plan, message }: Failed): NonNullable<SearchResult['failure']> {
  const fails = (smaller: ForgeryPlan): boolean => playOnce(rounds, smaller).failure !== undefined;
  const smallest = shrinkPlan(plan, fails, stepTrials.shrink);
  return { plan: smallest, message: playOnce(rounds, smallest).failure ?? message };
}

/** Searches again for the most harm instead of the highest κ, because a large error that points downhill lowers the loss. */
function findMostHarmfulPlan({ aimedAt, searcher, effort }: Findings, plans: readonly ForgeryPlan[]): ForgeryPlan {
  // A move that is spread over many coordinates fits even if it is longer than `reachMax`.
  const reach = 10 * Math.min(...aimedAt.map(({ reachMax }) => reachMax));
  const startingPlans = plans.flatMap((plan) => {
    const largest = scalePlan(plan, reach / Math.max(1, findReach(plan)));
    return [plan, largest, scalePlan(largest, -1)];
  });
  const best = searcher.findBest(aimedAt, 'harm', { reach, known: startingPlans, trials: stepTrials.aim });
  const sumHarm = (plan: ForgeryPlan): number => aimedAt.reduce((sum, rounds) => sum + playOnce(rounds, plan).harm, 0);
  const harmMin = keptShare * sumHarm(best);
  return shrinkPlan(best, (simpler) => sumHarm(simpler) >= harmMin, effort.grant(stepTrials.shrink / 3));
}

/** Whether earlier rounds change the result, judged on drawn rounds if the rule can take them. */
function hasMemory(rule: SearchedRule, canDraw: boolean): boolean {
  const { real, attackers, roundsInRow, bindToDrawn } = rule;
  const { given } = canDraw
    ? drawAttackedRounds(rule, { shape: 'cloud', rounds: roundsInRow, tightness: 1 })
    : { given: real };
  if (given.length === 1) return false;
  const last = given.at(-1)!;
  const alone = { ...last, past: given[0]!.past, ...(canDraw && { apply: bindToDrawn(1, last.updates) }) };
  return dependsOnPast(new AttackedRounds(given, attackers), new AttackedRounds([alone], attackers));
}

/** Searches a rule. It cannot be searched if it fails for honest drawn updates, and there is no real round. */
export function searchRule(rule: SearchedRule): SearchOutcome {
  const probe = drawAttackedRounds(rule, { shape: 'cloud', rounds: 1, tightness: 1 });
  const whyNotDrawn = playOnce(probe, makeHonestPlan(rule.attackers)).failure;
  if (whyNotDrawn !== undefined && rule.real.length === 0) return { ok: false, reason: whyNotDrawn };

  const remembers = hasMemory(rule, whyNotDrawn === undefined);
  const small = whyNotDrawn === undefined ? searchDrawn(rule, remembers ? rule.roundsInRow : 1) : undefined;
  const drawn = small === undefined ? [] : [small, searchWide(rule, small)];
  const real = rule.real.length > 0 ? searchReal(rule, remembers, drawn) : undefined;
  const all = real === undefined ? drawn : [...drawn, real];

  const [unbounded] = all.flatMap((findings) => findings.unbounded ?? []);
  const boundedBy = unbounded ? 'nothing' : small?.growsWithTightness ? 'length' : 'spread';
  const counted = boundedBy === 'length' && real ? real.found : all.flatMap(({ found }) => found);
  const worst = unbounded ?? findHighest(counted)!;
  const sweepWithWorst = all.find(({ found }) => found.includes(worst))!;
  const smallest = shrinkFound(worst, unbounded !== undefined, sweepWithWorst);
  const kappa = unbounded ? Infinity : Math.max(worst.kappa, smallest.kappa);

  const highestOfReal = findHighest(real?.found ?? []);
  const seeds = [worst.plan, smallest.plan, highestOfReal?.plan ?? []].flat();
  const aimed =
    kappa > findSoundKappaMax(worst.rounds) ? findMostHarmfulPlan(real ?? sweepWithWorst, seeds) : undefined;
  const failed = all.flatMap(({ searcher }) => searcher.failed ?? []).at(-1);
  const result: SearchResult = {
    boundedBy,
    kappa,
    drawnKappa: findHighest(drawn.flatMap(({ found }) => found))?.kappa,
    realKappa: highestOfReal?.kappa,
    smallest: { ...smallest, isReal: sweepWithWorst === real },
    aimed,
    failure: failed && shrinkFailed(failed),
    whyNotDrawn,
    roundsInRow: Math.max(...all.map(({ found }) => found[0]!.rounds.given.length)),
    trials: all.reduce((sum, { effort }) => sum + effort.granted, 0),
    trialsWanted: all.reduce((sum, { effort }) => sum + effort.wanted, 0),
  };
  return { ok: true, result };
}
