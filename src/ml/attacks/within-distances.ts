/**
 * Min-Max and Min-Sum: the honest mean, moved as far as the distances among honest updates hide it. They need not know
 * the rule.
 *
 * V. Shejwalkar, A. Houmansadr, "Manipulating the Byzantine: Optimizing Model Poisoning Attacks and Defenses for
 * Federated Learning", NDSS 2021. The paper searches for γ; both conditions are quadratic in γ, and are solved exactly
 * here.
 */
import { distanceRows, dot, normOf, sumOf } from '../rules/geometry.ts';
import { squaredDistancesFrom } from '../vector-arithmetic.ts';
import type { Perturbation } from './attack.ts';
import { deviationOf, meanOf } from './honest-moments.ts';

/**
 * m = μ − γ · p with the largest γ for which the largest (Min-Max) or the sum (Min-Sum) of the squared distances of m
 * from the honest updates is no more than that of some honest update. Requires at least two honest updates.
 */
export function withinDistances(
  name: 'min-max' | 'min-sum',
  honest: readonly Float32Array[],
  perturbation: Perturbation,
): Float32Array {
  const mean = meanOf(honest);
  // The norm of p cancels in γ · p, so the mean can be used in place of its unit vector.
  const direction =
    perturbation === 'std' ? deviationOf(honest, mean) : perturbation === 'sign' ? mean.map(Math.sign) : mean;
  const length = normOf(direction);
  if (length === 0) return new Float32Array(mean);
  const unit = direction.map((value) => value / length);
  const rows = distanceRows(honest);
  const fromMean = squaredDistancesFrom(mean, honest);
  let gamma: number;
  if (name === 'min-sum') {
    gamma = Math.sqrt(Math.max(0, Math.max(...rows.map(sumOf)) - sumOf(fromMean)) / honest.length);
  } else {
    const diameter = Math.max(...rows.map((row) => Math.max(...row)));
    const meanAlong = dot(mean, unit);
    gamma = Math.min(
      ...honest.map((update, place) => {
        const along = meanAlong - dot(update, unit);
        return along + Math.sqrt(Math.max(0, along * along + diameter - fromMean[place]!));
      }),
    );
  }
  return new Float32Array(mean.map((value, index) => value - gamma * unit[index]!));
}
