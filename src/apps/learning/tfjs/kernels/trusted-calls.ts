/**
 * The calls that a kernel of WebAssembly computes rightly. In other calls, it may return what its memory held, or read
 * integers as floats. A kernel that is not listed here never runs on WebAssembly.
 */
import * as tf from '@tensorflow/tfjs-core';
import { termsMax } from '../gradients/kernel-call.ts';
import { isFiniteThroughout } from './heap.ts';

type Call = Parameters<tf.KernelFunc>[0];
type Condition = (inputs: Readonly<Record<string, tf.Tensor>>, attrs: never) => boolean;

const { parseAxisParam, sizeFromShape, arraysEqual } = tf.util;

const setOf = (names: string): ReadonlySet<string> => new Set(names.split(/\s+/u));

/** These are right for float32, int32 and booleans. */
const forAllTypes = setOf(`All Any Cast Concat Equal ExpandDims Fill GatherV2 Greater GreaterEqual Identity Less
  LessEqual LogicalAnd LogicalNot LogicalOr Max Maximum Min Minimum NotEqual OneHot OnesLike Pack Reshape
  Select Slice SplitV Tile Transpose Unpack ZerosLike`);

/** These compute fractions, so integers and booleans are cast to float32 for them. */
export const fractionalKernels = setOf(`Acos Acosh Asin Asinh Atan Atan2 Atanh AvgPool AvgPool3D Ceil Conv2D
  Conv2DBackpropInput Conv3D Cos Cosh DepthwiseConv2dNative Elu Erf Exp Expm1 Floor FusedBatchNorm FusedConv2D
  FusedDepthwiseConv2D IsFinite IsInf IsNan LeakyRelu Log Log1p LRN Multinomial Prelu RealDiv Reciprocal ResizeBilinear
  Rsqrt Selu Sigmoid Sin Sinh Softmax Softplus SparseSegmentMean Sqrt Step Tan Tanh`);

/** The results of these may be negative or above 1, so booleans are cast to int32 for them. */
export const countingKernels = setOf(`BatchMatMul ClipByValue Dilation2D FloorDiv Mod Neg Pow ScatterNd
  SparseSegmentSum SquaredDifference Sub`);

/** These are right for float32 only. */
const forFloats = setOf(`_FusedMatMul Abs Add AddN ArgMax ArgMin BatchMatMul BatchToSpaceND Multiply
  ClipByValue Conv3DBackpropFilterV2 Cumsum DepthToSpace EluGrad FloorDiv LRNGrad MaxPool Mean MirrorPad Mod Neg PadV2
  Pow Relu Relu6 ResizeBilinearGrad ResizeNearestNeighbor ResizeNearestNeighborGrad Reverse Round SpaceToBatchND Square
  SquaredDifference Sub Sum TopK`);

/** The first two lose the digits of small numbers, and the third does not check its indices. */
const neverTrusted = setOf('Log1p Sin SparseSegmentMean');

/** These turn NaN into a number or an infinity into NaN, in ways that also depend on the processor. */
const forFiniteNumbers = setOf('AvgPool ClipByValue DepthwiseConv2dNative Maximum Minimum Prelu Relu Relu6');

/** The library of vector operations behind some kernels takes no more axes. */
const rankMax = 6;

const hasFewAxes: Condition = (inputs) => Object.values(inputs).every(({ shape }) => shape.length <= rankMax);

const countWindow = (x: tf.Tensor, filterSize: number | number[]): number =>
  sizeFromShape(x.shape.slice(2).map((_, axis) => (Array.isArray(filterSize) ? filterSize[axis]! : filterSize)));

const hasShortWindow: Condition = ({ x }, { filterSize }: tf.AvgPoolAttrs) => countWindow(x!, filterSize) <= termsMax;

const hasLargerWindow: Condition = ({ x }, { filterSize }: tf.AvgPoolAttrs) => countWindow(x!, filterSize) > 1;

