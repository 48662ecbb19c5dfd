/**
 * The operations whose result or gradient TensorFlow.js 4.22 gets wrong or lacks, written in terms of operations that
 * it gets right. Their gradients of every order then follow. A replacement steps aside where the library is right, so
 * that such results keep their bits.
 */
import * as tf from '@tensorflow/tfjs-core';
import { convolutionGradients, convolutionResults } from './convolutions.ts';
import { einsum } from './einsum.ts';
import {
  broadcast,
  canFuse,
  finishFused,
  countTo,
  rearrange,
  termsMax,
  withGradient,
  withGradientOf,
  type Replacement,
  type Replacements,
} from './kernel-call.ts';
import { poolingGradients } from './pooling.ts';

const { arraysEqual, parseAxisParam, sizeFromShape } = tf.util;
const { assertAndGetBroadcastShape, expandShapeToKeepDim } = tf.backend_util;

type Product = Replacement<'a' | 'b', tf.BatchMatMulAttrs>;

const batchShapeOf = (x: tf.Tensor): number[] => x.shape.slice(0, -2);
const isSingleMatrix = (x: tf.Tensor): boolean => sizeFromShape(batchShapeOf(x)) === 1;

/** The library's gradient does not sum over the axes along which a factor was broadcast. */
const broadcastFactors: Product = ({ inputs: { a, b }, attrs: { transposeA, transposeB } }) => {
  if (arraysEqual(batchShapeOf(a), batchShapeOf(b))) return undefined;
  if (b.rank === 2 && !transposeA) {
    const product = tf.matMul(
      tf.reshape(a, [sizeFromShape(a.shape.slice(0, -1)), a.shape.at(-1)!]),
      b,
      false,
      transposeB,
    );
    return tf.reshape(product, [...a.shape.slice(0, -1), product.shape[1]!]);
  }
  const batchShape = assertAndGetBroadcastShape(batchShapeOf(a), batchShapeOf(b));
  const widen = (x: tf.Tensor): tf.Tensor => broadcast(x, [...batchShape, ...x.shape.slice(-2)]);
  return tf.matMul(widen(a), widen(b), transposeA, transposeB);
};

/** The kernel broadcasts a factor only if that is a single matrix. */
const matMul: Product = (call) =>
  isSingleMatrix(call.inputs.a) || isSingleMatrix(call.inputs.b) ? undefined : broadcastFactors(call);

type FusedProduct = Replacement<'a' | 'b' | 'bias' | 'preluActivationWeights', tf._FusedMatMulAttrs>;

function composeFusedProduct({ inputs, attrs }: Parameters<FusedProduct>[0]): tf.Tensor {
  return finishFused(tf.matMul(inputs.a, inputs.b, attrs.transposeA, attrs.transposeB), { inputs, attrs });
}

/** The kernel adds the bias rightly only to a single product of matrices that are not transposed. */
const fusedMatMul: FusedProduct = (call) => {
  const { inputs, attrs } = call;
  const isPlain = isSingleMatrix(inputs.a) && isSingleMatrix(inputs.b) && !attrs.transposeA && !attrs.transposeB;
  const [terms, channels] = inputs.b.shape.slice(-2) as [number, number];
  return isPlain && canFuse(call, { terms, channels }) ? undefined : composeFusedProduct(call);
};

const unfuseMatMul: FusedProduct = (call) => withGradientOf(composeFusedProduct(call), call.run());

/** The kernels do not check the axis, and corrupt their memory if it is negative. */
const countAxisFromFirst =
  (operation: typeof tf.cumsum): Replacement<'x', tf.CumsumAttrs> =>
  ({ inputs: { x }, attrs: { axis, exclusive, reverse } }) => {
    const [counted] = parseAxisParam(axis, x.shape);
    return counted === axis ? undefined : operation(x, counted, exclusive, reverse);
  };

