/** Starts the back end of TensorFlow.js: that of tfjs-node if the user has imported it, and else WebAssembly. */
import * as tf from '@tensorflow/tfjs-core';
import { addChainedOperations } from './chained-operations.ts';
import { mendEngine } from './gradients/engine.ts';
import { completeKernels } from './kernels/complete.ts';
import { guardHeap } from './kernels/heap.ts';

let started: Promise<void> | undefined;

export function startTfjs(): Promise<void> {
  return (started ??= start());
}

async function start(): Promise<void> {
  await (tf.findBackendFactory('tensorflow') === null ? startWebAssembly() : startNative());
  // Under Node, tfjs-core has no gradient of any operation. Importing tfjs-layers registers them.
  await import('@tensorflow/tfjs-layers');
  addChainedOperations();
  mendEngine();
  allowSingleSamples();
}

interface BatchNormalization {
  readonly axis: number;
  call(this: BatchNormalization, inputs: tf.Tensor | tf.Tensor[], options: object): unknown;
}

/** One value a channel has no variance, so it is normalised as in evaluation, as the built-in layers do. */
function allowSingleSamples(): void {
  const [layerClass] = tf.serialization.SerializationMap.getMap().classNameMap['BatchNormalization']!;
  const prototype = layerClass.prototype as BatchNormalization;
  const { call } = prototype;
  prototype.call = function (inputs, options) {
    const [input] = [inputs].flat() as [tf.Tensor];
    const isSingle = input.size === input.shape.at(this.axis);
    return call.call(this, inputs, isSingle ? { ...options, training: false } : options);
  };
}

async function startNative(): Promise<void> {
  // tfjs-node 4.22 calls two functions that Node 23 removed.
  const util = process.getBuiltinModule('node:util') as unknown as Record<string, unknown>;
  util['isNullOrUndefined'] ??= (value: unknown): boolean => value === null || value === undefined;
  util['isArray'] ??= Array.isArray;
  await tf.setBackend('tensorflow');
}

async function startWebAssembly(): Promise<void> {
  const { MathBackendCPU } = await import('@tensorflow/tfjs-backend-cpu');
  await import('@tensorflow/tfjs-backend-wasm');
  tf.env().set('WASM_HAS_MULTITHREAD_SUPPORT', false);
  if (!(await tf.setBackend('wasm'))) throw new Error('the WebAssembly back end of TensorFlow.js did not start');
  guardHeap(tf.backend() as never);
  completeKernels(() => {
    const backend = new MathBackendCPU();
    // The back end would print an advertisement at its first use, and leave some of its results with the engine.
    return Object.assign(backend as tf.KernelBackend, {
      firstUse: false,
      makeOutput: (values: never, shape: number[], dtype: tf.DataType) => backend.makeTensorInfo(shape, dtype, values),
    });
  });
}
