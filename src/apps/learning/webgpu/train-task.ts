/**
 * The task `learning/train` with its gradient steps on a WebGPU device.
 *
 * No other task goes to a device. Nodes repeat merges, evaluations and the training of markets and peers to check each
 * other, which needs the same bits everywhere; no node repeats this task.
 */
import * as Result from 'effect/Result';
import * as Schema from 'effect/Schema';
import { present } from '../../../kernel/assert.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { TaskContext, TaskDefinition } from '../../../kernel/node/tasks.ts';
import type { Dataset } from '../../../ml/data/dataset.ts';
import { beginTraining, finishTraining } from '../../../ml/tasks/local-training.ts';
import { asTaskRefusal } from '../../../ml/tasks/task-definition.ts';
import { TrainInput } from '../../../ml/tasks/task-inputs.ts';
import { trainTask } from '../../../ml/tasks/training-tasks.ts';
import { requireFit } from '../../../ml/training/layer-network.ts';
import type { LocalTrainingOptions, LocalTrainingResult } from '../../../ml/training/training.ts';
import { runsOnDevice, type DeviceModel } from '../../../ml/webgpu/step-plan.ts';

/** The gradient steps of a task, as plain data. */
export interface DeviceTraining {
  readonly model: DeviceModel;
  readonly weights: Float32Array;
  readonly data: Dataset;
  readonly options: LocalTrainingOptions;
}

/** Rejects with `TaskRefused` or `DeviceFailure`. */
export type DeviceTask = (
  train: (training: DeviceTraining) => Promise<LocalTrainingResult>,
  context: TaskContext,
) => Promise<Value>;

const decode = Schema.decodeUnknownResult(TrainInput);

/** The form of a task that a device computes; undefined if there is none for this input. */
export function deviceTaskOf(task: TaskDefinition, value: Value): DeviceTask | undefined {
  const decoded = task.name === trainTask.name ? decode(value) : undefined;
  if (decoded === undefined || Result.isFailure(decoded)) return undefined;
  const {
    success: input,
    success: { model },
  } = decoded;
  if (!runsOnDevice(model) || input.claimedSamples !== undefined) return undefined;
  return async (train, context) => {
    try {
      const begun = beginTraining(input, context);
      const { weights, options } = begun;
      const data = present(begun.data, 'the shard');
      if (model.name === 'layers') requireFit(model, data, options.batch);
      return finishTraining(input, begun, await train({ model, weights, data, options }), context);
    } catch (error) {
      throw asTaskRefusal(error);
    }
  };
}
