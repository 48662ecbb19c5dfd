/** Notices a role whose trainings of one round all take the same few rows. */
import { warnOnce } from '../../../kernel/user-code/user-calls.ts';
import { changeMemory, readMemory, type JobNode } from './job-runner.ts';
import type { TrainJob } from './job-types.ts';

/** The different trainings that a node has begun on the same batches. They decide only a warning, and no result. */
type Memory = { readonly sameBatches?: { readonly key: string; readonly trainings: readonly Training[] } };
type Training = readonly [tag: string, weights: string];

/**
 * A shared and a personal model take two tags, and a repeated round takes one more training. Anything beyond that is the
 * steps of one training.
 */
const usualMax = { tags: 2, trainings: 3 };

/** Warns if a role takes its local steps in separate jobs, and all of them get the same few rows. */
export function warnOfRepeatedBatches(
  { training, step }: JobNode,
  { round, tag = '', weights }: TrainJob,
  rows: number,
): void {
  if (training.batches !== 'per-tag' || rows >= training.samples) return;
  const key = `${round} ${tag}`;
  const { sameBatches } = readMemory<Memory>(step.state);
  const earlier = sameBatches?.key === key ? sameBatches.trainings : [];
  // A training that comes again shows that the round is being repeated, as after a fault.
  const isRepeat = earlier.some((one) => one[0] === tag && one[1] === weights.blob);
  const trainings = [...(isRepeat ? [] : earlier), [tag, weights.blob] as const];
  changeMemory(step, { sameBatches: { key, trainings: trainings.slice(-usualMax.trainings) } });
  if (trainings.length <= usualMax.trainings && new Set(trainings.map(([one]) => one)).size <= usualMax.tags) return;

  warnOnce(
    `several trainings of one round take the same batches, which hold ${rows} of a node's ${training.samples} rows: ` +
      'give each training its own tag. If you want the same batches, write training.batches: per-round',
    `the same ${rows} rows`,
  );
}
