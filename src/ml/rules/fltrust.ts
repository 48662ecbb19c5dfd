/**
 * FLTrust: updates are weighted by their cosine similarity to one that the server learned from a small root data set.
 *
 * X. Cao, M. Fang, J. Liu, N. Z. Gong, "FLTrust: Byzantine-robust Federated Learning via Trust Bootstrapping", NDSS
 * 2021.
 *
 * FLTrust draws its root data set from the training data; those samples also stay with their workers. The committee
 * trains on it with the workers' optimiser for about as many steps as an average worker, without a strategy's
 * corrections. It cannot use a trainer process.
 */
import { weightedSum } from '../vector-arithmetic.ts';
import { dot, normOf, sumOf } from './geometry.ts';

/** max(0, cos(xᵢ, root)); 0 where either is the zero vector. */
export function trustScores(updates: readonly Float32Array[], root: Float32Array): Float64Array {
  const rootNorm = normOf(root);
  return Float64Array.from(updates, (update) => {
    const product = dot(update, root);
    return product > 0 ? product / (normOf(update) * rootNorm) : 0;
  });
}

/** The mean, weighted by trust, of the updates scaled to the length of the root update; 0 if none is trusted. */
export function flTrust(updates: readonly Float32Array[], root: Float32Array): Float32Array {
  const scores = trustScores(updates, root);
  const scale = normOf(root) / sumOf(scores);
  return new Float32Array(
    weightedSum(
      updates,
      scores.map((score, place) => (score > 0 ? (scale * score) / normOf(updates[place]!) : 0)),
    ),
  );
}
