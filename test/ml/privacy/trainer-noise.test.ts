/** What Orrery asks of a trainer under DP-SGD, and what it takes of the reply. */
import { expect, test } from 'vitest';
import { blobsForActs } from '../../../src/host/vault-ports.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { runWithProgram } from '../../../src/kernel/user-code/programs.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../src/ml/floats.ts';
import type { TrainResult } from '../../../src/ml/tasks/local-training.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { trainPrivatelyTask } from '../../../src/protocols/learning/private-training/tasks.ts';

const blobs = blobsForActs(new BlobStore(sha256Node));
const settings = { clip: 2, noiseMultiplier: 1.5, samplingRate: 0.1, steps: 10 };
const confirmed = { mechanism: 'dp-sgd', ...settings };
const tensors = [
  { name: 'a', shape: [1] },
  { name: 'mean', shape: [1], trainable: false },
];

function train(stated: object | undefined, more: object = {}): TrainResult {
  const input = {
    model: { name: 'process', tensors, inputs: 1, classes: 1 },
    weights: blobs.write(new Uint8Array(8)),
    shard: null,
    seed: 1,
    worker: 'worker-00',
    round: 1,
    epochs: 1,
    batch: 1,
    rate: 1,
    momentum: 0,
    privacy: { ...settings, ...more, entropy: blobs.write(new Uint8Array(32).fill(0xab)) },
  };
  const head = { loss: 0.731, samples: 40, metrics: { auc: 0.731 }, privacy: stated };
  return runWithProgram(
    (request) => {
      expect(request().head['privacy']).toEqual({
        ...confirmed,
        ...('rowsOfPersons' in more && { persons: 2 }),
        secret: 'ab'.repeat(32),
      });
      return { head, body: bytesOfFloats(Float32Array.of(1, 1)) };
    },
    () => trainPrivatelyTask.run(input, blobs) as TrainResult,
  );
}

test('only the trained tensors and the count of a confirmed reply are released', () => {
  const result = train(confirmed);
  expect([...floatsOfBytes(blobs.read(result.update)), result.samples]).toEqual([1, 0, 40]);
  expect(JSON.stringify(result)).not.toContain('0.731');
});

test('a trainer that does not confirm each setting releases nothing', () => {
  expect(() => train(undefined)).toThrow('worker-00 in round 1 did not confirm the mechanism');
  for (const key of Object.keys(confirmed)) {
    expect(() => train({ ...confirmed, [key]: 11 })).toThrow(`confirm the ${key}`);
  }
  expect(() => train(confirmed, { rowsOfPersons: [1, 2] })).toThrow('did not group the rows by person');
  expect(train({ ...confirmed, persons: 2 }, { rowsOfPersons: [1, 2] })).toHaveProperty('update');
});
