/** What a requester computes for a job on several providers: its division, each piece, and each round's mean. */
import { encode } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { defineTask, workOf, type MadeJob } from '../exchange/tasks.ts';
import { gasMax } from '../parameters.ts';
import { JobRefused } from '../work-proof/kinds.ts';
import { termsOf } from '../work-proof/terms.ts';
import { takeStep } from '../work-proof/training.ts';
import type { PostInput } from './operations.ts';
import { averageStates, bundleOfPiece, usualRounds, type Place, type Sharding } from './shards.ts';
import { triedStepGas, type Tried } from './trial.ts';

/** The contract of a piece is a little longer than the job's, and its results have to be averaged. */
function tryPiece(job: Tried, sharding: Sharding): void {
  const { code } = bundleOfPiece(job, sharding, { round: 0, shard: 0 });
  triedStepGas({ ...job, code }, 1, undefined);

  const { state } = takeStep({ code, stepGas: gasMax, state: job.state, batch: job.batches[0]!, step: 0 });
  if (averageStates([job.state, state]) === undefined) {
    throw new JobRefused('a step changes the types or shapes of the state, so states have no mean: take one provider');
  }
}

/** Divides a job that has been tried. Undefined for one provider. Throws `JobRefused`. */
export function divideJob(
  job: Tried,
  { providers: shards = 1, rounds }: PostInput,
  defaultRounds: number = usualRounds,
): Sharding | undefined {
  if (shards === 1 && rounds !== undefined) {
    throw new JobRefused('rounds apply to several providers: ask for more than one, or leave the rounds out');
  }
  if (shards === 1) return undefined;

  const { steps } = job;
  const batches = job.batches.length;
  const passes = Math.floor(steps / batches);
  if (batches < shards) {
    throw new JobRefused(`${shards} providers need a batch each, and the job has ${batches}: make the batches smaller`);
  }
  if (rounds !== undefined && passes < rounds) {
    throw new JobRefused(`each round passes over all batches: take fewer rounds, or ${rounds * batches} steps`);
  }

  const sharding = { shards, rounds: rounds ?? Math.min(defaultRounds, passes), steps, batches };
  tryPiece(job, sharding);
  return sharding;
}

type Cut = { readonly bundle: BlobRef; readonly stepGas: number; readonly sharding: Sharding; readonly place: Place };

/** Makes the bundle and the terms of a piece. */
export const cutPieceTask = defineTask(
  'cut-piece',
  ({ bundle }: Cut) => bundle.bytes,
  (input, context): Omit<MadeJob, 'state'> => {
    const { code, batches } = bundleOfPiece(workOf(input, context), input.sharding, input.place);
    const terms = termsOf({ code, batches, stepGas: input.stepGas }, context.sha256);
    return { bundle: context.write(encode([code, ...batches])), terms };
  },
);

/** Gives null for states that have no mean, as a cheater may leave them. */
export const averageTask = defineTask(
  'average-states',
  ({ states }: { readonly states: readonly BlobRef[] }) => states.reduce((gas, { bytes }) => gas + 10 * bytes, 0),
  ({ states }, { read, write }): BlobRef | null => {
    const mean = averageStates(states.map((state) => read(state)));
    return mean === undefined ? null : write(mean);
  },
);
