/** Makes a job from a table and dense layers: its contract, its batches and its first state. */
import { childKey, seedKey } from '../../../kernel/draws.ts';
import { featuresPerSample, type Dataset } from '../../../ml/data/dataset.ts';
import { between, permutation, streamOf, type Stream } from '../../../ml/streams.ts';
import { assembled } from '../vm/assembler.ts';
import { dimensionMax } from '../vm/limits.ts';
import { encodeTensors } from '../vm/tensor-bytes.ts';
import type { Tensor } from '../vm/tensors.ts';
import { JobRefused } from '../work-proof/kinds.ts';
import { witnessBytesMax } from '../work-proof/referee.ts';
import type { Bundle } from '../work-proof/terms.ts';
import { denseSource, valueBits, weightBits, type DenseTraining } from './dense-contract.ts';
import {
  defaultHiddenWidth,
  isBias,
  layersOf,
  parametersOf,
  spelledOut,
  weightCountOf,
  type Layer,
} from './dense-layers.ts';

/** What is left out follows from the table. */
export type DenseSettings = {
  readonly layers?: readonly (string | number)[];
  readonly batch?: number;
  readonly rate?: number;
  readonly steps?: number;
  readonly seed?: number;
};

export type DenseJob = Bundle & {
  readonly state: Uint8Array;
  readonly steps: number;
  readonly layers: readonly string[];
};

const usualRate = 0.2;
const usualSteps = { least: 500, most: 20_000, epochs: 60 } as const;
const usualBatch = { least: 32, most: 256, perEpoch: 200 } as const;
const inputBitsBounds = { least: 4, most: 12 } as const;
const targetMax = 511;

const within = (value: number, { least, most }: { readonly least: number; readonly most: number }): number =>
  Math.max(least, Math.min(most, value));

const peakOf = (values: Float32Array): number => values.reduce((most, value) => Math.max(most, Math.abs(value)), 0);

/** All features as a model sees them, row by row. */
export const featuresOf = (data: Dataset): Float32Array =>
  'values' in data
    ? data.values
    : new Float32Array(data.pixels).map((pixel) => (pixel / 255 - data.mean) / data.deviation);

/** As many bits behind the point as leave room for the largest feature, so that none is cut off. */
function inputBitsOf(features: Float32Array): number {
  const peak = peakOf(features);
  for (let bits: number = inputBitsBounds.most; bits >= inputBitsBounds.least; bits -= 1) {
    if (peak * (1 << bits) <= 32_767) return bits;
  }
  throw new JobRefused(`a feature has the magnitude ${peak}, and a job takes 2047: let the features be standardised`);
}

/** Weights have 32 bits where a referee can take that, and 16 otherwise. A batch that was not stated shrinks to fit. */
function sizesOf(
  data: Dataset,
  layers: readonly Layer[],
  stated: number | undefined,
): Pick<DenseTraining, 'weightType' | 'batch'> {
  const rows = data.labels.length;
  const weights = weightCountOf(layers);
  const rowBytes = 2 * featuresPerSample(data) + 4 * (data.targets === undefined ? 1 : data.classes);
  // The rest of a witness is for the code, the headers of the tensors and the proof of the batch.
  const roomBytes = witnessBytesMax - 4_096 - 512 * layers.length;
  const wanted = Math.min(rows, stated ?? within(Math.floor(rows / usualBatch.perEpoch), usualBatch));
  if (4 * weights + wanted * rowBytes <= roomBytes) return { weightType: 'i32', batch: wanted };
  const batch = Math.min(wanted, Math.floor((roomBytes - 2 * weights) / rowBytes));
  const least = stated === undefined ? Math.min(wanted, 8) : wanted;
  if (batch >= least) return { weightType: 'i16', batch };
  throw new JobRefused(
    `${weights} weights and a batch of ${least} rows have ${2 * weights + least * rowBytes} bytes, and the witness ` +
      `of a step has room for ${roomBytes}: choose narrower layers, fewer columns or a smaller batch`,
  );
}

