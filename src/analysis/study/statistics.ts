/**
 * What several seeds say of one figure: mean, interval, extremes.
 *
 * Intervals hold the true mean in 95 of 100 studies. Of plain figures that is Student's t interval,
 * which supposes that seeds scatter about normally; of shares of runs it is Wilson's score interval
 * (E. B. Wilson, "Probable Inference, the Law of Succession, and Statistical Inference", Journal of
 * the American Statistical Association 22, 1927), which stays within 0 and 1 and has a width at 0 and 1 too.
 *
 * An accuracy is a share as well, of many answers that come in clusters, one a run. Its interval is Wilson's with the
 * effective sample size, by which the variance between clusters is that of a share, and Student's quantile for so many
 * clusters (C. Franco, R. J. A. Little, T. A. Louis, E. V. Slud, "Comparative Study of Confidence Intervals for
 * Proportions in Complex Sample Surveys", Journal of Survey Statistics and Methodology 7, 2019).
 */
import { assert } from '../../kernel/assert.ts';

export interface Estimate {
  /** Runs that came to the figure. */
  readonly n: number;
  /** Null where no run did. */
  readonly mean: number | null;
  /** The ends of the interval; null where it has none: of one plain figure, or of none. */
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
  12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262, 2.228, 2.201, 2.179, 2.16, 2.145, 2.131, 2.12, 2.11, 2.101,
  2.093, 2.086, 2.08, 2.074, 2.069, 2.064, 2.06, 2.056, 2.052, 2.048, 2.045, 2.042,
];
/** The same table further on: from so many degrees of freedom. */
const laterQuantiles: readonly (readonly [degrees: number, quantile: number])[] = [[100, 1.984], [60, 2], [40, 2.021], [30, 2.042]];

/** The 0.975 quantile of Student's t; between two entries that of fewer degrees, which makes intervals wider. */
export function studentQuantile(degrees: number): number {
  assert(Number.isSafeInteger(degrees) && degrees >= 1, 'Student\'s t has at least 1 degree of freedom');
  return quantiles[degrees - 1] ?? laterQuantiles.find(([from]) => degrees >= from)![1];
}

/** The 0.975 quantile of the normal distribution, in the same source, §1.3.6.7.1. */
const normalQuantile = 1.96;

/** What a measure's values can be; left out where there is no end. */
export interface Bounds {
  readonly min?: number;
  readonly max?: number;
}

const nothing: Estimate = { n: 0, mean: null, low: null, high: null, min: null, max: null };

/**
 * The estimate of plain figures; its interval lies within their bounds. The order of the values decides nothing but the
 * last bits of the mean.
 */
export function estimateOf(values: readonly number[], { min = -Infinity, max = Infinity }: Bounds = {}): Estimate {
  const n = values.length;
  if (n === 0) return nothing;
  const mean = values.reduce((sum, value) => sum + value, 0) / n;
  const ends = { n, mean, min: Math.min(...values), max: Math.max(...values) };
  if (n === 1) return { ...ends, low: null, high: null };
  const squares = values.reduce((sum, value) => sum + (value - mean) * (value - mean), 0);
  const variance = squares / (n - 1) / n;
  const quantile = studentQuantile(n - 1);
  if (Number.isFinite(min) && Number.isFinite(max)) {
    const share = (mean - min) / (max - min);
    // Values at one end alone say nothing of how they scatter: then each run counts as one observation.
    const size = share <= 0 || share >= 1 ? n : (share * (1 - share)) / (variance / (max - min) ** 2);
    const [low, high] = size === Infinity ? [share, share] : wilsonEnds(share, size, quantile);
    return { ...ends, low: min + low * (max - min), high: min + high * (max - min) };
  }
  const half = quantile * Math.sqrt(variance);
  // The true mean lies within the bounds, so cutting an interval there never excludes it.
  return { ...ends, low: Math.max(min, mean - half), high: Math.min(max, mean + half) };
}

/** Wilson's interval of a share that was seen in so many observations. */
function wilsonEnds(share: number, size: number, quantile: number): readonly [low: number, high: number] {
  const z2 = quantile * quantile;
  const centre = (share + z2 / (2 * size)) / (1 + z2 / size);
  const half = (quantile / (1 + z2 / size)) * Math.sqrt((share * (1 - share)) / size + z2 / (4 * size * size));
  // At the ends of what a share can be, both sides of the formula are equal but for rounding.
  return [share <= 0 ? 0 : centre - half, share >= 1 ? 1 : centre + half];
}

/** The estimate of a share, from runs that each gave 0 or 1. */
export function estimateOfShare(values: readonly number[]): Estimate {
  return estimateOfCount(values.reduce((sum, value) => sum + value, 0), values.length);
}

/** The estimate of a share, from how many of `n` runs it was so in. */
export function estimateOfCount(count: number, n: number): Estimate {
  if (n === 0) return nothing;
  const share = count / n;
  const [low, high] = wilsonEnds(share, n, normalQuantile);
  return { n, mean: share, low, high, min: count < n ? 0 : 1, max: count > 0 ? 1 : 0 };
}
