/** Makes a job from samples and layers: its contract, its batches and its first state. */
import { childKey, seedKey } from '../../../kernel/draws.ts';
import { featuresPerSample, normalisedPixels, type Dataset } from '../../../ml/data/dataset.ts';
import type { Shape } from '../../../ml/models/layers.ts';
import { fittedTo } from '../../../ml/models/models.ts';
import { drawBetween, permutation, streamOf, type Stream } from '../../../ml/streams.ts';
import { bundleBatchesMax, bundleBytesMax } from '../exchange/messages.ts';
import { assembled } from '../vm/assembler.ts';
import { dimensionMax } from '../vm/limits.ts';
import { encodeTensors } from '../vm/tensor-bytes.ts';
import type { Tensor } from '../vm/tensors.ts';
import { JobRefused } from '../work-proof/kinds.ts';
import type { Bundle } from '../work-proof/terms.ts';
import { sizesOf, type StepLimits } from './batch-size.ts';
import { valueBits } from './fixed-point.ts';
import { contractSource, weightBits, type LayerTraining } from './layer-contract.ts';
import {
  defaultHiddenWidth,
  isBias,
  isPooling,
  isSpatial,
  layersOf,
  parametersOf,
  spelledOut,
  withFlattening,
} from './layers.ts';

/** How a job on several providers differs from the same job on one, so that it learns as much. */
export type Matching = {
  readonly shards: number;
  readonly rounds: number;
  /** Multiplies the default steps. */
  readonly stepFactor: number;
  readonly halvesBatch: boolean;
};

/** What is left out follows from the table. */
export type LayerSettings = {
  readonly layers?: readonly (string | number)[];
  readonly batch?: number;
  readonly rate?: number;
  readonly steps?: number;
  readonly seed?: number;
  readonly matching?: Matching;
  readonly limits?: StepLimits | undefined;
};

export type LayerJob = Bundle & {
  readonly state: Uint8Array;
  readonly steps: number;
  /** The rows of the largest batch, at most. */
  readonly batch: number;
  readonly layers: readonly string[];
  /** The shape of a sample, if it matters to the layers. */
  readonly shape?: Shape;
};

type Features = Float32Array | Uint8Array;
type Inputs = Pick<LayerTraining, 'inputBits' | 'pixelInputs'> & { readonly features: Features };

const usualRate = 0.2;
const usualSteps = { least: 500, most: 20_000, epochs: 60, spatialEpochs: 8 } as const;
const inputBitsBounds = { least: 4, most: 12 } as const;
const targetMax = 511;
/** Further shuffles of the rows fill a bundle up to this size, which leaves room for the contract and the encoding. */
const shuffledBytesMax = bundleBytesMax - 1024 * 1024;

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

/** What batches are cut from. Pixels stay bytes for spatial layers, which halves the data that travel. */
function inputsOf(data: Dataset, keepsBytes: boolean): Inputs {
  if (!keepsBytes || 'values' in data) {
    const features = featuresOf(data);
    return { features, inputBits: inputBitsOf(features) };
  }
  const levels = normalisedPixels(data);
  const inputBits = inputBitsOf(levels);
  const pixelInputs = Array.from(levels, (level) => Math.round(level * (1 << inputBits)));
  return { features: data.pixels, inputBits, pixelInputs };
}

