/**
 * The attack `worst-case`. It forges updates by a given plan (plan.ts), or searches in each round for the plan that
 * harms the committee's aggregation rule most.
 */
import { seedKey, numberedKey } from '../../../kernel/draws.ts';
import { TaskRefused } from '../../../kernel/node/tasks.ts';
import { streamOf } from '../../streams.ts';
import type { Rehearsal } from '../optimised.ts';
import { climb } from './climb.ts';
import type { HonestRound } from './honest-round.ts';
import type { ForgeryPlan } from './plan.ts';

/** What the attackers know when they search. Every attacker knows the same, and so finds the same plan. */
export interface RoundToSearch {
  readonly honest: HonestRound;
  readonly attackers: number;
  readonly round: number;
  readonly trials: number;
  readonly rehearse: Rehearsal;
}

/**
 * Substitutes for the attackers' own honest updates, which are needed because no attacker knows the other attackers'
 * updates.
 */
export const listStandIns = ({ updates }: HonestRound, attackers: number): Float32Array[] =>
  Array.from({ length: attackers }, (_, rank) => updates[rank % updates.length]!);

/** The plan that does the most harm in this round. */
export function searchRound({ honest, attackers, round, trials, rehearse }: RoundToSearch): ForgeryPlan {
  const standIns = listStandIns(honest, attackers);
  const score = (plan: ForgeryPlan): number => {
    try {
      return honest.measureHarm(rehearse(honest.forge(plan, standIns, 1)));
    } catch (error) {
      if (error instanceof TaskRefused) return -Infinity;
      throw error;
    }
  };
  // Most sound rules suffer most from a short step against the mean, which few drawn plans take.
  const startingPlans = [-1, -2].map((spreads): ForgeryPlan => ({
    placement: 'first',
    parts: [{ attackers, start: 'mean', along: { mean: spreads } }],
  }));
  const random = streamOf(numberedKey(seedKey(0, 0), round));
  return climb({ attackers, known: startingPlans, trials, random, score, reach: 10 * honest.reachMax, rounds: 1 });
}
