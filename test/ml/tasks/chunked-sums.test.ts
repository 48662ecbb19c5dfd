import { describe, expect, it } from 'vitest';
import { runTask } from '../../../src/compute/inline-runner.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { TaskDefinition } from '../../../src/kernel/node/tasks.ts';
import { BlobStore, type BlobRef } from '../../../src/kernel/storage/blobs.ts';
import { bytesOfFloats } from '../../../src/ml/floats.ts';
import { fingerprintOf } from '../../../src/ml/merging/fingerprint.ts';
import { packSum } from '../../../src/ml/merging/packed-sums.ts';
import { sumLengthOf, sumWhole } from '../../../src/ml/merging/wide-sums.ts';
import { parameterCount } from '../../../src/ml/models/models.ts';
import { chunkCoordinates, isChunked } from '../../../src/ml/tasks/chunked-sums.ts';
import {
  applyMean,
  applySumTask,
  inspectUpdatesTask,
  mergeSumsTask,
  mergeTask,
  sumUpdatesTask,
} from '../../../src/ml/tasks/merging-tasks.ts';
import { layoutOf } from '../../../src/ml/tasks/task-blobs.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';

/** Every tensor crosses the end of a chunk. */
const shape = [chunkCoordinates + 7];
const tensors = [
  { name: 'a', shape, trainable: false, sameAs: 'e' },
  { name: 'b', shape, trainable: false, kind: 'counter' },
  { name: 'c', shape, trainable: false, kind: 'variance' },
  { name: 'd', shape, trainable: false, kind: 'frozen' },
  { name: 'e', shape },
] as const;
const model = { name: 'process', tensors, inputs: 1, classes: 2 } as const;
const length = parameterCount(model);
const blobs = new BlobStore(sha256Node);
const vector = (salt: number): Float32Array =>
  new Float32Array(length).map((_, at) => ((at * salt) % 1_009) / 777 - 0.6);
const weights = blobs.put(bytesOfFloats(vector(3)));
// After a chunk of zeros, packing has to begin again with another divisor.
const updates = [6, 10, 14].map((samples) => ({
  worker: `worker-${10 + samples}`,
  samples,
  delta: vector(samples)
    .fill(0, 0, shape[0])
    .fill(1e10 / samples, 3 * shape[0] - 30, 3 * shape[0]),
}));

const named = (some: typeof updates): ValueMap[] =>
  some.map(({ delta, ...rest }) => ({ ...rest, update: blobs.put(bytesOfFloats(delta)) }));

function run(task: TaskDefinition, input: ValueMap): ValueMap {
  const answer = runTask(task, { model, seed: 5, round: 2, weights, ...input }, blobs);
  return 'result' in answer ? (answer.result as ValueMap) : { refused: answer.refused };
}

describe('sums in chunks', () => {
  it.each([undefined, 4])('equal whole sums, with the unit %s', (samplesUnit) => {
    expect(isChunked(length)).toBe(true);
    const unit: ValueMap = samplesUnit === undefined ? {} : { samplesUnit };
    const { sums, samples } = sumWhole(updates, layoutOf({ model, samplesUnit }));
    const total = blobs.put(packSum({ sums, samples: samplesUnit === undefined ? samples : 1 }));
    const whole = applyMean(
      { model, weights },
      { sums, samples, samplesUnit },
      { read: (ref) => blobs.get(ref), write: (bytes) => blobs.put(bytes) },
    );
    expect(run(mergeTask, { ...unit, before: null, rule: { name: 'mean' }, updates: named(updates) })).toEqual(whole);
    const applied = { ...whole, fingerprint: fingerprintOf(sums, 5, 2) };
    for (const groups of [[updates], [updates.slice(0, 2), updates.slice(2)]]) {
      const parts = groups.map((group, index) => ({
        member: `aggregator-0${index}`,
        ...run(sumUpdatesTask, { ...unit, updates: named(group) }),
      }));
      expect(run(mergeSumsTask, { ...unit, parts })).toEqual({ ...applied, total, samples });
    }
    expect(run(applySumTask, { ...unit, total, samples })).toEqual(applied);
  });

  it('leave out an update whose last chunk is unfit', () => {
    const unfit = { worker: 'worker-00', samples: 1, delta: vector(1).fill(NaN, -1) };
    expect(run(inspectUpdatesTask, { updates: named([unfit, updates[0]!]) })['counted']).toEqual(['worker-16']);
    expect(run(sumUpdatesTask, { updates: named([unfit, ...updates]) })).toEqual({
      ...run(sumUpdatesTask, { updates: named(updates) }),
      refused: [{ worker: 'worker-00', reason: 'nonFiniteUpdate' }],
    });
  });

  it('refuse a total that only its end shows to be wrong', () => {
    const endingIn = (last: number): Uint8Array =>
      packSum({ sums: new Float64Array(sumLengthOf(layoutOf({ model }))).fill(last, -1), samples: 2 });
    const refusalOf = (total: BlobRef): unknown => run(applySumTask, { total, samples: 2 })['refused'];
    expect(refusalOf(blobs.put(endingIn(1)))).toBeUndefined();
    expect(refusalOf(blobs.put(endingIn(1e15)))).toBe('total: no updates of 2 samples add up to it');
    expect(refusalOf(blobs.put(endingIn(1).fill(0x80, -1)))).toContain('ends in bits that are not zero');
    expect(refusalOf(blobs.put(endingIn(4).fill(1, 12, 13)))).toContain('is not the greatest');
  });
});
