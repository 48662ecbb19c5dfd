/**
 * Generates the contract that trains a stack of layers.
 *
 * A step is one of SGD on the mean loss of a batch. The norm of the gradient is clipped to 1 (Pascanu, Mikolov and
 * Bengio, "On the difficulty of training recurrent neural networks", 2013), and the rate falls linearly to 0.
 *
 * Values are in fixed point. No branch depends on them, so the gas depends only on the size of the batch.
 */
import { exp } from '../../../kernel/arithmetic.ts';
import { sizeOf, type Shape } from '../../../ml/models/layers.ts';
import { fractionBits, sourceOf } from '../work-proof/contracts.ts';
import {
  convolutionBackward,
  convolutionForward,
  convolutionGradients,
  type PlacedConvolution,
} from './convolution.ts';
import { emitClamp, digitsOf, errorDigitsOf, product, shifted, valueBits, type Operand } from './fixed-point.ts';
import {
  applyActivation,
  hasWeights,
  hasWindow,
  parametersOf,
  weightCountOf,
  type Convolution,
  type Dense,
  type Layer,
  type WindowLayer,
} from './layers.ts';
import { poolingBackward, poolingForward } from './pooling.ts';

/** Bits behind the binary point of weights, by the type in which the state holds them. */
export const weightBits = { i32: valueBits, i16: fractionBits.weight } as const;
export const rateBounds = { minimum: 0.0001, maximum: 2 } as const;

export type LayerTraining = {
  readonly layers: readonly Layer[];
  readonly outputs: number;
  readonly predicts: 'classes' | 'numbers';
  readonly weightType: keyof typeof weightBits;
  readonly inputBits: number;
  /** Where batches hold pixels as bytes: the input, with `inputBits`, that each of the 256 stands for. */
  readonly pixelInputs?: readonly number[];
  /** The rows of the largest batch. */
  readonly batch: number;
  readonly rate: number;
  readonly steps: number;
};

const one = 1 << valueBits;
/** Up to this magnitude, a float32 holds a weight exactly. */
const weightMax = 16 * one;
/** The table of a curve covers ±8 in steps of 1/8. */
const curve = { reach: 8, stepBits: 3 } as const;
/** The table of e^−x has steps of 1/32, down to the first entry that is 0. */
const decay = { entries: 356, stepBits: 5, bits: 15 } as const;

const toFixedPoint = (value: number): number => Math.round(value * one);
const localOf = (parameter: string): string => `layer${parameter.replace('.', '_')}`;

const firstWeightedOf = ({ layers }: LayerTraining): number => layers.findIndex(hasWeights);

/** The local `valuesN` holds what enters layer N. */
const inputOf = (training: LayerTraining, index: number): Operand => ({
  local: `values${index}`,
  bits: index === firstWeightedOf(training) ? training.inputBits : valueBits,
});

const weightsOf = ({ weightType }: LayerTraining, index: number): Operand => ({
  local: localOf(`${index}.weight`),
  bits: weightBits[weightType],
});

function curveTable(kind: 'tanh' | 'sigmoid'): string {
  const perUnit = 1 << curve.stepBits;
  const valueAt = (place: number): number => toFixedPoint(applyActivation({ kind }, place / perUnit - curve.reach));
  const values = Array.from({ length: 2 * curve.reach * perUnit + 2 }, (_, place) => valueAt(place));
  return `table ${values.join(' ')}, store ${kind}`;
}

function emitInterpolation(table: string): string[] {
  const restBits = valueBits - curve.stepBits;
  return [
    `${emitClamp(curve.reach * one)}, push ${curve.reach * one}, add`,
    `dup, push ${restBits}, shr, store places, push ${(1 << restBits) - 1}, and`,
    `load ${table}, load places, push 1, add, gather`,
    `load ${table}, load places, gather, dup, store below, sub`,
    `mulfix ${restBits}, load below, add`,
  ];
}

function placeConvolution(training: LayerTraining, layer: Convolution, index: number): PlacedConvolution {
  const inputBits = inputOf(training, index).bits;
  const weights = weightsOf(training, index);
  return { layer, index, inputBits, weights, bias: localOf(`${index}.bias`), batch: training.batch };
}

