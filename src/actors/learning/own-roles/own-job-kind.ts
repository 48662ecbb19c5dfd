/** What the task of a user's own job or predictor gets, and what such a job observes and tells its role. */
import { ownJobPrefix, type OwnJobInput, type RowSet } from '../../../ml/own-jobs/job-input.ts';
import type { OwnJobResult } from '../../../ml/own-jobs/job-task.ts';
import type { AggregationRule } from '../../../ml/rules/aggregation-rule.ts';
import { chooseSettings, findDrawName, findPackedForm, findRows, isOfShare, observeDone } from './job-node.ts';
import type { JobLabel, JobNode, LearningJobKind, PlannedTask } from './job-runner.ts';
import type { JobSettings, OwnPrediction } from './job-types.ts';

/** Only testers have the root rows, and no own job can use a rule that needs them. */
function withoutRootRows(rule: AggregationRule): AggregationRule {
  if (rule.name === 'fltrust') return { name: 'fltrust', byzantine: 0 };
  return rule.name === 'file' && rule.root !== undefined ? { ...rule, root: { ...rule.root, data: null } } : rule;
}

/** The request of a user's job. */
export type OwnRequest = JobLabel & JobSettings & OwnPrediction & { readonly on?: RowSet };

/** The task of a user's job or predictor. */
export function planOwnJob(node: JobNode, request: OwnRequest, delivers?: OwnJobInput['delivers']): PlannedTask {
  const { training } = node;
  const { model, seed, aggregate, ownJobs, party, labelsAt } = training;
  const { job, given, round, tag = '', on = null } = request;
  if (ownJobs === undefined || !ownJobs.names.includes(job)) {
    throw new Error(`the protocol does not have the job ${job}: add it to learning(protocol, { jobs: [ … ] })`);
  }
  if (on !== null && model.name === 'bowl') {
    throw new Error(`the job ${job} needs rows, and the quadratic model has none: choose another model`);
  }

  const { hyperparameters, steps } = chooseSettings(node, request);
  const hasWholeRows = on !== null && !isOfShare(on);
  const input: OwnJobInput = {
    ...findPackedForm(node),
    data: ownJobs.data,
    seed,
    worker: findDrawName(node),
    round,
    tag,
    drawsBatchesByTag: training.batches === 'per-tag',
    given,
    on,
    rows: on && findRows(node, job, on),
    ...(party !== undefined && !hasWholeRows && { party: { ...party, labelsAt: labelsAt! } }),
    settings: { ...hyperparameters, ...(steps !== undefined && { steps }) },
    rule: withoutRootRows(aggregate),
    ...(delivers && { delivers }),
  };
  return { task: ownJobPrefix + job, input };
}

/** Runs every job of the user's. Orrery cannot see into such a job, so it observes no vector that the job has made. */
export const ownJobKind: LearningJobKind<OwnRequest, OwnJobResult> = {
  plan: (node, request) => planOwnJob(node, request),
  end(node, request, { gives }) {
    observeDone(node, request.job, request);
    return { event: { ...gives, type: request.job } };
  },
};
