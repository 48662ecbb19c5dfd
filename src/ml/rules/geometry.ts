/** Vector helpers shared by rules and attacks: norms, ranks, means of subsets, the direction of most variance. */
import type { Stream } from '../streams.ts';
import { pairwiseSquaredDistances, weightedSum } from '../vector-arithmetic.ts';

type Vector = Float32Array | Float64Array;

export function dot(a: Vector, b: Vector): number {
  let sum = 0;
  for (let index = 0; index < a.length; index += 1) sum += a[index]! * b[index]!;
  return sum;
}

export function normOf(vector: Vector): number {
  return Math.sqrt(dot(vector, vector));
}

/** All indices by ascending score; the lower index comes first on a tie. */
export function ranked(scores: ArrayLike<number>): number[] {
  return Array.from(scores, (_, place) => place).sort((a, b) => scores[a]! - scores[b]! || a - b);
}

/** The indices of the `chosen` lowest scores, in ascending order. */
export function lowestScores(scores: ArrayLike<number>, chosen: number): number[] {
  return ranked(scores)
    .slice(0, chosen)
    .sort((a, b) => a - b);
}

/** The mean of the vectors at one or more indices, added in float64 in the order given. */
export function meanAt(vectors: readonly Float32Array[], places: readonly number[]): Float32Array {
  const sum = weightedSum(
    places.map((place) => vectors[place]!),
    new Float64Array(places.length).fill(1),
  );
  const mean = new Float32Array(sum.length);
  for (let index = 0; index < mean.length; index += 1) mean[index] = sum[index]! / places.length;
  return mean;
}

/** For each vector, its squared distances from all vectors. */
export function distanceRows(vectors: readonly Float32Array[]): Float64Array[] {
  const distances = pairwiseSquaredDistances(vectors);
  return vectors.map((_, row) => distances.subarray(row * vectors.length, (row + 1) * vectors.length));
}

export function sumOf(values: Float64Array): number {
  return values.reduce((sum, value) => sum + value, 0);
}

export const powerStepsMax: number = 500;

/**
 * ⟨xᵢ − μ, v⟩² for the top right singular vector v of the centred vectors, up to a common factor. These projections are
 * the top eigenvector of the n × n Gram matrix, so a step of the power iteration costs n² and not n · d.
 */
export function outlierScores(vectors: readonly Float32Array[], stream: Stream): Float64Array {
  const rows = distanceRows(vectors);
  const means = Float64Array.from(rows, (row) => sumOf(row) / rows.length);
  const mean = sumOf(means) / rows.length;
  const gram = rows.map((row, one) => row.map((squared, other) => (means[one]! + means[other]! - mean - squared) / 2));
  let projections = Float64Array.from(rows, () => stream() - 0.5);
  for (let step = 0; step < powerStepsMax; step += 1) {
    const before = projections;
    const product = Float64Array.from(gram, (row) => dot(row, before));
    const length = normOf(product);
    if (length === 0) return product;
    projections = product.map((value) => value / length);
    if (projections.every((value, place) => Math.abs(value - before[place]!) < 1e-10)) break;
  }
  return projections.map((value) => value * value);
}
