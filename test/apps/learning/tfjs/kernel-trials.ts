/** Runs each case of kernel-cases.ts on many kinds of input, and compares the results and gradients with NumPy's. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import * as tf from '@tensorflow/tfjs-core';
import { freeAbandonedTape } from '../../../../src/apps/learning/tfjs/gradients/engine.ts';
import { seedKey } from '../../../../src/kernel/draws.ts';
import { streamOf } from '../../../../src/ml/streams.ts';
import { python } from '../../../support/python.ts';
import type { KernelCase } from './kernel-cases.ts';

interface Numbers {
  readonly shape: number[];
  readonly values: ArrayLike<number>;
  readonly dtype?: tf.DataType;
  readonly isIndex?: boolean;
}

/** A kind of input: its type, its numbers, and the lengths of its axes. */
interface Variant {
  readonly name: string;
  readonly dtype: tf.DataType;
  readonly draw: (random: number, place: number) => number;
  readonly sides: Readonly<Record<string, number>>;
  readonly hasGradient: boolean;
}

/** What TensorFlow.js made of one case and variant. */
export interface Trial {
  readonly one: KernelCase;
  readonly variant: Variant;
  readonly inputs: Numbers[];
  readonly directions: [place: number, direction: Numbers][];
  result?: Numbers;
  weights?: Numbers;
  gradients?: ArrayLike<number>[];
  error?: string;
}

const sides = { a: 2, b: 3, c: 4, d: 5, e: 2, n: 6, L: 3 };
const longSide = 60_000;
const specials = [NaN, 1.5, Infinity, -2.5, 0, -Infinity, 0.5, 100, -100, 2.5, 3];
const floats = { dtype: 'float32', draw: (random: number) => 4 * random - 2, sides, hasGradient: true } as const;

/** Ordinary and unusual numbers, and each axis that has a letter with no element and with one. */
export function listShortVariants({ inputs }: KernelCase): Variant[] {
  const other = (name: string, dtype: tf.DataType, draw: Variant['draw']) => ({
    name,
    dtype,
    draw,
    sides,
    hasGradient: false,
  });
  const letters = [...new Set(inputs.match(/[a-zL]/gu))];
  return [
    { ...floats, name: 'floats' },
    other('tiny floats', 'float32', (random) => (random - 0.5) * 1e-9),
    other('NaN and infinities', 'float32', (_, place) => specials[place % specials.length]!),
    other('infinities', 'float32', (_, place) => specials[1 + (place % (specials.length - 1))]!),
    other('integers', 'int32', (random) => [-3, -2, -1, 1, 2, 3, 7][Math.floor(random * 7)]!),
    other('integers with zeros', 'int32', (random) => Math.floor(random * 3)),
    other(
      'large integers',
      'int32',
      (random, place) => (place % 3 === 2 ? -1 : 1) * (2 ** 24 + Math.floor(random * 9)),
    ),
    other('booleans', 'bool', (random) => Math.round(random)),
    ...letters.flatMap((letter) =>
      [0, 1].map((side) => ({ ...floats, name: `${letter} = ${side}`, sides: { ...sides, [letter]: side } })),
    ),
  ];
}

/** Nearly equal terms, whose rounding errors in float32 do not cancel. */
export function listLongVariants({ inputs }: KernelCase): Variant[] {
  const draw = (random: number): number => 0.1 + 1e-6 * random;
  return inputs.includes('L') ? [{ ...floats, name: 'a long axis', draw, sides: { ...sides, c: 2, L: longSide } }] : [];
}

function drawNumbers(shape: number[], draw: Variant['draw'], random: () => number): Numbers {
  const values = new Float64Array(tf.util.sizeFromShape(shape));
  return { shape, values: values.map((_, place) => draw(random(), place)) };
}

function drawInput(word: string, variant: Variant, random: () => number): Numbers {
  const sideOf = (letter: string): number => variant.sides[letter] ?? Number(letter);
  const [axes, indexed] = word.replace(/[-?]/u, '').split(':') as [string, string?];
  const shape = [...axes].map(sideOf);
  if (word.endsWith('?')) return { ...drawNumbers(shape, Math.round, random), dtype: 'bool' };
  if (indexed !== undefined) {
    const indices = drawNumbers(shape, (share) => Math.floor(share * sideOf(indexed)), random);
    return { ...indices, dtype: 'int32', isIndex: true };
  }
  const { values } = drawNumbers(shape, variant.draw, random);
  return { shape, values: variant.dtype === 'float32' ? new Float32Array(values) : values, dtype: variant.dtype };
}

const arrays = { float32: Float32Array, int32: Int32Array, bool: Uint8Array };

