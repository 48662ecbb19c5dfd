/**
 * Completes the WebAssembly back end, which is made for inference in float32: it lacks some kernels, and gets others
 * wrong. A call is checked, and then goes to the first of these that takes it: a substitute made of other operations,
 * the kernel of WebAssembly, or the exact kernel in JavaScript.
 */
import * as tf from '@tensorflow/tfjs-core';
import { mapInputs } from '../gradients/kernel-call.ts';
import { argumentChecks } from './argument-checks.ts';
import { makeExact } from './double-precision.ts';
import { substitutes } from './substitutes.ts';
import { countingKernels, fractionalKernels, makeTrustCheck } from './trusted-calls.ts';

type KernelArguments = Parameters<tf.KernelFunc>[0];
type Inputs = Record<string, tf.Tensor>;

/** Casts the inputs of a kernel whose result their type could not hold. */
function castingInputs(kernelName: string, kernel: tf.KernelFunc): tf.KernelFunc {
  if (!fractionalKernels.has(kernelName) && !countingKernels.has(kernelName)) return kernel;
  const leastType = fractionalKernels.has(kernelName) ? 'float32' : 'int32';
  const isWide = (input: tf.TensorInfo | undefined): boolean => !input || ['float32', leastType].includes(input.dtype);
  const widen = (input: tf.Tensor): tf.Tensor => (isWide(input) ? input : tf.cast(input, leastType));
  return (call) => {
    if (Object.values(call.inputs).every(isWide)) return kernel(call);
    return runChanged(kernel, call, () => mapInputs(call.inputs as Inputs, widen));
  };
}

/** Adds the missing kernels, and replaces the wrong ones. `newBackend` makes a back end in JavaScript. */
export function completeKernels(newBackend: () => tf.KernelBackend): void {
  for (const kernelName of ['BatchMatMul', '_FusedMatMul']) changeKernel(kernelName, copyingReshapedFactor);
  for (const config of tf.getKernelsForBackend('cpu')) {
    const { kernelName } = config;
    const [exact, isTrusted] = [makeExact(config, newBackend), makeTrustCheck(kernelName)];
    const [check, substitute] = [argumentChecks[kernelName], substitutes[kernelName]];
    if (!tf.getKernel(kernelName, 'wasm')) tf.registerKernel({ kernelName, backendName: 'wasm', kernelFunc: exact });
    changeKernel(kernelName, (kernel) =>
      castingInputs(kernelName, (call) => {
        const [inputs, attrs] = [call.inputs as Inputs, call.attrs as never];
        check?.(inputs, attrs);
        const substituted = substitute && tf.tidy(() => substitute(inputs, attrs));
        return substituted ?? (isTrusted(call) ? kernel(call) : exact(call));
      }),
    );
  }
}

function changeKernel(kernelName: string, change: (kernel: tf.KernelFunc) => tf.KernelFunc): void {
  const config = tf.getKernel(kernelName, 'wasm');
  config.kernelFunc = change(config.kernelFunc);
}

/** Runs a kernel with other inputs, and frees the tensors that were made for them. */
function runChanged(kernel: tf.KernelFunc, call: KernelArguments, makeInputs: () => tf.NamedTensorInfoMap) {
  return tf.tidy(() => kernel({ ...call, inputs: makeInputs() }) as tf.Tensor);
}

/** The number of columns with which some data were first the right factor of a product. */
const columnsByData = new WeakMap<object, number>();

/** The kernel caches the right factor with its first shape, although `reshape` shares the data between shapes. */
function copyingReshapedFactor(kernel: tf.KernelFunc): tf.KernelFunc {
  return (call) => {
    const b = call.inputs['b'] as tf.Tensor;
    const columns = b.shape.at(-1)!;
    if (!columnsByData.has(b.dataId)) columnsByData.set(b.dataId, columns);
    if (columnsByData.get(b.dataId) === columns) return kernel(call);
    return runChanged(kernel, call, () => ({ ...call.inputs, b: tf.tensor(b.dataSync(), b.shape) }));
  };
}
