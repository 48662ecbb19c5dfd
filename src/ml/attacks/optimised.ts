/**
 * Optimised ALIE and IPM: the factor of the attack is the one that moves the rule's result farthest from the honest
 * mean.
 *
 * Y. Allouah et al., "Fixing by Mixing: A Recipe for Optimal Byzantine ML under Heterogeneity", AISTATS 2023, with the
 * line search of ByzFL: from 0, a step of 10 doubles until it first fails, and then shrinks by 0.8 with each
 * evaluation.
 */
import { squaredDistancesFrom } from '../vector-arithmetic.ts';
import { deviationOf, meanOf } from './honest-moments.ts';

/** What one attacker sends: its update, and the multiple of its rows that it claims. */
export interface SentUpdate {
  readonly update: Float32Array;
  readonly rowsFactor: number;
}

/**
 * Returns the rule's aggregate of the honest updates and the forged ones. These are one update that every Byzantine worker
 * sends, or a list with an entry for each of them, in the order of their ids.
 */
export type Rehearsal = (forged: Float32Array | readonly SentUpdate[]) => Float32Array;

/**
 * Extra factors to try. The line search never backtracks: if a rule rejects the forgeries at τ = 10, it may stay there
 * and do no harm.
 */
export const smallFactors: readonly number[] = [0.5, 1, 1.5, 2, 3, 5];

export interface Attempt {
  readonly tau: number;
  /** μ + τ · σ or −τ · μ. */
  readonly forged: Float32Array;
  /** The squared distance of the rule's result from μ. */
  readonly harm: number;
}

/** The best attempt of the line search, and the best of that and `smallFactors`. */
export function optimised(
  name: 'optimal-alie' | 'optimal-ipm',
  honest: readonly Float32Array[],
  evaluations: number,
  rehearse: Rehearsal,
): { line: Attempt; wide: Attempt } {
  const mean = meanOf(honest);
  const deviation = name === 'optimal-alie' ? deviationOf(honest, mean) : undefined;
  const attempt = (tau: number): Attempt => {
    const forged = new Float32Array(
      mean.map((value, index) => (deviation === undefined ? -tau * value : value + tau * deviation[index]!)),
    );
    return { tau, forged, harm: squaredDistancesFrom(mean, [rehearse(forged)])[0]! };
  };
  let best = attempt(0);
  let step = 10;
  let isExpanding = true;
  for (let evaluation = 1; evaluation < evaluations; evaluation += 1) {
    const next = attempt(best.tau + step);
    if (next.harm > best.harm) best = next;
    else isExpanding = false;
    step *= isExpanding ? 2 : 0.8;
  }
  return {
    line: best,
    wide: smallFactors.map(attempt).reduce((most, next) => (next.harm > most.harm ? next : most), best),
  };
}
