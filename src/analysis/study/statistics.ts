/**
 * Statistics of one figure over several seeds: mean, interval, extremes.
 *
 * Intervals are 95 % confidence intervals. Ordinary figures use Student's t interval, which assumes that values are
 * roughly normal across seeds; proportions of runs use Wilson's score interval (E. B. Wilson, "Probable Inference, the
 * Law of Succession, and Statistical Inference", Journal of the American Statistical Association 22, 1927), which stays
 * within 0 and 1 and has a nonzero width at 0 and 1 too.
 *
 * An accuracy is also a proportion, of many answers that come in clusters, one per run. Its interval is Wilson's with
 * the effective sample size, the size at which a proportion has the variance observed between clusters, and with
 * Student's quantile for the number of clusters (C. Franco, R. J. A. Little, T. A. Louis, E. V. Slud, "Comparative
 * Study of Confidence Intervals for Proportions in Complex Sample Surveys", Journal of Survey Statistics and
 * Methodology 7, 2019).
 */
import { assert } from '../../kernel/assert.ts';

export interface Estimate {
  /** Runs that produced a value. */
  readonly n: number;
  /** Null where no run did. */
  readonly mean: number | null;
  /** The ends of the interval; null if there are no values, or only one value of an ordinary figure. */
  readonly low: number | null;
  readonly high: number | null;
  readonly min: number | null;
  readonly max: number | null;
}

/**
 * Quantiles of Student's t distribution at 0.975, by degrees of freedom from 1 (NIST/SEMATECH e-Handbook
 * of Statistical Methods, §1.3.6.7.2, "Critical values of the Student's-t distribution").
 */
const quantiles = [
  12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262, 2.228, 2.201, 2.179, 2.16, 2.145, 2.131, 2.12, 2.11,
  2.101, 2.093, 2.086, 2.08, 2.074, 2.069, 2.064, 2.06, 2.056, 2.052, 2.048, 2.045, 2.042,
];
/** Further rows of the same table; each applies from its degrees of freedom upwards. */
const laterQuantiles: readonly (readonly [degrees: number, quantile: number])[] = [
  [100, 1.984],
  [60, 2],
  [40, 2.021],
  [30, 2.042],
];

/**
 * The 0.975 quantile of Student's t; between two table rows it uses the one with fewer degrees, which makes intervals
 * wider.
 */
export function studentQuantile(degrees: number): number {
  assert(Number.isSafeInteger(degrees) && degrees >= 1, "Student's t has at least 1 degree of freedom");
  return quantiles[degrees - 1] ?? laterQuantiles.find(([from]) => degrees >= from)![1];
}

/** The chance that Student's t lies within ±`t`, by the finite series for whole degrees of freedom. */
function studentWithin(degrees: number, t: number): number {
  const sine = t / Math.sqrt(degrees + t * t);
  const cosineSquared = degrees / (degrees + t * t);
  const isOdd = degrees % 2 === 1;
  let sum = 0;
  let term = isOdd ? Math.sqrt(cosineSquared) : 1;
  for (let power = degrees % 2; power <= degrees - 2; power += 2) {
    sum += term;
    term *= (cosineSquared * (power + 1)) / (power + 2);
  }
  return isOdd ? (2 / Math.PI) * (Math.atan(t / Math.sqrt(degrees)) + sine * sum) : sine * sum;
}

/**
 * The value that Student's t exceeds with the chance `tail`. It has three decimals, like the table, so all machines
 * agree on it.
 */
export function studentQuantileAt(degrees: number, tail: number): number {
  let low = 0;
  let high = 1 / tail;
  while (high - low > 1e-7) {
    const middle = (low + high) / 2;
    if (studentWithin(degrees, middle) < 1 - 2 * tail) low = middle;
    else high = middle;
  }
  return Math.round(high * 1_000) / 1_000;
}

/** The 0.975 quantile of the normal distribution, in the same source, §1.3.6.7.1. */
const normalQuantile = 1.96;

/** The range of a measure's values; an omitted end is unbounded. */
export interface Bounds {
  readonly min?: number;
  readonly max?: number;
}

const nothing: Estimate = { n: 0, mean: null, low: null, high: null, min: null, max: null };

/**
 * The estimate of ordinary figures; its interval lies within their bounds. The order of the values affects only the
 * last bits of the mean.
 */
export function estimateOf(values: readonly number[], { min = -Infinity, max = Infinity }: Bounds = {}): Estimate {
  const n = values.length;
  if (n === 0) return nothing;
  const mean = values.reduce((sum, value) => sum + value, 0) / n;
  const ends = { n, mean, min: Math.min(...values), max: Math.max(...values) };
  if (n === 1) return { ...ends, low: null, high: null };
  const variance = sampleVariance(values) / n;
  const quantile = studentQuantile(n - 1);
  if (Number.isFinite(min) && Number.isFinite(max)) {
    const share = (mean - min) / (max - min);
    // If all values are at one bound they say nothing about the variance; then each run counts as one observation.
    const size = share <= 0 || share >= 1 ? n : (share * (1 - share)) / (variance / (max - min) ** 2);
    const { low, high } = size === Infinity ? { low: share, high: share } : wilsonEnds(share, size, quantile);
    return { ...ends, low: min + low * (max - min), high: min + high * (max - min) };
  }
  const half = quantile * Math.sqrt(variance);
  // The true mean lies within the bounds, so cutting an interval there never excludes it.
  return { ...ends, low: Math.max(min, mean - half), high: Math.min(max, mean + half) };
}

/** The sample standard deviation, with the divisor n − 1; null for fewer than two values. */
export function deviationOf(values: readonly number[]): number | null {
  return values.length < 2 ? null : Math.sqrt(sampleVariance(values));
}

function sampleVariance(values: readonly number[]): number {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  return values.reduce((sum, value) => sum + (value - mean) * (value - mean), 0) / (values.length - 1);
}

/** The Wilson interval of a proportion in a sample of `size` observations. */
function wilsonEnds(share: number, size: number, quantile: number): { readonly low: number; readonly high: number } {
  const z2 = quantile * quantile;
  const centre = (share + z2 / (2 * size)) / (1 + z2 / size);
  const half = (quantile / (1 + z2 / size)) * Math.sqrt((share * (1 - share)) / size + z2 / (4 * size * size));
  // At a proportion of 0 or 1, the formula gives exactly that bound except for rounding error.
  return { low: share <= 0 ? 0 : centre - half, high: share >= 1 ? 1 : centre + half };
}

/** The estimate of a share, from runs that each gave 0 or 1. */
export function estimateOfShare(values: readonly number[]): Estimate {
  return estimateOfCount(
    values.reduce((sum, value) => sum + value, 0),
    values.length,
  );
}

/** The estimate of a proportion from `count` successes in `n` runs. */
export function estimateOfCount(count: number, n: number): Estimate {
  if (n === 0) return nothing;
  const share = count / n;
  const { low, high } = wilsonEnds(share, n, normalQuantile);
  return { n, mean: share, low, high, min: count < n ? 0 : 1, max: count > 0 ? 1 : 0 };
}
