/**
 * Trains the model that a site would have without joining: the same model from the same first weights, on its own rows.
 *
 * The settings of a federated training do not suit one site: they may rely on the server's optimiser, and a small site
 * overfits long before all sites together do. So a trial on four fifths of the rows finds how long to train, by the
 * loss on the other fifth. Then the model learns from all rows for that long, and ends with a falling rate. The
 * held-out rows, on which the site compares the models, take no part in this.
 */
import { TaskRefused } from '../../kernel/node/tasks.ts';
import { selectSamples, type Dataset } from '../data/dataset.ts';
import type { DataModel } from '../models/models.ts';
import { evaluateLocally, trainLocally } from './local-training.ts';
import type { OptimizerOptions } from './optimizer.ts';
import { cancelDecayOfBiases } from './weight-decay.ts';

/** An optimiser's settings, and the largest batch that it may take. */
export type StepSettings = Pick<OptimizerOptions, 'rate' | 'momentum' | 'optimizer' | 'weightDecay'> & {
  readonly batch: number;
};

/** What a site trains alone. */
export interface AloneTraining {
  readonly model: DataModel;
  readonly firstWeights: Float32Array;
  readonly seed: number;
  readonly worker: string;
  /** The settings with which the site trains in the federation. */
  readonly federated: StepSettings;
}

/** The model of one site alone. */
export interface AloneModel {
  readonly weights: Float32Array;
  /** Whether the trial reached its limit while the model still improved. */
  readonly isUnfinished: boolean;
}

/**
 * A *stage* is one call of a trainer. It makes `epochsOfStage` passes over the rows, each in about `stepsOfEpoch`
 * steps.
 */
const epochsOfStage = 2;
const stepsOfEpoch = 10;
const batchMin = 4;
const batchMax = 256;
const stagesMax = 30;
/** A large site needs fewer passes. The stages of a training together take about this many rows at most. */
const stagedRowsMax = 3_000_000;
const countStagesMax = (rows: number): number => Math.min(stagesMax, Math.ceil(stagedRowsMax / rows));

/** Early stopping: a trial ends after this many stages without a lower validation loss. */
const patience = 4;
const validationFolds = 5;

/** The factors of the rate in the last stages. */
const fallingRates = [0.3, 0.1];

/** About how many passes over its rows a site makes in all. */
export const countUsualPasses = (rows: number): number => epochsOfStage * countStagesMax(rows);

/**
 * Splits rows into at most `folds` folds. Neighbouring rows mostly share a fold, since they often belong to one person.
 */
export function dealIntoFolds(rows: number, folds: number): number[][] {
  const blockSize = Math.max(1, Math.floor(rows / (5 * folds)));
  const all = [...Array(rows).keys()];
  return [...Map.groupBy(all, (row) => Math.floor(row / blockSize) % folds).values()];
}

/** Avoids a last step of a single row, which batch normalisation refuses. */
function chooseBatch(rows: number, largest: number): number {
  let batch = Math.min(largest, batchMax, Math.max(batchMin, Math.ceil(rows / stepsOfEpoch)));
  while (rows % batch === 1 && batch < rows) batch += 1;
  return batch;
}

const isDense = ({ name }: DataModel): boolean => name === 'softmax' || name === 'mlp';

/** The settings to try. The decay of the dense models is that of scikit-learn's logistic regression and ridge. */
function listCandidates({ model, federated }: AloneTraining, rows: number): StepSettings[] {
  const adam = { optimizer: 'adam', momentum: 0 } as const;
  // For other models, the scenario's batch size is the only one known to fit into memory, and its optimiser may be the
  // one that suits the model.
  if (!isDense(model)) return [federated, { ...adam, batch: federated.batch, rate: 0.003 }];
  return [{ ...adam, batch: batchMax, rate: model.name === 'softmax' ? 0.05 : 0.005, weightDecay: 2 / rows }];
}

function trainStage(
  { model, seed, worker }: AloneTraining,
  weights: Float32Array,
  rows: Dataset,
  settings: StepSettings,
  stage: number,
): Float32Array {
  const batch = chooseBatch(rows.labels.length, settings.batch);
  const biasOptions = isDense(model) && { correction: cancelDecayOfBiases(model, weights, settings.weightDecay ?? 0) };
  const options = { ...settings, ...biasOptions, batch, epochs: epochsOfStage, seed, worker, round: stage };
  return trainLocally(model, weights, rows, options).weights;
}

/** How long to train with some settings, and the validation loss after that. */
interface Trial {
  readonly settings: StepSettings;
  readonly stages: number;
  readonly loss: number;
}

/**
 * Trains until the validation loss stops falling. Returns the refusal if no stage succeeded. A later refusal, as after
 * a divergence, only ends the trial.
 */
function runTrial(
  training: AloneTraining,
  fitted: Dataset,
  validation: Dataset,
  settings: StepSettings,
): Trial | TaskRefused {
  const lastStage = countStagesMax(fitted.labels.length + validation.labels.length);
  let weights = training.firstWeights;
  let best: Trial | undefined;
  try {
    for (let stage = 1; stage <= Math.min(lastStage, (best?.stages ?? 0) + patience); stage += 1) {
      weights = trainStage(training, weights, fitted, settings, stage);
      const { loss } = evaluateLocally(training.model, weights, validation, training.seed);
      if (loss < (best?.loss ?? Infinity)) best = { settings, stages: stage, loss };
    }
  } catch (error) {
    if (!(error instanceof TaskRefused)) throw error;
    return best ?? error;
  }
  return best ?? new TaskRefused('its loss is not finite');
}

function findBestTrial(training: AloneTraining, rows: Dataset, candidates: readonly StepSettings[]): Trial {
  const [ofValidation, ...others] = dealIntoFolds(rows.labels.length, validationFolds);
  if (others.length === 0) throw new TaskRefused('one row is too few to choose how long to train');
  const validation = selectSamples(rows, ofValidation!);
  const fitted = selectSamples(rows, others.flat());

  const outcomes = candidates.map((settings) => runTrial(training, fitted, validation, settings));
  const trials = outcomes.filter((outcome): outcome is Trial => !(outcome instanceof TaskRefused));
  if (trials.length === 0) throw outcomes[0];
  return trials.reduce((best, trial) => (trial.loss < best.loss ? trial : best));
}

/** Trains on a site's own rows. Throws `TaskRefused`. */
export function trainAlone(training: AloneTraining, rows: Dataset): AloneModel {
  const candidates = listCandidates(training, rows.labels.length);
  // A linear model has one optimum, which its decay keeps from overfitting, so it needs no trial.
  const isLinear = training.model.name === 'softmax';
  const { settings, stages } = isLinear
    ? { settings: candidates[0]!, stages: countStagesMax(rows.labels.length) }
    : findBestTrial(training, rows, candidates);

  let weights = training.firstWeights;
  const factors = [...Array<number>(stages).fill(1), ...fallingRates];
  for (const [place, factor] of factors.entries()) {
    weights = trainStage(training, weights, rows, { ...settings, rate: settings.rate * factor }, place + 1);
  }
  return { weights, isUnfinished: !isLinear && stages === stagesMax };
}
