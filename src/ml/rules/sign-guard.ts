/**
 * SignGuard: keeps the updates of a usual length whose shares of positive, zero and negative coordinates are those of
 * most others.
 *
 * J. Xu, S.-L. Huang, L. Song, T. Lan, "Byzantine-robust Federated Learning through Collaborative Malicious Gradient
 * Filtering", ICDCS 2022: the plain variant, clustered by mean shift with a flat kernel.
 */
import type { Stream } from '../streams.ts';
import { dimensionsOf, squaredDistancesFrom, weightedSum } from '../vector-arithmetic.ts';
import { middleOf } from './coordinate-median.ts';
import { distanceRows, meanAt, normOf, ranked, sumOf } from './geometry.ts';

/** L and R of the paper, as multiples of the median norm. */
const shortest = 0.1;
const longest = 3;
export const shiftsMax: number = 30;

/** The mean of the updates that pass both filters, each clipped to the median length; 0 if none passes. */
export function signGuard(updates: readonly Float32Array[], stream: Stream): Float32Array {
  const norms = Float64Array.from(updates, normOf);
  const median = middleOf(norms.toSorted());
  const kept = largestCluster(signFeatures(updates, stream)).filter(
    (place) => norms[place]! > shortest * median && norms[place]! < longest * median,
  );
  const weights = new Float64Array(updates.length);
  for (const place of kept) weights[place] = Math.min(1, median / norms[place]!) / kept.length;
  return new Float32Array(weightedSum(updates, weights));
}

/**
 * How many of a random contiguous tenth of the coordinates are negative, zero and positive, each relative to its
 * largest count.
 */
function signFeatures(updates: readonly Float32Array[], stream: Stream): Float32Array[] {
  const dimensions = dimensionsOf(updates);
  const length = Math.ceil(dimensions / 10);
  const begin = Math.floor(stream() * (dimensions - length + 1));
  const counts = updates.map((update) => {
    const signs = [0, 0, 0];
    for (let index = begin; index < begin + length; index += 1) signs[Math.sign(update[index]!) + 1]! += 1;
    return signs;
  });
  const largest = [0, 1, 2].map((sign) => Math.max(1, ...counts.map((signs) => signs[sign]!)));
  return counts.map((signs) => Float32Array.from(signs, (count, sign) => count / largest[sign]!));
}

/**
 * The indices of the points around the densest mode. The bandwidth is the mean distance within which a point finds a
 * majority.
 */
function largestCluster(points: readonly Float32Array[]): number[] {
  const reaches = Float64Array.from(distanceRows(points), (row) => Math.sqrt(row.toSorted()[points.length >>> 1]!));
  const bandwidth = sumOf(reaches) / points.length + 1e-6; // The rounding of a mean must not empty its window.
  const around = (centre: Float32Array): number[] => {
    const distances = squaredDistancesFrom(new Float64Array(centre), points);
    return [...points.keys()].filter((place) => distances[place]! <= bandwidth * bandwidth);
  };
  const clusters = points.map((point) => {
    let members = around(point);
    for (let shift = 0; shift < shiftsMax; shift += 1) {
      const next = around(meanAt(points, members));
      if (
        next.length === 0 ||
        (next.length === members.length && next.every((place, rank) => place === members[rank]))
      ) {
        break;
      }
      members = next;
    }
    return members;
  });
  return clusters[ranked(clusters.map(({ length }) => -length))[0]!]!;
}
