/** What all kinds of job ask of their node: its rows, its settings, and the observation that a job is done. */
import { parseNodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { RowSet } from '../../../ml/own-jobs/job-input.ts';
import type { PackedForm } from '../../../ml/own-jobs/packed.ts';
import { hyperparametersOf, type Hyperparameters } from '../../../ml/strategies/schedules.ts';
import { isTester } from '../../../protocols/learning/own-roles/deployed-shares.ts';
import { jobNoteKind, type JobNote } from '../../../protocols/learning/own-roles/laws/notes.ts';
import type { MadeVector } from '../../../protocols/learning/own-roles/observations.ts';
import type { OwnShare } from '../../../protocols/learning/own-roles/section.ts';
import { drawNameOf } from '../../../protocols/learning/training/dealt-rows.ts';
import type { JobLabel, JobNode } from './job-runner.ts';
import type { JobSettings } from './job-types.ts';

/** Observes that a job has ended, with the vectors that it has made. */
export function observeDone(
  { step }: JobNode,
  job: string,
  { round }: JobLabel,
  made: readonly MadeVector[] = [],
): void {
  step.observe('job-done', { job, round, made });
}

/** Tells the laws of training what `job-done` does not say. Call it directly before `observeDone`. */
export function noteJob({ step }: JobNode, note: JobNote): void {
  step.observe(jobNoteKind, note);
}

/**
 * The name from which a node's random draws are derived. A node that is no learner must not draw the same numbers as
 * the learner with its index.
 */
export function randomStreamNameOf({ step, training }: JobNode): string {
  const { self } = step.state;
  // A trainer's process finds the folder of its site by this name.
  if (training.sites !== undefined && training.model.name === 'process') return self;
  return parseNodeId(self)?.role === training.learners.role ? drawNameOf(self) : self;
}

/** The fields that a task needs to read or make a `Packed`. */
export function packedFormOf({ training: { model, compression } }: JobNode): PackedForm {
  return compression === null ? { model } : { model, compression };
}

/** The node's own rows. Throws if its role is not that of the learners. */
export function requireShare({ step, training }: JobNode, job: string): OwnShare {
  if (training.share !== undefined) return training.share;
  const learners = `learning() gives them to the role ${training.learners.role}`;
  throw new Error(`${step.state.self} has no rows for the job ${job}: ${learners}`);
}

/**
 * Throws unless the node is a tester, that is, one of the nodes that get the test rows. A deployed node has those rows
 * only if its role is a tester, so a simulated node must do without them too.
 */
export function requireTester({ step, training }: JobNode, need: string): void {
  if (training.test === null || isTester(step.state.self, training.testers)) return;
  const roleOf = (name: string): string => (name === training.labelsAt ? parseNodeId(name)!.role : name);
  const role = parseNodeId(step.state.self)?.role ?? '';
  const testers = Array.from(new Set([...training.testers.map(roleOf), role]), (name) => `'${name}'`).join(', ');
  const who = training.labelsAt === undefined ? `the role ${role}` : step.state.self;
  throw new Error(`${need}, and ${who} does not get those: give learning() the option testers: [${testers}]`);
}

/** Throws if a job needs all columns and the labels of a share, and the partition is vertical. */
export function requireWholeRows({ training }: JobNode, job: string, remedy: string): void {
  if (training.labelsAt === undefined) return;
  throw new Error(`the job ${job} needs whole rows, and a vertical partition gives no node those: ${remedy}`);
}

/** Whether these rows are a part of the node's own share. */
export const isOwnRowSet = (rowSet: RowSet): rowSet is keyof OwnShare => rowSet === 'train' || rowSet === 'heldOut';

/** One set of rows; null if it is empty. Throws if the node may not have that set. */
export function findRows(node: JobNode, job: string, rowSet: RowSet): BlobRef | null {
  const { clientTest } = node.training;
  if (rowSet === 'test') requireTester(node, `the job ${job} needs the test rows`);
  if (rowSet === 'heldOut' && !clientTest) {
    throw new Error(
      `the job ${job} needs held-out rows, and the learners hold out none: write training.clientTest: 20%`,
    );
  }
  if (rowSet === 'public' && node.training.public === undefined) {
    throw new Error(
      `the job ${job} needs public rows, and the scenario sets none aside: write training.publicRows: 10%`,
    );
  }
  return isOwnRowSet(rowSet) ? requireShare(node, job)[rowSet] : (node.training[rowSet] ?? null);
}

/** The scenario's settings for the round of a job, with those that the job replaces. `steps` then replaces the epochs. */
export function chooseSettings(
  { training }: JobNode,
  { round, rate = training.rate, localEpochs, localSteps }: JobLabel & JobSettings,
): { readonly hyperparameters: Hyperparameters; readonly steps: number | undefined } {
  const options = { ...training, rate, localEpochs: localEpochs ?? training.localEpochs };
  return {
    hyperparameters: hyperparametersOf(options, Math.max(1, round)),
    steps: localSteps ?? (localEpochs === undefined ? training.localSteps : undefined),
  };
}
