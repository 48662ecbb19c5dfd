/** Follows how the worst κ of a rule grows as the forgeries get larger, or as the honest updates get closer. */
import { childKey, numberedKey, seedKey } from '../../../kernel/draws.ts';
import { streamOf, type Stream } from '../../streams.ts';
import type { AttackedRounds } from './attacked-rounds.ts';
import { climb } from './climb.ts';
import type { Effort } from './effort.ts';
import { findReach, scalePlan, type ForgeryPlan } from './plan.ts';

/** A plan, with the rounds on which it was found and the κ that it gives there. */
export interface Found {
  readonly rounds: AttackedRounds;
  readonly plan: ForgeryPlan;
  readonly kappa: number;
}

/** A plan for which the rule gave no result, and the reason. */
export type Failed = Omit<Found, 'kappa'> & { readonly message: string };

/**
 * The κ above which a rule counts as flawed: 10, or the highest of the proven bounds of Krum, the median and the trimmed
 * mean. Those bounds exceed 10 if more than about a fifth of the workers attack.
 */
export function findSoundKappaMax({ given, attackers }: AttackedRounds): number {
  const share = attackers / (given[0]!.updates.length - 2 * attackers);
  return Math.max(10, (1 + share) * Math.max(6, 4 * (1 + share), 6 * share));
}

/** A tenfold step multiplies a κ that has no bound by 100, and a bounded one by 1. */
const growthMin = 5;
/** From half the size to the full size, such a κ grows fourfold. A rule that clips at a large radius has stopped by then. */
const lastGrowthMin = 1.5;
/** An attacker does not know the draws of a rule, so the κ of a randomised rule is the mean of several trials. */
const playsOfDrawingRule = 8;

/** Searches the plans against one rule, and keeps the first for which the rule fails. */
export class Searcher {
  failed: Failed | undefined;
  readonly #effort: Effort;
  readonly #random: Stream = streamOf(childKey(seedKey(0, 0), 'plans'));
  readonly #ruleRandom: Stream = streamOf(childKey(seedKey(0, 0), 'rule'));

  constructor(effort: Effort) {
    this.#effort = effort;
  }

  /** The plan with the highest `goal`, added over all the given sets of rounds. */
  findBest(
    among: readonly AttackedRounds[],
    goal: 'kappa' | 'harm',
    {
      reach,
      known,
      trials,
    }: { readonly reach: number; readonly known: readonly ForgeryPlan[]; readonly trials: number },
  ): ForgeryPlan {
    const play = (rounds: AttackedRounds, plan: ForgeryPlan): number => {
      const outcome = rounds.play(plan, this.#ruleRandom);
      if (outcome.failure === undefined) return outcome[goal];
      this.failed ??= { rounds, plan, message: outcome.failure };
      return -Infinity;
    };
    const [{ attackers, given }] = among as [AttackedRounds];
    return climb({
      attackers,
      reach,
      known,
      rounds: given.length,
      trials: this.#effort.grant(trials),
      random: this.#random,
      score: (plan) => among.reduce((sum, rounds) => sum + play(rounds, plan), 0),
    });
  }

  /** Each step begins with the best plan of the step before, at its size and at the size that the step allows. */
  #searchSteps(steps: readonly Step[], known: readonly ForgeryPlan[], trials: number): Found[] {
    const found: Found[] = [];
    for (const [place, { rounds, reach }] of steps.entries()) {
      const before = found.slice(-1).flatMap(({ plan }) => [scalePlan(plan, reach / steps[place - 1]!.reach), plan]);
      const plan = this.findBest([rounds], 'kappa', { reach, known: [...before, ...known], trials });
      found.push({ rounds, plan, kappa: measureKappa(rounds, plan) });
    }
    return found;
  }

  /** Lets the forgeries grow until they reach the limit of an update. `unbounded` is set if κ still grows there. */
  enlargeForgeries(
    rounds: AttackedRounds,
    known: readonly ForgeryPlan[],
    trials: number,
  ): { readonly found: readonly Found[]; readonly unbounded: Found | undefined } {
    const { reachMax } = rounds;
    const steps = [5, Math.max(5, reachMax / 100), reachMax / 10, reachMax].map((reach) => ({ rounds, reach }));
    const found = this.#searchSteps(steps, known, trials);
    const [lower, top] = found.slice(-2) as [Found, Found];
    const isUnbounded = top.kappa > growthMin * lower.kappa && growsToTheLimit(rounds, top.plan);
    return { found, unbounded: isUnbounded ? top : undefined };
  }

  /** Whether κ grows from `close` to `closer`, whose honest updates have a hundredth and a thousandth of the spread. */
  tightenHonest(
    [close, closer]: readonly [AttackedRounds, AttackedRounds],
    known: readonly ForgeryPlan[],
    trials: number,
  ): { readonly found: readonly Found[]; readonly grows: boolean } {
    const steps = [close, closer].map((rounds) => ({ rounds, reach: rounds.reachMax }));
    const found = this.#searchSteps(steps, [...known.map((plan) => scalePlan(plan, 100)), ...known], trials);
    const [lower, top] = found as [Found, Found];
    // The last step may have found a plan that the one before has only missed.
    const kappaBefore = Math.max(
      lower.kappa,
      ...[0.1, 1].map((size) => measureKappa(close, scalePlan(top.plan, size))),
    );
    return { found, grows: top.kappa > Math.max(findSoundKappaMax(closer), growthMin * kappaBefore) };
  }
}

interface Step {
  readonly rounds: AttackedRounds;
  readonly reach: number;
}

/** The κ of a plan. It is the same in every call, also for a randomised rule. */
export function measureKappa(rounds: AttackedRounds, plan: ForgeryPlan): number {
  let hasDrawn = false;
  const play = (attempt: number): number => {
    const stream = streamOf(numberedKey(seedKey(0, 0), attempt));
    const noteDraw = (): number => {
      hasDrawn = true;
      return stream();
    };
    return rounds.play(plan, noteDraw).kappa;
  };
  let sum = play(0);
  if (!hasDrawn) return sum;
  for (let attempt = 1; attempt < playsOfDrawingRule; attempt += 1) sum += play(attempt);
  return sum / playsOfDrawingRule;
}

/** Whether the κ of a plan is high and still grows when its forgeries are as large as an update may be. */
export function growsToTheLimit(rounds: AttackedRounds, plan: ForgeryPlan): boolean {
  if (findReach(plan) === 0) return false;
  const measureAt = (share: number): number =>
    measureKappa(rounds, scalePlan(plan, (share * rounds.reachMax) / findReach(plan)));
  const kappa = measureAt(1);
  return (
    kappa > findSoundKappaMax(rounds) && kappa > growthMin * measureAt(0.1) && kappa > lastGrowthMin * measureAt(0.5)
  );
}
