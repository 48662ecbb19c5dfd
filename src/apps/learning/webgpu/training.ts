/**
 * Local training through WebGPU: the batches, draws and optimisers of ml/training, with the device's own rounding.
 *
 * Weights, gradients and the optimiser's state stay on the device, and are read back once, at the end.
 */
import type { Dataset } from '../../../ml/data/dataset.ts';
import { forwardOperations } from '../../../ml/models/models.ts';
import { passOver, type PassResult } from '../../../ml/training/evaluation.ts';
import { floatBytes } from '../../../ml/training/kernel-memory.ts';
import { defaultLoss } from '../../../ml/training/losses.ts';
import { momentsOf } from '../../../ml/training/optimizer.ts';
import { type LocalTrainingOptions, type LocalTrainingResult } from '../../../ml/training/training.ts';
import { bufferNames, workgroupsOf, type BufferName } from '../../../ml/webgpu/kernel.ts';
import { floatsPerLoss, planStep, type DeviceModel, type StepPlan } from '../../../ml/webgpu/step-plan.ts';
import { recordWordsOf, stepRecords } from '../../../ml/webgpu/step-records.ts';
import type { TrainingDevice } from './device.ts';

/**
 * Limits of one submission, which has at least one step. They bound memory, and the time for which a working device is
 * silent.
 */
const submissionMax = { steps: 256, words: 2_097_152, operations: 500_000_000 };

type Buffers = Readonly<Record<BufferName | 'records', GPUBuffer>>;

/** Trains from `start`, which is not modified. The shard must not be empty. Rejects with `DeviceFailure`. */
export async function trainOnDevice(
  device: TrainingDevice,
  model: DeviceModel,
  start: Float32Array,
  data: Dataset,
  options: LocalTrainingOptions,
): Promise<LocalTrainingResult> {
  const samples = data.labels.length;
  const count = start.length;
  const { carried, correction, proximal = 0 } = options;
  const batch = Math.min(options.batch, samples);
  const plan = planStep(model, model.name === 'layers' ? model.loss : defaultLoss(data), batch, options);
  const steps = options.epochs * Math.ceil(samples / batch);
  const recordWords = recordWordsOf(plan);
  const fitting = Math.min(
    submissionMax.words / recordWords,
    submissionMax.operations / (3 * forwardOperations(model) * batch),
  );
  const stepsAtOnce = Math.max(1, Math.min(steps, submissionMax.steps, Math.floor(fitting)));
  const made: GPUBuffer[] = [];
  const buffer = (name: string, floats: number, parts: readonly (Float32Array | undefined)[] = []): GPUBuffer => {
    const into = device.storage(name, floats * floatBytes);
    made.push(into);
    // A blob may be in shared memory, which not every implementation accepts.
    for (const [place, part] of parts.entries()) {
      if (part) device.gpu.queue.writeBuffer(into, place * count * floatBytes, part.slice());
    }
    return into;
  };
  try {
    const buffers = await device.checked((): Buffers => ({
      weights: buffer('weights', count, [start]),
      gradients: buffer('gradients', count),
      moments: buffer('moments', momentsOf(options) * count, carried?.moments),
      terms:
        proximal === 0 && correction === undefined
          ? buffer('terms', 0)
          : buffer('terms', 2 * count, [start, correction]),
      batch: buffer('batch', plan.batchFloats),
      losses: buffer('losses', floatsPerLoss * samples),
      records: buffer('records', stepsAtOnce * recordWords),
    }));
    await runSteps(device, plan, buffers, data, options);
    const weights = await device.read(buffers.weights);
    const losses = await device.read(buffers.losses);
    const result = { ...lastEpochOf(data, losses), steps, weights };
    if (carried === undefined) return result;
    const joined = await device.read(buffers.moments);
    const moments = carried.moments.map((_, place) => joined.subarray(place * count, (place + 1) * count));
    return { ...result, carried: { moments, steps: carried.steps + steps } };
  } finally {
    for (const one of made) one.destroy();
  }
}

async function runSteps(
  device: TrainingDevice,
  plan: StepPlan,
  buffers: Buffers,
  data: Dataset,
  options: LocalTrainingOptions,
): Promise<void> {
  const { gpu, bindings: layout } = device;
  const pipelines: GPUComputePipeline[] = [];
  for (const kernel of plan.kernels) pipelines.push(await device.pipelineOf(kernel));
  const records = new Uint32Array(buffers.records.size / floatBytes);
  const recordBytes = recordWordsOf(plan) * floatBytes;
  const resources = [
    ...bufferNames.map((name) => ({ buffer: buffers[name] })),
    { buffer: buffers.records, size: recordBytes },
  ];
  const entries = resources.map((resource, binding) => ({ binding, resource }));
  // The next records are written while the device works on the last ones.
  for (const sizes of stepRecords(plan, data, options, records)) {
    await device.wait(gpu.queue.onSubmittedWorkDone());
    await device.checked(() => {
      const encoder = gpu.createCommandEncoder();
      const group = gpu.createBindGroup({ layout, entries });
      const pass = encoder.beginComputePass();
      for (const [step, samples] of sizes.entries()) {
        pass.setBindGroup(0, group, [step * recordBytes]);
        for (const [index, kernel] of plan.kernels.entries()) {
          pass.setPipeline(pipelines[index]!);
          pass.dispatchWorkgroups(...workgroupsOf(kernel, samples));
        }
      }
      pass.end();
      gpu.queue.writeBuffer(buffers.records, 0, records);
      gpu.queue.submit([encoder.finish()]);
    });
  }
}

/** Each epoch overwrites the losses of the one before it. */
function lastEpochOf(data: Dataset, losses: Float32Array): PassResult {
  return passOver(data, Uint32Array.from(data.labels.keys()), 1, ([place]) => {
    const lossSum = losses[floatsPerLoss * place!]!;
    const score = losses[floatsPerLoss * place! + 1]!;
    return data.targets === undefined ? { lossSum, correct: score } : { lossSum, correct: 0, squaredError: score };
  });
}
