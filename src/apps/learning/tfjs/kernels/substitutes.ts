/** Computes from other operations what the kernels of both back ends get wrong. */
import * as tf from '@tensorflow/tfjs-core';
import { computeFilterGradient } from '../gradients/convolutions.ts';
import { countTo, type Substitute, type Substitutes } from '../gradients/kernel-call.ts';
import { computeAvgPoolGradient, computeMaxPoolGradient } from '../gradients/pooling.ts';
import { hasNaN } from './heap.ts';
import { longSums } from './long-sums.ts';

/** A reduction of no elements gives the value that changes no other, as in TensorFlow. */
const reducingNothingTo =
  (float: number, integer: number, boolean: number): Substitute<'x', Partial<tf.MinAttrs & tf.MaxAttrs>> =>
  ({ x }, { axis, reductionIndices, keepDims }) => {
    if (x.size > 0) return undefined;
    const axes = tf.util.parseAxisParam(axis ?? reductionIndices!, x.shape);
    const shape = x.shape.flatMap((side, one) => (axes.includes(one) ? (keepDims ? [1] : []) : [side]));
    return tf.fill(shape, x.dtype === 'float32' ? float : x.dtype === 'int32' ? integer : boolean, x.dtype);
  };

/** The kernels pass over NaN, which would hide that a training has diverged. */
const keepingNaN =
  (kernelName: string): Substitute<'x', tf.NamedAttrMap> =>
  ({ x }, attrs) => {
    if (!hasNaN(x)) return undefined;
    const pool = (input: tf.Tensor): tf.Tensor => tf.engine().runKernel(kernelName, { x: input }, attrs);
    const isNaN = tf.isNaN(x);
    return tf.where(tf.greater(pool(tf.cast(isNaN, 'float32')), 0), NaN, pool(tf.where(isNaN, 0, x)));
  };

/** A fused `relu` would turn NaN into 0. */
const clampingAfterwards =
  (kernelName: string): Substitute<string, tf._FusedMatMulAttrs> =>
  (inputs, attrs) => {
    if (attrs.activation !== 'relu' && attrs.activation !== 'relu6') return undefined;
    const linear = { ...attrs, activation: 'linear' } as tf.NamedAttrMap;
    return tf.backend_util.applyActivation(tf.engine().runKernel(kernelName, inputs, linear), attrs.activation);
  };

/** With `batchDims`, the kernels divide by the size of the batch. */
const gatherNothing: Substitute<'x' | 'indices', tf.GatherV2Attrs> = ({ x, indices }, { axis, batchDims }) => {
  if (indices.size > 0 || x.dtype === 'string') return undefined;
  const [along] = tf.util.parseAxisParam(axis!, x.shape);
  return tf.zeros(x.shape.toSpliced(along!, 1, ...indices.shape.slice(batchDims)), x.dtype);
};

/** The kernel ignores `binaryOutput` for a vector. */
const denseBincount: Substitute<'x' | 'weights', tf.DenseBincountAttrs> = ({ x, weights }, { size, binaryOutput }) => {
  if (x.rank !== 1 || !binaryOutput) return undefined;
  return tf.cast(tf.greater(tf.bincount(x as tf.Tensor1D, [], size), 0), weights.dtype);
};

/** The kernel in JavaScript transforms only the first image. */
const transform: Substitute<'image' | 'transforms', tf.NamedAttrMap> = ({ image, transforms }, attrs) => {
  if (image.shape[0]! <= 1) return undefined;
  const results = countTo(image.shape[0]!).map((place) => {
    const inputs = {
      image: tf.gather(image, [place]),
      transforms: tf.gather(transforms, [place % transforms.shape[0]!]),
    };
    return tf.engine().runKernel<tf.Tensor>('Transform', inputs, attrs);
  });
  return tf.concat(results);
};

/** The substitutes by the name of their kernel. */
export const substitutes: Substitutes = {
  ...longSums,
  _FusedMatMul: clampingAfterwards('_FusedMatMul'),
  All: reducingNothingTo(1, 1, 1),
  AvgPool3DGrad: computeAvgPoolGradient,
  AvgPoolGrad: computeAvgPoolGradient,
  Conv2DBackpropFilter: computeFilterGradient,
  DenseBincount: denseBincount,
  FusedConv2D: clampingAfterwards('FusedConv2D'),
  FusedDepthwiseConv2D: clampingAfterwards('FusedDepthwiseConv2D'),
  GatherV2: gatherNothing,
  Max: reducingNothingTo(-Infinity, -(2 ** 31), 0),
  MaxPool: keepingNaN('MaxPool'),
  MaxPool3D: keepingNaN('MaxPool3D'),
  MaxPool3DGrad: computeMaxPoolGradient,
  MaxPoolGrad: computeMaxPoolGradient,
  Min: reducingNothingTo(Infinity, 2 ** 31 - 1, 1),
  Transform: transform,
};
