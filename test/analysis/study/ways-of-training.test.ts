/**
 * The shipped comparisons of the ways of training are fair: their cells differ in the way, and not in data, model or
 * samples.
 */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { planOf } from './studies.ts';

const shardSamples = 1_000;

/** The samples that all workers train on. A round of a parameter server takes one buffer of updates. */
function samplesOf({ rounds, buffer = 8, method, localSteps, localEpochs, batch }: ValueMap): number {
  const steps = method === 'synchronous' ? 1 : Number(localSteps);
  return (
    Number(rounds) *
    Number(buffer) *
    (localEpochs === undefined ? steps * Number(batch) : Number(localEpochs) * shardSamples)
  );
}

it.each([
  ['ways-of-training', 64_000],
  ['diloco-against-synchronous', 184_320],
])('%s', async (study, samples) => {
  const file = fileURLToPath(new URL(`../../../sims/${study}.yaml`, import.meta.url));
  const { runs } = await planOf(file, { seeds: 7 });
  const seen = runs.map(({ cell, scenario }) => {
    const section = scenario.sections[cell.section ?? 'swarm']!;
    const { dataset, model, hidden, batch, seed } = section;
    return { dataset, model, hidden, batch, seed, samples: samplesOf(section) };
  });
  expect(seen).toEqual(runs.map(() => ({ ...seen[0], seed: 7, samples })));
});
