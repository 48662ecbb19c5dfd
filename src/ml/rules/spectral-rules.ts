/** The rules that judge updates by the direction in which they vary most: DnC, CAF and SMEA. */
import { permutation, type Stream } from '../streams.ts';
import { dimensionsOf, squaredDistancesFrom, weightedSum } from '../vector-arithmetic.ts';
import { coordinateMedian } from './coordinate-median.ts';
import { distanceRows, findPrincipalAxis, meanAt, outlierScores, ranked, sumOf } from './geometry.ts';

export interface Filtering {
  readonly byzantine: number;
  /** c: an iteration drops ⌊c · f⌋ updates. */
  readonly dncFilter: number;
  /** b: how many coordinates an iteration draws. */
  readonly dncCoordinates: number;
  readonly dncIterations: number;
}

/** The number of updates that DnC's filter drops: ⌊dncFilter · byzantine⌋. */
export function droppedBy({ dncFilter, byzantine }: Filtering): number {
  return Math.floor(dncFilter * byzantine + 1e-9); // 0.58 · 50 is 28.999… in float64.
}

/**
 * Divide and conquer (DnC): drops the updates that lie farthest along the direction of most variance, in a random
 * subset of coordinates.
 *
 * V. Shejwalkar, A. Houmansadr, "Manipulating the Byzantine: Optimizing Model Poisoning Attacks and Defenses for
 * Federated Learning", NDSS 2021, algorithm 2.
 *
 * The paper's filter looks along one axis, and only at the drawn coordinates. One attacker can set that axis, while the
 * forgery of another passes at any size. So an update is also dropped if it lies more than twice as far from the
 * coordinate-wise median as the nearest n − f updates do. Where the paper's filter keeps no such update, the result is
 * the paper's.
 *
 * The result is the mean of the updates that nothing dropped. If there are none, it is the mean of those near the
 * median that were dropped least often.
 */
export function divideAndConquer(updates: readonly Float32Array[], filtering: Filtering, stream: Stream): Float32Array {
  const drops = new Uint32Array(updates.length);
  for (let iteration = 0; iteration < filtering.dncIterations; iteration += 1) {
    const scores = outlierScores(subsample(updates, filtering.dncCoordinates, stream), stream);
    for (const place of ranked(scores).slice(updates.length - droppedBy(filtering))) drops[place]! += 1;
  }
  const near = listNearMedian(updates, filtering.byzantine);
  const fewest = Math.min(...near.map((place) => drops[place]!));
  return meanAt(
    updates,
    near.filter((place) => drops[place] === fewest),
  );
}

/** How far from the median DnC lets an update lie, as a multiple of the distance within which n − f updates lie. */
const reachFactor = 2;

/** The indices of the updates within DnC's reach of the coordinate-wise median. There are at least n − f. */
function listNearMedian(updates: readonly Float32Array[], byzantine: number): number[] {
  const distances = squaredDistancesFrom(new Float64Array(coordinateMedian(updates)), updates).map(Math.sqrt);
  const reach = reachFactor * distances.toSorted()[updates.length - byzantine - 1]!;
  return [...updates.keys()].filter((place) => distances[place]! <= reach);
}

function subsample(updates: readonly Float32Array[], coordinates: number, stream: Stream): readonly Float32Array[] {
  const dimensions = dimensionsOf(updates);
  if (coordinates >= dimensions) return updates;
  const drawn = permutation(dimensions, stream).slice(0, coordinates).sort();
  return updates.map((update) => new Float32Array(coordinates).map((_, place) => update[drawn[place]!]!));
}

/** The most steps whose scale an update without weight may set. */
export const smallStepsMax: number = 200;

/**
 * Covariance bound-agnostic filter (CAF): each step lowers the weights of the updates that lie far out along the axis
 * of most variance, until a weight of 2f is gone. The result is the weighted mean of the step with the least variance.
 *
 * Y. Allouah, R. Guerraoui, J. Stephan, "Towards Trustworthy Federated Learning with Untrusted Participants", ICML
 * 2025.
 *
 * As in ByzFL, a step is scaled by the farthest of all updates, even if that update has no weight left. A distant
 * attacker could so make the steps as small as it likes. After 200 steps, only updates with weight therefore set the
 * scale, and at most 2f more steps follow.
 */
export function filterByCovariance(updates: readonly Float32Array[], byzantine: number): Float32Array {
  const distances = distanceRows(updates);
  let weights = new Float64Array(updates.length).fill(1);
  let best = { variance: Infinity, weights };
  for (let step = 0; sumOf(weights) > updates.length - 2 * byzantine; step += 1) {
    const { variance, scores } = findPrincipalAxis(distances, weights);
    if (variance < best.variance) best = { variance, weights };

    const counted = step < smallStepsMax ? scores : scores.filter((_, place) => weights[place]! > 0);
    const farthest = Math.max(...counted);
    if (farthest === 0) break;
    weights = weights.map((weight, place) => weight * Math.max(0, 1 - scores[place]! / farthest));
  }
  const total = sumOf(best.weights);
  return new Float32Array(weightedSum(updates, best.weights).map((sum) => sum / total));
}

/** The most subsets that SMEA may try in a round. */
export const subsetsMax: number = 100_000;

/** C(count, byzantine): how many subsets SMEA tries. */
export function countSubsets(count: number, byzantine: number): number {
  let subsets = 1;
  for (let dropped = 0; dropped < Math.min(byzantine, count - byzantine); dropped += 1) {
    subsets = (subsets * (count - dropped)) / (dropped + 1);
  }
  return subsets;
}

/**
 * Smallest maximum eigenvalue averaging (SMEA): the mean of the n − f updates whose covariance has the smallest largest
 * eigenvalue.
 *
 * Y. Allouah, R. Guerraoui, N. Gupta, R. Pinot, J. Stephan, "On the Privacy-Robustness-Utility Trilemma in Distributed
 * Learning", ICML 2023. It tries all C(n, f) subsets, and a scenario may ask for at most 100,000.
 * Among equal subsets, the lower indices win.
 */
export function averageLeastVarying(updates: readonly Float32Array[], byzantine: number): Float32Array {
  const distances = distanceRows(updates);
  const weights = new Float64Array(updates.length).fill(1);
  let best = { variance: Infinity, weights: weights.slice() };

  function dropFrom(first: number, left: number): void {
    if (left === 0) {
      const { variance } = findPrincipalAxis(distances, weights);
      if (variance < best.variance) best = { variance, weights: weights.slice() };
      return;
    }
    for (let place = updates.length - left; place >= first; place -= 1) {
      weights[place] = 0;
      dropFrom(place + 1, left - 1);
      weights[place] = 1;
    }
  }

  if (byzantine > 0) dropFrom(0, byzantine);
  return meanAt(
    updates,
    [...updates.keys()].filter((place) => best.weights[place] === 1),
  );
}
