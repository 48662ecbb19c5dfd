/** What the task of a user's own job or predictor gets, and what such a job observes and tells its role. */
import { ownJobPrefix, type OwnJobInput, type RowSet } from '../../../ml/own-jobs/job-input.ts';
import type { OwnJobResult } from '../../../ml/own-jobs/job-task.ts';
import type { AggregationRule } from '../../../ml/rules/aggregation-rule.ts';
import {
  chooseSettings,
  randomStreamNameOf,
  packedFormOf,
  findRows,
  isOwnRowSet,
  observeDone,
  noteJob,
} from './job-node.ts';
import type { JobLabel, JobNode, LearningJobKind, PlannedTask } from './job-runner.ts';
import type { JobSettings, OwnPrediction } from './job-types.ts';

/**
 * Removes from a rule the server's trusted dataset, which FLTrust calls the root dataset. Only the nodes that hold the
 * test rows have that dataset, and a user's job cannot use a rule that needs it.
 */
function withoutRootRows(rule: AggregationRule): AggregationRule {
  if (rule.name === 'fltrust') return { name: 'fltrust', byzantine: 0 };
  return rule.name === 'file' && rule.root !== undefined ? { ...rule, root: { ...rule.root, data: null } } : rule;
}

/** A role's request to run a user's job. `on` names the set of rows that the job reads, if it reads any. */
export type OwnRequest = JobLabel & JobSettings & OwnPrediction & { readonly on?: RowSet };

/**
 * Plans the task that runs a user's job or predictor. `delivery` is given for a predictor that is delivered as the
 * result of the training. Throws if the protocol lacks the job, or the node lacks its rows.
 */
export function planOwnJob(node: JobNode, request: OwnRequest, delivery?: OwnJobInput['delivers']): PlannedTask {
  const { training } = node;
  const { model, seed, aggregate, ownJobs, party, labelsAt } = training;
  const { job, given: jobArguments, round, tag = '', on: rowSet = null } = request;
  if (ownJobs === undefined || !ownJobs.names.includes(job)) {
    throw new Error(`the protocol does not have the job ${job}: add it to learning(protocol, { jobs: [ … ] })`);
  }
  const isQuadraticModel = model.name === 'bowl';
  if (rowSet !== null && isQuadraticModel) {
    throw new Error(`the job ${job} needs rows, and the quadratic model has none: choose another model`);
  }

  const { hyperparameters, steps } = chooseSettings(node, request);
  // A vertical partition splits only the training and held-out rows by column. The other sets keep all columns.
  const readsAllColumns = rowSet !== null && !isOwnRowSet(rowSet);
  const input: OwnJobInput = {
    ...packedFormOf(node),
    data: ownJobs.data,
    seed,
    worker: randomStreamNameOf(node),
    round,
    tag,
    drawsBatchesByTag: training.batches === 'per-tag',
    given: jobArguments,
    on: rowSet,
    rows: rowSet === null ? null : findRows(node, job, rowSet),
    ...(party !== undefined && !readsAllColumns && { party: { ...party, labelsAt: labelsAt! } }),
    settings: { ...hyperparameters, ...(steps !== undefined && { steps }) },
    rule: withoutRootRows(aggregate),
    ...(delivery && { delivers: delivery }),
  };
  return { task: ownJobPrefix + job, input };
}

/** Runs every job of the user's. Orrery cannot see into such a job, so `job-done` has no sum for what the job has made. */
export const ownJobKind: LearningJobKind<OwnRequest, OwnJobResult> = {
  plan: (node, request) => planOwnJob(node, request),
  end(node, request, { gives: resultFields }) {
    if (request.on === 'train') {
      const { rate } = chooseSettings(node, request).hyperparameters;
      noteJob(node, { of: 'training', rows: node.training.samples, rate });
    }
    observeDone(node, request.job, request);
    return { event: { ...resultFields, type: request.job } };
  },
};
