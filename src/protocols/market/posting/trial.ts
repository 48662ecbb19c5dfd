/** Tries a job before it is posted. A step that traps leaves the state as it was, and would be paid all the same. */
import { bundleBatchesMax, bundleBytesMax } from '../exchange/messages.ts';
import { gasMax } from '../parameters.ts';
import { trapMeanings } from '../vm/limits.ts';
import { JobRefused } from '../work-proof/kinds.ts';
import { describeWitnessLimit, fitsWitness, witnessLimitOf, type WitnessLimit } from '../work-proof/referee.ts';
import type { Bundle } from '../work-proof/terms.ts';
import { stepGasFloor, takeStep } from '../work-proof/training.ts';

export type Tried = Bundle & WitnessLimit & { readonly state: Uint8Array; readonly steps: number };

/** About two seconds. */
const trialGasMax = 2_000_000_000;
/** For a contract whose steps differ in their gas. */
const gasMargin = 1.25;

const meanings: Readonly<Record<string, string>> = {
  ...trapMeanings,
  unreadableState: 'the state is no list of tensors',
  unreadableBatch: 'its batch is no list of tensors',
  otherSize: 'the stack must end as the next state, with the types and shapes of the first',
};

function checkSizes(job: Tried): void {
  const { code, batches, state, steps } = job;
  // The encoding adds at most five bytes to a part.
  const bytes = batches.reduce((sum, batch) => sum + batch.length + 5, code.length + 10);
  if (bytes > bundleBytesMax) {
    throw new JobRefused(
      `the job has ${bytes} bytes of data, and a provider takes ${bundleBytesMax}: use fewer rows or columns`,
    );
  }
  if (batches.length > bundleBatchesMax) {
    throw new JobRefused(
      `the job has ${batches.length} batches, and a provider takes ${bundleBatchesMax}: make them larger`,
    );
  }
  if (steps < batches.length) {
    throw new JobRefused(
      `${steps} steps would leave out some of the ${batches.length} batches: take at least as many steps`,
    );
  }
  if (!fitsWitness({ code, batches, stepGas: 0 }, state, job)) {
    throw new JobRefused(
      `contract, state and one batch exceed the ${witnessLimitOf(job)} bytes of a witness: make them smaller. ` +
        describeWitnessLimit(job),
    );
  }
}

/** Takes up to `count` steps, and returns the gas that the job declares for each. Throws `JobRefused`. */
export function triedStepGas(job: Tried, count: number, stated: number | undefined): number {
  checkSizes(job);
  const { code, batches, steps } = job;
  const used = new Set<number>();
  let { state } = job;
  let spent = 0;
  for (let step = 0; step < Math.min(count, steps) && spent < trialGasMax; step += 1) {
    const taken = takeStep({ code, stepGas: gasMax, state, batch: batches[step % batches.length]!, step });
    if (taken.problem !== undefined) {
      throw new JobRefused(`step ${step} fails with ${taken.problem}: ${meanings[taken.problem]}`);
    }
    state = taken.state;
    spent += taken.gas;
    used.add(taken.gas);
  }
  const needed = Math.max(stepGasFloor(job, state), ...used);
  if (stated !== undefined && stated < needed) {
    throw new JobRefused(`a step uses ${needed} gas, and the job declares ${stated}: raise that`);
  }
  return stated ?? (used.size === 1 ? needed : Math.ceil(gasMargin * needed));
}