/** Hidden layers keep the variance of their inputs (He et al., "Delving deep into rectifiers", 2015). */
function firstState({ layers, weightType }: LayerTraining, stream: Stream): Tensor[] {
  const unit = 1 << weightBits[weightType];
  return parametersOf(layers).map((parameter) => {
    const { rows, columns, layer } = parameter;
    if (Math.max(rows, columns) > dimensionMax) {
      throw new JobRefused(`a layer is wider than ${dimensionMax}: narrow it`);
    }
    const next = layers.slice(layer + 1).find((one) => !isPooling(one))?.kind;
    const gain = next === undefined ? 1 : next === 'relu' || next === 'leakyrelu' ? 6 : 3;
    const reach = unit * (isBias(parameter) ? 0.1 : Math.sqrt(gain / rows));
    const drawn = Array.from({ length: rows * columns }, () => Math.round(drawBetween(stream, -reach, reach)));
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

function batchOf(data: Dataset, features: Features, rows: Uint32Array, inputBits: number): Uint8Array {
  const width = featuresPerSample(data);
  const values =
    features instanceof Uint8Array
      ? new Uint8Array(fixedRows(features, width, rows, 0))
      : new Int16Array(fixedRows(features, width, rows, inputBits));
  const inputs = { shape: [rows.length, width], values };
  const labels =
    data.targets === undefined
      ? { shape: [rows.length, 1], values: fixedRows(data.labels, 1, rows, 0) }
      : { shape: [rows.length, data.classes], values: fixedRows(data.targets, data.classes, rows, valueBits) };
  return encodeTensors([inputs, labels]);
}

/** The layers of a job in full, the shape of a sample, and whether that shape matters to them. */
export function fitLayers(data: Dataset, { layers = [defaultHiddenWidth] }: LayerSettings) {
  const { shape } = fittedTo(data);
  const given = spelledOut(layers, data.classes, data.channels * data.height === 1);
  const givenLayers = layersOf(given, shape, data.classes);
  const spatial = isSpatial(givenLayers);
  return { words: spatial ? withFlattening(given, givenLayers) : given, shape, spatial };
}

/**
 * How many shuffles of the rows a job holds. `batches` are those of one shuffle. A shard that repeats a small part of
 * the rows overfits them, and the mean of such shards learns little. So a job has one shuffle for each shard, unless a
 * round makes fewer passes over the rows, or the bundle has no room for so many.
 */
function countShuffles(batches: readonly Uint8Array[], steps: number, { shards, rounds }: Matching): number {
  const bytes = batches.reduce((sum, { length }) => sum + length, 0);
  const passesPerRound = steps / batches.length / rounds;
  const fitting = Math.min(shuffledBytesMax / bytes, bundleBatchesMax / batches.length);
  return Math.max(1, Math.floor(Math.min(shards, passesPerRound, fitting)));
}

/**
 * The batches hold one shuffle of the rows, or with `matching` several. Their sizes differ by one at most, and none
 * exceeds the first. Throws `JobRefused`.
 */
export function layerJob(data: Dataset, settings: LayerSettings): LayerJob {
  if ('vocabulary' in data) throw new JobRefused('the layers of a job take numbers, and these features are tokens');
  if (data.targets !== undefined && peakOf(data.targets) > targetMax) {
    throw new JobRefused(`a number to predict is beyond ±${targetMax}: let the targets be standardised`);
  }
  const outputs = data.classes;
  const { words, shape, spatial } = fitLayers(data, settings);

  const { features, ...scale } = inputsOf(data, spatial);
  const predicts = data.targets === undefined ? 'classes' : 'numbers';
  const model = { layers: layersOf(words, shape, outputs), outputs, predicts, ...scale } as const;
  const { rate = usualRate, seed = 1, matching, limits } = settings;
  const sizes = sizesOf({ ...model, limits }, data.labels.length, settings.batch);
  const epochs = spatial ? usualSteps.spatialEpochs : usualSteps.epochs;
  const rows = data.labels.length;
  const stepsPerPass = Math.ceil(rows / sizes.batch);
  const stepsOfOneProvider = Math.max(stepsPerPass, within(epochs * stepsPerPass, usualSteps));
  const steps = settings.steps ?? Math.ceil((matching?.stepFactor ?? 1) * stepsOfOneProvider);
  const batch = matching?.halvesBatch === true ? Math.ceil(sizes.batch / 2) : sizes.batch;
  const training: LayerTraining = { ...model, ...sizes, batch, rate, steps };

  const stream = streamOf(childKey(seedKey(seed, 0), 'dense job'));
  const state = encodeTensors(firstState(training, stream));
  const count = Math.ceil(rows / batch);
  const startOf = (index: number): number => Math.ceil((index * rows) / count);
  const shuffleIntoBatches = (): Uint8Array[] => {
    const order = permutation(rows, stream);
    return Array.from({ length: count }, (_, index) =>
      batchOf(data, features, order.subarray(startOf(index), startOf(index + 1)), training.inputBits),
    );
  };
  const first = shuffleIntoBatches();
  const shuffles = matching === undefined ? 1 : countShuffles(first, steps, matching);
  const batches = [first, ...Array.from({ length: shuffles - 1 }, shuffleIntoBatches)].flat();

  const code = assembled(contractSource(training));
  return { code, batches, state, steps, batch, layers: words, ...(spatial && { shape }) };
}
