/** Convolutions and pooling, in terms of the operations whose results and gradients are right. */
import * as tf from '@tensorflow/tfjs-core';
import { canFuse, countTo, finishFused, withGradientOf, type Replacement, type Replacements } from './kernel-call.ts';

type Convolution = Replacement<'x' | 'filter', tf.Conv2DAttrs>;

const { computeConv2DInfo, computePool2DInfo, tupleValuesAreOne } = tf.backend_util;

const convolutions = { conv2d: tf.conv2d, conv3d: tf.conv3d, depthwiseConv2d: tf.depthwiseConv2d };

/**
 * With a number as the padding, the library derives both sides of the result from the window's height and vertical
 * stride. It may also round them up. The kernels do neither, and would write past the end of the result or leave gaps.
 */
function refuseWrongShape(operation: string, info: tf.backend_util.Conv2DInfo): undefined {
  const { top, bottom, left, right } = info.padInfo;
  const steps = [info.filterHeight, info.filterWidth, info.strideHeight, info.strideWidth];
  if (Math.min(top, bottom, left, right) < 0 || !steps.every((step) => Number.isInteger(step) && step > 0)) {
    throw new RangeError(`${operation} needs a window and strides of at least 1, and a padding of at least 0`);
  }
  const height = Math.floor((info.inHeight + top + bottom - info.effectiveFilterHeight) / info.strideHeight) + 1;
  const width = Math.floor((info.inWidth + left + right - info.effectiveFilterWidth) / info.strideWidth) + 1;
  if (height < 1 || width < 1) {
    throw new RangeError(
      `the window of ${operation} is larger than its input of ${info.inHeight} × ${info.inWidth}: ` +
        "use a smaller window, or the padding 'same'",
    );
  }
  if (height === info.outHeight && width === info.outWidth) return undefined;
  throw new Error(
    `TensorFlow.js computes ${operation} wrongly with this padding or dimRoundingMode: ` +
      "pad the input with tf.pad, and use the padding 'valid'",
  );
}

/** Convolves with the channels last, which is the only layout that the kernels know. */
const checkConvolution =
  (operation: 'conv2d' | 'depthwiseConv2d'): Convolution =>
  ({ inputs, attrs }) => {
    const { x, filter } = inputs as Record<'x' | 'filter', tf.Tensor4D>;
    const { strides, pad, dataFormat, dilations, dimRoundingMode } = attrs;
    if (dataFormat !== 'NCHW') {
      const info = computeConv2DInfo(x.shape, filter.shape, strides, dilations ?? 1, pad, dimRoundingMode);
      return refuseWrongShape(operation, info);
    }
    const order = [0, 2, 3, 1];
    const turnedPad = Array.isArray(pad) ? (order.map((axis) => pad[axis]) as typeof pad) : pad;
    const turned = tf.transpose(x, order);
    const result = convolutions[operation](turned, filter, strides, turnedPad, 'NHWC', dilations, dimRoundingMode);
    return tf.transpose(result, [0, 3, 1, 2]);
  };

/** A fused kernel refuses the layout NCHW itself. */
const checkFusedConvolution =
  (operation: 'conv2d' | 'depthwiseConv2d'): Replacement<'x' | 'filter', tf.FusedConv2DAttrs> =>
  (call) => {
    const { x, filter } = call.inputs as Record<'x' | 'filter', tf.Tensor4D>;
    const { strides, pad, dataFormat, dilations, dimRoundingMode } = call.attrs;
    if (dataFormat === 'NCHW') return undefined;
    const channels = filter.shape[3] * (operation === 'conv2d' ? 1 : filter.shape[2]);
    if (canFuse(call, { terms: filter.size / channels, channels })) return checkConvolution(operation)(call);
    return finishFused(convolutions[operation](x, filter, strides, pad, 'NHWC', dilations, dimRoundingMode), call);
  };

const checkPooling =
  (operation: string): Replacement<'x', tf.MaxPoolAttrs> =>
  ({ inputs: { x }, attrs: { filterSize, strides, pad, dimRoundingMode } }) =>
    refuseWrongShape(
      operation,
      computePool2DInfo((x as tf.Tensor4D).shape, filterSize, strides, 1, pad, dimRoundingMode),
    );

