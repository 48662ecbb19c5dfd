/**
 * The sampled Gaussian mechanism, a step of DP-SGD (Abadi et al., CCS 2016): each record takes part independently with
 * probability q, contributions are clipped to norm 1, and their sum gets Gaussian noise of deviation σ. Neighbouring
 * data sets differ by one added or removed record. The worst case is then Q = N(0, σ²) against P = (1 − q) Q + q N(1,
 * σ²).
 */
import { exp, log } from '../../kernel/arithmetic.ts';

export interface Mechanism {
  /** q. */
  readonly samplingRate: number;
  /** σ: the deviation of the noise, divided by the clipping norm. */
  readonly noiseMultiplier: number;
  readonly steps: number;
}

/** The ranges that bound the accountants' time, memory and rounding error. */
export const accountingRanges = {
  samplingRate: [1e-9, 1],
  noiseMultiplier: [0.1, 10_000],
  steps: [1, 100_000_000],
  delta: [1e-30, 0.5],
} as const;

/** The privacy loss ln(P/Q) of one step with the output x. It rises with x. */
export function lossAt({ samplingRate: q, noiseMultiplier: sigma }: Mechanism, x: number): number {
  const unsampled = (x - 0.5) / (sigma * sigma);
  return unsampled > 0 ? unsampled + log(q + (1 - q) * exp(-unsampled)) : log(1 - q + q * exp(unsampled));
}

/** The inverse of `lossAt`; −∞ for a loss below all that occur. */
export function outputAt({ samplingRate: q, noiseMultiplier: sigma }: Mechanism, loss: number): number {
  const excess = exp(loss) - (1 - q);
  return excess > 0 ? sigma * sigma * log(excess / q) + 0.5 : -Infinity;
}
