/** RDP accounting: Mironov, Talwar and Zhang, "Rényi Differential Privacy of the Sampled Gaussian Mechanism", 2019. */
import { exp, log } from '../../kernel/arithmetic.ts';
import { lossAt, type Mechanism } from './mechanism.ts';

/** The divergence of all steps together, for each order α. */
export type RenyiCurve = readonly { readonly order: number; readonly divergence: number }[];

/** The orders of Opacus, and larger ones without which ε could not fall below about 0.1. */
const defaultOrders = [
  ...Array.from({ length: 99 }, (_, index) => (11 + index) / 10),
  ...Array.from({ length: 52 }, (_, index) => 12 + index),
  128,
  256,
  512,
  1024,
];

/**
 * The integrand is a mixture of Gaussians with means from 0 to α. Beyond this many deviations it is below e^−50 of its
 * peak.
 */
const marginDeviations = 10;
const rootOfTwoPi = 2.5066282746310007;

/**
 * Integrates (P/Q)^α under Q by the trapezoidal rule. That serves whole and fractional orders alike, without the
 * paper's alternating series. The integrand is analytic within πσ² of the real axis, so at this spacing the error is
 * below that of rounding (Trefethen and Weideman, SIAM Review 56, 2014, theorem 5.1).
 */
export function renyiCurve(mechanism: Mechanism, orders: readonly number[] = defaultOrders): RenyiCurve {
  const { noiseMultiplier: sigma, steps } = mechanism;
  const spacing = Math.min(sigma, sigma * sigma) / 2;
  const countPoints = (order: number): number => Math.ceil((order + 2 * marginDeviations * sigma) / spacing) + 1;
  const outputs = new Float64Array(countPoints(Math.max(...orders))).map(
    (_, index) => index * spacing - marginDeviations * sigma,
  );
  const losses = outputs.map((x) => lossAt(mechanism, x));
  const weight = spacing / (sigma * rootOfTwoPi);
  return orders.map((order) => {
    const terms = outputs
      .subarray(0, countPoints(order))
      .map((x, index) => order * losses[index]! - (x * x) / (2 * sigma * sigma));
    const peak = terms.reduce((most, term) => Math.max(most, term));
    const lnMoment = peak + log(weight * terms.reduce((sum, term) => sum + exp(term - peak), 0));
    return { order, divergence: (steps * Math.max(0, lnMoment)) / (order - 1) };
  });
}

/** Canonne, Kamath and Steinke, "The Discrete Gaussian for Differential Privacy", 2020, proposition 12. */
export function renyiEpsilon(curve: RenyiCurve, delta: number): number {
  const bounds = curve.map(
    ({ order, divergence }) => divergence + log(1 - 1 / order) - log(delta * order) / (order - 1),
  );
  return Math.max(0, Math.min(...bounds));
}