/** The replacements of convolutions and pooling that apply whether or not a gradient is taken. */
export const convolutionResults: Replacements = {
  Conv2D: checkConvolution('conv2d'),
  DepthwiseConv2dNative: checkConvolution('depthwiseConv2d'),
  FusedConv2D: checkFusedConvolution('conv2d'),
  FusedDepthwiseConv2D: checkFusedConvolution('depthwiseConv2d'),
  MaxPool: checkPooling('maxPool'),
  AvgPool: checkPooling('avgPool'),
};

/** Puts zeros between the elements of a filter, so that a convolution without dilation gives the same result. */
function dilate<Filter extends tf.Tensor>(filter: Filter, dilations: number | readonly number[]): Filter {
  return countTo(filter.rank - 2).reduce((dilated, axis) => {
    const rate = typeof dilations === 'number' ? dilations : dilations[axis]!;
    const zeros = tf.zeros(dilated.shape);
    const spread = tf.stack([dilated, ...countTo(rate - 1).map(() => zeros)], axis + 1);
    const side = (dilated.shape[axis]! - 1) * rate + 1;
    const shape: number[] = dilated.shape;
    return tf.slice(tf.reshape(spread, shape.with(axis, shape[axis]! * rate)), 0, shape.with(axis, side)) as Filter;
  }, filter);
}

const withoutDilation =
  (operation: 'conv2d' | 'depthwiseConv2d' | 'conv3d'): Convolution =>
  ({ inputs: { x, filter }, attrs: { strides, pad, dilations } }) => {
    if (tupleValuesAreOne(dilations ?? 1)) return undefined;
    return Reflect.apply(convolutions[operation], undefined, [x, dilate(filter, dilations), strides, pad]) as tf.Tensor;
  };

/** While a gradient is taken, the library fuses no activation, so only the bias remains. */
const unfuse =
  (operation: 'conv2d' | 'depthwiseConv2d'): Replacement<'x' | 'filter' | 'bias', tf.Conv2DAttrs> =>
  ({ inputs, attrs: { strides, pad, dilations }, run }) => {
    const { x, filter, bias } = inputs as Record<'x' | 'filter', tf.Tensor4D> & { bias?: tf.Tensor };
    const value = run();
    const sums = convolutions[operation](x, filter, strides, pad, 'NHWC', dilations);
    return withGradientOf(bias === undefined ? sums : tf.add(sums, bias), value);
  };

/** Adds the zeros that a convolution assumes around its images. */
export function padImages(x: tf.Tensor4D, { padInfo }: tf.backend_util.Conv2DInfo): tf.Tensor4D {
  const { top, bottom, left, right } = padInfo;
  if (top + bottom + left + right === 0) return x;
  return tf.pad(x, [
    [0, 0],
    [top, bottom],
    [left, right],
    [0, 0],
  ]);
}

/** The gradient by a filter is a convolution of the input with the output's gradient, over the batch. */
export function computeFilterGradient(
  { x, dy }: Readonly<Record<'x' | 'dy', tf.Tensor>>,
  { filterShape, strides, pad, dimRoundingMode }: tf.Conv2DBackpropFilterAttrs,
): tf.Tensor {
  if (x.size === 0 || dy.size === 0) return tf.zeros(filterShape);
  const info = computeConv2DInfo((x as tf.Tensor4D).shape, filterShape, strides, 1, pad, dimRoundingMode);
  const images = tf.transpose(padImages(x as tf.Tensor4D, info), [3, 1, 2, 0]);
  const sums = tf.conv2d(images, tf.transpose(dy as tf.Tensor4D, [1, 2, 0, 3]), 1, 'valid', 'NHWC', strides);
  return tf.slice(tf.transpose(sums, [1, 2, 0, 3]), [0, 0, 0, 0], filterShape);
}

const filterGrad: Replacement<'x' | 'dy', tf.Conv2DBackpropFilterAttrs> = ({ inputs, attrs }) =>
  computeFilterGradient(inputs, attrs);

/** The replacements of convolutions while a gradient is taken. `Conv2DBackpropFilter` serves the second order. */
export const convolutionGradients: Replacements = {
  Conv2D: withoutDilation('conv2d'),
  Conv3D: withoutDilation('conv3d'),
  DepthwiseConv2dNative: withoutDilation('depthwiseConv2d'),
  FusedConv2D: unfuse('conv2d'),
  FusedDepthwiseConv2D: unfuse('depthwiseConv2d'),
  Conv2DBackpropFilter: filterGrad,
};
