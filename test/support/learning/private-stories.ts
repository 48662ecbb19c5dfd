/** Trainings of the quadratic model with secure sums, and the plain mean that they must equal. */
import { expect } from 'vitest';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { TaskContext } from '../../../src/kernel/node/tasks.ts';
import { BlobStore, type BlobRef } from '../../../src/kernel/storage/blobs.ts';
import { learningTasks } from '../../../src/ml/tasks/tasks.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { configure, type Simulated, type Simulation } from '../simulations/simulate.ts';
import { decidedModels, expectPassing } from './training-stories.ts';

export const protocols = ['secagg', 'secagg+', 'lightsecagg'] as const;
export const steps = ['keys', 'shares', 'deliver', 'mask', 'confirm', 'unmask'] as const;
export const countsOf = (worker: number) => ({ bootstrap: 1, aggregator: 3, worker, client: 1 });

/** A training of two rounds, unless it says otherwise, that must finish. */
export const trained = (
  workers: number,
  training: Record<string, unknown>,
  rest: Partial<Simulation> = {},
): Simulated =>
  expectPassing({ counts: countsOf(workers), sections: { training: { rounds: 2, ...training } }, ...rest });

/** The workers whose updates are in each round's model. */
export function countedWorkers(run: Simulated): string[][] {
  const proposals = new Map(
    run.of('round-proposed').map(({ data }) => [data['round'], data['updates'] as { worker: string }[]]),
  );
  return [...decidedModels(run).keys()].map((round) => (proposals.get(round) ?? []).map(({ worker }) => worker));
}

/** Every model is, bit for bit, the plain mean of the updates that its round counted. */
export function expectPlainMeans(run: Simulated): void {
  const blobs = new BlobStore(sha256Node);
  const context = { read: (ref) => blobs.get(ref), write: (bytes) => blobs.put(bytes) } satisfies TaskContext;
  const compute = (name: string, input: ValueMap) =>
    learningTasks.find((task) => task.name === `learning/${name}`)!.run(input, context) as ValueMap;
  const {
    model,
    seed,
    localEpochs: epochs,
    batch,
    rate,
    momentum,
  } = configure({ counts: countsOf(4) }, blobs)['training']!;
  const options = { model, seed, epochs, batch, rate, momentum, shard: null } as ValueMap;
  let weights = compute('first-weights', { model: model!, seed: seed! })['weights'] as BlobRef;
  const expected = countedWorkers(run).map((workers, index) => {
    const updates = workers.map((worker) => {
      const { update, samples } = compute('train', { ...options, weights, worker, round: index + 1 });
      return { worker, update: update!, samples: samples! };
    });
    const merge = { model: model!, weights, before: null, updates, rule: { name: 'mean', byzantine: 0 } };
    if (updates.length > 0) weights = compute('merge', merge)['weights'] as BlobRef;
    return [weights.blob];
  });
  expect([...decidedModels(run).values()]).toEqual(expected);
}
