/**
 * Steps that turn updates into other updates before a rule sees them. They help where honest workers have heterogeneous
 * data.
 */
import { permutation, type Stream } from '../streams.ts';
import { distanceRows, lowestScores, meanAt, normOf } from './geometry.ts';

/**
 * Nearest neighbour mixing (NNM): each update becomes the mean of the n − f nearest to it, itself included. Y. Allouah
 * et al., "Fixing by Mixing: A Recipe for Optimal Byzantine ML under Heterogeneity", AISTATS 2023.
 */
export function mixNeighbours(updates: readonly Float32Array[], byzantine: number): Float32Array[] {
  // Honest updates often have the same neighbours, and then share one mean.
  const means = new Map<string, Float32Array>();
  return distanceRows(updates).map((row) => {
    const places = lowestScores(row, updates.length - byzantine);
    const key = places.join();
    if (!means.has(key)) means.set(key, meanAt(updates, places));
    return means.get(key)!;
  });
}

/**
 * Bucketing: the means of ⌈n / size⌉ random groups; the last may be smaller. S. P. Karimireddy, L. He, M. Jaggi,
 * "Byzantine-Robust Learning on Heterogeneous Datasets via Bucketing", ICLR 2022.
 */
export function bucketMeans(updates: readonly Float32Array[], size: number, stream: Stream): Float32Array[] {
  const order = [...permutation(updates.length, stream)];
  const length = Math.ceil(updates.length / size);
  return Array.from({ length }, (_, bucket) => meanAt(updates, order.slice(bucket * size, (bucket + 1) * size)));
}

/**
 * Adaptive robust clipping (ARC): the ⌊2f (n − f) / n⌋ longest updates are clipped to the length of the next. Y.
 * Allouah et al., "Adaptive Gradient Clipping for Robust Federated Learning", ICLR 2025.
 */
export function clipAdaptively(updates: readonly Float32Array[], byzantine: number): Float32Array[] {
  const count = updates.length;
  const norms = Float64Array.from(updates, normOf);
  const limit = norms.toSorted()[count - Math.floor((2 * byzantine * (count - byzantine)) / count) - 1]!;
  return updates.map((update, place) => shorten(update, norms[place]!, limit));
}

/**
 * Static clipping: each update that is longer than `limit` is scaled to that length. The paper of ARC compares the two
 * kinds of clipping.
 */
export function clipToNorm(updates: readonly Float32Array[], limit: number): Float32Array[] {
  return updates.map((update) => shorten(update, normOf(update), limit));
}

function shorten(update: Float32Array, norm: number, limit: number): Float32Array {
  return norm > limit ? update.map((value) => value * (limit / norm)) : update;
}
