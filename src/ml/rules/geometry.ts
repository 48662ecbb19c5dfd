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

/** The mean of updates, each weighed by its samples. */
export function averageBySamples(
  updates: readonly { readonly delta: Float32Array; readonly samples: number }[],
): Float32Array {
  const total = updates.reduce((sum, { samples }) => sum + samples, 0);
  const sums = weightedSum(
    updates.map(({ delta }) => delta),
    updates.map(({ samples }) => samples),
  );
  return new Float32Array(sums.map((sum) => sum / total));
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

/** 2^40 steps of the power method. Eigenvalues that these do not tell apart are equal up to rounding. */
const squaringsMax = 40;

/** Estimated operations of `findPrincipalAxis` for that many vectors, with a usual number of squarings. */
export const principalAxisWork = (count: number): number => 10 * count * count * count;

export interface PrincipalAxis {
  /** The largest eigenvalue of the covariance. */
  readonly variance: number;
  /** For each vector, its squared distance from the weighted mean along the axis, up to a common factor. */
  readonly scores: Float64Array;
}

/**
 * The direction in which weighted vectors vary most: the top eigenvector of their covariance.
 *
 * It is computed from the n × n table of distances, so its cost does not grow with the length of the vectors. The
 * centred Gram matrix is squared until only its largest eigenvalue is left. That takes no random start, and converges
 * where the largest eigenvalues are close, as they are among honest updates.
 *
 * `distances` are squared. `weights` are at least 0, and one is above 0.
 */
export function findPrincipalAxis(distances: readonly Float64Array[], weights: Float64Array): PrincipalAxis {
  const total = sumOf(weights);
  const shares = weights.map((weight) => weight / total);
  const means = shares.map((_, one) => dot(distances[one]!, shares));
  const mean = dot(means, shares);
  const gram = (one: number, other: number): number =>
    (means[one]! + means[other]! - mean - distances[one]![other]!) / 2;

  const places = [...weights.keys()].filter((place) => weights[place]! > 0);
  const roots = places.map((place) => Math.sqrt(shares[place]!));
  const size = places.length;
  const weighted = new Float64Array(size * size);
  for (let row = 0; row < size; row += 1) {
    for (let column = 0; column < size; column += 1) {
      weighted[row * size + column] = roots[row]! * roots[column]! * gram(places[row]!, places[column]!);
    }
  }
  const eigenvector = findTopEigenvector(weighted, size);
  if (eigenvector === undefined) return { variance: 0, scores: new Float64Array(weights.length) };

  const combine = (valueOf: (place: number) => number): number =>
    places.reduce((sum, place, row) => sum + eigenvector[row]! * roots[row]! * valueOf(place), 0);
  const projections = shares.map((_, one) => combine((other) => gram(one, other)));
  const variance = combine((place) => projections[place]!) / dot(eigenvector, eigenvector);
  return {
    // A very distant update of tiny weight can round the variance far down, even below 0. The largest eigenvalue is at
    // least the average one, and the sum of all, `mean / 2`, has no such error.
    variance: Math.max(variance, mean / 2 / size),
    scores: projections.map((projection) => projection * projection),
  };
}

function traceOf(matrix: Float64Array, size: number): number {
  let trace = 0;
  for (let row = 0; row < size; row += 1) trace += matrix[row * size + row]!;
  return trace;
}

/**
 * A top eigenvector, of any length, of a symmetric matrix without negative eigenvalues; undefined if all are 0. The
 * matrix is stored by rows, and is overwritten.
 */
function findTopEigenvector(matrix: Float64Array, size: number): Float64Array | undefined {
  let power = matrix;
  let spare: Float64Array = new Float64Array(matrix.length);
  let trace = traceOf(power, size);
  if (trace <= 0) return undefined;
  for (let squaring = 0; squaring < squaringsMax; squaring += 1) {
    square(power, size, 1 / trace, spare);
    [power, spare] = [spare, power];
    trace = traceOf(power, size);
    // The eigenvalues added up to 1 before they were squared. Their squares do so only if one of them is 1.
    if (trace > 1 - 1e-9) break;
  }
  // Every row is now a multiple of the eigenvector. The longest has the least rounding error.
  let longest = 0;
  for (let row = 1; row < size; row += 1) {
    if (power[row * size + row]! > power[longest * size + longest]!) longest = row;
  }
  return power.subarray(longest * size, (longest + 1) * size);
}

/** Writes (factor · matrix)² of a symmetric matrix into `result`. */
function square(matrix: Float64Array, size: number, factor: number, result: Float64Array): void {
  for (let row = 0; row < size; row += 1) {
    for (let column = 0; column <= row; column += 1) {
      let sum = 0;
      for (let place = 0; place < size; place += 1) sum += matrix[row * size + place]! * matrix[column * size + place]!;
      const product = factor * sum * factor;
      result[row * size + column] = product;
      result[column * size + row] = product;
    }
  }
}
