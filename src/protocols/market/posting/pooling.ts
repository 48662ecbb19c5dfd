/** Max and average pooling in a generated contract, on the planes that window-indices.ts describes. */
import { integerMin } from '../vm/limits.ts';
import { emitClamp, errorDigitsOf } from './fixed-point.ts';
import type { Pooling } from './layers.ts';
import {
  geometryOf,
  inAllPlanes,
  loop,
  overlapOf,
  emitPadding,
  paddedIndices,
  sumOverWindows,
  windowOffsets,
  windowStarts,
  type Geometry,
} from './window-indices.ts';

/** The factor is just below 1 / area, so that halves round towards 0 and do not add up to a drift. */
const dividedByArea = ({ kernelArea }: Geometry): string => `push ${Math.ceil((1 << 30) / kernelArea) - 1}, mulfix 30`;

/**
 * Pools the planes on the stack, one position of the kernel at a time. For layer N, `winnersN` gets the index of each
 * maximum in its padded plane. As in PyTorch, the first of equal values wins, and padding counts in an average.
 */
export function poolingForward(layer: Pooling, index: number): string[] {
  const geometry = geometryOf(layer);
  const { y, x, kernelArea } = geometry;
  const fold = (first: number, combine: readonly string[]): string[] => [
    `store planes, ${windowStarts(geometry)}, store starts, ${windowOffsets(geometry, 1)}, store offsets`,
    `push ${first}`,
    ...loop(`pool${index}`, `push ${kernelArea}`, 1, [
      'load starts, load offsets, load turn, gather, add, store places',
      `load planes, load places, ${inAllPlanes(geometry, y.paddedLength * x.paddedLength)}, gather`,
      ...combine,
    ]),
  ];
  if (layer.kind === 'avgpool') return [dividedByArea(geometry), ...emitPadding(geometry, 'zero'), ...fold(0, ['add'])];

  // Indices rise with each turn, so the latest winner has the largest.
  const noteWinners = `over, over, lt, load places, mul, load winners${index}, max, store winners${index}`;
  return [
    ...emitPadding(geometry, 'lowest'),
    `push 0, store winners${index}`,
    ...fold(integerMin, [noteWinners, 'max']),
  ];
}

/** Replaces the errors of the output, on the stack, by those of the input. */
export function poolingBackward(layer: Pooling, index: number, batch: number): string[] {
  const geometry = geometryOf(layer);
  const sumOf = (lookUp: string): string[] => sumOverWindows(`unpool${index}`, geometry, 'perChannel', lookUp);
  if (layer.kind === 'avgpool') return [dividedByArea(geometry), 'store errors', ...sumOf('load errors, swap, gather')];

  // One pixel may win all of its windows.
  const errorMax = Math.floor((1 << errorDigitsOf(batch)) / overlapOf(geometry));
  const hasWon = `load winners${index}, swap, gather, load places, eq`;
  return [
    `${emitClamp(errorMax)}, store errors, ${paddedIndices(geometry)}, store places`,
    ...sumOf(`load errors, over, gather, swap, ${hasWon}, mask`),
  ];
}
