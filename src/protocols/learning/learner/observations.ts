/**
 * The observations that federated rounds, swarms, FedBuff and gossip have in common, so that measures, `at: round N`,
 * progress, reports and the model's file work for all of them.
 */
import type { Measure, RunOutcome } from '../../../authoring/protocols/define.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { RecordCommand } from '../../../kernel/contract.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { TrainerReport } from '../../../ml/training/trainer-reports.ts';
import { trainedModelFile, asTrainedSection } from '../training/provenance.ts';

/** Federated rounds have these too. */
export const commonRecords = {
  'round-opened': 'a node began a round of training; in federated rounds, an aggregator sent a model out to be trained',
  'round-evaluated': 'accuracy and loss of the model of a round on the test set',
  'task-failed': 'a task of the training was refused, and why',
} as const;

export const learnerRecords = {
  ...commonRecords,
  'round-finished': 'a node has the model that a round of training gave',
} as const;

/** The measure of the adversary `backdoor`. */
export const backdoorSuccess: Measure = {
  name: 'backdoorSuccess',
  about:
    "Share of the test rows of other classes that the delivered model assigns to a backdoor's target, once they carry its trigger.",
  unit: 'share',
  bounds: { min: 0, max: 1 },
  kind: 'world-run-ended',
  field: 'backdoorSuccess',
  ofAdversary: 'backdoor',
};

export const learnerMeasures: readonly Measure[] = [
  {
    name: 'accuracy',
    about: 'Share of right answers on the test set.',
    unit: 'share',
    bounds: { min: 0, max: 1 },
    kind: 'round-evaluated',
    field: 'accuracy',
    roundField: 'round',
    measuredBy: { task: 'learning/evaluate', failed: 'task-failed' },
  },
  {
    name: 'loss',
    about: 'Mean loss on the test set.',
    unit: 'nats',
    bounds: { min: 0 },
    kind: 'round-evaluated',
    field: 'loss',
    namedBeside: 'metrics',
    roundField: 'round',
  },
  backdoorSuccess,
];

/**
 * The model of a run is the one that was evaluated last in the highest round. Its node must keep it until the run ends.
 */
export const learnerOutcome: RunOutcome = {
  kind: 'round-evaluated',
  roundField: 'round',
  modelField: 'weights',
  isExclusive: true,
  modelFile: (section, weights) => trainedModelFile(asTrainedSection(section), weights),
};

/** The command that observes something. */
export const observation = (kind: string, data: ValueMap): RecordCommand => ({ type: 'record', kind, data });

/** Rounds count from 1. */
export const roundOpened = (round: number): RecordCommand => observation('round-opened', { round });

export const roundFinished = (round: number): RecordCommand => observation('round-finished', { round });

type ScoredTraining = { readonly model: { readonly name: string }; readonly figures?: string };

/**
 * Whether the last evaluation on dealt data must score the model's outputs. The run does that itself for any other
 * model, but a trainer's process cannot be asked after the run.
 */
export const needsTrainerOutputs = ({ model, figures }: ScoredTraining): boolean =>
  model.name === 'process' && figures === 'all';

/** The further keys of the task that evaluates a model on dealt data. */
export const askTrainerForOutputs = (options: ScoredTraining, isLastModel: boolean): ValueMap =>
  isLastModel && needsTrainerOutputs(options) ? { wantsSums: true, wantsAllFigures: true, groupMin: 1 } : {};

/** The further keys of `round-evaluated` after such an evaluation; none after any other. */
export function readTrainerScores({ sums, probabilities, metrics, whyUnscored }: Partial<TrainerReport>): ValueMap {
  if (sums === undefined) return {};
  const warning = whyUnscored && { warning: `The model has no recall or AUC: ${whyUnscored}.` };
  return { sums, metrics: { ...probabilities, ...metrics }, ...warning };
}

/** `result` is that of `evaluateCommand` for these weights. */
export function roundEvaluated(round: number, weights: BlobRef, result: Value): RecordCommand {
  const report = result as TrainerReport;
  const { accuracy, loss } = report;
  const data = { round, weights: weights.blob, accuracy, ...(Number.isFinite(loss) && { loss }) };
  return { type: 'record', kind: 'round-evaluated', data: { ...data, ...readTrainerScores(report) } };
}

/** The report lists these by their reason. */
export const taskFailed = (task: string, reason: string, round: number): RecordCommand => ({
  type: 'record',
  kind: 'task-failed',
  data: { task, reason, round },
});

/** The measures of personal models, without the observations that they come from. */
export const personalMeasures = [
  {
    name: 'personalAccuracy',
    field: 'personalAccuracy',
    about: "Share of all learners' held-out rows that their own last personal models get right.",
    unit: 'share',
    bounds: { min: 0, max: 1 },
  },
  {
    name: 'personalLoss',
    field: 'personalLoss',
    about: "Mean loss of the learners' last personal models on their own held-out rows.",
    unit: 'nats',
    bounds: { min: 0 },
  },
] as const;
