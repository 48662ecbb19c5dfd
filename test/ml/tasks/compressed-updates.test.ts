import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { BlobRef } from '../../../src/kernel/storage/blobs.ts';
import type { Compression } from '../../../src/ml/compression/compression.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../src/ml/floats.ts';
import type { Model } from '../../../src/ml/models/models.ts';
import { aggregationRuleNames, aggregationRuleOf } from '../../../src/ml/rules/aggregation-rule.ts';
import type { Strategy } from '../../../src/ml/strategies/strategy.ts';
import {
  readUpdate,
  updateBytes,
  type CompressedUpdate,
  type UpdateForm,
} from '../../../src/ml/tasks/compressed-updates.ts';
import { contextOf, makeStore, runTask } from '../federation.ts';

const methods: readonly Compression[] = [
  { name: 'top-k', keep: 0.25, errorFeedback: true },
  { name: 'qsgd', levels: 7, errorFeedback: true },
  ...(['sign', 'int8', 'ternary'] as const).map((name) => ({ name, errorFeedback: true })),
];
const store = makeStore();
const context = contextOf(store);
const bowl: Model = { name: 'bowl', dimensions: 12 };
const wave = (length: number, phase: number): Float32Array =>
  Float32Array.from({ length }, (_, index) => Math.sin(index * phase + 1) / 4);
const put = (vector: Float32Array): BlobRef => store.put(bytesOfFloats(vector));
const compressed = (form: UpdateForm, vector: Float32Array, more: ValueMap = {}): CompressedUpdate =>
  runTask(store, 'compress-update', {
    ...form,
    seed: 1,
    worker: 'worker-00',
    round: 1,
    update: put(vector),
    residual: null,
    ...more,
  });

it.each(methods)(
  '$name: what was sent and the residual add up to all updates, in both vectors of SCAFFOLD',
  (compression) => {
    const strategy: Strategy = {
      name: 'scaffold',
      options: {},
      updateVectors: 2,
      stateVectors: 1,
      personal: [],
      averagePersonal: false,
      samples: 1,
    };
    const form = { model: bowl, strategy, compression };
    let [owed, residual]: [Float32Array, BlobRef | null] = [new Float32Array(24), null];
    for (let round = 1; round <= 5; round += 1) {
      const vector = wave(24, round);
      const result: CompressedUpdate = compressed(form, vector, { round, residual });
      const sent = readUpdate(form, result.update, 'update', context);
      [owed, residual] = [owed.map((value, index) => value + vector[index]! - sent[index]!), result.residual!];
    }
    expect([...floatsOfBytes(store.get(residual!))]).toEqual(Array.from(owed, (value) => expect.closeTo(value, 5)));
  },
);

it('rounds differently for each worker and round', () => {
  const form = {
    model: { name: 'bowl', dimensions: 200 },
    compression: { name: 'int8', errorFeedback: false },
  } as const;
  const results = [{}, {}, { round: 2 }, { worker: 'worker-01' }].map((more) => compressed(form, wave(200, 1), more));
  expect(new Set(results.map(({ update }) => update.blob)).size).toBe(3);
  expect(results[0]).not.toHaveProperty('residual');
});

it.each(methods)('$name sends running statistics exactly, and personal tensors not at all', (compression) => {
  const tensors = [
    { name: 'a', shape: [8] },
    { name: 'b.variance', shape: [2], trainable: false },
    { name: 'c.own', shape: [3] },
    { name: 'd', shape: [4] },
  ];
  const model: Model = { name: 'process', inputs: 2, classes: 2, tensors };
  const strategy: Strategy = {
    name: 'fedavg',
    options: {},
    updateVectors: 1,
    stateVectors: 0,
    personal: ['c.own'],
    averagePersonal: false,
    samples: 1,
  };
  const [form, vector] = [{ model, strategy, compression }, wave(17, 2)];
  const { update } = compressed(form, vector);
  expect(update.bytes).toBe(updateBytes({ model: bowl, compression }) + 8);
  expect([...readUpdate(form, update, 'update', context).subarray(8, 13)]).toEqual([vector[8], vector[9], 0, 0, 0]);
});

it('every rule makes the same model of compressed updates as of their decoded vectors', () => {
  const form = { model: bowl, compression: methods[4]! };
  const updates = Array.from({ length: 7 }, (_, index) => ({
    worker: `worker-0${index}`,
    samples: index + 1,
    update: compressed(form, wave(12, index)).update,
  }));
  const decoded = updates.map((one) => ({ ...one, update: put(readUpdate(form, one.update, 'update', context)) }));
  const settings = { byzantine: 1, smoothing: 1e-6, smoothingIterations: 3, clippingRadius: 1, clippingIterations: 1 };
  const root = { data: null, samples: 1, rounds: 1, localEpochs: 1, batch: 1, rate: 0.1, momentum: 0 };
  for (const name of aggregationRuleNames) {
    const rule = {
      ...aggregationRuleOf(name, { ...settings, trustedWorker: 'worker-00' }),
      ...(name === 'fltrust' && { root }),
    };
    const input = { model: bowl, weights: put(wave(12, 9)), before: null, round: 1, rule };
    expect(runTask(store, 'merge', { ...input, ...form, updates }), name).toEqual(
      runTask(store, 'merge', { ...input, updates: decoded }),
    );
  }
  const sums = { model: bowl, seed: 1, round: 1 };
  expect(runTask(store, 'sum-updates', { ...sums, ...form, updates })).toEqual(
    runTask(store, 'sum-updates', { ...sums, updates: decoded }),
  );
});

it('any bytes are either counted or refused by name, and never cost an honest update its place', async () => {
  const bytes = fc.uint8Array({ minLength: 40, maxLength: 40 });
  const task = fc.constantFrom('sum-updates', 'inspect-updates');
  await fc.assert(
    fc.property(
      fc.constantFrom(...methods),
      bytes,
      fc.constantFrom(0, 0, 0, 1, -1),
      task,
      (compression, drawn, extra, name) => {
        const form = { model: bowl, compression };
        const updates = [
          store.put(drawn.slice(0, updateBytes(form) + extra)),
          compressed(form, wave(12, 1)).update,
        ].map((update, index) => ({ worker: `worker-0${index}`, samples: 1, update }));
        const { counted, refused } = runTask<{ counted: string[]; refused: ValueMap[] }>(store, name, {
          ...form,
          seed: 1,
          round: 1,
          updates,
        });
        expect([...refused.map(({ worker }) => worker), ...counted]).toEqual(['worker-00', 'worker-01']);
        expect(counted).toContain('worker-01');
        expect(String(refused[0]?.['detail']).includes('bytes, but a compressed update has')).toBe(extra !== 0);
      },
    ),
    { numRuns: 200 },
  );
});

it('refuses to compress NaN, and a residual of another model', () => {
  const form = { model: bowl, compression: methods[0]! };
  expect(() => compressed(form, new Float32Array(12).fill(NaN))).toThrow(
    'the update cannot be compressed: coordinate 0 is NaN',
  );
  expect(() => compressed(form, wave(12, 1), { residual: put(wave(3, 1)) })).toThrow(
    'residual: 12 bytes, but model bowl has 48',
  );
});
