/**
 * Scores models at the end of a run whose data were *dealt*: one data set was divided among the workers, instead of
 * each site bringing its own. The run computes these scores itself, and no node takes part.
 */
import type { BlobReader } from '../../../authoring/protocols/results/result.ts';
import { equalBytes } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { decodeDataset, type Dataset } from '../../../ml/data/dataset.ts';
import { samplesOfShares } from '../../../ml/data/partitions.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../ml/floats.ts';
import { firstWeights } from '../../../ml/models/first-weights.ts';
import type { DataModel } from '../../../ml/models/models.ts';
import { isPackedPredictor } from '../../../ml/models/predictor-file.ts';
import { scoreHeldOut, type WantedScores } from '../../../ml/training/held-out-scores.ts';
import { computeRSquared, type HeldOutSums } from '../../../ml/training/held-out-sums.ts';
import { evaluateLocally, outputsOf } from '../../../ml/training/local-training.ts';
import { defined } from '../round-commit/carried.ts';
import type { LearningOptions } from '../training/learning.ts';
import type { Received } from './training-result.ts';

/** The part of a prepared section that is read here. */
export type DealtOptions = Omit<LearningOptions, 'model'> & {
  readonly model: DataModel;
  readonly seed: number;
  readonly figures?: 'all' | 'basic';
};

/** What an evaluation has measured. A node observes `sums` and `warning` only of a trainer's last model. */
export type TestScores = {
  readonly accuracy?: number;
  readonly loss?: number;
  readonly metrics?: Readonly<Record<string, number>>;
  readonly sums?: HeldOutSums;
  readonly warning?: string;
};

/** The data set in a blob of the run; undefined if there is none. */
export function readData(ref: BlobRef | null, read: BlobReader): Dataset | undefined {
  const bytes = ref === null ? undefined : read(ref.blob);
  return bytes && decodeDataset(bytes, 'data set');
}

/** A trainer's process cannot be asked after the run. A model that fails here must not cost the run its verdict. */
export function tryModel<Result>({ name }: DataModel, compute: () => Result): Result | undefined {
  try {
    return name === 'process' ? undefined : compute();
  } catch {
    return undefined;
  }
}

/** Scores weights on some rows. `observed` is what a node has measured of them, if any has. */
export function measureModel(
  model: DataModel,
  weights: Float32Array,
  data: Dataset,
  {
    seed = 0,
    observed,
    ...wanted
  }: WantedScores & { readonly seed?: number; readonly observed?: TestScores | undefined },
):
  | {
      readonly sums: HeldOutSums;
      readonly figures: Omit<TestScores, 'sums' | 'warning'> & { readonly samples: number };
    }
  | undefined {
  const scores = observed ?? tryModel(model, () => evaluateLocally(model, weights, data, seed));
  if (scores === undefined) return undefined;

  const predict = (): Float32Array | undefined => tryModel(model, () => outputsOf(model, weights, data, seed));
  const scored = scoreHeldOut(data, scores, predict, wanted);
  const sums = observed?.sums ?? scored.sums;
  const metrics = observed?.metrics ?? scored.probabilities;
  // Nodes observe 0 for what a trainer does not measure, and for a negative R².
  const ifMeasured = (figure: number | undefined): number | undefined =>
    Number.isFinite(figure) && (figure !== 0 || model.name !== 'process') ? figure : undefined;
  const accuracy = ifMeasured(sums.targets === undefined ? scores.accuracy : computeRSquared(sums.targets));
  return {
    sums,
    figures: { samples: data.labels.length, ...defined({ accuracy, loss: ifMeasured(scores.loss), metrics }) },
  };
}

/** Scores a delivered model on the test set. Its rows are no site's, so each score is a group of its own. */
export function scoreDeliveredModel(
  { model, test, seed, figures }: DealtOptions,
  delivered: { readonly round: number; readonly weights: Uint8Array; readonly scores: TestScores | undefined },
  read: BlobReader,
): Pick<Received, 'evaluation' | 'sums'> {
  const { round, weights, scores: observed } = delivered;
  const data = readData(test, read);
  if (data !== undefined && isPackedPredictor(weights)) {
    // A user's predictor cannot be asked after the run, so its node has observed all of its figures.
    const { sums, accuracy, loss, metrics } = observed ?? {};
    const predictorFigures = {
      accuracy: sums?.targets === undefined ? accuracy : computeRSquared(sums.targets),
      loss,
      metrics,
    };
    return {
      ...defined({ sums }),
      evaluation: { round, sites: 0, samples: data.labels.length, ...defined(predictorFigures) },
    };
  }

  const wantsAllFigures = figures !== 'basic';
  const measured =
    data && measureModel(model, floatsOfBytes(weights), data, { seed, observed, wantsAllFigures, groupMin: 1 });
  return measured ? { sums: measured.sums, evaluation: { round, sites: 0, ...measured.figures } } : {};
}

/** Whether `weights` differ from the first ones; undefined if those cannot be had. */
export function differsFromFirst(options: DealtOptions, weights: Uint8Array, read: BlobReader): boolean | undefined {
  const { model, start, seed } = options;
  const first = start === null ? tryModel(model, () => bytesOfFloats(firstWeights(model, seed))) : read(start.blob);
  return first && !equalBytes(first, weights);
}

/** The rows of each worker, where these cut their own shards. */
export function countRows(options: DealtOptions, workers: readonly NodeId[], read: BlobReader): [NodeId, number][] {
  const { train, partition, seed } = options;
  const data = workers.length === 0 ? undefined : readData(train, read);
  if (data === undefined) return [];
  const shares = samplesOfShares({ partition, seed, workers, data: train!.blob }, data);
  return [...shares].map(([worker, rows]) => [worker, rows.length]);
}
