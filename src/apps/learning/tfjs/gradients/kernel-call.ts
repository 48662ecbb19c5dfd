/** What a replacement for a kernel of TensorFlow.js gets, and the operations that several replacements share. */
import * as tf from '@tensorflow/tfjs-core';

/** One call of a kernel. An optional input, such as a bias, may be undefined. */
export interface KernelCall<Input extends string = string, Attributes = unknown> {
  readonly inputs: Readonly<Record<Input, tf.Tensor>>;
  readonly attrs: Attributes;
  /** Runs the library's kernel, with some inputs or attributes changed. No gradient passes through the result. */
  run<Result = tf.Tensor>(inputs?: Partial<Record<Input, tf.Tensor>>, attrs?: Partial<Attributes>): Result;
}

/** Computes a kernel's result from other operations. It returns undefined where the library's kernel should run. */
export type Replacement<Input extends string = string, Attributes = unknown> = (
  call: KernelCall<Input, Attributes>,
) => tf.Tensor | tf.Tensor[] | undefined;

/** Replacements by the name of their kernel. */
export type Replacements = Readonly<Record<string, Replacement<string, never>>>;

/** Computes a kernel's result on WebAssembly, below the tape. It returns undefined where a kernel should run. */
export type Substitute<Input extends string = string, Attributes = unknown> = (
  inputs: Readonly<Record<Input, tf.Tensor>>,
  attrs: Attributes,
) => tf.Tensor | tf.Tensor[] | undefined;

/** Substitutes by the name of their kernel. */
export type Substitutes = Readonly<Record<string, Substitute<string, never>>>;

/** The most terms that a kernel may add in float32. So many equal terms are off by about 4 parts in 100,000. */
export const termsMax = 2 ** 12;

/** The same for products of matrices and convolutions. It is higher, because splitting slows an ordinary network. */
export const productTermsMax = 2 ** 15;

/** The number of whole numbers from 0 that float32 holds exactly. */
const positionsMax = 2 ** 24;

/** The whole numbers from 0 up to `count`, which is left out. */
export const countTo = (count: number): number[] => Array.from({ length: count }, (_, place) => place);

/** Converts the inputs of a kernel, which are a list, or are named and may then be undefined. */
export function mapInputs<Given, Made>(inputs: Record<string, Given | undefined>, convert: (input: Given) => Made) {
  const entries = Object.entries(inputs).map(([name, input]) => [name, input && convert(input)]);
  return Object.assign(Array.isArray(inputs) ? [] : {}, Object.fromEntries(entries)) as Record<string, Made>;
}

/** Gives `value`, which depends on `x` alone. `backward` turns the gradient by the value into the gradient by `x`. */
export function withGradient(x: tf.Tensor, value: tf.Tensor, backward: (dy: tf.Tensor) => tf.Tensor): tf.Tensor {
  return tf.customGrad(() => ({ value, gradFunc: backward }))(x);
}

/** Gives the bits of `value` and the gradient of `formula`, which computes the same up to rounding. */
export const withGradientOf = (formula: tf.Tensor, value: tf.Tensor): tf.Tensor =>
  withGradient(formula, value, (dy) => tf.clone(dy));

/** Broadcasts by a sum, because the gradient of `tf.broadcastTo` takes one operation for each copy. */
export const broadcast = (x: tf.Tensor, shape: number[]): tf.Tensor =>
  tf.util.arraysEqual(x.shape, shape) ? x : tf.add(x, tf.zeros(shape, x.dtype));

/** Takes elements by their positions in the flattened tensor. */
export const takeAt = (x: tf.Tensor, positions: tf.Tensor): tf.Tensor =>
  tf.reshape(tf.gather(tf.reshape(x, [-1]), tf.cast(tf.reshape(positions, [-1]), 'int32')), positions.shape);

/**
 * Makes an operation differentiable if it only selects, repeats or reorders elements. Applied to the positions of the
 * elements, the operation tells where each element of its result comes from.
 */
export function rearrange(x: tf.Tensor, operation: (positions: tf.Tensor) => tf.Tensor): tf.Tensor | undefined {
  if (x.dtype !== 'float32' || x.size === 0) return undefined;
  if (x.size > positionsMax) {
    throw new RangeError(`the gradient of this operation takes at most ${positionsMax} elements: split the tensor`);
  }
  return takeAt(x, operation(tf.reshape(tf.range(0, x.size), x.shape)));
}

/** The bias and the activation of a fused product or convolution. */
interface FusedCall {
  readonly inputs: Readonly<Partial<Record<string, tf.Tensor>>>;
  readonly attrs: Pick<tf._FusedMatMulAttrs, 'activation' | 'leakyreluAlpha'>;
}

/** A fused kernel broadcasts neither its bias nor the slopes of `prelu`, and cannot split a long sum. */
export function canFuse({ inputs }: FusedCall, sizes: { terms: number; channels: number }): boolean {
  const hasPlainBias = !inputs['bias'] || tf.util.arraysEqual(inputs['bias'].shape, [sizes.channels]);
  const isFilled = Object.values(inputs).every((input) => !input || (input.size > 0 && input.dtype === 'float32'));
  return hasPlainBias && isFilled && !inputs['preluActivationWeights'] && sizes.terms <= productTermsMax;
}

/** Adds the bias of a fused operation to its sums, and applies its activation. */
export function finishFused(sums: tf.Tensor, { inputs, attrs }: FusedCall): tf.Tensor {
  const { bias, preluActivationWeights } = inputs;
  const shifted = bias ? tf.add(sums, bias) : sums;
  return tf.backend_util.applyActivation(shifted, attrs.activation, preluActivationWeights, attrs.leakyreluAlpha);
}
