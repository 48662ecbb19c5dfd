/** The task by which a site trains a model on its own rows alone, and scores both that model and the federated one. */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { TaskRefused, type TaskContext, type TaskDefinition } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { selectSamples, type Dataset } from '../../../ml/data/dataset.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../ml/floats.ts';
import { firstWeights } from '../../../ml/models/first-weights.ts';
import { forwardOperations, type DataModel } from '../../../ml/models/models.ts';
import { withPersonalValues, type Strategy } from '../../../ml/strategies/strategy.ts';
import { readDataset, readVector, samplesOf } from '../../../ml/tasks/task-blobs.ts';
import { asTaskRefusal } from '../../../ml/tasks/task-definition.ts';
import type { EvaluateInput } from '../../../ml/tasks/task-inputs.ts';
import { evaluateTask } from '../../../ml/tasks/training-tasks.ts';
import { addUp } from '../../../ml/training/held-out-sums.ts';
import { evaluateLocally } from '../../../ml/training/local-training.ts';
import type { TrainerReport } from '../../../ml/training/trainer-reports.ts';
import { countUsualPasses, dealIntoFolds, trainAlone, type StepSettings } from '../../../ml/training/training-alone.ts';
import { evaluatePrivatelyTask } from '../private-training/site-score.ts';
import { evaluationOf, figuresByName, measuredFiguresOf, poolOfSite } from '../training/site-figures.ts';
import { keepInMemory } from './training.ts';

/** A model's figures by name, such as `loss`. */
export type Figures = Readonly<Record<string, number>>;

/** The round and the SHA-256 of the federated model that a comparison is about. */
type ComparedModel = { readonly round: number; readonly weights: string };

/** What a site has found on its held-out rows. */
export type ComparedFigures = ComparedModel & {
  readonly samples: number;
  readonly isRegression: boolean;
  /** `personal` is the federated model with the site's personal layers. */
  readonly figures: { readonly federated: Figures; readonly personal?: Figures; readonly alone: Figures };
  /** Whether the loss of the personal model, or else of the federated one, is clearly below or above that alone. */
  readonly joining: 'paid' | 'did not pay' | 'unclear';
  /** Set if the model alone still improved when its training ended. */
  readonly isUnfinished?: true;
};

/** The data of the observation `site-compared`. `whyNot` may quote rows, like any failure of a task. */
export type Comparison = ComparedFigures | (ComparedModel & { readonly whyNot: string });

/** The input of `learning/compare`. */
export type ComparisonInput = {
  /** The input of `learning/evaluate` for all figures of the federated model. */
  readonly scoring: typeof EvaluateInput.Type & {
    readonly model: DataModel;
    readonly worker: string;
    readonly round: number;
  };
  readonly train: BlobRef;
  /** The first weights; null where they are drawn from the seed. */
  readonly start: BlobRef | null;
  readonly federated: StepSettings;
  readonly personal?: { readonly strategy: Strategy; readonly values: BlobRef };
  /** An evaluation whose place the task takes. The result then has the fields of that evaluation too. */
  readonly evaluation?: { readonly task: string; readonly input: Value };
};

/** The operations that a comparison usually takes. */
export const estimateWork = (model: DataModel, train: BlobRef): number =>
  3 * forwardOperations(model) * samplesOf(model, train) * countUsualPasses(samplesOf(model, train));

/** Scores weights as a site scores any model, but takes R² from the sums, since the plain one is cut off at 0. */
function scoreWeights(
  { scoring }: ComparisonInput,
  weights: Float32Array,
  rows: number,
  context: TaskContext,
): Figures {
  const memory = keepInMemory(context);
  const input = { ...scoring, weights: memory.write(bytesOfFloats(weights)) };
  const report = { test: measuredFiguresOf(evaluateTask.run(input as ValueMap, memory) as TrainerReport, rows) };
  const { means } = evaluationOf(scoring.round, poolOfSite(scoring.worker, report));
  const accuracy = means.find(({ name }) => name === 'accuracy');
  return { ...figuresByName(report), ...(accuracy && { accuracy: accuracy.mean }) };
}

