/**
 * Assembly that finds the values under the windows of a convolution or pooling, for the instruction `gather`.
 *
 * The machine has only matrices, so a batch of images is held as *planes*: a row for each channel, in which the samples
 * of one pixel stand side by side. The local `samples` has their number. The value of channel c, pixel p and sample s
 * thus has the index (c · pixels + p) · samples + s. A sequence is an image of one line.
 */
import { integerMin } from '../vm/limits.ts';
import type { WindowLayer } from './layers.ts';

/** One direction of a layer's input, in pixels. `windows` is the length of the output. */
export type Axis = {
  readonly length: number;
  readonly padding: number;
  readonly paddedLength: number;
  readonly kernel: number;
  readonly stride: number;
  readonly windows: number;
};

/** How windows cover the input. `windows` and `kernelArea` count for one channel of one sample. */
export type Geometry = {
  readonly channels: number;
  readonly y: Axis;
  readonly x: Axis;
  readonly windows: number;
  readonly kernelArea: number;
};

export function geometryOf({ input, output, sliding }: WindowLayer): Geometry {
  const axisAt = (side: number): Axis => {
    const length = input.slice(1).at(side) ?? 1;
    const padding = sliding.padding.at(side) ?? 0;
    const paddedLength = length + 2 * padding;
    const kernel = sliding.kernel.at(side) ?? 1;
    // Any longer stride gives the same single window.
    const stride = Math.min(sliding.stride.at(side) ?? 1, paddedLength);
    return { length, padding, paddedLength, kernel, stride, windows: output.slice(1).at(side) ?? 1 };
  };
  const y = axisAt(-2);
  const x = axisAt(-1);
  return { channels: input[0]!, y, x, windows: y.windows * x.windows, kernelArea: y.kernel * x.kernel };
}

/** Marks a coordinate outside the image. Its sum with any index is negative. */
const outside = -(1 << 24);

/** Leaves `count` times the number of samples. */
export const timesSamples = (count: number): string => `push ${count}, load samples, mul`;

/** Turns a vector into a matrix of one column. */
export const asColumn = 'dup, dim 0, push 1, reshape 2';

/** Leaves the vector first · step, (first + 1) · step, … of `count` values. */
const ramp = (count: number, step: number, first: number = 0): string =>
  `push ${count}, iota, push ${first}, add, push ${step}, mul`;

/** Leaves the sums of all pairs from two vectors as one vector, in which the second varies faster. */
const pairSums = (slow: string, fast: string): string =>
  `${slow}, ${asColumn}, ${fast}, add, dup, dim 0, over, dim 1, mul, reshape 1`;

/** Multiplies the coordinates from 0 to `count` − 1 by `step`, and marks all others as outside. */
const scaledIfWithin = (count: number, step: number): string =>
  [
    `dup, push ${step}, mul, push ${outside}, sub`,
    `over, push -1, gt, mask, swap, push ${count}, lt, mask`,
    `push ${outside}, add`,
  ].join(', ');

/** Leaves the index in a plane of each sample at each pixel of a grid. It is negative outside the image. */
const gridIndices = (lines: string, columns: string): string =>
  pairSums(`${pairSums(lines, columns)}, push -1, max, load samples, mul`, 'load samples, iota');

/** Turns indices in one plane of `pixels` into those in all planes, with a row for each. */
export const inAllPlanes = ({ channels }: Geometry, pixels: number): string =>
  `${ramp(channels, pixels)}, load samples, mul, ${asColumn}, add`;

/** Replaces negative indices by 0, and stores `isInside`, with which `mask` clears what was gathered for them. */
const insideOnly = 'dup, push -1, gt, store isInside, relu';

/** Repeats `body` with the local `turn` at 0, `step`, 2 · `step` … below what the instructions `end` leave. */
export function loop(label: string, end: string, step: number, body: readonly string[]): string[] {
  return [
    `push 0, store turn, ${label}:`,
    ...body,
    `load turn, push ${step}, add, dup, store turn, ${end}, lt, jumpif ${label}`,
  ];
}