/** The library's gradient is transposed unless the axis is the last. */
const cumsum: Replacement<'x', tf.CumsumAttrs> = ({ inputs: { x }, attrs: { axis, exclusive, reverse }, run }) =>
  withGradient(x, run(), (dy) => tf.cumsum(dy, axis, exclusive, !reverse));

/**
 * The kernel and the gradient are right only if each statistic is a vector over the last axis, or each has
 * the size of the input.
 */
const batchNorm: Replacement<keyof tf.FusedBatchNormInputs, tf.FusedBatchNormAttrs> = ({ inputs, attrs }) => {
  const { x, mean, variance, scale, offset } = inputs;
  const isPerChannel = (part: tf.Tensor | undefined): boolean => part?.rank === 1 && part.size === x.shape.at(-1);
  const isPerElement = (part: tf.Tensor | undefined): boolean => part?.size === x.size;
  const parts = [mean, variance, scale, offset];
  if (parts.every(isPerChannel) || parts.every(isPerElement)) return undefined;
  const normalised = tf.mul(tf.sub(x, mean), tf.rsqrt(tf.add(variance, attrs.varianceEpsilon)));
  return tf.add(tf.mul(normalised, scale ?? 1), offset ?? 0);
};

const select: Replacement<'condition' | 't' | 'e'> = ({ inputs: { condition, t, e } }) => {
  // The library does not broadcast an axis of 1 to one of 0. A product does, and has the same lack of elements.
  if ([condition, t, e].some(({ size }) => size === 0)) return tf.mul(condition, tf.mul(t, e));
  // The kernel reads the bits of the second operand as if it had the type of the first.
  return t.dtype === e.dtype ? undefined : tf.where(condition, ...tf.tensor_util.makeTypesMatch(t, e));
};

/** The kernel gives the result the type of the first tensor. */
const concat: Replacement<string, tf.ConcatAttrs> = ({ inputs, attrs: { axis } }) => {
  const parts = Object.values(inputs);
  if (parts.every(({ dtype }) => dtype === parts[0]!.dtype)) return undefined;
  const type = parts.map(({ dtype }) => dtype).reduce((one, other) => tf.upcastType(one, other));
  const converted = parts.map((part) => tf.cast(part, type));
  return tf.concat(converted, axis);
};

const hasFraction = (...numbers: number[]): boolean => numbers.some((number) => number !== Math.trunc(number));

/** The type is int32 unless the caller names another, so smoothed labels would become 0. */
const oneHot: Replacement<'indices', tf.OneHotAttrs> = ({ attrs: { dtype, onValue, offValue }, run }) =>
  dtype === 'int32' && hasFraction(onValue, offValue) ? run({}, { dtype: 'float32' }) : undefined;

const clipByValue: Replacement<'x', tf.ClipByValueAttrs> = ({ inputs: { x }, attrs: { clipValueMin, clipValueMax } }) =>
  x.dtype !== 'float32' && hasFraction(clipValueMin, clipValueMax)
    ? tf.clipByValue(tf.cast(x, 'float32'), clipValueMin, clipValueMax)
    : undefined;

/** The kernels mix up the axes if one is added, and the library has no gradient. */
const stridedSlice: Replacement<'x', tf.StridedSliceAttrs> = ({ inputs: { x }, attrs }) => {
  const masks = [attrs.beginMask, attrs.endMask, attrs.ellipsisMask, attrs.newAxisMask, attrs.shrinkAxisMask] as const;
  const info = tf.slice_util.sliceInfo(x.shape, attrs.begin, attrs.end, attrs.strides, ...masks);
  const sliced = x.shape.reduce((taken, side, axis) => {
    const [begin, end, stride] = [info.begin[axis]!, info.end[axis]!, info.strides[axis]!];
    const places = countTo(Math.ceil((end - begin) / stride)).map((step) => begin + step * stride);
    return stride === 1 && places.length === side ? taken : tf.gather(taken, tf.tensor1d(places, 'int32'), axis);
  }, x);
  return tf.reshape(sliced, info.finalShape);
};