/**
 * Whether the values that enter a layer are the planes of window-indices.ts. They are from one convolution or pooling
 * to the next. Anywhere else they have a row for each sample, and their transpose has the order of planes.
 */
function entersAsPlanes({ layers }: LayerTraining, index: number): boolean {
  const needsLayout = (layer: Layer): boolean => hasWeights(layer) || hasWindow(layer);
  const neighbours = [layers.slice(0, index).findLast(needsLayout), layers.slice(index).find(needsLayout)];
  return neighbours.every((layer) => layer !== undefined && hasWindow(layer));
}

const planesToRows = (sample: Shape): string => `push ${sizeOf(sample)}, load samples, reshape 2, transpose`;

function windowForward(training: LayerTraining, layer: WindowLayer, index: number): string[] {
  return [
    `load labels, dim 0, store samples, load values${index}`,
    ...(entersAsPlanes(training, index) ? [] : ['transpose']),
    ...(layer.kind === 'conv'
      ? convolutionForward(placeConvolution(training, layer, index))
      : poolingForward(layer, index)),
    ...(entersAsPlanes(training, index + 1) ? [] : [planesToRows(layer.output)]),
  ];
}

function windowBackward(training: LayerTraining, layer: WindowLayer, index: number): string[] {
  const errors = entersAsPlanes(training, index + 1) ? 'load errors' : 'load errors, transpose';
  const shapedAsInput = entersAsPlanes(training, index)
    ? `load values${index}, dim 0, load values${index}, dim 1, reshape 2`
    : planesToRows(layer.input);
  if (layer.kind !== 'conv') {
    return [errors, ...poolingBackward(layer, index, training.batch), shapedAsInput, 'store errors'];
  }

  const convolution = placeConvolution(training, layer, index);
  const gradients = [errors, ...convolutionGradients(convolution)];
  if (index === firstWeightedOf(training)) return gradients;
  return [...gradients, ...convolutionBackward(convolution), shapedAsInput, 'store errors'];
}

/** Leaves the output of a layer. */
function forward(training: LayerTraining, layer: Layer, index: number): string[] {
  if (hasWindow(layer)) return windowForward(training, layer, index);

  const input = `load values${index}`;
  switch (layer.kind) {
    case 'dense': {
      const weights = weightsOf(training, index);
      const bias = `load ${localOf(`${index}.bias`)}, push ${valueBits - weights.bits}, shl, add`;
      return [...product(inputOf(training, index), weights, 'nn', layer.inputs), ...(layer.hasBias ? [bias] : [])];
    }
    case 'relu':
      return [input, 'relu'];
    case 'leakyrelu':
      return [input, `dup, push ${toFixedPoint(layer.slope)}, mulfix ${valueBits}, max`];
    case 'flatten':
    case 'reshape':
      return [input];
    default:
      return [input, ...emitInterpolation(layer.kind)];
  }
}

/** Stores the gradient of the mean loss by the outputs as `errors`. */
function lossErrors({ layers, outputs, predicts }: LayerTraining): string[] {
  const scores = `load values${layers.length}`;
  const mean = 'load labels, dim 0, div, store errors';
  if (predicts === 'numbers') {
    return [`${scores}, load labels, sub, ${emitClamp(128 * one)}, push 1, shl, push ${outputs}, div`, mean];
  }
  const valueAt = (place: number): number => Math.round((1 << decay.bits) * exp(-place / (1 << decay.stepBits)));
  return [
    `table ${Array.from({ length: decay.entries }, (_, place) => valueAt(place)).join(' ')}`,
    `${scores}, largest rows, ${scores}, sub, push ${valueBits - decay.stepBits}, rescale i32`,
    `push ${decay.entries - 1}, min, gather, dup, push ${decay.bits}, shl, swap, sum rows, div`,
    `load labels, push ${outputs}, iota, eq, push ${decay.bits}, shl, sub, push ${valueBits - decay.bits}, shl`,
    mean,
  ];
}

