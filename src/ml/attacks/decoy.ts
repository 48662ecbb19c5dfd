/**
 * Attackers with two parts: the first pulls the mean of all updates far away, and the others wait where that mean lands.
 * A rule that trusts what is near the mean drops the first, and keeps the others.
 *
 * After P. Blanchard, E. M. El Mhamdi, R. Guerraoui, J. Stainer, "Machine Learning with Adversaries: Byzantine Tolerant
 * Gradient Descent", NeurIPS 2017, figure 2.
 */
import { coordinateMax } from '../merging/merge.ts';
import { meanOf } from './honest-moments.ts';

/** What the attacker of this rank sends. The pull is shortened as a whole, because clamping would turn it. */
export function forgeDecoy(honest: readonly Float32Array[], factor: number, rank: number): Float32Array {
  const mean = meanOf(honest);
  const largest = mean.reduce((most, value) => Math.max(most, Math.abs(value)), 0);
  const pull = -Math.min(factor, (coordinateMax - 1) / largest);
  const multiple = rank === 0 ? pull : (honest.length + pull) / (honest.length + 1);
  return new Float32Array(mean.map((value) => multiple * value));
}
