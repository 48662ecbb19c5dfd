/** FedBuff's arithmetic against a plain reference, and what the check of an update refuses. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { makeNodeId } from '../../../src/kernel/ids.ts';
import type { TaskContext } from '../../../src/kernel/node/tasks.ts';
import { BlobStore, type BlobRef } from '../../../src/kernel/storage/blobs.ts';
import { compress } from '../../../src/ml/compression/compression.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../src/ml/floats.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { resultIn, serverStateIn, type SavedModel } from '../../../src/protocols/asynchronous/records.ts';
import { refusalOfVersion, type Refusal } from '../../../src/protocols/asynchronous/rules.ts';
import { applyBufferTask, checkUpdateTask, readTallyTask } from '../../../src/protocols/asynchronous/tasks.ts';

const blobs = new BlobStore(sha256Node);
const context: TaskContext = { read: (ref) => blobs.get(ref), write: (bytes) => blobs.put(bytes) };
const blobOf = (values: readonly number[]): BlobRef => blobs.put(bytesOfFloats(new Float32Array(values)));
const valuesOf = (ref: BlobRef): number[] => [...floatsOfBytes(context.read(ref))];
const model = { name: 'bowl', dimensions: 2 };
const current = 50;

type Update = { readonly staleness: number; readonly delta: readonly number[] };

const entriesOf = (updates: readonly Update[]): ValueMap[] =>
  updates.map(({ staleness, delta }, index) => ({
    worker: makeNodeId('async-worker', index % 8),
    assignment: index + 1,
    version: current - staleness,
    update: blobOf(delta),
  }));

const step = (weights: readonly number[], updates: readonly ValueMap[], more: ValueMap = {}): SavedModel =>
  applyBufferTask.run(
    {
      model,
      weights: blobOf(weights),
      before: null,
      workers: 8,
      tally: null,
      rule: { name: 'mean' },
      round: current + 1,
      exponent: 0.5,
      updates,
      ...more,
    },
    context,
  ) as SavedModel;

const strategyOf = (name: string, options: ValueMap, stateVectors: number): ValueMap => ({
  name,
  options,
  updateVectors: 1,
  stateVectors,
  personal: [],
  averagePersonal: false,
  samples: 8,
});

/** Algorithm 1 of the paper, with its weight for staleness. */
const referenceMean = (updates: readonly Update[], at: number): number =>
  updates.reduce((sum, { staleness, delta }) => sum + delta[at]! / Math.sqrt(1 + staleness), 0) / updates.length;

const vector = fc.array(
  fc.integer({ min: -2_048, max: 2_048 }).map((whole) => whole / 1_024),
  { minLength: 2, maxLength: 2 },
);
const buffer = fc.array(fc.record({ staleness: fc.nat(current), delta: vector }), { minLength: 1, maxLength: 12 });