function denseBackward(training: LayerTraining, layer: Dense, index: number): string[] {
  const errors = { local: 'errors', bits: valueBits };
  const weights = weightsOf(training, index);
  const lines = [...product(inputOf(training, index), errors, 'tn', training.batch), `store ${weights.local}_gradient`];
  if (layer.hasBias) lines.push(`load errors, sum columns, store ${localOf(`${index}.bias`)}_gradient`);
  if (index === firstWeightedOf(training)) return lines;
  return [...lines, ...product(errors, weights, 'nt', layer.outputs, errorDigitsOf(training.batch)), 'store errors'];
}

/** Stores the gradients of a layer, and passes `errors` on to the layer before it. */
function backward(training: LayerTraining, layer: Layer, index: number): string[] {
  if (index < firstWeightedOf(training)) return [];
  if (hasWindow(layer)) return windowBackward(training, layer, index);

  const output = `load values${index + 1}`;
  const times = `mulfix ${valueBits}`;
  switch (layer.kind) {
    case 'dense':
      return denseBackward(training, layer, index);
    case 'relu':
      return [`load errors, ${output}, mask, store errors`];
    case 'leakyrelu':
      return [
        `load errors, push ${toFixedPoint(layer.slope)}, ${times}`,
        `load errors, over, sub, ${output}, mask, add, store errors`,
      ];
    case 'tanh':
      return [`push ${one}, ${output}, dup, ${times}, sub, load errors, ${times}, store errors`];
    case 'sigmoid':
      return [`push ${one}, ${output}, sub, ${output}, ${times}, load errors, ${times}, store errors`];
    case 'flatten':
    case 'reshape':
      return [];
  }
}

/** Leaves min(1, 1 / the norm of all gradients), with `valueBits`. The root is taken by Heron's method. */
function clipFactor({ layers }: LayerTraining, locals: readonly string[]): string[] {
  const normBits = 30 - valueBits;
  const halfCountDigits = Math.ceil(digitsOf(weightCountOf(layers)) / 2);
  const squared = `load shift, rescale i32, dup, mulfix ${2 * halfCountDigits}, sum all, add`;
  return [
    'push 0',
    ...locals.map((local) => `load ${local}_gradient, peak, max`),
    'bits, push 15, sub, relu, store shift, push 1',
    ...locals.map((local) => `load ${local}_gradient, ${squared}`),
    'store squares, push 1, load squares, bits, push 1, shr, shl',
    ...Array.from({ length: 3 }, () => 'load squares, over, div, add, push 1, shr'),
    `push ${valueBits - normBits - halfCountDigits}, load shift, sub, store shift, ${shifted}`,
    `push ${1 << normBits}, max, push ${1 << 30}, swap, div`,
  ];
}

function emitDescent(training: LayerTraining, locals: readonly string[]): string[] {
  const { steps, rate, weightType } = training;
  const change = `load rate, mulfix ${2 * valueBits - weightBits[weightType]}`;
  const stored = weightType === 'i32' ? emitClamp(weightMax) : 'push 0, rescale i16';
  return [
    ...clipFactor(training, locals),
    `push ${steps}, load step, sub, relu, push ${Math.floor((1 << 30) / steps)}, mul, mulfix 30`,
    `push ${toFixedPoint(rate)}, mulfix ${valueBits}, store rate`,
    ...locals.map((local) => `load ${local}, load ${local}_gradient, ${change}, sub, ${stored}`),
  ];
}

/** The state is `parametersOf` the layers. A batch is inputs, and a column of classes or a matrix of targets. */
export function contractSource(training: LayerTraining): string {
  const { layers, pixelInputs } = training;
  const locals = parametersOf(layers).map(({ name }) => localOf(name));
  const curves = (['tanh', 'sigmoid'] as const).filter((kind) => layers.some((layer) => layer.kind === kind));
  return sourceOf([
    'store step, store labels',
    ...(pixelInputs === undefined ? [] : [`table ${pixelInputs.join(' ')}, swap, gather`]),
    'store values0',
    ...locals.toReversed().map((local) => `store ${local}`),
    ...curves.map(curveTable),
    ...layers.flatMap((layer, index) => [...forward(training, layer, index), `store values${index + 1}`]),
    ...lossErrors(training),
    ...layers
      .map((layer, index) => backward(training, layer, index))
      .toReversed()
      .flat(),
    ...emitDescent(training, locals),
  ]);
}