/** All replacements that apply whether or not a gradient is taken. */
export const mendedResults: Replacements = {
  ...convolutionResults,
  _FusedMatMul: fusedMatMul,
  BatchMatMul: matMul,
  ClipByValue: clipByValue,
  Concat: concat,
  Cumprod: countAxisFromFirst(tf.cumprod),
  Cumsum: countAxisFromFirst(tf.cumsum),
  Einsum: einsum,
  FusedBatchNorm: batchNorm,
  OneHot: oneHot,
  Select: select,
  StridedSlice: stridedSlice,
};

const broadcastOperands =
  (operation: typeof tf.maximum): Replacement<'a' | 'b'> =>
  ({ inputs: { a, b } }) => {
    if (arraysEqual(a.shape, b.shape)) return undefined;
    const shape = assertAndGetBroadcastShape(a.shape, b.shape);
    return operation(broadcast(a, shape), broadcast(b, shape));
  };

/** The library gives the whole gradient to each of several equal extremes. Here they share it, as in PyTorch's amax. */
const shareAmongTies: Replacement<'x', Partial<tf.MaxAttrs & tf.MinAttrs>> = ({ inputs: { x }, attrs, run }) => {
  if (x.dtype !== 'float32') return undefined;
  const axes = parseAxisParam(attrs.reductionIndices ?? attrs.axis!, x.shape);
  const extreme = run();
  const shape = attrs.keepDims === true ? extreme.shape : expandShapeToKeepDim(extreme.shape, axes);
  const isExtreme = tf.cast(tf.equal(x, tf.reshape(extreme, shape)), 'float32');
  const shares = tf.div(isExtreme, tf.sum(isExtreme, axes, true));
  return withGradientOf(tf.sum(tf.mul(x, shares), axes, attrs.keepDims), extreme);
};

const prod: Replacement<'x', tf.ProdAttrs> = ({ inputs: { x }, attrs: { axis, keepDims } }) =>
  [axis].flat().some((one) => one < 0) ? tf.prod(x, parseAxisParam(axis, x.shape), keepDims) : undefined;

/** Replaces a kernel that only selects, repeats or reorders the elements of one input. */
export const rearranging =
  (input: string): Replacement =>
  ({ inputs, run }) =>
    rearrange(inputs[input]!, (positions) => run({ [input]: positions }));

const gather: Replacement<string, tf.GatherV2Attrs> = (call) =>
  call.attrs.axis! < 0 || call.attrs.batchDims! > 0 ? rearranging('x')(call) : undefined;

/** The library's gradient adds up the copies one by one, and only up to rank 4. */
const tile: Replacement<string, tf.TileAttrs> = (call) =>
  call.inputs['x']!.rank > 4 || sizeFromShape(call.attrs.reps) > termsMax ? rearranging('x')(call) : undefined;

const prelu: Replacement<'x' | 'alpha'> = ({ inputs: { x, alpha } }) => {
  const shape = assertAndGetBroadcastShape(x.shape, alpha.shape);
  return arraysEqual(x.shape, shape) ? undefined : tf.prelu(broadcast(x, shape), alpha);
};

const topK: Replacement<'x'> = ({ inputs: { x }, run }) => {
  const [, indices] = run<[tf.Tensor, tf.Tensor]>();
  return [tf.gather(x, indices, x.rank - 1, x.rank - 1), indices];
};

const scatterNd: Replacement<'indices' | 'updates'> = ({ inputs: { indices, updates }, run }) => {
  const [places, { shape }] = [indices.dataSync(), indices];
  return withGradient(updates, run(), (dy) => tf.gatherND(dy, tf.tensor(places, shape, 'int32')));
};

const diag: Replacement<'x'> = ({ inputs: { x } }) =>
  tf.reshape(tf.mul(tf.eye(x.size, x.size, undefined, x.dtype), tf.reshape(x, [-1])), [...x.shape, ...x.shape]);

