/** Starts the back end of TensorFlow.js: that of tfjs-node if the user has imported it, and else WebAssembly. */
import * as tf from '@tensorflow/tfjs-core';

let started: Promise<void> | undefined;

export function startTfjs(): Promise<void> {
  return (started ??= tf.findBackendFactory('tensorflow') === null ? startWebAssembly() : startNative());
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
  addChainedOperations();
  // That back end is made for inference, and lacks the kernels of several gradients.
  addKernel('Conv2DBackpropFilter', filterGradient);
  for (const { kernelName, kernelFunc } of tf.getKernelsForBackend('cpu')) {
    // At its first use, a back end in JavaScript would print an advertisement for tfjs-node.
    addKernel(
      kernelName,
      inJavaScript(kernelFunc, () => Object.assign(new MathBackendCPU() as tf.KernelBackend, { firstUse: false })),
    );
  }
}

/** The initialiser of recurrent layers needs methods that only the package @tensorflow/tfjs gives to tensors. */
function addChainedOperations(): void {
  const methods = tf.Tensor.prototype as unknown as Record<string, unknown>;
  const flatten = (x: tf.Tensor): tf.Tensor => tf.reshape(x, [-1]);
  const { sign, stridedSlice, transpose, reshape } = tf;
  for (const [name, operation] of Object.entries({ flatten, sign, stridedSlice, transpose, reshape })) {
    methods[name] ??= function (this: tf.Tensor, ...rest: unknown[]): unknown {
      return Reflect.apply(operation, undefined, [this, ...rest]);
    };
  }
}

function addKernel(kernelName: string, kernelFunc: tf.KernelFunc): void {
  if (tf.getKernel(kernelName, 'wasm') === undefined) {
    tf.registerKernel({ kernelName, backendName: 'wasm', kernelFunc });
  }
}

/** Runs a kernel on copies of its inputs, in a back end that lasts for one call. */
function inJavaScript(kernel: tf.KernelFunc, newBackend: () => tf.KernelBackend): tf.KernelFunc {
  const copy = (
    { dataId, shape, dtype }: tf.TensorInfo,
    from: tf.KernelBackend,
    to: tf.KernelBackend,
  ): tf.TensorInfo => ({
    dataId: to.write(from.readSync(dataId), shape, dtype),
    shape,
    dtype,
  });
  return ({ inputs, attrs = {} }) => {
    const own = tf.backend();
    const other = newBackend();
    const copies = Object.entries(inputs).map(([name, input]) => [name, input && copy(input, own, other)]);
    const result = kernel({ inputs: Object.fromEntries(copies), attrs, backend: other });
    return Array.isArray(result) ? result.map((output) => copy(output, other, own)) : copy(result, other, own);
  };
}

/** The gradient by a filter is a convolution of the input with the output's gradient, over the batch. */
const filterGradient: tf.KernelFunc = ({ inputs, attrs }) => {
  const { x, dy } = inputs as Record<'x' | 'dy', tf.Tensor4D>;
  const { filterShape, strides, pad, dimRoundingMode } = attrs as unknown as tf.Conv2DBackpropFilterAttrs;
  const { padInfo } = tf.backend_util.computeConv2DInfo(x.shape, filterShape, strides, 1, pad, dimRoundingMode);
  const { top, bottom, left, right } = padInfo;
  return tf.tidy(() => {
    const padded = tf.pad(x, [
      [0, 0],
      [top, bottom],
      [left, right],
      [0, 0],
    ]);
    const sums = tf.conv2d(
      tf.transpose(padded, [3, 1, 2, 0]),
      tf.transpose(dy, [1, 2, 0, 3]),
      1,
      'valid',
      'NHWC',
      strides,
    );
    return tf.slice(tf.transpose(sums, [1, 2, 0, 3]), [0, 0, 0, 0], filterShape);
  });
};
