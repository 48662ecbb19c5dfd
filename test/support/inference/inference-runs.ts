/** Runs of the tiny language model on several servers, with their observations. */
import type { Observation } from '../../../src/kernel/properties.ts';
import type { InferenceObservations } from '../../../src/protocols/inference/observations.ts';
import { verdictOf } from '../simulations/shipped-scenarios.ts';

/** `path` is from the root of the project. */
export async function inferenceRun(path: string, seed: number, set: readonly string[] = []) {
  const observations: Observation[] = [];
  const verdict = await verdictOf(path, seed, 'trained', {
    set,
    onObservation: (observation) => void observations.push(observation),
  });
  const of = <Kind extends keyof InferenceObservations>(kind: Kind) =>
    observations
      .filter((observation) => observation.kind === kind)
      .map(({ data }) => data as InferenceObservations[Kind]);
  return { verdict, observations, of };
}