/** Hidden layers keep the variance of their inputs (He et al., "Delving deep into rectifiers", 2015). */
function firstState({ layers, weightType }: DenseTraining, stream: Stream): Tensor[] {
  const unit = 1 << weightBits[weightType];
  return parametersOf(layers).map((parameter) => {
    const { rows, columns, layer } = parameter;
    if (Math.max(rows, columns) > dimensionMax) {
      throw new JobRefused(`a layer is wider than ${dimensionMax}: narrow it`);
    }
    const next = layers[layer + 1]?.kind;
    const gain = next === undefined ? 1 : next === 'relu' || next === 'leakyrelu' ? 6 : 3;
    const reach = unit * (isBias(parameter) ? 0.1 : Math.sqrt(gain / rows));
    const drawn = Array.from({ length: rows * columns }, () => Math.round(between(stream, -reach, reach)));
    return { shape: [rows, columns], values: weightType === 'i32' ? new Int32Array(drawn) : new Int16Array(drawn) };
  });
}

function fixedRows(all: ArrayLike<number>, width: number, rows: Uint32Array, bits: number): Int32Array {
  const values = new Int32Array(rows.length * width);
  for (const [place, row] of rows.entries()) {
    for (let column = 0; column < width; column += 1) {
      values[place * width + column] = Math.round(all[row * width + column]! * (1 << bits));
    }
  }
  return values;
}

function batchOf(data: Dataset, features: Float32Array, rows: Uint32Array, inputBits: number): Uint8Array {
  const width = featuresPerSample(data);
  const inputs = { shape: [rows.length, width], values: new Int16Array(fixedRows(features, width, rows, inputBits)) };
  const labels =
    data.targets === undefined
      ? { shape: [rows.length, 1], values: fixedRows(data.labels, 1, rows, 0) }
      : { shape: [rows.length, data.classes], values: fixedRows(data.targets, data.classes, rows, valueBits) };
  return encodeTensors([inputs, labels]);
}

/** Every row is in exactly one batch. Their sizes differ by one at most, and none exceeds the first. Throws `JobRefused`. */
export function denseJob(data: Dataset, settings: DenseSettings): DenseJob {
  if ('vocabulary' in data) throw new JobRefused('dense layers take numbers, and these features are tokens');
  if (data.targets !== undefined && peakOf(data.targets) > targetMax) {
    throw new JobRefused(`a number to predict is beyond ±${targetMax}: let the targets be standardised`);
  }
  const outputs = data.classes;
  const words = spelledOut(settings.layers ?? [defaultHiddenWidth], outputs, data.channels * data.height === 1);
  const layers = layersOf(words, featuresPerSample(data), outputs);
  const sizes = sizesOf(data, layers, settings.batch);
  const rows = data.labels.length;
  const count = Math.ceil(rows / sizes.batch);
  const predicts = data.targets === undefined ? 'classes' : 'numbers';
  const { rate = usualRate, seed = 1 } = settings;
  const steps = settings.steps ?? Math.max(count, within(usualSteps.epochs * count, usualSteps));
  const features = featuresOf(data);
  const training: DenseTraining = {
    layers,
    outputs,
    predicts,
    ...sizes,
    inputBits: inputBitsOf(features),
    rate,
    steps,
  };
  const stream = streamOf(childKey(seedKey(seed, 0), 'dense job'));
  const state = encodeTensors(firstState(training, stream));
  const order = permutation(rows, stream);
  const startOf = (index: number): number => Math.ceil((index * rows) / count);
  const batches = Array.from({ length: count }, (_, index) =>
    batchOf(data, features, order.subarray(startOf(index), startOf(index + 1)), training.inputBits),
  );
  return { code: assembled(denseSource(training)), batches, state, steps, layers: words };
}
