/**
 * Sums that keep their precision. The kernels of WebAssembly add one term after another in float32, so the mean of three
 * million times 0.1 would be 3 % too low.
 */
import * as tf from '@tensorflow/tfjs-core';
import { padImages } from '../gradients/convolutions.ts';
import { countTo, productTermsMax, termsMax, type Substitute, type Substitutes } from '../gradients/kernel-call.ts';
import { narrow } from './double-precision.ts';
import { viewOf } from './heap.ts';

const { parseAxisParam, sizeFromShape } = tf.util;
const { computeConv2DInfo, computeOutAndReduceShapes, expandShapeToKeepDim } = tf.backend_util;

/** Adds up the middle axis of `values`, which have the shape [any, terms, width]. */
function addRows(values: tf.TypedArray, sums: Float64Array, terms: number, width: number): void {
  let place = 0;
  for (let start = 0; start < sums.length; start += width) {
    for (let term = 0; term < terms; term += 1) {
      for (let column = start; column < start + width; column += 1) sums[column]! += values[place++]!;
    }
  }
}

/** Also serves integers, which float32 would round, and an empty axis, whose mean is not a number. */
const sumExactly =
  (kernelName: 'Sum' | 'Mean'): Substitute<'x', tf.SumAttrs> =>
  ({ x }, { axis, keepDims }) => {
    const axes = parseAxisParam(axis, x.shape);
    const [shape, summedShape] = computeOutAndReduceShapes(x.shape, axes);
    const terms = sizeFromShape(summedShape);
    if (x.dtype === 'float32' && x.size > 0 && terms <= termsMax) return undefined;
    const before = countTo(Math.min(x.rank, ...axes));
    const after = countTo(x.rank).filter((one) => one >= before.length && !axes.includes(one));
    const order = [...before, ...axes, ...after];
    const ordered = order.every((one, place) => one === place) ? x : tf.transpose(x, order);
    const sums = new Float64Array(sizeFromShape(shape));
    addRows(viewOf(ordered), sums, terms, sizeFromShape(after.map((one) => x.shape[one]!)));
    const dtype = kernelName === 'Mean' || x.dtype === 'float32' ? 'float32' : 'int32';
    const results = narrow(kernelName, kernelName === 'Mean' ? sums.map((sum) => sum / terms) : sums, dtype);
    return tf.tensor(results, keepDims ? expandShapeToKeepDim(shape, axes) : shape);
  };

/**
 * The gradient of every `gather` is such a sum. The library's kernel in JavaScript reads the whole input once for each
 * segment.
 */
const sumSegments: Substitute<'x' | 'segmentIds', tf.UnsortedSegmentSumAttrs> = ({ x, segmentIds }, attrs) => {
  if (segmentIds.size !== x.shape[0]) {
    throw new Error(`unsortedSegmentSum needs ${x.shape[0]} segment ids, one for each row, but got ${segmentIds.size}`);
  }
  const rowShape = x.shape.slice(1);
  const width = sizeFromShape(rowShape);
  const values = x.dataSync();
  const sums = new Float64Array(attrs.numSegments * width);
  for (const [row, segment] of segmentIds.dataSync().entries()) {
    if (segment < 0 || segment >= attrs.numSegments) continue;
    for (let column = 0; column < width; column += 1) sums[segment * width + column]! += values[row * width + column]!;
  }
  const dtype = x.dtype === 'float32' ? 'float32' : 'int32';
  return tf.tensor(narrow('UnsortedSegmentSum', sums, dtype), [attrs.numSegments, ...rowShape]);
};

/** Adds what `compute` gives for the two halves of a length. The error of such pairs grows with the logarithm only. */
function addHalves(length: number, compute: (start: number, size: number) => tf.Tensor): tf.Tensor {
  const half = Math.floor(length / 2);
  const [first, second] = [tf.tidy(() => compute(0, half)), tf.tidy(() => compute(half, length - half))];
  return tf.add(first, second);
}

const cut = (x: tf.Tensor, axis: number, start: number, size: number): tf.Tensor =>
  tf.slice(x, x.shape.map(() => 0).with(axis, start), x.shape.with(axis, size));

function multiplyInParts(a: tf.Tensor, b: tf.Tensor, attrs: tf.BatchMatMulAttrs): tf.Tensor {
  const [axisOfA, axisOfB] = [attrs.transposeA ? -2 : -1, attrs.transposeB ? -1 : -2];
  const terms = a.shape.at(axisOfA)!;
  if (terms <= termsMax) return tf.matMul(a, b, attrs.transposeA, attrs.transposeB);
  return addHalves(terms, (start, size) =>
    multiplyInParts(cut(a, axisOfA, start, size), cut(b, axisOfB, start, size), attrs),
  );
}

const matMul: Substitute<'a' | 'b', tf.BatchMatMulAttrs> = ({ a, b }, attrs) => {
  const terms = a.shape.at(attrs.transposeA ? -2 : -1)!;
  const isLong = terms > productTermsMax && terms === b.shape.at(attrs.transposeB ? -1 : -2);
  return isLong ? multiplyInParts(a, b, attrs) : undefined;
};

/** The number of products in each result of a convolution. */
const countFilterTerms = (filter: tf.Tensor): number => sizeFromShape(filter.shape.slice(0, 3));

/** Convolves without padding. Each part of the filter gets the part of the input that it passes over. */
function convolveInParts(x: tf.Tensor, filter: tf.Tensor, info: tf.backend_util.Conv2DInfo): tf.Tensor {
  const dilations: [number, number] = [info.dilationHeight, info.dilationWidth];
  if (countFilterTerms(filter) <= termsMax) {
    const strides: [number, number] = [info.strideHeight, info.strideWidth];
    return tf.conv2d(x as tf.Tensor4D, filter as tf.Tensor4D, strides, 'valid', 'NHWC', dilations);
  }
  const axis = filter.shape.findIndex((side) => side > 1);
  const [side, dilation] = [filter.shape[axis]!, dilations[axis] ?? 1];
  return addHalves(side, (start, size) => {
    const passed = cut(x, axis + 1, start * dilation, x.shape[axis + 1]! - (side - size) * dilation);
    return convolveInParts(passed, cut(filter, axis, start, size), info);
  });
}

const conv2d: Substitute<'x' | 'filter', tf.Conv2DAttrs> = (inputs, { strides, dilations, pad, dimRoundingMode }) => {
  const { x, filter } = inputs as Record<'x' | 'filter', tf.Tensor4D>;
  if (countFilterTerms(filter) <= productTermsMax) return undefined;
  const info = computeConv2DInfo(x.shape, filter.shape, strides, dilations, pad, dimRoundingMode);
  return convolveInParts(padImages(x, info), filter, info);
};

const softmax: Substitute<'logits'> = ({ logits }) => {
  if (logits.shape.at(-1)! <= termsMax) return undefined;
  const powers = tf.exp(tf.sub(logits, tf.max(logits, -1, true)));
  return tf.div(powers, tf.sum(powers, -1, true));
};

/** The kernels whose long sums are computed here. Those of the other kernels run in double precision as a whole. */
export const longSums: Substitutes = {
  BatchMatMul: matMul,
  Conv2D: conv2d,
  Mean: sumExactly('Mean'),
  Softmax: softmax,
  Sum: sumExactly('Sum'),
  UnsortedSegmentSum: sumSegments,
};