/** The library's gradients of resizing ignore `halfPixelCenters`. This one also loses an axis of 1 with `alignCorners`. */
const resizeNearestNeighbor: Replacement<string, tf.ResizeNearestNeighborAttrs> = (call) =>
  call.attrs.halfPixelCenters || call.attrs.alignCorners ? rearranging('images')(call) : undefined;

/** Bilinear resizing multiplies each axis by a matrix, which is the resized identity matrix. */
const resizeBilinear: Replacement<'images', tf.ResizeBilinearAttrs> = ({ inputs: { images }, attrs, run }) => {
  if (!attrs.halfPixelCenters) return undefined;
  const [rows, columns] = countTo(2).map((axis) => {
    const [from, to] = [images.shape[axis + 1]!, attrs.size[axis]!];
    const identity = tf.reshape(tf.eye(from), [1, from, 1, from]);
    return tf.reshape(run({ images: identity }, { size: [to, 1] }), [to, from]);
  }) as [tf.Tensor, tf.Tensor];
  const taller = tf.einsum('bhwc,yh->bywc', tf.cast(images, 'float32'), rows);
  return withGradientOf(tf.einsum('bywc,xw->byxc', taller, columns), run());
};

/** The gradient of resizing is linear, so its own gradient is the resizing. */
const resizeGrad =
  (operation: 'resizeBilinear' | 'resizeNearestNeighbor'): Replacement<'dy', tf.ResizeBilinearGradAttrs> =>
  ({ inputs: { dy }, attrs: { size, alignCorners }, run }) =>
    withGradient(dy, run(), (ddx) => tf.image[operation](ddx as tf.Tensor4D, size, alignCorners));

/** The library's gradients of `split` and `unstack` fail if there is only one part. */
const split: Replacement<'x', tf.SplitVAttrs> = ({ inputs: { x }, attrs: { numOrSizeSplits, axis } }) =>
  tf.backend_util.prepareSplitSize(x, numOrSizeSplits, parseAxisParam(axis, x.shape)[0]).length === 1
    ? [tf.clone(x)]
    : undefined;

const unstack: Replacement<'value', tf.UnpackAttrs> = ({ inputs: { value }, attrs: { axis } }) =>
  value.shape.at(axis) === 1 ? [tf.reshape(value, value.shape.toSpliced(axis, 1))] : undefined;

const eluGrad: Replacement<'dy' | 'y'> = ({ inputs: { dy, y } }) => tf.mul(dy, tf.add(tf.minimum(y, 0), 1));

/** The result is constant between its steps, but the library takes the gradient of a division. */
const floorDiv: Replacement = ({ run }) => run();

/** All replacements that apply only while a gradient is taken. */
export const mendedGradients: Replacements = {
  ...convolutionGradients,
  ...poolingGradients,
  _FusedMatMul: unfuseMatMul,
  BatchMatMul: broadcastFactors,
  Cumsum: cumsum,
  DepthToSpace: rearranging('x'),
  Diag: diag,
  EluGrad: eluGrad,
  FlipLeftRight: rearranging('image'),
  FloorDiv: floorDiv,
  GatherNd: rearranging('params'),
  GatherV2: gather,
  Max: shareAmongTies,
  Maximum: broadcastOperands(tf.maximum),
  Min: shareAmongTies,
  Minimum: broadcastOperands(tf.minimum),
  MirrorPad: rearranging('x'),
  Prelu: prelu,
  Prod: prod,
  ResizeBilinear: resizeBilinear,
  ResizeBilinearGrad: resizeGrad('resizeBilinear'),
  ResizeNearestNeighbor: resizeNearestNeighbor,
  ResizeNearestNeighborGrad: resizeGrad('resizeNearestNeighbor'),
  ScatterNd: scatterNd,
  SplitV: split,
  SquaredDifference: broadcastOperands(tf.squaredDifference),
  Tile: tile,
  TopK: topK,
  Unpack: unstack,
};
