/**
 * The jobs that read the rows of a guarded learner (guarded-learner.ts). The site's policy and the budget apply before
 * the role gets a result, so whatever the role then sends is post-processing. guarded-scoring.ts has the jobs that score.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { OwnJobResult } from '../../../ml/own-jobs/job-task.ts';
import { describePublicly, nameTrainer } from '../../../ml/training/public-failures.ts';
import type { TrainedUpdate } from '../../../protocols/learning/learner/commands.ts';
import {
  checkUpdate,
  observeUpdateRelease,
  requestGuardedTraining,
} from '../../../protocols/learning/learner/local-learner.ts';
import { logRelease, whyNoUpdate } from '../../../protocols/learning/learner/releases.ts';
import { batchAtSite, batchOfSteps, policyOf, siteDataOf } from '../../../protocols/learning/training/site-options.ts';
import {
  findGuard,
  nameReceiver,
  noteRefusal,
  readGuardedTraining,
  requestUnnoisedTask,
  takeVaultAnswer,
  useLearner,
  type GuardedTraining,
} from './guarded-learner.ts';
import { deliverAtSites, evaluateWithoutRows, scoringAtSite, scoringOnDealtRows } from './guarded-scoring.ts';
import { chooseSettings, randomStreamNameOf, isOwnRowSet } from './job-node.ts';
import { failWith, type JobGuard, type JobNode, type LearningJobKind } from './job-runner.ts';
import type { TrainJob } from './job-types.ts';
import type { OwnRequest } from './own-job-kind.ts';
import { addRefusals, describeOwnFailure, releaseFigures, whyNoOwnJob, withRows } from './row-releases.ts';

/** The noisy steps that a training takes, and pays for. */
function countNoisySteps({ privacy }: GuardedTraining, { localSteps, localEpochs }: TrainJob): number {
  if (privacy === undefined) return 0;
  const stepsOfEpochs = localEpochs && Math.max(1, Math.round(localEpochs / privacy.samplingRate));
  return localSteps ?? stepsOfEpochs ?? privacy.steps;
}

/** The node with the batch that its policy requires for this training. */
function withBatch(node: JobNode, request: TrainJob): JobNode {
  const training = readGuardedTraining(node.step);
  if (training.sites === undefined || training.privacy !== undefined) return node;
  const { steps } = chooseSettings(node, request);
  const { samples, batchMin } = siteDataOf(training);
  const batch =
    steps === undefined
      ? batchAtSite(training.batch, samples, policyOf(training), batchMin)
      : batchOfSteps(training, steps);
  return { ...node, training: { ...node.training, batch } };
}

/** `plain` is the kind of `train` or `fit` on dealt rows. */
function guardTraining(plain: LearningJobKind<TrainJob, TrainedUpdate>): LearningJobKind<TrainJob, TrainedUpdate> {
  const kind: LearningJobKind<TrainJob, TrainedUpdate> = {
    ...plain,
    begin(node, request, key) {
      const input = plain.plan(withBatch(withRows(node), request), request).input as ValueMap;
      const training = readGuardedTraining(node.step);
      const order = { round: request.round, steps: countNoisySteps(training, request), input };
      useLearner(node.step, (learner) =>
        requestGuardedTraining(learner, key, { ...order, shard: training.share?.train ?? null }),
      );
      return true;
    },
    end(node, request, result) {
      const { round } = request;
      const refusal = useLearner(node.step, (learner) => checkUpdate(learner, result));
      if (refusal !== undefined) {
        noteRefusal(node, round, refusal.reason);
        return failWith(refusal.reason);
      }

      const { update, samples } = result;
      useLearner(node.step, (learner) =>
        observeUpdateRelease(learner, { round, to: nameReceiver(node), update, samples }),
      );
      const measured = { samples, ...(Number.isFinite(result.loss) && { loss: result.loss }) };
      const loss = releaseFigures(node, round, { training: measured }).training?.loss ?? 0;
      return plain.end({ ...node, training: { ...node.training, samples } }, request, { ...result, loss });
    },
    fail: (node, { round }, reason) => failWith(describePublicly(reason, nameTrainer(randomStreamNameOf(node), round))),
  };
  return addRefusals(kind, (training) => whyNoUpdate(training));
}

/** `plain` is the kind of all jobs of the user's. Orrery cannot see into them, so the owner's log has their whole result. */
function guardOwnJob(plain: LearningJobKind<OwnRequest, OwnJobResult>): LearningJobKind<OwnRequest, OwnJobResult> {
  const readsRows = ({ trainerJobs = [] }: JobNode['training'], { job, on }: OwnRequest): boolean =>
    (on !== undefined && isOwnRowSet(on)) || trainerJobs.includes(job);

  const kind: LearningJobKind<OwnRequest, OwnJobResult> = {
    ...plain,
    begin(node, request, key) {
      if (!readsRows(node.training, request)) return false;
      requestUnnoisedTask(node.step, key, plain.plan(withRows(node), request));
      return true;
    },
    end(node, request, result) {
      const { gives } = result;
      if (readsRows(node.training, request)) {
        const entry = { what: `result of the job ${request.job}`, round: request.round, noise: 'none', gives };
        node.step.issue(...logRelease(readGuardedTraining(node.step), nameReceiver(node), entry));
      }
      return plain.end(node, request, result);
    },
    fail: ({ training }, request, reason) =>
      failWith(readsRows(training, request) ? describeOwnFailure(request.job) : reason),
  };
  return addRefusals(kind, (training, request) =>
    readsRows(training, request) ? whyNoOwnJob(training, request.job, request.on) : undefined,
  );
}

type AnyKind = LearningJobKind<never>;

/** These jobs read no rows. */
const rowlessJobs: ReadonlySet<string> = new Set(['merge', 'sum', 'compress', 'expand', 'draw']);

function guardKind({ step, training }: JobNode, name: string, plain: AnyKind): AnyKind {
  const isAtSites = training.sites !== undefined;
  if (findGuard(step.state) === undefined) {
    if (isAtSites && name === 'deliver') return deliverAtSites;
    return isAtSites && name === 'evaluate' ? evaluateWithoutRows : plain;
  }
  if (rowlessJobs.has(name)) return plain;
  if (name === 'evaluate' || name === 'deliver') return (isAtSites ? scoringAtSite : scoringOnDealtRows)[name];
  if (name !== 'train' && name !== 'fit') return guardOwnJob(plain as never);
  // A learner that was dealt no rows has nothing to protect, and gives an update of zeros.
  const hasNoRows = !isAtSites && training.samples === 0;
  return hasNoRows
    ? { ...plain, plan: (node, request) => plain.plan(withRows(node), request) }
    : guardTraining(plain as never);
}

/** What sites and privacy add to the runner of jobs. */
export const jobGuard: JobGuard = { guardKind, takeAnswer: takeVaultAnswer };
