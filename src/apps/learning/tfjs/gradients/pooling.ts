/** The gradients of pooling, which the WebAssembly back end gets wrong, and their second order. */
import * as tf from '@tensorflow/tfjs-core';
import { countTo, takeAt, withGradient, type Replacement, type Replacements, type Substitute } from './kernel-call.ts';

const { computePool2DInfo, computePool3DInfo } = tf.backend_util;

/** How the windows of a pooling lie along one axis of its input. */
interface WindowAxis {
  readonly side: number;
  readonly size: number;
  readonly stride: number;
  readonly padding: number;
}

function describeWindows(input: tf.Tensor, { filterSize, strides, pad }: tf.AvgPool3DGradAttrs): WindowAxis[] {
  const { padInfo } =
    input.rank === 4
      ? computePool2DInfo((input as tf.Tensor4D).shape, filterSize as number, strides as number, 1, pad)
      : computePool3DInfo((input as tf.Tensor5D).shape, filterSize, strides, 1, pad);
  const paddings = [...('front' in padInfo ? [padInfo.front] : []), padInfo.top, padInfo.left];
  const along = (value: number | number[], axis: number): number => (Array.isArray(value) ? value[axis]! : value);
  return paddings.map((padding, axis) => ({
    side: input.shape[axis + 1]!,
    size: along(filterSize, axis),
    stride: along(strides, axis),
    padding,
  }));
}

/** For each window along an axis, the indices of the input that it covers, which leave out the padding. */
function listCovered({ side, size, stride, padding }: WindowAxis, windows: number): number[][] {
  return countTo(windows).map((window) =>
    countTo(size)
      .map((offset) => window * stride - padding + offset)
      .filter((index) => index >= 0 && index < side),
  );
}

/** For each window of one image or volume, the pixels that it covers, numbered in the order of the input. */
function listPixels(dy: tf.Tensor, input: tf.Tensor, attrs: tf.AvgPool3DGradAttrs): number[][] {
  return describeWindows(input, attrs).reduce(
    (outerWindows, windowAxis, axis) => {
      const covered = listCovered(windowAxis, dy.shape[axis + 1]!);
      const combine = (outer: number[], inner: number[]): number[] =>
        outer.flatMap((pixel) => inner.map((index) => pixel * windowAxis.side + index));
      return outerWindows.flatMap((outer) => covered.map((inner) => combine(outer, inner)));
    },
    [[0]],
  );
}

/** For each element of the result of a max pooling, the position of its window's last maximum in the input. */
function findMaxima(dy: tf.Tensor, input: tf.Tensor, attrs: tf.AvgPool3DGradAttrs): Int32Array {
  const windows = listPixels(dy, input, attrs);
  const values = input.dataSync();
  const channels = input.shape.at(-1)!;
  const sampleSize = input.size / input.shape[0]!;
  const positions = new Int32Array(dy.size);
  let place = 0;
  for (let sampleStart = 0; sampleStart < input.size; sampleStart += sampleSize) {
    for (const pixels of windows) {
      for (let start = sampleStart; start < sampleStart + channels; start += 1) {
        let best = start + pixels[0]! * channels;
        for (let pixel = 1; pixel < pixels.length; pixel += 1) {
          const position = start + pixels[pixel]! * channels;
          // A processor cannot predict this choice, so a product is faster than a branch.
          best += (position - best) * Number(values[position]! >= values[best]!);
        }
        positions[place] = best;
        place += 1;
      }
    }
  }
  return positions;
}

/** The library's kernels lose the maximum of a window that has no positive value. */
export const computeMaxPoolGradient: Substitute<'dy' | 'input', tf.MaxPool3DGradAttrs> = ({ dy, input }, attrs) => {
  const positions = findMaxima(dy, input, attrs);
  const parts = dy.dataSync();
  const sums = new Float32Array(input.size);
  for (let place = 0; place < positions.length; place += 1) sums[positions[place]!]! += parts[place]!;
  return tf.tensor(sums, input.shape);
};

/** An average leaves the padding out, but the library's kernels divide by the size of the whole window. */
export const computeAvgPoolGradient: Substitute<'dy' | 'input', tf.AvgPool3DGradAttrs> = ({ dy, input }, attrs) => {
  const windows = listPixels(dy, input, attrs);
  const parts = dy.dataSync();
  const channels = input.shape.at(-1)!;
  const sampleSize = input.size / input.shape[0]!;
  const sums = new Float64Array(input.size);
  let place = 0;
  for (let sampleStart = 0; sampleStart < input.size; sampleStart += sampleSize) {
    for (const pixels of windows) {
      for (let start = sampleStart; start < sampleStart + channels; start += 1) {
        const share = parts[place]! / pixels.length;
        for (const pixel of pixels) sums[start + pixel * channels]! += share;
        place += 1;
      }
    }
  }
  return tf.tensor(new Float32Array(sums), input.shape);
};

const maxPoolGrad: Replacement<'dy' | 'input', tf.MaxPool3DGradAttrs> = ({ inputs: { dy, input }, attrs, run }) => {
  const positions = findMaxima(dy, input, attrs);
  return withGradient(dy, run(), (ddx) => takeAt(ddx, tf.tensor(positions, dy.shape)));
};

const avgPoolGrad: Replacement<'dy', tf.AvgPoolGradAttrs> = ({ inputs: { dy }, attrs, run }) =>
  withGradient(dy, run(), (ddx) => tf.avgPool(ddx as tf.Tensor4D, attrs.filterSize, attrs.strides, attrs.pad));

/** The replacements of pooling that apply while the gradient of a gradient is taken. */
export const poolingGradients: Replacements = {
  MaxPool3DGrad: maxPoolGrad,
  MaxPoolGrad: maxPoolGrad,
  AvgPoolGrad: avgPoolGrad,
};
