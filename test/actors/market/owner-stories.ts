/** Runs of the clinic. */
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { runScenario, type RunOptions } from '../../../src/testing/run-scenario.ts';
import { clinic } from './clinic.ts';

export * from './clinic.ts';

export async function clinicRun(operate: readonly object[], sections: object = {}, options: RunOptions = {}) {
  const run = await runScenario({ ...clinic, operate, ...sections }, { seed: 1, ...options });
  const seen = (kind: string): ValueMap[] =>
    run.observations.filter((one) => one.kind === kind).map(({ data }) => data);
  const ends = seen('data-lease-ended').map(({ reason, done, refund }) => [reason, done, refund]);
  return { ...run, seen, ends };
}