function toTensor({ shape, values, dtype = 'float32' }: Numbers): tf.Tensor {
  const array = new arrays[dtype as 'float32'](values);
  // A NaN that an x86 processor has computed has the sign bit, so some kernels take it for a negative number.
  const first = array.findIndex(Number.isNaN);
  if (first >= 0) new Uint32Array(array.buffer)[first] = 0xff_c0_00_00;
  return tf.tensor(array, shape, dtype);
}

/** Four such bytes are NaN as a float, and -1 as an integer. */
const markerByte = 0xff;
const fenceBytes = 64;

/**
 * Runs `work` while the memory of each new tensor, and some bytes on both sides of it, begin as markers. A kernel that
 * leaves its result unwritten, or reads outside of an input, then gives a marker. One that writes outside fails here.
 */
export function withMarkedHeap<Result>(work: () => Result): Result {
  const { wasm } = tf.backend() as any;
  // The first call of each function replaces it.
  wasm._free(wasm._malloc(1));
  const { _malloc: allocate, _free: free } = wasm;
  const sizes = new Map<number, number>();
  let brokenFences = 0;
  wasm._malloc = (bytes: number) => {
    const start = allocate(bytes + 2 * fenceBytes);
    wasm.HEAPU8.fill(markerByte, start, start + bytes + 2 * fenceBytes);
    sizes.set(start + fenceBytes, bytes);
    return start + fenceBytes;
  };
  wasm._free = (address: number) => {
    const bytes = sizes.get(address);
    if (bytes === undefined) return free(address);
    const fences = [address - fenceBytes, address + bytes].map((at) => wasm.HEAPU8.subarray(at, at + fenceBytes));
    if (fences.some((fence) => fence.some((byte: number) => byte !== markerByte))) brokenFences += 1;
    sizes.delete(address);
    return free(address - fenceBytes);
  };
  try {
    let result: Result;
    tf.tidy(() => void (result = work()));
    if (brokenFences > 0) throw new Error('a kernel wrote outside of a tensor');
    return result!;
  } finally {
    freeAbandonedTape();
    Object.assign(wasm, { _malloc: allocate, _free: free });
    assert.equal(sizes.size, 0, 'a tensor was not freed');
  }
}

export function runTrial(one: KernelCase, variant: Variant): Trial {
  const random = streamOf(seedKey(1, 0));
  const inputs = one.inputs.split(' ').map((word) => drawInput(word, variant, random));
  const trial: Trial = { one, variant, inputs, directions: [] };
  const drawFactors = (shape: number[]) => {
    const { values } = drawNumbers(shape, variant.draw, random);
    return { shape, values: new Float32Array(values) };
  };
  try {
    withMarkedHeap(() => {
      const tensors = inputs.map(toTensor);
      const result = one.operation(...tensors);
      trial.result = { shape: result.shape, values: result.dataSync(), dtype: result.dtype };
      if (!variant.hasGradient || result.dtype !== 'float32') return;
      const places = [...inputs.keys()].filter((place) => inputs[place]!.dtype === 'float32');
      if (places.length === 0) return;
      trial.weights = drawFactors(result.shape);
      const sources = places.map((place) => tensors[place]!);
      const { grads } = tf.engine().gradients(() => one.operation(...tensors), sources, toTensor(trial.weights), true);
      trial.gradients = sources.map(({ size }, at) => grads[at]?.dataSync() ?? new Float32Array(size));
      for (const place of places) trial.directions.push([place, drawFactors(inputs[place]!.shape)]);
    });
  } catch (error) {
    trial.error = String(error);
  }
  return trial;
}

const encode = ({ shape, values, isIndex }: Numbers) => ({
  shape,
  isIndex,
  bytes: Buffer.from(new Float64Array(values).buffer).toString('base64'),
});

const decode = ({ shape, bytes }: { shape: number[]; bytes: string }): Numbers => ({
  shape,
  values: new Float64Array(new Uint8Array(Buffer.from(bytes, 'base64')).buffer),
});

function askNumPy(trials: readonly Trial[]): any[] {
  const calls = trials.map(({ one, inputs, result, weights, directions }) => {
    // An operation whose result is a float may first round its integers to floats.
    const round = (input: Numbers) => (result?.dtype === 'float32' ? new Float32Array(input.values) : input.values);
    return {
      formula: one.formula,
      inputs: inputs.map((input) => encode({ ...input, values: round(input) })),
      weights: weights && encode(weights),
      directions: directions.map(([place, direction]) => [place, encode(direction)]),
    };
  });
  const { stdout, stderr, status } = spawnSync(python, [join(import.meta.dirname, 'kernel-reference.py')], {
    input: JSON.stringify(calls),
    encoding: 'utf8',
    maxBuffer: Infinity,
    env: { ...process.env, OPENBLAS_NUM_THREADS: '1' },
  });
  if (status !== 0) throw new Error(stderr);
  return JSON.parse(stdout);
}

