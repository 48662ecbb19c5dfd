/** The key `compression` of federated rounds, and the residuals in checkpoints. */
import { expect, it } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { concatBytes } from '../../../../src/kernel/encoding/bytes.ts';
import type { Observation } from '../../../../src/kernel/properties.ts';
import { BlobStore, type BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { bytesOfFloats } from '../../../../src/ml/floats.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { largestModel } from '../../../../src/protocols/learning/training/blob-sizes.ts';
import { trainingCheckpoints } from '../../../../src/protocols/learning/training/checkpoints.ts';
import {
  compressionField,
  prepareCompression,
  describeWrongLength,
} from '../../../../src/protocols/learning/training/compression.ts';
import { trainingSection } from '../../../../src/protocols/learning/training/options.ts';
import { decodeSection } from '../../../support/simulations/simulate.ts';

const store = new BlobStore(sha256Node);
const counts = { bootstrap: 1, aggregator: 1, worker: 9, client: 1 };
const prepare = (words: object, files?: ReadonlyMap<string, Uint8Array>): ValueMap =>
  decodeSection(trainingSection, { model: 'bowl', dimensions: 2, ...words }, counts, store, files);

it('off is the section without the key', () => {
  expect(prepare({ compression: 'off' })).toStrictEqual(prepare({}));
  expect(compressionField(prepare({}))).toEqual({});
});

it('knows the length of an update, and lets messages carry one that is longer than the model', () => {
  const training = prepare({ compression: 'int8', strategy: 'scaffold', dimensions: 1 });
  expect(compressionField(training)).toEqual({ compression: { name: 'int8', errorFeedback: false } });
  expect(largestModel({ training })).toBe(10);
  expect(describeWrongLength(training, 8)).toMatch(
    /^an update has 8 bytes, but one in int8 has 10; give every node the same/u,
  );
});

it.each<[RegExp, object]>([
  [/secure aggregation is set, whose masks cancel only .* remove secureAggregation/u, { secureAggregation: {} }],
  [/dp-fedavg adds its noise inside a secure sum.* use dp-sgd/u, { privacy: { mechanism: 'dp-fedavg', epsilon: 8 } }],
  [/after their consent has ended: write \{ name: sign, errorFeedback: false \}/u, { consent: {} }],
])('refuses: %s', (message, words) => {
  expect(() => prepare({ compression: 'sign', ...words })).toThrow(message);
});

it('refuses an update that no blob holds', () => {
  const model = { name: 'bowl', dimensions: 850_000_000 } as const;
  expect(() => prepareCompression({ compression: { name: 'top-k', keep: 1 } }, { model })).toThrow(
    /top-k of 100% has \d+ bytes/u,
  );
});

it('a checkpoint has the residual that each worker goes on with, also where its update missed the round', () => {
  const vector = (value: number): BlobRef => store.put(bytesOfFloats(Float32Array.of(value, value)));
  const watch = trainingCheckpoints.watch(prepare({ compression: 'sign' }), (name) => store.named(name));
  const see = (node: string, kind: string, data: ValueMap): void => {
    watch.observe({ node, kind, data, honest: true } as Observation);
    store.collect([]);
  };
  const send = (index: number, round: number): void =>
    see(`worker-0${index}`, 'worker-state-kept', { round, kept: { residual: vector(10 * round + index) } });
  const propose = (round: number, term: number, indices: number[]): void =>
    see('aggregator-00', 'round-proposed', {
      round,
      term,
      updates: indices.map((index) => ({ worker: `worker-0${index}` })),
    });
  const close = (round: number, term: number): void =>
    see('aggregator-00', 'round-closed', { round, term, weights: vector(round).blob });
  for (const index of [0, 1, 2, 3]) send(index, 1);
  propose(1, 1, [0, 1, 2]);
  close(1, 1);
  for (const index of [0, 1]) send(index, 2);
  // The proposal of term 1 is never committed, and the clocks of live nodes put that of term 2 behind its commit.
  propose(2, 1, [0, 1]);
  close(2, 2);
  propose(2, 2, [0]);
  send(2, 2);
  const files = new Map([['checkpoint', concatBytes(...watch.latest()!.pieces)]]);
  expect(prepare({ compression: 'sign', resume: '.' }, files)['resumedWorkers']).toEqual({
    'worker-00': { residual: vector(20) },
    'worker-01': { residual: vector(11) },
    'worker-02': { residual: vector(12) },
  });
  expect(prepare({ strategy: 'fedadam', resume: '.' }, files)).not.toHaveProperty('resumedWorkers');
  const privacy = { mechanism: 'dp-sgd', epsilon: 8, noiseMultiplier: 4 };
  expect(prepare({ compression: 'sign', privacy, rounds: 3, resume: '.' }, files)).not.toHaveProperty('resumedWorkers');
});

it('a residual that is on no disk is left out, and the checkpoint has all else', () => {
  const [weights, residual, lost] = [1, 2, 3].map((value) => store.put(bytesOfFloats(Float32Array.of(value, value))));
  const named = (name: string) => (name === lost!.blob ? undefined : store.named(name));
  const watch = trainingCheckpoints.watch(prepare({ compression: 'sign' }), named);
  const see = (node: string, kind: string, data: ValueMap) =>
    watch.observe({ node, kind, data, honest: true } as Observation);
  for (const [worker, kept] of Object.entries({ 'worker-00': residual!, 'worker-01': lost! })) {
    see(worker, 'worker-state-kept', { round: 1, kept: { residual: kept } });
  }
  see('aggregator-00', 'round-proposed', { round: 1, updates: [{ worker: 'worker-00' }, { worker: 'worker-01' }] });
  see('aggregator-00', 'round-closed', { round: 1, weights: weights!.blob });
  const files = new Map([['checkpoint', concatBytes(...watch.latest()!.pieces)]]);
  expect(prepare({ compression: 'sign', resume: '.' }, files)['resumedWorkers']).toEqual({
    'worker-00': { residual },
    'worker-01': {},
  });
});