const hasShortFilter: Condition = ({ filter }) => sizeFromShape(filter!.shape.slice(0, -1)) <= termsMax;

const enlargesLittle: Condition = ({ images, dy }) => dy!.size <= termsMax * images!.size;

/** The kernel repeats the slopes along the flattened input, which is no broadcast unless they span its last axes. */
const hasOuterBroadcast: Condition = ({ x, alpha }) => {
  const sides = alpha!.shape.slice(alpha!.shape.findIndex((side) => side > 1));
  return alpha!.rank <= x!.rank && (alpha!.size === 1 || arraysEqual(sides, x!.shape.slice(-sides.length)));
};

/** What else must hold for a kernel to be right. */
const conditions: Readonly<Record<string, Condition>> = {
  Add: hasFewAxes,
  AddN: (inputs) => Object.keys(inputs).length <= termsMax,
  AvgPool: (inputs, attrs) => hasLargerWindow(inputs, attrs) && hasShortWindow(inputs, attrs),
  AvgPool3D: hasShortWindow,
  Cast: (_, { dtype }: tf.CastAttrs) => dtype !== 'bool',
  ClipByValue: (_, attrs: tf.ClipByValueAttrs) => Math.fround(attrs.clipValueMin) < Math.fround(attrs.clipValueMax),
  Conv3D: hasShortFilter,
  Conv3DBackpropFilterV2: ({ dy }, { strides }: tf.Conv3DBackpropFilterV2Attrs) =>
    [strides].flat().every((stride) => stride === 1) && sizeFromShape(dy!.shape.slice(0, -1)) <= termsMax,
  Conv2DBackpropInput: ({ filter }) => filter!.size / filter!.shape[2]! <= termsMax,
  Cumsum: ({ x }, { axis }: tf.CumsumAttrs) => x!.shape[parseAxisParam(axis, x!.shape)[0]!]! <= termsMax,
  DepthwiseConv2dNative: ({ filter }) => sizeFromShape(filter!.shape.slice(0, 2)) <= termsMax,
  Fill: (_, { value }: tf.FillAttrs) => typeof value !== 'string',
  GatherV2: (_, { batchDims }: tf.GatherV2Attrs) => !batchDims,
  MaxPool: hasLargerWindow,
  Multiply: hasFewAxes,
  OneHot: (_, { dtype }: tf.OneHotAttrs) => dtype === 'int32',
  PadV2: (inputs, attrs: tf.PadV2Attrs) => hasFewAxes(inputs, attrs as never) && !Number.isNaN(attrs.constantValue),
  Prelu: hasOuterBroadcast,
  RealDiv: hasFewAxes,
  ResizeBilinearGrad: enlargesLittle,
  ResizeNearestNeighborGrad: enlargesLittle,
  Select: ({ t }) => t!.dtype !== 'bool',
  SpaceToBatchND: hasFewAxes,
  SquaredDifference: hasFewAxes,
  Sub: hasFewAxes,
};

/** Makes the function that tells whether a call may run on WebAssembly. No kernel there is trusted with an empty input. */
export function makeTrustCheck(kernelName: string): (call: Call) => boolean {
  const takesAllTypes = forAllTypes.has(kernelName);
  const isListed = takesAllTypes || forFloats.has(kernelName) || fractionalKernels.has(kernelName);
  if (!isListed || neverTrusted.has(kernelName)) return () => false;
  const needsFiniteNumbers = forFiniteNumbers.has(kernelName);
  const isTaken = (input: tf.TensorInfo | undefined): boolean => {
    if (!input) return true;
    if (input.shape.includes(0) || input.dtype === 'string') return false;
    return input.dtype === 'float32' ? !needsFiniteNumbers || isFiniteThroughout(input) : takesAllTypes;
  };
  const condition = conditions[kernelName];
  return ({ inputs, attrs }) =>
    Object.values(inputs).every(isTaken) && (condition?.(inputs as never, attrs as never) ?? true);
}
