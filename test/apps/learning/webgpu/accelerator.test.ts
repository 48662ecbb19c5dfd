/** The accelerator on SwiftShader, whose device the tests destroy, silence or withhold. */
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { WebGpuAccelerator } from '../../../../src/apps/learning/webgpu/accelerator.ts';
import { HeldDevice, silenceMsMax } from '../../../../src/apps/learning/webgpu/held-device.ts';
import { InlineRunner } from '../../../../src/compute/inline-runner.ts';
import { taskMemory } from '../../../../src/compute/task-runners.ts';
import type { TaskAnswer, TaskRunner } from '../../../../src/host/task-runner.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { deviceFailed, type TaskPlacement } from '../../../../src/kernel/node/tasks.ts';
import { BlobStore, type BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { encodeDataset } from '../../../../src/ml/data/dataset.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../../src/ml/floats.ts';
import { firstWeights } from '../../../../src/ml/models/first-weights.ts';
import type { TrainResult } from '../../../../src/ml/tasks/local-training.ts';
import { evaluateTask, trainTask } from '../../../../src/ml/tasks/training-tasks.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { caseOf } from '../../../ml/models/random-layers.ts';
import { hasSwiftShader, swiftShaderGpu } from '../../../support/learning/swiftshader.ts';
import { distance, usual } from './agreement.ts';

const blobs = new BlobStore(sha256Node);
const model = { name: 'softmax', inputs: 12, classes: 3 } as const;
const [weights, shard] = [blobs.put(bytesOfFloats(firstWeights(model, 1))), blobs.put(encodeDataset(caseOf([]).data))];
const { seed, worker, round, epochs, batch, rate, momentum } = usual;
const input = { model, weights, shard, seed, worker, round, epochs, batch, rate, momentum };
const exact = new InlineRunner(blobs);
const numerics = 'webgpu-f32-1';
const swiftShader = { device: 'google swiftshader' };

async function train(runner: TaskRunner, change: ValueMap = {}): Promise<TaskAnswer> {
  const job = runner.begin(trainTask, { ...input, ...change });
  await job.ready();
  return job.answer()!;
}

const resultOf = (answer: TaskAnswer): TrainResult => (answer as { readonly result: TrainResult }).result;
const fallenBack = async (): Promise<TaskAnswer> => ({ result: { ...resultOf(await train(exact)), numerics } });
const apart = (a: BlobRef, b: BlobRef): number => distance(floatsOfBytes(blobs.get(a)), floatsOfBytes(blobs.get(b)));

/** `prepare` gets each device before the accelerator does. */
function accelerated(prepare: (device: GPUDevice, index: number) => void = () => {}) {
  const [gpu, cache] = [swiftShaderGpu(), taskMemory()];
  const [placed, changes, devices] = [[] as TaskPlacement[], [] as TaskPlacement[], [] as GPUDevice[]];
  const requestAdapter = vi.fn<GPU['requestAdapter']>(async () => {
    const adapter = (await gpu.requestAdapter())!;
    const device = await adapter.requestDevice();
    prepare(device, devices.push(device) - 1);
    return Object.assign(adapter, { requestDevice: async () => device });
  });
  const makeHolder = (): HeldDevice => new HeldDevice(() => ({ ...gpu, requestAdapter }));
  const accelerator = new WebGpuAccelerator(makeHolder, (placement) => void changes.push(placement));
  onTestFinished(() => accelerator.close());
  const runner = accelerator.beside(cache.over(exact, blobs), blobs, (placement) => void placed.push(placement));
  return { accelerator, runner, cache, placed, changes, devices, requestAdapter };
}

/** Makes a device silent, and resolves when it is first waited for. */
const silenced = (device: GPUDevice, waited: () => void): void =>
  void vi.spyOn(device.queue, 'onSubmittedWorkDone').mockImplementationOnce(() => new Promise(() => waited()));

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

describe.skipIf(!hasSwiftShader)('an accelerator (needs SwiftShader)', () => {
  it('serves local steps and carries the state of the optimiser, past the cache of exact results', async () => {
    const { runner, cache, placed } = accelerated();
    const inTwoRounds = async (on: TaskRunner): Promise<TrainResult> => {
      const { optimizerState } = resultOf(await train(on, { steps: 3, optimizer: 'adam', optimizerState: null }));
      return resultOf(await train(on, { steps: 3, optimizer: 'adam', optimizerState: optimizerState!, round: 3 }));
    };
    const [found, wanted] = [await inTwoRounds(runner), await inTwoRounds(exact)];
    expect(found).toMatchObject({
      samples: 29,
      loss: expect.closeTo(wanted.loss, 5),
      optimizerState: { steps: 6 },
      numerics,
    });
    expect(apart(found.update, wanted.update)).toBeLessThan(1e-6);
    expect(apart(found.optimizerState!.moments, wanted.optimizerState!.moments)).toBeLessThan(1e-6);
    expect({ placed, asked: cache.hits + cache.misses }).toEqual({ placed: [swiftShader, swiftShader], asked: 0 });
    expect(await train(cache.over(exact, blobs))).toEqual(await train(exact));
  });

  it('keeps other tasks off the device, and refuses bad input in the words of the exact kernels', async () => {
    const { runner, devices } = accelerated();
    expect(runner.begin(evaluateTask, { model, weights, test: shard, seed }).answer()).toHaveProperty(
      'result.accuracy',
    );
    expect(devices).toEqual([]);
    for (const change of [{ batch: 0 }, { weights: shard }, { shard: weights }]) {
      expect(await train(runner, change)).toEqual({
        refused: ((await train(exact, change)) as { refused: string }).refused,
      });
    }
    const diverged = await train(runner, { rate: 1_000, epochs: 20, weightDecay: 1 });
    expect(diverged).toEqual({ refused: expect.stringMatching(/^training diverged/u) });
  });
});

describe.skipIf(!hasSwiftShader)('an accelerator whose device fails (needs SwiftShader)', () => {
  it('finishes a task on WebAssembly when its device is destroyed in the middle, and takes another for the next', async () => {
    const { runner, placed, changes } = accelerated((device, index) => {
      if (index === 0) vi.spyOn(device.queue, 'submit').mockImplementationOnce(() => void device.destroy());
    });
    const [first, second] = await Promise.all([train(runner), train(runner)]);
    expect(first).toEqual(await fallenBack());
    expect(apart(resultOf(second).update, resultOf(first).update)).toBeLessThan(1e-6);
    const lost = { failure: expect.stringMatching(/^the device was lost \(.+\)$/u) };
    expect({ placed, changes }).toEqual({ placed: [lost, swiftShader], changes: [swiftShader, lost, swiftShader] });
  });

  it('gives up a device that does not answer', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const waited = Promise.withResolvers<void>();
    const { runner, placed } = accelerated((device) => silenced(device, waited.resolve));
    const answer = train(runner);
    await waited.promise;
    vi.advanceTimersByTime(silenceMsMax);
    expect(await answer).toEqual(await fallenBack());
    expect(placed).toEqual([{ failure: 'the device did not answer for 60 s' }]);
  });

  it('closes while its device does not answer', async () => {
    const waited = Promise.withResolvers<void>();
    const { accelerator, runner } = accelerated((device) => silenced(device, waited.resolve));
    const answers = Promise.all([train(runner), train(runner)]);
    await waited.promise;
    await accelerator.close();
    expect(await answers).toEqual([{ refused: deviceFailed }, { refused: deviceFailed }]);
  });

  it('asks ever more rarely for a device that is gone, says so once, and uses it when it returns', async () => {
    const now = vi.spyOn(performance, 'now').mockReturnValue(0);
    const { runner, placed, changes, requestAdapter } = accelerated();
    requestAdapter.mockResolvedValueOnce(null).mockResolvedValueOnce(null).mockResolvedValueOnce(null);
    const asked: number[] = [];
    for (const ms of [0, 0, 999, 1_000, 3_999, 4_000]) {
      now.mockReturnValue(ms);
      expect(await train(runner)).toHaveProperty('result.update');
      asked.push(requestAdapter.mock.calls.length);
    }
    expect(asked).toEqual([1, 2, 2, 3, 3, 4]);
    expect(changes).toEqual([{ failure: 'no WebGPU device was found: check the graphics driver' }, swiftShader]);
    expect(placed.at(-1)).toEqual(swiftShader);
  });
});
