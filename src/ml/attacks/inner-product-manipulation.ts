/**
 * Inner product manipulation: adversaries send an update against the direction of the honest ones.
 *
 * C. Xie, O. Koyejo, I. Gupta, "Fall of Empires: Breaking Byzantine-tolerant SGD by Inner Product
 * Manipulation", UAI 2019. A small τ hides near the honest updates and slows learning, a large one
 * reverses the mean.
 */
import { meanOf } from './honest-moments.ts';

/** −τ · mean of at least one honest update. */
export function innerProductManipulation(honest: readonly Float32Array[], tau: number): Float32Array {
  return Float32Array.from(meanOf(honest), (mean) => -tau * mean);
}
