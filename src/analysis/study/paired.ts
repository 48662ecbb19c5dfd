/** Estimates from figures that are paired by seed: a ratio of two means, and the greatest of several. */
import { estimateOf, studentQuantile, studentQuantileAt, type Estimate } from './statistics.ts';

export const meanOf = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length;

/** The covariance of the means of two paired samples. */
function covarianceOf(first: readonly number[], second: readonly number[]): number {
  const a = meanOf(first);
  const b = meanOf(second);
  const { length: n } = first;
  return first.reduce((sum, value, index) => sum + (value - a) * (second[index]! - b), 0) / (n - 1) / n;
}

/**
 * The ratio of two means, with Fieller's interval: all r for which a t test accepts that `above − r · below` has the
 * mean 0. There is no interval if the mean of `below` may be 0, and no ratio if it is.
 */
export function estimateOfRatio(above: readonly number[], below: readonly number[]): Estimate {
  const { length: n } = above;
  const a = meanOf(above);
  const b = meanOf(below);
  const point = { n, mean: n === 0 || b === 0 ? null : a / b, low: null, high: null, min: null, max: null };
  if (n < 2) return point;
  const t2 = studentQuantile(n - 1) * studentQuantile(n - 1);
  const square = b * b - t2 * covarianceOf(below, below);
  if (square <= 0) return point;
  const linear = a * b - t2 * covarianceOf(above, below);
  const constant = a * a - t2 * covarianceOf(above, above);
  const root = Math.sqrt(Math.max(0, linear * linear - square * constant));
  return { ...point, low: (linear - root) / square, high: (linear + root) / square };
}

/** For each seed, the value of the candidate that is best on the other half of the seeds. */
export function crossFitted(candidates: readonly (readonly number[])[]): number[] {
  const { length: n } = candidates[0]!;
  const [forEven, forOdd] = [1, 0].map((half) => {
    const means = candidates.map((values) =>
      meanOf(n === 1 ? values : values.filter((_, index) => index % 2 === half)),
    );
    return candidates[Math.max(0, means.indexOf(Math.max(...means)))]!;
  });
  return forEven!.map((value, index) => (index % 2 === 0 ? value : forOdd![index]!));
}

/**
 * The greatest true mean of some candidates. The greatest sample mean would overstate it, so one half of the seeds
 * chooses and the other measures. Any candidate can raise the lower end by luck, so each gets an equal part of its 2.5
 * %. The upper end only needs the best.
 */
export function estimateOfBest(candidates: readonly (readonly number[])[]): Estimate {
  const chosen = estimateOf(crossFitted(candidates));
  if (candidates.length === 1 || chosen.n < 2) return chosen;
  const endOf = (quantile: number): number =>
    Math.max(...candidates.map((values) => meanOf(values) + quantile * Math.sqrt(covarianceOf(values, values))));
  const low = endOf(-studentQuantileAt(chosen.n - 1, 0.025 / candidates.length));
  const high = endOf(studentQuantile(chosen.n - 1));
  return { ...chosen, mean: Math.min(high, Math.max(low, chosen.mean!)), low, high };
}
