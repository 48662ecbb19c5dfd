/**
 * What all jobs on the rows of a guarded learner (guarded-learner.ts) share: access to those rows, refusals, and the
 * metrics that may be sent to other nodes.
 */
import type { RowSet } from '../../../ml/own-jobs/job-input.ts';
import {
  logRelease,
  releasableReport,
  reportEntry,
  whyNoUpdate,
} from '../../../protocols/learning/learner/releases.ts';
import type { SiteReport } from '../../../protocols/learning/training/site-figures.ts';
import { policyOf, siteDataOf } from '../../../protocols/learning/training/site-options.ts';
import { nameReceiver, noteRefusal, readGuardedTraining, type GuardedTraining } from './guarded-learner.ts';
import { failWith, type JobLabel, type JobNode, type LearningJobKind } from './job-runner.ts';
import { planCheck } from './scoring-kinds.ts';

/**
 * The node with the references to its rows, in the form in which the jobs on dealt rows plan their tasks. Make no event
 * from it, because the role would then get those references, and counts that the policy may withhold.
 */
export function withRows({ step }: JobNode): JobNode {
  const training = readGuardedTraining(step);
  if (training.sites === undefined) return { step, training };

  const { train, test: heldOut, samples, testSamples: heldOutSamples } = siteDataOf(training);
  // If a trainer reads the data itself, Orrery counts 0 rows. A job would then skip the training, so the count is 1.
  const counts = { samples: Math.max(1, samples), heldOutSamples };
  // The jobs ask for `clientTest` before they take held-out rows. Its value does not matter to them.
  return { step, training: { ...training, ...counts, clientTest: 1, share: { train, heldOut } } };
}

/**
 * Makes a kind fail for the requests that `whyRefused` gives a reason for. A job ends only with an answer of the host,
 * so a refused one runs a task that reads no rows.
 */
export function addRefusals<Request extends JobLabel, Result>(
  kind: LearningJobKind<Request, Result>,
  whyRefused: (training: GuardedTraining, request: Request) => string | undefined,
): LearningJobKind<Request, Result> {
  const findReason = ({ step }: JobNode, request: Request): string | undefined =>
    whyRefused(readGuardedTraining(step), request);
  return {
    ...kind,
    begin: (node, request, key) => findReason(node, request) === undefined && kind.begin?.(node, request, key) === true,
    plan: (node, request) =>
      findReason(node, request) === undefined ? kind.plan(node, request) : planCheck(node, node.training.firstWeights),
    end(node, request, result) {
      const reason = findReason(node, request);
      if (reason === undefined) return kind.end(node, request, result);
      noteRefusal(node, request.round, reason);
      return failWith(reason);
    },
  };
}

/** Why a job or a predictor of the user's may not read these rows; undefined if it may. */
export function whyNoOwnJob(training: GuardedTraining, job: string, on: RowSet | undefined): string | undefined {
  if (training.privacy !== undefined) return `the job ${job} adds no noise, and the training has privacy`;
  const siteRefusal = whyNoUpdate(training);
  if (siteRefusal !== undefined) return siteRefusal;
  if (policyOf(training).jobs?.includes(job) !== true) {
    return `its policy does not allow the job ${job} (its owner can list it under jobs in policy.yaml)`;
  }
  const isTooFew = on === 'heldOut' && siteDataOf(training).keepsTestFigures === true;
  return isTooFew ? `it holds out fewer persons than its policy requires for the job ${job}` : undefined;
}

/** What the role hears of a failed job of the user's. The task's own reason may quote a row, and stays in the log. */
export const describeOwnFailure = (job: string): string =>
  `the job ${job} failed on the site's rows (its log says why)`;

/** The figures that the scenario and the policy let the role have. The owner's log gets them first. */
export function releaseFigures(node: JobNode, round: number, measured: SiteReport): SiteReport {
  const training = readGuardedTraining(node.step);
  if (training.privacy !== undefined) return {};
  const released = releasableReport(training, measured);
  node.step.issue(...logRelease(training, nameReceiver(node), reportEntry(round, released)));
  return released;
}
