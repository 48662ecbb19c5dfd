/** Refuses the arguments with which a kernel would read or write outside of its tensors, or in the wrong place. */
import * as tf from '@tensorflow/tfjs-core';
import { hasNaN } from './heap.ts';

type Check<Input extends string, Attributes = unknown> = (
  inputs: Readonly<Record<Input, tf.Tensor>>,
  attrs: Attributes,
) => void;

const { computeConv2DInfo, computeConv3DInfo } = tf.backend_util;

const formatList = (numbers: readonly number[]): string => `[${numbers.join(', ')}]`;

/** The indices are coordinates along some sides, in turns. The library checks at most the flattened position. */
function checkIndices(operation: string, indices: tf.Tensor, sides: readonly number[]): void {
  for (const [place, index] of indices.dataSync().entries()) {
    const side = sides[place % sides.length]!;
    if (Number.isInteger(index) && index >= 0 && index < side) continue;
    throw new RangeError(`${operation} got the index ${index} for an axis of ${side} elements, which count from 0`);
  }
}

const checkCoordinates = (operation: string, indices: tf.Tensor, shape: readonly number[]): void =>
  checkIndices(operation, indices, shape.slice(0, indices.rank > 1 ? indices.shape.at(-1) : 1));

const gatherNd: Check<'params' | 'indices'> = ({ params, indices }) =>
  checkIndices('gatherND', indices, params.shape.slice(0, indices.shape.at(-1)));

const scatterNd: Check<'indices', tf.ScatterNdAttrs> = ({ indices }, { shape }) =>
  checkCoordinates('scatterND', indices, shape);

const tensorScatterUpdate: Check<'tensor' | 'indices'> = ({ tensor, indices }) =>
  checkCoordinates('tensorScatterUpdate', indices, tensor.shape);

const sparseToDense: Check<'sparseIndices', tf.SparseToDenseAttrs> = ({ sparseIndices }, { outputShape }) =>
  checkCoordinates('sparseToDense', sparseIndices, outputShape);

const cropAndResize: Check<'image' | 'boxInd'> = ({ image, boxInd }) =>
  checkIndices('cropAndResize', boxInd, image.shape.slice(0, 1));

const slice: Check<'x', tf.SliceAttrs> = ({ x }, attrs) => {
  const [begin, size] = tf.slice_util.parseSliceParams(x, attrs.begin, attrs.size) as [number[], number[]];
  const fits = (start: number, axis: number): boolean =>
    Number.isInteger(start) && start >= 0 && start + size[axis]! <= x.shape[axis]!;
  if (begin.every(fits)) return;
  throw new RangeError(`slice cannot take ${formatList(size)} from ${formatList(begin)} on in ${formatList(x.shape)}`);
};

const split: Check<'x', tf.SplitVAttrs> = ({ x }, { numOrSizeSplits, axis }) => {
  const sizes = tf.backend_util.prepareSplitSize(x, numOrSizeSplits, tf.util.parseAxisParam(axis, x.shape)[0]);
  if (sizes.some((size) => size < 0)) throw new RangeError(`split cannot make parts of the sizes ${formatList(sizes)}`);
};

function checkMargins(operation: string, margins: readonly number[][], axes: number): void {
  const isCount = (margin: number): boolean => Number.isInteger(margin) && margin >= 0;
  if (margins.length === axes && margins.every((pair) => pair.length === 2 && pair.every(isCount))) return;
  throw new RangeError(`${operation} needs two whole numbers of at least 0 for each of ${axes} axes`);
}

const pad: Check<'x', tf.PadV2Attrs> = ({ x }, { paddings }) => checkMargins('pad', paddings, x.rank);

const spaceToBatch: Check<'x', tf.SpaceToBatchNDAttrs> = (_, { paddings, blockShape }) =>
  checkMargins('spaceToBatchND', paddings, blockShape.length);

const batchToSpace: Check<'x', tf.BatchToSpaceNDAttrs> = (_, { crops, blockShape }) =>
  checkMargins('batchToSpaceND', crops, blockShape.length);

