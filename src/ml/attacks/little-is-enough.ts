/**
 * A little is enough: adversaries move every coordinate only as far as the spread of the honest updates hides it.
 *
 * G. Baruch, M. Baruch, Y. Goldberg, "A Little Is Enough: Circumventing Defenses For Distributed Learning",
 * NeurIPS 2019. Existing implementations differ in the sign of z; here a positive z goes below the mean.
 */
import { inverseNormal } from '../../kernel/arithmetic.ts';
import { deviationOf, meanOf } from './honest-moments.ts';

/**
 * The largest z with which the adversaries still look nearer to the mean than s honest workers do,
 * where s honest workers and the adversaries together are a majority: Φ⁻¹((n − f − s) / (n − f)) with s
 * = ⌊n/2 + 1⌋ − f. Undefined where there is none: adversaries that are a majority need no s, and
 * without honest workers there is nothing to hide among.
 */
export function largestHiddenZ(workers: number, byzantine: number): number | undefined {
  const supporters = Math.floor(workers / 2 + 1) - byzantine;
  const honest = workers - byzantine;
  if (supporters < 1 || honest <= supporters) return undefined;
  return inverseNormal((honest - supporters) / honest);
}

/** mean − z · deviation of each coordinate over at least two honest updates; the deviation has the divisor n − 1. */
export function littleIsEnough(honest: readonly Float32Array[], z: number): Float32Array {
  const mean = meanOf(honest);
  const deviation = deviationOf(honest, mean);
  return Float32Array.from(mean, (coordinate, index) => coordinate - z * deviation[index]!);
}
