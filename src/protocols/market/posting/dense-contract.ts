/**
 * Generates the contract that trains a stack of dense layers.
 *
 * A step is one of SGD on the mean loss of a batch. The norm of the gradient is clipped to 1 (Pascanu, Mikolov and
 * Bengio, "On the difficulty of training recurrent neural networks", 2013), and the rate falls linearly to 0.
 *
 * Values are in fixed point. Before a matrix product, each operand is shifted by what its own peak demands, so no
 * depth, width or outlier overflows. The code has no branch, so its gas depends only on the size of the batch.
 */
import { exp } from '../../../kernel/arithmetic.ts';
import { fractionBits, sourceOf } from '../work-proof/contracts.ts';
import { activated, parametersOf, weightCountOf, type Dense, type Layer } from './dense-layers.ts';

/** Bits behind the binary point, of activations, targets, errors and gradients. */
export const valueBits = 20;
/** The same of weights, by the type in which the state holds them. */
export const weightBits = { i32: valueBits, i16: fractionBits.weight } as const;
export const rateBounds = { minimum: 0.0001, maximum: 2 } as const;

export type DenseTraining = {
  readonly layers: readonly Layer[];
  readonly outputs: number;
  readonly predicts: 'classes' | 'numbers';
  readonly weightType: keyof typeof weightBits;
  readonly inputBits: number;
  /** The rows of the largest batch. */
  readonly batch: number;
  readonly rate: number;
  readonly steps: number;
};

const one = 1 << valueBits;
/** A product has at most this many binary digits, which leaves room for a bias and a target. */
const productDigits = 29;
/** Up to this magnitude, a float32 holds a weight exactly. */
const weightMax = 16 * one;
/** The table of a curve covers ±8 in steps of 1/8. */
const curve = { reach: 8, stepBits: 3 } as const;
/** The table of e^−x has steps of 1/32, down to the first entry that is 0. */
const decay = { entries: 356, stepBits: 5, bits: 15 } as const;

const fixed = (value: number): number => Math.round(value * one);
/** ⌈log₂ count⌉ */
const digitsOf = (count: number): number => 32 - Math.clz32(count - 1);
const clamped = (most: number): string => `push ${most}, min, push ${-most}, max`;
const localOf = (parameter: string): string => `layer${parameter.replace('.', '_')}`;

/** Divides by 2 to the power of the local `shift`, which may be negative. */
const shifted = 'load shift, relu, rescale i32, load shift, neg, relu, shl';

type Operand = { readonly local: string; readonly bits: number };

/** Leaves the product, with `valueBits`. One of more than `digitsMax` digits is scaled down to that many. */
function product(a: Operand, b: Operand, form: string, inner: number, digitsMax: number = productDigits): string[] {
  const digits = Math.min(14, (30 - digitsOf(inner)) >> 1);
  const narrowed = ({ local }: Operand, shift: string): string =>
    `load ${local}, dup, peak, bits, push ${digits}, sub, relu, dup, store ${shift}, rescale i16`;
  return [
    narrowed(a, 'shiftA'),
    narrowed(b, 'shiftB'),
    `matmul ${form}, dup, peak, bits, push ${digitsMax}, sub`,
    `push ${a.bits + b.bits - valueBits}, load shiftA, sub, load shiftB, sub, max, store shift`,
    shifted,
  ];
}

const firstDenseOf = ({ layers }: DenseTraining): number => layers.findIndex(({ kind }) => kind === 'dense');

/** The local `valuesN` holds what enters layer N. */
const inputOf = (training: DenseTraining, index: number): Operand => ({
  local: `values${index}`,
  bits: index === firstDenseOf(training) ? training.inputBits : valueBits,
});

const weightsOf = ({ weightType }: DenseTraining, index: number): Operand => ({
  local: localOf(`${index}.weight`),
  bits: weightBits[weightType],
});

function curveTable(kind: 'tanh' | 'sigmoid'): string {
  const perUnit = 1 << curve.stepBits;
  const valueAt = (place: number): number => fixed(activated({ kind }, place / perUnit - curve.reach));
  const values = Array.from({ length: 2 * curve.reach * perUnit + 2 }, (_, place) => valueAt(place));
  return `table ${values.join(' ')}, store ${kind}`;
}

