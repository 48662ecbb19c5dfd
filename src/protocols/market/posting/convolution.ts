/**
 * Convolution in a generated contract, on the planes that window-indices.ts describes.
 *
 * The values under each window become a row of *patches*, so that the layer and its gradients are matrix products
 * (Chellapilla, Puri and Simard, "High performance convolutional neural networks for document processing", 2006).
 */
import {
  digitsOf,
  errorDigitsOf,
  factorDigits,
  matmulDigits,
  emitNarrowing,
  valueBits,
  emitWidening,
  type Operand,
} from './fixed-point.ts';
import type { Convolution } from './layers.ts';
import {
  asColumn,
  geometryOf,
  loop,
  overlapOf,
  emitPadding,
  sumOverWindows,
  timesSamples,
  windowOffsets,
  windowStarts,
} from './window-indices.ts';

/** A convolution at its place in a contract. `bias` is a local, and `batch` the rows of the largest batch. */
export type PlacedConvolution = {
  readonly layer: Convolution;
  readonly index: number;
  readonly inputBits: number;
  readonly weights: Operand;
  readonly bias: string;
  readonly batch: number;
};

const patchDigits = 11;
const errorDigits = 10;
/** One product over all patches of a batch would leave its operands few digits, so a gradient is summed in chunks. */
const chunkRows = 1 << (matmulDigits - patchDigits - errorDigits);

/** Leaves the weights with as many digits as fit a sum of `terms` products with values of `otherDigits`. */
function narrowedWeights({ local }: Operand, otherDigits: number, terms: number, shift: string): string {
  return `load ${local}, ${emitNarrowing(Math.min(factorDigits, matmulDigits - otherDigits - digitsOf(terms)), shift)}`;
}

/** Convolves the planes on the stack. Layer N keeps `patchesN`, and the bits that they lost in `patchShiftN`. */
export function convolutionForward({ layer, index, inputBits, weights, bias }: PlacedConvolution): string[] {
  const geometry = geometryOf(layer);
  const digits = Math.min(patchDigits, (matmulDigits - digitsOf(layer.inputs)) >> 1);
  return [
    `${emitNarrowing(digits, 'shiftA')}, load shiftA, store patchShift${index}`,
    ...emitPadding(geometry, 'zero'),
    `${windowStarts(geometry)}, ${asColumn}, ${windowOffsets(geometry, geometry.channels)}, add`,
    `gather, store patches${index}`,
    `${narrowedWeights(weights, digits, layer.inputs, 'shiftB')}, load patches${index}, matmul tt`,
    ...emitWidening(inputBits + weights.bits),
    ...(layer.hasBias ? [`load ${bias}, push ${valueBits - weights.bits}, shl, transpose, add`] : []),
  ];
}

/**
 * Takes the errors of the output from the stack, and stores the gradients. `errors` then has a row for each patch, and
 * `shiftB` the bits that they lost.
 */
export function convolutionGradients({ layer, index, inputBits, weights, bias, batch }: PlacedConvolution): string[] {
  const { windows } = geometryOf(layer);
  const rows = timesSamples(windows);
  const chunkCountDigits = digitsOf(Math.ceil((windows * batch) / chunkRows));
  const chunkOf = (local: string): string =>
    `load ${local}, load turn, ${rows}, load turn, sub, push ${chunkRows}, min, slice`;

  const biasCode = [
    'load errors, sum columns, push 0, store shiftA',
    ...emitWidening(valueBits),
    `store ${bias}_gradient`,
  ];
  return [
    `push ${layer.outputs}, ${rows}, reshape 2, ${emitNarrowing(errorDigits, 'shiftB')}, transpose, store errors`,
    'push 0',
    ...loop(`chunk${index}`, rows, chunkRows, [
      `${chunkOf(`patches${index}`)}, ${chunkOf('errors')}, matmul tn`,
      `push ${chunkCountDigits}, rescale i32, add`,
    ]),
    `load patchShift${index}, store shiftA`,
    ...emitWidening(inputBits + valueBits - chunkCountDigits),
    `store ${weights.local}_gradient`,
    ...(layer.hasBias ? biasCode : []),
  ];
}

/** Leaves the errors of the input. It follows `convolutionGradients`. */
export function convolutionBackward({ layer, index, weights, batch }: PlacedConvolution): string[] {
  const geometry = geometryOf(layer);
  return [
    // Frees the patches, since their errors take as much memory.
    `push 0, store patches${index}`,
    narrowedWeights(weights, errorDigits, layer.outputs * overlapOf(geometry), 'shiftA'),
    'load errors, matmul nt, store errors',
    ...sumOverWindows(`fold${index}`, geometry, 'perKernelPosition', 'load errors, swap, gather'),
    ...emitWidening(weights.bits + valueBits, errorDigitsOf(batch)),
  ];
}
