/**
 * A clipping norm that follows a quantile of the updates' norms (G. Andrew et al., "Differentially Private Learning
 * with Adaptive Clipping", NeurIPS 2021).
 *
 * As in the proof of their Theorem 1, a worker's bit is one more coordinate of its contribution. Updates and count are
 * then one Gaussian mechanism with the multiplier z, in which the updates have z_Δ = (z⁻² − (2σ_b)⁻²)^−½.
 */
import { exp } from '../../kernel/arithmetic.ts';

/** Neither noise nor a Byzantine worker can move a norm beyond these. */
export const clipRange = { minimum: 1e-9, maximum: 1e6 } as const;

/**
 * z / 2σ_b, where σ_b is the deviation of the count's noise. The paper's default, a twentieth of the `expected`
 * updates, leaves no room for the updates in small cohorts, so the default here is at least z.
 */
export function countShareOf(noiseMultiplier: number, expected: number, countNoise?: number): number {
  return noiseMultiplier / (2 * (countNoise ?? Math.max(expected / 20, noiseMultiplier)));
}

/** C · exp(−η (b − γ)), where b is the noisy share of `unclipped` updates. */
export function nextClip(
  clip: number,
  unclipped: number,
  { quantile, rate }: Readonly<Record<'quantile' | 'rate', number>>,
): number {
  // Cutting at 0 and 1 would bias the estimate of a quantile near them.
  const error = Math.max(-1, Math.min(1, unclipped - quantile));
  return Math.max(clipRange.minimum, Math.min(clipRange.maximum, clip * exp(-rate * error)));
}