function checkAxes(operation: string, axes: readonly number[]): void {
  if (new Set(axes).size < axes.length) throw new RangeError(`${operation} got an axis twice: ${formatList(axes)}`);
}

const reduction =
  (operation: string): Check<'x', Partial<tf.SumAttrs & tf.MaxAttrs>> =>
  ({ x }, { axis, reductionIndices }) =>
    checkAxes(operation, tf.util.parseAxisParam(axis ?? reductionIndices!, x.shape));

const transpose: Check<'x', tf.TransposeAttrs> = (_, { perm }) => checkAxes('transpose', perm);

/** No order says where NaN belongs, and the kernels would silently pass over it. */
const ordering =
  (operation: string): Check<string> =>
  (inputs) => {
    if (!Object.values(inputs).some(hasNaN)) return;
    throw new RangeError(`${operation} cannot order NaN: replace it first, as in tf.where(x.isNaN(), 0, x)`);
  };

const argExtreme =
  (operation: string): Check<'x', tf.ArgMaxAttrs> =>
  ({ x }, { axis }) => {
    ordering(operation)({ x }, {});
    const [only, ...others] = tf.util.parseAxisParam(axis, x.shape);
    if (others.length === 0 && x.shape[only!]! > 0) return;
    throw new RangeError(`${operation} needs one axis with at least one element, in the shape ${formatList(x.shape)}`);
  };

function checkTransposed(operation: string, dy: tf.Tensor, info: { inShape: number[]; outShape: number[] }): void {
  if (tf.util.arraysEqual(dy.shape, info.outShape)) return;
  throw new RangeError(
    `${operation} needs an input of ${formatList(info.outShape)} for the outputShape ${formatList(info.inShape)}, ` +
      `but got ${formatList(dy.shape)}`,
  );
}

const conv2dTranspose: Check<'dy' | 'filter', tf.Conv2DBackpropInputAttrs> = ({ dy, filter }, attrs) => {
  const { inputShape, strides, pad: padding, dimRoundingMode, dataFormat } = attrs;
  const layout = tf.backend_util.convertConv2DDataFormat(dataFormat);
  const { shape } = filter as tf.Tensor4D;
  const info = computeConv2DInfo(inputShape, shape, strides, 1, padding, dimRoundingMode, false, layout);
  checkTransposed('conv2dTranspose', dy, info);
};

const conv3dTranspose: Check<'dy' | 'filter', tf.Conv3DBackpropInputV2Attrs> = ({ dy, filter }, attrs) => {
  const info = computeConv3DInfo(attrs.inputShape, (filter as tf.Tensor5D).shape, attrs.strides, 1, attrs.pad);
  checkTransposed('conv3dTranspose', dy, info);
};

function refuseComplex(): never {
  throw new Error('the WebAssembly back end has no complex numbers: compute with the real and imaginary parts');
}

/** The checks by the name of their kernel. */
export const argumentChecks: Readonly<Record<string, Check<string, never>>> = {
  All: reduction('all'),
  Any: reduction('any'),
  ArgMax: argExtreme('argMax'),
  ArgMin: argExtreme('argMin'),
  BatchToSpaceND: batchToSpace,
  Cast: (_, { dtype }: tf.CastAttrs) => void (dtype === 'complex64' && refuseComplex()),
  Complex: refuseComplex,
  Conv2DBackpropInput: conv2dTranspose,
  Conv3DBackpropInputV2: conv3dTranspose,
  CropAndResize: cropAndResize,
  Dilation2D: ordering('dilation2d'),
  GatherNd: gatherNd,
  Max: reduction('max'),
  MaxPoolWithArgmax: ordering('maxPoolWithArgmax'),
  Mean: reduction('mean'),
  Min: reduction('min'),
  PadV2: pad,
  Prod: reduction('prod'),
  ScatterNd: scatterNd,
  SearchSorted: ordering('searchSorted'),
  Slice: slice,
  SpaceToBatchND: spaceToBatch,
  SparseToDense: sparseToDense,
  SplitV: split,
  Sum: reduction('sum'),
  TensorScatterUpdate: tensorScatterUpdate,
  TopK: ordering('topk'),
  Transpose: transpose,
};
