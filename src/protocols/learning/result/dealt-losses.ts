/**
 * Follows the loss on the test set of a dealt data set (dealt-data.ts), so that the result of a run can tell of
 * overfitting.
 */
import type { BlobReader } from '../../../authoring/protocols/results/result.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Dataset } from '../../../ml/data/dataset.ts';
import { floatsOfBytes } from '../../../ml/floats.ts';
import { isPackedPredictor } from '../../../ml/models/predictor-file.ts';
import { addUp } from '../../../ml/training/held-out-sums.ts';
import { evaluateLocally } from '../../../ml/training/local-training.ts';
import type { TrainerReport } from '../../../ml/training/trainer-reports.ts';
import type { LowestLoss } from '../training/site-figures.ts';
import { readData, tryModel, type DealtOptions } from './dealt-data.ts';
import { hasLossRisen, type LossHistory } from './overfitting.ts';
import type { ResultFigures } from './training-result.ts';

/** The losses of one training's rounds. */
export class DealtLosses {
  readonly #options: DealtOptions;
  readonly #trainingSets: readonly (BlobRef | null)[];
  /** Nodes may have different models in a round. The highest loss counts, so that their difference is never a rise. */
  readonly #lossByRound = new Map<number, number>();

  /** `trainingSets` together hold all training rows. */
  constructor(options: DealtOptions, trainingSets: readonly (BlobRef | null)[]) {
    this.#options = options;
    this.#trainingSets = trainingSets;
  }

  /** Takes the data of an observation `round-evaluated`. */
  note({ round, loss }: { readonly round?: unknown; readonly loss?: unknown }): void {
    // Nodes observe 0 for a loss that a trainer does not measure.
    if (typeof loss !== 'number' || loss === 0) return;
    this.#lossByRound.set(Number(round), Math.max(loss, this.#lossByRound.get(Number(round)) ?? loss));
  }

  /** Scoring all training rows takes time, so this does it only where the loss of the delivered `weights` has risen. */
  findHistory(figures: ResultFigures | undefined, weights: Uint8Array, read: BlobReader): Partial<LossHistory> {
    if (figures === undefined || this.#lossByRound.size === 0) return {};
    const [round, loss] = [...this.#lossByRound].reduce((least, one) => (one[1] < least[1] ? one : least));
    const lowest: LowestLoss = { round, loss, samples: figures.samples };
    if (!hasLossRisen(figures, lowest)) return {};
    // A user's predictor cannot be asked after the run.
    if (isPackedPredictor(weights)) return { lowest };
    return { lowest, trainingLoss: this.#measureTrainingLoss(floatsOfBytes(weights), read) };
  }

  #measureTrainingLoss(weights: Float32Array, read: BlobReader): number | undefined {
    const { model, seed } = this.#options;
    const sets = this.#trainingSets.flatMap((ref) => readData(ref, read) ?? []);
    if (sets.every(({ labels }) => labels.length === 0)) return undefined;

    const score = (set: Dataset): { sum: number; count: number } => {
      const report: TrainerReport = evaluateLocally(model, weights, set, seed);
      const count = report.scoredTokens ?? set.labels.length;
      return { sum: report.loss * count, count };
    };
    return tryModel(model, () => {
      const scores = sets.map(score);
      return addUp(scores.map(({ sum }) => sum)) / addUp(scores.map(({ count }) => count));
    });
  }
}