/** The 97.5th percentile of Student's t, by degrees of freedom from 1 on. */
const criticalValues = [12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262];

/** A paired t-test over folds of the held-out rows. Folds need only a mean loss, which every trainer reports. */
function judgeJoining(
  { scoring: { model, seed } }: ComparisonInput,
  joined: Float32Array,
  alone: Float32Array,
  test: Dataset,
): ComparedFigures['joining'] {
  const gains = dealIntoFolds(test.labels.length, criticalValues.length + 1).map((rows) => {
    const fold = selectSamples(test, rows);
    return evaluateLocally(model, alone, fold, seed).loss - evaluateLocally(model, joined, fold, seed).loss;
  });
  if (gains.length < 2) return 'unclear';

  const mean = addUp(gains) / gains.length;
  const variance = addUp(gains.map((gain) => (gain - mean) * (gain - mean))) / (gains.length - 1);
  const margin = criticalValues[gains.length - 2]! * Math.sqrt(variance / gains.length);
  if (mean > margin) return 'paid';
  return mean < -margin ? 'did not pay' : 'unclear';
}

/** Throws `TaskRefused`, or another refusal of src/ml. */
function compareModels(input: ComparisonInput, context: TaskContext): Omit<ComparedFigures, keyof ComparedModel> {
  const { model, seed, worker } = input.scoring;
  const test = readDataset(model, input.scoring.test, 'test set', context);
  const samples = test.labels.length;
  const score = (weights: Float32Array): Figures => scoreWeights(input, weights, samples, context);

  const shared = readVector(model, input.scoring.weights, 'weights', context);
  const federated = score(shared);
  if (federated['loss'] === undefined) throw new TaskRefused('the federated model has no finite loss on its rows');
  const personal =
    input.personal &&
    withPersonalValues(input.personal.strategy, model, shared, floatsOfBytes(context.read(input.personal.values)));

  const first = input.start === null ? firstWeights(model, seed) : readVector(model, input.start, 'start', context);
  const rows = readDataset(model, input.train, 'shard', context);
  const alone = trainAlone({ model, firstWeights: first, seed, worker, federated: input.federated }, rows);
  return {
    samples,
    isRegression: test.targets !== undefined,
    figures: { federated, ...(personal && { personal: score(personal) }), alone: score(alone.weights) },
    joining: judgeJoining(input, personal ?? shared, alone.weights, test),
    ...(alone.isUnfinished && { isUnfinished: true }),
  };
}

/** A failed comparison must not fail the evaluation beside it, whose failure other nodes would hear of. */
function compareOrExplain(input: ComparisonInput, context: TaskContext): Comparison {
  const compared = { round: input.scoring.round, weights: input.scoring.weights.blob };
  try {
    return { ...compared, ...compareModels(input, context) };
  } catch (error) {
    const refusal = asTaskRefusal(error);
    if (!(refusal instanceof TaskRefused)) throw error;
    return { ...compared, whyNot: `it failed: ${refusal.message}` };
  }
}

function runEvaluation({ task, input }: NonNullable<ComparisonInput['evaluation']>, context: TaskContext): ValueMap {
  return (task === evaluatePrivatelyTask.name ? evaluatePrivatelyTask : evaluateTask).run(input, context) as ValueMap;
}

const asInput = (value: Value): ComparisonInput => value as ValueMap & ComparisonInput;

/** `learning/compare`: gives `{ comparison }`. The model that it trains is dropped. */
export const compareTask: TaskDefinition = {
  name: 'learning/compare',
  version: 1,
  small: () => false,
  asksProgram: (value) => asInput(value).scoring.model.name === 'process',
  work: (value) => estimateWork(asInput(value).scoring.model, asInput(value).train),
  run(value, context) {
    const input = asInput(value);
    const evaluated = input.evaluation && runEvaluation(input.evaluation, context);
    return { ...evaluated, comparison: compareOrExplain(input, context) };
  },
};