/** The relative error that float32 may have after a few thousand additions. */
const tolerance = 1e-4;

/** These subtract large numbers, so their results depend on when the integers are rounded to floats. */
const cancelling = /^(?:batchNorm|conv3d|logSoftmax|mean)/u;

/** Near an infinity, these may subtract it from itself or multiply it by 0, which gives NaN. */
const spreadingNaN = /^(?:conv2dTranspose|cropAndResize|logSumExp|mod|resizeBilinear|softmaxCrossEntropy)/u;

/** Here the formulas do so with the padding, which the kernels skip. */
const skippingPadding = /conv3d|depthwiseConv2d|dilation2d/u;

function isRight({ one, variant, result }: Trial, value: number, expected: number): boolean {
  if (result!.dtype === 'bool') return value === (one.title.startsWith('add') ? Math.sign(expected) : expected);
  if (result!.dtype === 'int32') {
    // Products wrap around, as those of int32 do in NumPy. The extreme of no integers is the end of their range.
    if (/^(?:mul|squaredDifference)\(/u.test(one.title)) return value === (expected | 0);
    return value === (one.title.startsWith('pow') ? Math.trunc(expected) : expected);
  }
  const rounded = Math.fround(expected);
  if (variant.name === 'large integers' && cancelling.test(one.title)) return Number.isFinite(value);
  if (variant.name.endsWith('infinities')) {
    if (spreadingNaN.test(one.title) && (Number.isNaN(value) || Number.isNaN(expected))) return !Number.isFinite(value);
    if (skippingPadding.test(one.title) && Number.isNaN(expected)) return true;
  }
  if (!Number.isFinite(rounded)) return Object.is(value, rounded);
  const isTiny = variant.name === 'tiny floats' && !/elu|logSumExp|Softmax/u.test(one.title);
  const slack = isTiny ? 1e-15 : variant.name === 'a long axis' ? 1e-10 : 1e-5;
  return Math.abs(value - expected) <= tolerance * Math.abs(expected) + slack;
}

function compareGradients({ one, variant, gradients, directions }: Trial, slopes: Numbers[]): string | undefined {
  // With nearly equal weights, the gradient of logSoftmax is what remains of terms that add up to 1,200.
  const slack = variant.name === 'a long axis' && one.title.startsWith('logSoftmax') ? 0.01 : 1e-5;
  for (const [at, [place, direction]] of directions.entries()) {
    const terms = Float64Array.from(gradients![at]!, (part, element) => part * direction.values[element]!);
    if (terms.length !== direction.values.length) return `the gradient by input ${place} has another size`;
    const [slope, expected] = [terms.reduce((sum, term) => sum + term, 0), slopes[at]!.values[0]!];
    const scale = terms.reduce((sum, term) => sum + Math.abs(term), 0);
    if (Number.isNaN(expected) || Math.abs(slope - expected) <= tolerance * scale + slack) continue;
    return `the slope by input ${place} is ${slope}, and should be ${expected}`;
  }
  return undefined;
}

/** The errors that count as a refusal, because they name the operation or argument, and what it lacks. */
const refusals = [
  /must be (?:float32|bool|int32|numeric) tensor|Only supports 'int32'|must (?:be|have) `int32` or `float32`/u,
  /cannot differentiate|int32 cannot hold|cannot order NaN|needs a window and strides of at least 1/u,
  /Requested more than 0 entries, but input is empty|Padding in dimension 1 cannot be|is not in \[0, -1\]/u,
];

function compare(trial: Trial, answer: any): string | undefined {
  const { result, error } = trial;
  if (/outside of a tensor|not freed|RuntimeError/u.test(error ?? '')) return error;
  if (answer.error !== undefined) {
    return Array.from(result?.values ?? []).every(Number.isNaN) ? undefined : `NumPy refuses: ${answer.error}`;
  }
  if (error !== undefined && !refusals.some((refusal) => refusal.test(error))) return error;
  if (result === undefined) return undefined;
  const { shape, values } = decode(answer.result);
  if (shape.join() !== result.shape.join()) return `the shape is [${result.shape}], and should be [${shape}]`;
  const odd = (values as Float64Array).findIndex((value, place) => !isRight(trial, result.values[place]!, value));
  if (odd >= 0) return `element ${odd} is ${result.values[odd]} (${result.dtype}), and should be ${values[odd]}`;
  return compareGradients(trial, answer.slopes.map(decode));
}

/** Says how each trial differs from NumPy. A refusal is no difference. */
export function listDifferences(trials: readonly Trial[]): string[] {
  return askNumPy(trials).flatMap((answer, place) => {
    const trial = trials[place]!;
    const difference = compare(trial, answer);
    return difference === undefined ? [] : [`${trial.one.title}, ${trial.variant.name}: ${difference}`];
  });
}