/** Pads the planes on the stack with zeros, or with the lowest integer, which wins no maximum. */
export function emitPadding(geometry: Geometry, filling: 'zero' | 'lowest'): string[] {
  const { y, x } = geometry;
  if (y.padding === 0 && x.padding === 0) return [];

  const sources = ({ length, padding, paddedLength }: Axis, step: number): string =>
    `${ramp(paddedLength, 1, -padding)}, ${scaledIfWithin(length, step)}`;
  return [
    `${gridIndices(sources(y, x.length), sources(x, 1))}, ${insideOnly}`,
    `${inAllPlanes(geometry, y.length * x.length)}, gather, load isInside, mask`,
    ...(filling === 'zero' ? [] : [`load isInside, push 0, eq, push ${integerMin}, mul, add`]),
  ];
}

/** Leaves the index in a padded plane at which each window of each sample begins. */
export const windowStarts = ({ y, x }: Geometry): string =>
  gridIndices(ramp(y.windows, y.stride * x.paddedLength), ramp(x.windows, x.stride));

/** Leaves the distance from a window's start to each of its values, in the first `channels` padded planes. */
export function windowOffsets({ y, x }: Geometry, channels: number): string {
  const inPlane = pairSums(ramp(y.kernel, x.paddedLength), ramp(x.kernel, 1));
  return `${pairSums(ramp(channels, y.paddedLength * x.paddedLength), inPlane)}, load samples, mul`;
}

/** Leaves the index in a padded plane of each value of the input. */
export const paddedIndices = ({ y, x }: Geometry): string =>
  gridIndices(ramp(y.length, x.paddedLength, y.padding), ramp(x.length, 1, x.padding));

const overlapAlong = ({ kernel, stride, windows }: Axis): number => Math.min(windows, Math.ceil(kernel / stride));

/** The most windows that cover one pixel. */
export const overlapOf = ({ y, x }: Geometry): number => overlapAlong(y) * overlapAlong(x);

/**
 * Leaves planes of the input's size, with a sum over the windows that cover each pixel. The machine cannot scatter, so
 * each pixel gathers from its last window, then from the one before that, and so on.
 *
 * `lookUp` turns indices into the terms of the sum. They point into planes with a value for each window: one plane for
 * each channel, or one for each channel and position in the kernel.
 */
export function sumOverWindows(
  label: string,
  geometry: Geometry,
  planes: 'perChannel' | 'perKernelPosition',
  lookUp: string,
): string[] {
  const { y, x, windows, kernelArea } = geometry;
  const positionStep = planes === 'perChannel' ? 0 : windows;
  const channelStep = planes === 'perChannel' ? windows : windows * kernelArea;

  const sources = (axis: Axis, partOfTurn: 'div' | 'mod', windowStep: number, kernelStep: number): string => {
    const pixels = ramp(axis.length, 1, axis.padding);
    const lastWindow = `${pixels}, push ${axis.stride}, div, push ${axis.windows - 1}, min`;
    const window = `${lastWindow}, load turn, push ${overlapAlong(x)}, ${partOfTurn}, sub`;
    const positionInKernel = `dup, push ${-axis.stride}, mul, ${pixels}, add`;
    return [
      `${window}, ${positionInKernel}, ${scaledIfWithin(axis.kernel, kernelStep)}`,
      `swap, ${scaledIfWithin(axis.windows, windowStep)}, add`,
    ].join(', ');
  };
  return [
    'push 0',
    ...loop(label, `push ${overlapOf(geometry)}`, 1, [
      gridIndices(sources(y, 'div', x.windows, x.kernel * positionStep), sources(x, 'mod', 1, positionStep)),
      `${insideOnly}, ${inAllPlanes(geometry, channelStep)}`,
      `${lookUp}, load isInside, mask, add`,
    ]),
  ];
}
