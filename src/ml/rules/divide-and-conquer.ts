/**
 * Divide and conquer (DnC): drops the updates that lie farthest along the direction of most variance, in a random
 * subset of coordinates.
 *
 * V. Shejwalkar, A. Houmansadr, "Manipulating the Byzantine: Optimizing Model Poisoning Attacks and Defenses for
 * Federated Learning", NDSS 2021, algorithm 2.
 */
import { permutation, type Stream } from '../streams.ts';
import { dimensionsOf } from '../vector-arithmetic.ts';
import { meanAt, outlierScores, ranked } from './geometry.ts';

export interface Filtering {
  readonly byzantine: number;
  /** c: an iteration drops ⌊c · f⌋ updates. */
  readonly dncFilter: number;
  /** b: how many coordinates an iteration draws. */
  readonly dncCoordinates: number;
  readonly dncIterations: number;
}

export function droppedBy({ dncFilter, byzantine }: Filtering): number {
  return Math.floor(dncFilter * byzantine + 1e-9); // 0.58 · 50 is 28.999… in float64.
}

/** The mean of the updates that no iteration dropped; if there are none, of those that were dropped least often. */
export function divideAndConquer(updates: readonly Float32Array[], filtering: Filtering, stream: Stream): Float32Array {
  const drops = new Uint32Array(updates.length);
  for (let iteration = 0; iteration < filtering.dncIterations; iteration += 1) {
    const scores = outlierScores(sampled(updates, filtering.dncCoordinates, stream), stream);
    for (const place of ranked(scores).slice(updates.length - droppedBy(filtering))) drops[place]! += 1;
  }
  const fewest = Math.min(...drops);
  return meanAt(
    updates,
    [...updates.keys()].filter((place) => drops[place] === fewest),
  );
}

function sampled(updates: readonly Float32Array[], coordinates: number, stream: Stream): readonly Float32Array[] {
  const dimensions = dimensionsOf(updates);
  if (coordinates >= dimensions) return updates;
  const drawn = permutation(dimensions, stream).slice(0, coordinates).sort();
  return updates.map((update) => new Float32Array(coordinates).map((_, place) => update[drawn[place]!]!));
}
