/**
 * How much an update from enrolled rows weighs in a merge: its worker's number of rows, or of persons under DP-SGD.
 *
 * Aggregators cannot check that number, and the weights of a round must add up to less than `mergedSamplesMax`. So each
 * worker has a limit: the rows that the scenario declares for it, or else an equal part of that total.
 */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { makeNodeId, type NodeId } from '../../../kernel/ids.ts';
import { mergedSamplesMax } from '../../../ml/merging/merge.ts';

type RowsByWorker = Readonly<Record<string, number>>;

export type EnrolledWeights = {
  /** The rows that count as one sample: 1, unless the workers have more rows than a round can weigh. */
  readonly rowsPerSample: number;
  /** The most rows that count, for every worker or for each. */
  readonly rowsMax: number | RowsByWorker;
};

const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0);

/** `declared` is the key `consent.rowsAt`, and `indices` are those of the workers. Throws `SectionRefused`. */
export function prepareEnrolledWeights(
  declared: RowsByWorker | undefined,
  indices: readonly number[],
  role: string = 'worker',
): EnrolledWeights {
  const samplesMax = mergedSamplesMax - 1;
  if (declared === undefined) return { rowsPerSample: 1, rowsMax: Math.floor(samplesMax / indices.length) };
  const workers = new Set<string>(indices.map((index) => makeNodeId(role, index)));
  const stranger = Object.keys(declared).find((name) => !workers.has(name));
  if (stranger !== undefined) {
    throw new SectionRefused(`the scenario has no such worker: write ids such as ${role}-00`, [
      'consent',
      'rowsAt',
      stranger,
    ]);
  }
  const missing = [...workers].find((worker) => declared[worker] === undefined);
  if (missing !== undefined) {
    throw new SectionRefused(`lacks ${missing}: give the rows of every worker`, ['consent', 'rowsAt']);
  }
  const rows = sumOf(Object.values(declared));
  // Rounding up adds less than one sample for each worker.
  const rowsPerSample = rows <= samplesMax ? 1 : Math.ceil(rows / (samplesMax - workers.size));
  return { rowsPerSample, rowsMax: declared };
}

/** The most rows that a worker may claim for its update. */
export const rowsMaxOf = ({ rowsMax }: EnrolledWeights, worker: NodeId): number =>
  typeof rowsMax === 'number' ? rowsMax : (rowsMax[worker] ?? 1);

/** The weight of a worker's update from so many rows. Without `rows`, the most that the worker may claim. */
export const enrolledWeightOf = (weights: EnrolledWeights, worker: NodeId, rows: number = Infinity): number =>
  Math.ceil(Math.min(rows, rowsMaxOf(weights, worker)) / weights.rowsPerSample);

/** The weight of all workers together; undefined unless their rows are declared. */
export function totalWeightOf({ rowsMax, rowsPerSample }: EnrolledWeights): number | undefined {
  if (typeof rowsMax === 'number') return undefined;
  return sumOf(Object.values(rowsMax).map((rows) => Math.ceil(rows / rowsPerSample)));
}