describe('a step of FedBuff', () => {
  it('halves an update that lags by 3 versions, and quarters one that lags by 15', () => {
    const updates = entriesOf([
      { staleness: 0, delta: [3, 0] },
      { staleness: 3, delta: [6, 12] },
      { staleness: 15, delta: [12, -12] },
    ]);
    expect(valuesOf(step([1, 1], updates).weights)).toEqual([4, 2]);
    expect(valuesOf(step([1, 1], updates, { exponent: 0 }).weights)).toEqual([8, 1]);
  });

  it('agrees with the reference at any rate of the server, and has the same bits in any order', async () => {
    await fc.assert(
      fc.property(vector, buffer, fc.constantFrom(0.25, 1, 3), (weights, updates, serverRate) => {
        const more = { strategy: strategyOf('fedavg', {}, 0), serverRate };
        const next = step(weights, entriesOf(updates), more);
        for (const at of [0, 1]) {
          expect(valuesOf(next.weights)[at]).toBeCloseTo(weights[at]! + serverRate * referenceMean(updates, at), 5);
        }
        expect(step(weights, entriesOf(updates).toReversed(), more)).toEqual(next);
      }),
      { numRuns: 40 },
    );
  });

  it('under FedAdam agrees with the reference over several buffers', async () => {
    const strategy = strategyOf('fedadam', { beta1: 0.9, beta2: 0.99, tau: 0.001 }, 2);
    await fc.assert(
      fc.property(fc.array(buffer, { minLength: 2, maxLength: 4 }), (buffers) => {
        let [weight, m, v] = [1, 0, 0];
        let next: Pick<SavedModel, 'weights' | 'state'> = { weights: blobOf([1, 1]), state: null };
        for (const updates of buffers) {
          const mean = referenceMean(updates, 0);
          [m, v] = [0.9 * m + 0.1 * mean, 0.99 * v + 0.01 * mean * mean];
          weight += (0.01 * m) / (Math.sqrt(v) + 0.001);
          next = step(valuesOf(next.weights), entriesOf(updates), { strategy, serverRate: 0.01, state: next.state });
        }
        expect(valuesOf(next.weights)[0]).toBeCloseTo(weight, 5);
      }),
      { numRuns: 20 },
    );
  });

  it('gives a robust rule the weighted updates, and refuses too few', () => {
    const updates = entriesOf([
      { staleness: 0, delta: [1, 60] },
      { staleness: 3, delta: [4, 2] },
      { staleness: 0, delta: [-60, 0] },
    ]);
    const rule = { name: 'median', byzantine: 1 };
    expect(valuesOf(step([0, 0], updates, { rule }).weights)).toEqual([1, 1]);
    expect(() => step([0, 0], updates.slice(1), { rule })).toThrow('it needs 2 · 1 + 1 = 3');
  });

  it('divides running statistics by 1 + τ, and keeps a variance positive', () => {
    // Tensors lie in the order of their names: bias, running mean, running variance, weight.
    const normed = {
      name: 'layers',
      layers: ['batchnorm', 'dense 2'],
      loss: 'cross-entropy',
      shape: [1],
      inputs: 1,
      classes: 2,
    };
    const after = (change: number): number[] => {
      const updates = entriesOf([{ staleness: 3, delta: [4, 4, change, 4, 0, 0, 0, 0] }]);
      return valuesOf(step([1, 1, 1, 1, 0, 0, 0, 0], updates, { model: normed }).weights);
    };
    expect([after(-1).slice(0, 4), after(-8)[2]]).toEqual([[3, 2, 0.75, 3], 0.5]);
  });

  it('tallies the last assignment of each worker', () => {
    const { tally } = step([0, 0], entriesOf(Array.from({ length: 10 }, () => ({ staleness: 0, delta: [0, 0] }))));
    expect(readTallyTask.run({ model, workers: 8, tally }, context)).toEqual([9, 10, 3, 4, 5, 6, 7, 8]);
    expect(() => readTallyTask.run({ model, workers: 9, tally }, context)).toThrow(
      'is of 8 workers, and the training has 9',
    );
  });
});

describe('the check of an update', () => {
  const int8 = { name: 'int8', errorFeedback: false } as const;
  it.each([
    [{ update: blobOf([1, 2]) }, null],
    [{ update: blobOf([1, 2, 3]) }, 'it has 12 bytes, and an update of this model has 8'],
    [{ update: blobOf([1, Number.NaN]) }, 'its coordinate 1 is NaN, and must lie within ±64'],
    [{ update: blobOf([-64, 0]) }, 'its coordinate 0 is -64, and must lie within ±64'],
    [{ update: blobs.put(compress(int8, new Float32Array([1, 2]), 1)), compression: int8 }, null],
    [{ update: blobOf([1, 2]), compression: int8 }, 'it has 8 bytes, and an update of this model has 6'],
  ])('case %#', (input, words) => {
    expect((checkUpdateTask.run({ model, ...input }, context) as Refusal | null)?.words ?? null).toBe(words);
  });

  it('takes a staleness up to the bound, of the version that was given', () => {
    const reasons = [
      [5, 5],
      [4, 4],
      [9, 4],
      [8, 8],
      [9, 9],
      [10, 9],
    ].map(([claimed, given]) => refusalOfVersion(claimed!, given!, 9, 4));
    expect(reasons.map((refusal) => refusal?.reason)).toEqual([
      undefined,
      'tooStale',
      'wrongVersion',
      undefined,
      undefined,
      'futureVersion',
    ]);
  });
});

it('the newest sound model on a disk comes back, with only its own buffer', () => {
  const [weights, tally] = [blobOf([0, 0]), blobOf([7])];
  const older = { version: 2, weights, before: null, state: null, tally: blobOf([6]) };
  const entry = {
    worker: 'async-worker-00',
    assignment: 1,
    version: 2,
    update: weights,
    place: 0,
    beside: older.tally.blob,
  };
  const newest = { ...entry, place: 1, beside: tally.blob };
  const records = {
    'async-model/1/0': older,
    'async-model/1/1': { ...older, version: 3, tally },
    'async-entry/1/0': entry,
    'async-entry/1/1': newest,
  };
  expect(serverStateIn(records, 3)).toEqual({ model: records['async-model/1/1'], entries: [newest] });
  expect(serverStateIn({ ...records, 'async-model/1/1': { version: 3 } }, 3)).toEqual({
    model: older,
    entries: [entry],
  });
  const carried = { residual: null, state: null };
  const result = { assignment: 1, version: 2, update: weights, turn: 1, ifCounted: carried, ifDiscarded: carried };
  expect([resultIn({ 'async-result/1': result }), resultIn({ 'async-result/1': 'damaged' })]).toEqual([result, null]);
});
