/**
 * The sum of a batch's clipped gradients as integers. Adding or removing one person changes it by at most
 * `sensitivity`.
 */
import { assert } from '../../kernel/assert.ts';
import type { DrawKey } from '../../kernel/draws.ts';
import { TaskRefused } from '../../kernel/node/tasks.ts';
import type { Dataset } from '../data/dataset.ts';
import type { Model } from '../models/models.ts';
import { quadraticGradient } from '../models/quadratic.ts';
import { doubleBytes, KernelMemory } from '../training/kernel-memory.ts';
import type { LoadedModel } from '../training/objective.ts';
import { dpSgdFailures } from '../training/public-failures.ts';
import type { LocalTrainingOptions } from '../training/training.ts';
import { sensitivity } from './contribution.ts';
import { chunkRows, loadExampleGradients } from './example-gradients.ts';

/**
 * The integer that stands for the clipping norm. The float32 results of a row define its gradient; later steps use
 * float64. The margin of 2^16 covers, for two neighbouring batches together:
 * - rounding d sums to integers: √d ≤ 2^15, because 2^30 doubles exceed the memory of the kernels;
 * - adding n rows of p persons: 2 · n · 2^−53 · p · 2^24 ≤ 2^14, because n · p ≤ `rowsTimesPersonsMax`;
 * - the error of a norm and a factor: about d · 2^−53 · 2^24 ≤ 2.
 */
export const clipUnits = sensitivity - 65_536;
const rowsTimesPersonsMax = 4_398_046_511_104; // 2^42

export interface PersonClipping {
  readonly clip: number;
  readonly rowsOfPersons: readonly number[];
  /** Whether a gradient that is not finite counts as zero. A refusal would tell, without noise, that a row had one. */
  readonly skipsUnfit?: boolean;
}

export interface ClippedSum extends Omit<LoadedModel, 'gradient'> {
  /** Address of the result of `sumOf`. */
  readonly sums: number;
  /**
   * The sum over these persons at the current parameters, as a view that the next call overwrites. Throws
   * `TaskRefused`.
   */
  sumOf(persons: readonly number[], dropout: DrawKey): Float64Array;
}

/** The factor that clips a gradient and counts it in `clipUnits`. */
function clippingFactor(squaredNorm: number, clip: number): number {
  if (Number.isFinite(squaredNorm)) return clipUnits / Math.max(clip, Math.sqrt(squaredNorm));
  throw new TaskRefused(dpSgdFailures.infiniteGradient);
}

/** The caller frees the memory. */
export function loadClippedSum(
  model: Model,
  weights: Float32Array,
  shard: Dataset | null,
  options: LocalTrainingOptions,
  { clip, rowsOfPersons, skipsUnfit = false }: PersonClipping,
): ClippedSum {
  assert(model.name !== 'process', 'a trainer process gives no per-example gradients');
  assert(
    clip > 0 && Number.isFinite(clip) && Number.isFinite(clipUnits / clip),
    `a clipping norm must be positive, and is ${clip}`,
  );
  assert(
    rowsOfPersons.length > 0 && rowsOfPersons.every((rows) => Number.isInteger(rows) && rows >= 0),
    'each person has a number of rows',
  );
  assert(model.name !== 'statistics', 'statistics have no gradients');
  if (model.name === 'bowl') return quadraticSum(weights, options, clip);
  const firstRows = [0];
  for (const rows of rowsOfPersons) firstRows.push(firstRows.at(-1)! + rows);
  assert(firstRows.at(-1) === shard?.labels.length, 'the rows of the persons are those of the shard');
  const shares = new Float64Array(firstRows.at(-1)!);
  for (const [person, rows] of rowsOfPersons.entries()) shares.fill(1 / rows, firstRows[person], firstRows[person + 1]);
  const factorOf = (row: number, squaredNorm: number): number =>
    skipsUnfit && !Number.isFinite(squaredNorm) ? 0 : shares[row]! * clippingFactor(squaredNorm, clip);
  const batch = new Uint32Array(shares.length);
  const { add, ...loaded } = loadExampleGradients(model, weights, shard, skipsUnfit);
  const sumOf: ClippedSum['sumOf'] = (persons, dropout) => {
    let count = 0;
    for (const person of persons) {
      for (let row = firstRows[person]!; row < firstRows[person + 1]!; row += 1, count += 1) batch[count] = row;
    }
    if (count * persons.length > rowsTimesPersonsMax) {
      throw new TaskRefused(dpSgdFailures.hugeBatch);
    }
    const sums = loaded.memory.doublesAt(loaded.sums, weights.length).fill(0);
    const rows = batch.subarray(0, count);
    for (let first = 0; first < count; first += chunkRows) {
      add(rows.subarray(first, first + chunkRows), factorOf, dropout);
    }
    loaded.memory.kernels.roundSums(loaded.sums, weights.length);
    return sums;
  };
  return { ...loaded, sumOf };
}

/** Every person has the worker's gradient. */
function quadraticSum(weights: Float32Array, options: LocalTrainingOptions, clip: number): ClippedSum {
  const memory = new KernelMemory();
  const { kernels } = memory;
  const count = weights.length;
  const parameters = memory.copyOf(weights);
  const gradients = memory.allocate(weights.byteLength);
  const sums = memory.allocate(count * doubleBytes);
  const sumOf: ClippedSum['sumOf'] = (persons) => {
    const view = memory.doublesAt(sums, count).fill(0);
    quadraticGradient(memory.floatsAt(parameters, count), options, memory.floatsAt(gradients, count));
    kernels.addWidened(
      sums,
      gradients,
      count,
      persons.length * clippingFactor(kernels.squaredNorm(gradients, count), clip),
    );
    kernels.roundSums(sums, count);
    return view;
  };
  return { memory, parameters, gradients, sums, sumOf };
}
