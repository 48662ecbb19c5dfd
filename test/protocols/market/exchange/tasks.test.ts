import { expect, test, vi } from 'vitest';
import { encode, type Value, type ValueMap } from '../../../../src/kernel/codec.ts';
import { BlobStore, type BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { decodeDataset, encodeDataset } from '../../../../src/ml/data/dataset.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { bundleBatchesMax } from '../../../../src/protocols/market/exchange/messages.ts';
import { checksBeforeSharing } from '../../../../src/protocols/market/exchange/repeated-checks.ts';
import {
  accuracyTask,
  appendTask,
  checkBundleTask,
  checkFitTask,
  checkTask,
  makeJobTask,
  openTask,
  trainTask,
  witnessTask,
  type MarketTask,
} from '../../../../src/protocols/market/exchange/tasks.ts';
import { encodeTensors } from '../../../../src/protocols/market/vm/tensor-bytes.ts';
import { makeJob } from '../../../../src/protocols/market/work-proof/kinds.ts';
import { refereeStep, witnessBytesMax } from '../../../../src/protocols/market/work-proof/referee.ts';
import { stepGasFloor } from '../../../../src/protocols/market/work-proof/training.ts';
import { randomBytes } from '../../../support/random.ts';

const blobs = new BlobStore(sha256Node);
const context = { read: (ref: BlobRef) => blobs.get(ref), write: (bytes: Uint8Array) => blobs.put(bytes) };
const run = <Input extends ValueMap, Result extends Value>(task: MarketTask<Input, Result>, input: Input) =>
  task.perform(input, context);

/** The brighter of two pixels is the class. */
const labels = Uint8Array.from({ length: 64 }, (_, row) => row % 2);
const pixels = Uint8Array.from({ length: 128 }, (_, at) => (at % 2 === labels[at >> 1] ? 200 : 50));
const shape = { height: 1, width: 2, channels: 1, classes: 2 };
const data = blobs.put(encodeDataset({ ...shape, labels, pixels, mean: 0.5, deviation: 0.3 }));

const recipe = { kind: 'softmax', seed: 1, steps: 8, stepGas: 0, batch: 4, hidden: 1, rate: 0.5, train: data } as const;
const { bundle, state, terms } = run(makeJobTask, recipe);
const [{ stepGas }, span] = [terms, { first: 0, steps: 8 }];
const trained = (steps: number) => run(trainTask, { bundle, stepGas, state, span, segments: 2, trained: steps });

test('a job holds only the rows of its steps, and training learns them', () => {
  expect(terms.batches).toBe(8);
  const accuracies = [8, 0].map((steps) =>
    run(accuracyTask, { state: trained(steps).checkpoints.at(-1)!, test: data }),
  );
  expect(accuracies).toEqual([1, 0]);
});

test('a bundle passes only under its own terms', () => {
  const others = [
    randomBytes(40),
    encode([]),
    encode([new Uint8Array(1), 7]),
    encode(Array.from({ length: 9 }, () => new Uint8Array(1))),
  ];
  expect(run(checkBundleTask, { bundle, terms })).toBe(true);
  expect(run(checkBundleTask, { bundle, terms: { ...terms, data: terms.contract } })).toBe(false);
  for (const bytes of others) expect(run(checkBundleTask, { bundle: blobs.put(bytes), terms })).toBe(false);
  expect(() => run(checkFitTask, { bundle: state, state, stepGas })).toThrow('malformedBundle');
});

test('a bundle is refused by its heads if it has too many batches, or a list among them', () => {
  const fitOf = (parts: Value) => () => run(checkFitTask, { bundle: blobs.put(encode(parts)), state, stepGas });
  const empty = (batches: number): Uint8Array[] => Array.from({ length: 1 + batches }, () => new Uint8Array(0));
  expect(fitOf(empty(bundleBatchesMax))()).toBe('fits');
  for (const parts of [empty(bundleBatchesMax + 1), [new Uint8Array(1), empty(3)]]) {
    expect(fitOf(parts)).toThrow('malformedBundle');
  }
});

test('a job whose gas does not pay for reading its tensors does not fit, and its steps are not small', () => {
  const many = encodeTensors(Array.from({ length: 1024 }, () => ({ shape: [1], values: new Int8Array(1) })));
  const inputs = [
    { bundle, state: blobs.put(many) },
    { bundle: blobs.put(encode([new Uint8Array(1), new Uint8Array(1), many])), state },
  ];
  for (const input of inputs) {
    expect([256_000, 300_000].map((gas) => run(checkFitTask, { ...input, stepGas: gas }))).toEqual([
      'stepGasTooLow',
      'fits',
    ]);
  }
  const cheap = {
    bundle,
    state,
    stepGas: 1,
    span: { first: 0, steps: 1 << 20 },
    segments: 1,
    trained: 1 << 20,
    share: 1,
  };
  expect([trainTask, openTask, checkTask].map((task) => task.small!(cheap))).toEqual([false, false, false]);
});

test.each(['softmax', 'mlp', 'surrogate'] as const)('the gas that a %s uses is above its floor', (kind) => {
  const job = makeJob(kind, { seed: 1, batch: 64, data: decodeDataset(blobs.get(data), 'the rows') });
  expect(job.work.stepGas).toBeGreaterThan(stepGasFloor(job.work, job.state));
});

function findingOf(before: BlobRef, after: BlobRef, opened = before) {
  const segment = { bundle, stepGas, span: { first: 4, steps: 4 } };
  const opening = run(openTask, { ...segment, state: opened });
  return run(checkTask, {
    ...segment,
    opening,
    before: before.blob,
    after: after.blob,
    seed: blobs.put(randomBytes(32)),
    share: 1,
  });
}

test('a check tells true, false and foreign openings apart, and keeps the state for a dispute', () => {
  const [
    {
      checkpoints: [, middle, end],
    },
    lazy,
  ] = [trained(8), trained(6)];
  expect(lazy.falseSegment).toBe(1);
  expect(findingOf(middle!, end!)).toEqual({ finding: 'sound', state: middle });
  expect(findingOf(middle!, lazy.checkpoints[2]!)).toEqual({ finding: 'wrong', state: middle });
  expect(findingOf(middle!, end!, state)).toEqual({ finding: 'unreadable', state: null });
});

test('only checks of an opening of true products share their finding, and only for the same claim', () => {
  const [, middle, end] = trained(8).checkpoints;
  const segment = { bundle, stepGas, span: { first: 0, steps: 4 } };
  const honest = run(openTask, { ...segment, state });
  const forged = blobs.put(blobs.get(honest).map((byte, at) => (at === honest.bytes - 4 ? byte ^ 1 : byte)));
  const checks = checksBeforeSharing + 2;
  function seedsRead(opening: BlobRef, after: BlobRef, finding: string): number {
    const read = vi.fn<typeof context.read>(context.read);
    const seeds = Array.from({ length: checks }, () => blobs.put(randomBytes(32)));
    for (const seed of seeds) {
      const input = { ...segment, opening, before: state.blob, after: after.blob, seed, share: 1 };
      expect(checkTask.perform(input, { ...context, read })).toEqual({ finding, state });
    }
    return read.mock.calls.filter(([ref]) => seeds.includes(ref)).length;
  }
  expect(seedsRead(honest, middle!, 'sound')).toBe(checksBeforeSharing);
  expect(seedsRead(honest, end!, 'wrong')).toBe(checksBeforeSharing);
  expect(seedsRead(forged, middle!, 'sound')).toBe(checks);
});

test('a true segment is not confirmed if no witness could defend it', () => {
  const [small, large] = [100, witnessBytesMax].map((length) => blobs.put(new Uint8Array(length).fill(0xff))) as [
    BlobRef,
    BlobRef,
  ];
  expect([findingOf(small, small).finding, findingOf(large, large).finding]).toEqual(['sound', 'unreadable']);
  expect([small, large].map((one) => run(checkFitTask, { bundle, state: one, stepGas: 1e6 }))).toEqual([
    'fits',
    'witnessTooLarge',
  ]);
});

test('the referee takes a witness, also one that was joined from parts', () => {
  const witness = blobs.get(run(witnessTask, { bundle, state, step: 0 }));
  const head = run(appendTask, { head: null, chunks: [witness.slice(0, 4), witness.slice(4, 9)] });
  const { checkpoints } = run(trainTask, {
    bundle,
    stepGas,
    state,
    span: { first: 0, steps: 1 },
    segments: 1,
    trained: 1,
  });
  expect(refereeStep(terms, 0, state.blob, blobs.get(run(appendTask, { head, chunks: [witness.slice(9)] })))).toBe(
    checkpoints[1]!.blob,
  );
});
