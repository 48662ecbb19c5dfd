/** Notices a role whose trainings of one round all take the same few rows. */
import { warnOnce } from '../../../kernel/user-code/user-calls.ts';
import { changeMemory, readMemory, type JobNode } from './job-runner.ts';
import type { TrainJob } from './job-types.ts';

/**
 * The digests of the different weights from which a node has begun trainings on the same batches. They decide only a
 * warning, and no result.
 */
type Memory = { readonly sameBatches?: { readonly key: string; readonly starts: readonly string[] } };

/** A role may train a few models under one tag. More trainings than that are the steps of one training. */
const usualTrainingsMax = 3;

/** Warns if a role takes its local steps in separate jobs, and all of them get the same few rows. */
export function warnOfRepeatedBatches(
  { training, step }: JobNode,
  { round, tag = '', weights }: TrainJob,
  rows: number,
): void {
  if (training.batches !== 'per-tag' || rows >= training.samples) return;
  const key = `${round} ${tag}`;
  const { sameBatches } = readMemory<Memory>(step.state);
  const earlier = sameBatches?.key === key ? sameBatches.starts : [];
  // A training that comes again shows that the round is being repeated, as after a fault.
  const starts = [...(earlier.includes(weights.blob) ? [] : earlier), weights.blob];
  changeMemory(step, { sameBatches: { key, starts: starts.slice(-usualTrainingsMax) } });
  if (starts.length <= usualTrainingsMax) return;

  warnOnce(
    `several trainings of one round take the same batches, which hold ${rows} of a node's ${training.samples} rows: ` +
      'give each training its own tag. If you want the same batches, write training.batches: per-round',
    `the same ${rows} rows`,
  );
}