function interpolated(table: string): string[] {
  const restBits = valueBits - curve.stepBits;
  return [
    `${clamped(curve.reach * one)}, push ${curve.reach * one}, add`,
    `dup, push ${restBits}, shr, store places, push ${(1 << restBits) - 1}, and`,
    `load ${table}, load places, push 1, add, gather`,
    `load ${table}, load places, gather, dup, store below, sub`,
    `mulfix ${restBits}, load below, add`,
  ];
}

/** Leaves the output of a layer. */
function forward(training: DenseTraining, layer: Layer, index: number): string[] {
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
      return [input, `dup, push ${fixed(layer.slope)}, mulfix ${valueBits}, max`];
    case 'flatten':
      return [input];
    default:
      return [input, ...interpolated(layer.kind)];
  }
}

/** Stores the gradient of the mean loss by the outputs as `errors`. */
function lossErrors({ layers, outputs, predicts }: DenseTraining): string[] {
  const scores = `load values${layers.length}`;
  const mean = 'load labels, dim 0, div, store errors';
  if (predicts === 'numbers') {
    return [`${scores}, load labels, sub, ${clamped(128 * one)}, push 1, shl, push ${outputs}, div`, mean];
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

function denseBackward(training: DenseTraining, layer: Dense, index: number): string[] {
  const errors = { local: 'errors', bits: valueBits };
  const weights = weightsOf(training, index);
  const lines = [...product(inputOf(training, index), errors, 'tn', training.batch), `store ${weights.local}_gradient`];
  if (layer.hasBias) lines.push(`load errors, sum columns, store ${localOf(`${index}.bias`)}_gradient`);
  if (index === firstDenseOf(training)) return lines;
  // The sum of the errors over the batch has to fit too.
  const digitsMax = productDigits - digitsOf(training.batch);
  return [...lines, ...product(errors, weights, 'nt', layer.outputs, digitsMax), 'store errors'];
}

/** Stores the gradients of a layer, and passes `errors` on to the layer before it. */
function backward(training: DenseTraining, layer: Layer, index: number): string[] {
  const output = `load values${index + 1}`;
  const times = `mulfix ${valueBits}`;
  switch (layer.kind) {
    case 'dense':
      return denseBackward(training, layer, index);
    case 'relu':
      return [`load errors, ${output}, mask, store errors`];
    case 'leakyrelu':
      return [
        `load errors, push ${fixed(layer.slope)}, ${times}`,
        `load errors, over, sub, ${output}, mask, add, store errors`,
      ];
    case 'tanh':
      return [`push ${one}, ${output}, dup, ${times}, sub, load errors, ${times}, store errors`];
    case 'sigmoid':
      return [`push ${one}, ${output}, sub, ${output}, ${times}, load errors, ${times}, store errors`];
    case 'flatten':
      return [];
  }
}

/** Leaves min(1, 1 / the norm of all gradients), with `valueBits`. The root is taken by Heron's method. */
function clipFactor({ layers }: DenseTraining, locals: readonly string[]): string[] {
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

function descent(training: DenseTraining, locals: readonly string[]): string[] {
  const { steps, rate, weightType } = training;
  const change = `load rate, mulfix ${2 * valueBits - weightBits[weightType]}`;
  const stored = weightType === 'i32' ? clamped(weightMax) : 'push 0, rescale i16';
  return [
    ...clipFactor(training, locals),
    `push ${steps}, load step, sub, relu, push ${Math.floor((1 << 30) / steps)}, mul, mulfix 30`,
    `push ${fixed(rate)}, mulfix ${valueBits}, store rate`,
    ...locals.map((local) => `load ${local}, load ${local}_gradient, ${change}, sub, ${stored}`),
  ];
}

/** The state is `parametersOf` the layers. A batch is inputs, and a column of classes or a matrix of targets. */
export function denseSource(training: DenseTraining): string {
  const { layers } = training;
  const locals = parametersOf(layers).map(({ name }) => localOf(name));
  const curves = (['tanh', 'sigmoid'] as const).filter((kind) => layers.some((layer) => layer.kind === kind));
  return sourceOf([
    'store step, store labels, store values0',
    ...locals.toReversed().map((local) => `store ${local}`),
    ...curves.map(curveTable),
    ...layers.flatMap((layer, index) => [...forward(training, layer, index), `store values${index + 1}`]),
    ...lossErrors(training),
    ...layers
      .map((layer, index) => backward(training, layer, index))
      .toReversed()
      .flat(),
    ...descent(training, locals),
  ]);
}
