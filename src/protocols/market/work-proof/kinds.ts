/** The built-in kinds of job: their contracts, batches and first states. */
import { memoizeByIdentity, memoizeByText } from '../../../authoring/protocols/remembered.ts';
import { assert } from '../../../kernel/assert.ts';
import { childKey, seedKey } from '../../../kernel/draws.ts';
import { featuresPerSample, type Dataset, type PixelDataset } from '../../../ml/data/dataset.ts';
import { byteClassesMax } from '../../../ml/data/labels.ts';
import { drawBetween, permutation, streamOf, type Stream } from '../../../ml/streams.ts';
import { assembled } from '../vm/assembler.ts';
import { execute } from '../vm/machine.ts';
import { decodeTensors, encodeTensors } from '../vm/tensor-bytes.ts';
import type { Tensor } from '../vm/tensors.ts';
import {
  fractionBits,
  networkLimits,
  predictionSource,
  surrogateModulus,
  surrogateSource,
  trainingSource,
} from './contracts.ts';
import { describeWitnessLimit, witnessLimitOf, type WitnessLimit } from './referee.ts';
import type { Work } from './terms.ts';
import { takeStep } from './training.ts';

export const jobKinds = ['surrogate', 'softmax', 'mlp'] as const;
export type JobKind = (typeof jobKinds)[number];

export type JobOptions = WitnessLimit & {
  readonly seed: number;
  /** The training set, which `softmax` and `mlp` need. Samples that do not fill a batch are left out. */
  readonly data?: Dataset | undefined;
  readonly batch?: number | undefined;
  readonly hidden?: number | undefined;
  readonly rate?: number | undefined;
  /**
   * The gas that the job declares for a step; by default what a step uses. A surrogate stands for a larger contract
   * this way.
   */
  readonly stepGas?: number | undefined;
};

export const jobDefaults = { batch: 128, hidden: 64, rate: 0.1 } as const;

export type Job = { readonly work: Work; readonly state: Uint8Array };

/** The error for options from which no job can be made. */
export class JobRefused extends Error {
  static override readonly name = 'JobRefused';
  override readonly name = 'JobRefused';
}

const codeOf = memoizeByText(64, assembled);
/** More than any step within `networkLimits` uses. */
const ampleGas = 2_000_000_000;
/** What a witness needs for the code, the headers of the tensors and the proof of the batch. */
const reservedBytes = 2560;
const surrogateLanes = 4;
const surrogateBatches = 2;

/** Inputs have 8 bits, so an outlier is cut to this magnitude. */
const inputMax = 127 / (1 << fractionBits.input);

const toFixedPoint = (value: number): number =>
  Math.round(Math.max(-inputMax, Math.min(inputMax, value)) * (1 << fractionBits.input));

/** At most a sixteenth of a standardised feature lies beyond `inputMax`, so a quarter there are no outliers. */
function refuseUnscaled(data: Dataset): void {
  if ('pixels' in data) return;
  const cutCounts = new Uint32Array(featuresPerSample(data));
  for (const [at, value] of data.values.entries()) {
    if (Math.abs(value) > inputMax) cutCounts[at % cutCounts.length]! += 1;
  }
  const feature = cutCounts.findIndex((count) => count > 1 && 4 * count > data.labels.length);
  if (feature < 0) return;
  throw new JobRefused(`feature ${feature} is often beyond ±4, which the contract would cut off: remove features: raw`);
}

/** The standardised feature for each value of a pixel. */
const levelsOf = memoizeByIdentity(({ mean, deviation }: PixelDataset) =>
  Int8Array.from({ length: 256 }, (_, pixel) => toFixedPoint((pixel / 255 - mean) / deviation)),
);

function putLevels(row: Int8Array, pixels: Uint8Array, from: number, levels: Int8Array): void {
  for (let feature = 0; feature < row.length; feature += 1) row[feature] = levels[pixels[from + feature]!]!;
}

function putFixed(row: Int8Array, values: ArrayLike<number>, from: number): void {
  for (let feature = 0; feature < row.length; feature += 1) row[feature] = toFixedPoint(values[from + feature]!);
}

/** The standardised features of some samples, as the contracts take them. */
function inputsOf(data: Dataset, samples: Uint32Array): Tensor {
  const features = featuresPerSample(data);
  const values = new Int8Array(samples.length * features);
  samples.forEach((sample, index) => {
    const row = values.subarray(index * features, (index + 1) * features);
    if ('pixels' in data) putLevels(row, data.pixels, sample * features, levelsOf(data));
    else putFixed(row, data.values, sample * features);
  });
  return { shape: [samples.length, features], values };
}

/** Weights are uniform within ±1/√inputs, and biases are 0. */
function firstLayer(inputs: number, outputs: number, stream: Stream): Tensor[] {
  const reach = (1 << fractionBits.weight) / Math.sqrt(inputs);
  const weights = Int16Array.from({ length: inputs * outputs }, () => Math.round(drawBetween(stream, -reach, reach)));
  return [
    { shape: [inputs, outputs], values: weights },
    { shape: [1, outputs], values: new Int16Array(outputs) },
  ];
}

function demandWithin(name: string, value: number, most: number): void {
  if (Number.isInteger(value) && value >= 1 && value <= most) return;
  throw new JobRefused(`${name} is ${value}; the contract needs a whole number from 1 to ${most}`);
}

type Made = { readonly source: string; readonly batches: Uint8Array[]; readonly state: Uint8Array };

function network(kind: JobKind, options: JobOptions, stream: Stream): Made {
  const { data, hidden = jobDefaults.hidden, rate = jobDefaults.rate, batch: wanted = jobDefaults.batch } = options;
  if (data === undefined) throw new JobRefused(`a job of the kind ${kind} needs data`);
  if (data.targets !== undefined || 'vocabulary' in data) {
    throw new JobRefused(`${kind} needs data with features and classes`);
  }
  const features = featuresPerSample(data);
  const batch = Math.min(wanted, data.labels.length);
  demandWithin('the number of features', features, networkLimits.features);
  demandWithin('the number of classes', data.classes, byteClassesMax);
  demandWithin('batch', batch, networkLimits.batch);
  demandWithin('hidden', hidden, networkLimits.hidden);
  refuseUnscaled(data);
  if (!(rate > 0 && rate <= networkLimits.rate)) {
    throw new JobRefused(`rate is ${rate}; it must be above 0, up to ${networkLimits.rate}`);
  }
  const sizes = kind === 'mlp' ? [features, hidden, data.classes] : [features, data.classes];
  const weights = sizes.slice(1).reduce((sum, outputs, layer) => sum + (sizes[layer]! + 1) * outputs, 0);
  const stepBytes = 2 * weights + batch * (features + 1);
  const stepBytesMax = witnessLimitOf(options) - reservedBytes;
  if (stepBytes > stepBytesMax) {
    throw new JobRefused(
      `state and batch have ${stepBytes} bytes, and a referee takes ${stepBytesMax}: choose a smaller batch or model. ` +
        describeWitnessLimit(options),
    );
  }
  const state = encodeTensors(sizes.slice(1).flatMap((outputs, layer) => firstLayer(sizes[layer]!, outputs, stream)));
  const order = permutation(data.labels.length, stream);
  const batches = Array.from({ length: Math.floor(order.length / batch) }, (_, index) => {
    const samples = order.subarray(index * batch, (index + 1) * batch);
    const labels = { shape: [batch, 1], values: Uint8Array.from(samples, (sample) => data.labels[sample]!) };
    return encodeTensors([inputsOf(data, samples), labels]);
  });
  return { source: trainingSource({ layers: sizes.length - 1, classes: data.classes, batch, rate }), batches, state };
}

function surrogate(stream: Stream): Made {
  const lanes = (): Uint8Array =>
    encodeTensors([
      {
        shape: [surrogateLanes],
        values: Int32Array.from({ length: surrogateLanes }, () => Math.floor(stream() * surrogateModulus)),
      },
    ]);
  return { source: surrogateSource, state: lanes(), batches: Array.from({ length: surrogateBatches }, lanes) };
}

/** Builds a job of a built-in kind. The same options give the same bytes on every machine. Throws `JobRefused`. */
export function makeJob(kind: JobKind, options: JobOptions): Job {
  const stream = streamOf(childKey(seedKey(options.seed, 0), 'job'));
  const { source, batches, state } = kind === 'surrogate' ? surrogate(stream) : network(kind, options, stream);
  const code = codeOf(source);
  // These contracts have no branches, so every step uses the same gas.
  const { gas, problem } = takeStep({ code, stepGas: ampleGas, state, batch: batches[0]!, step: 0 });
  assert(problem === undefined, () => `the contract of ${kind} ends its step, but met ${problem}`);
  const { stepGas = gas } = options;
  if (stepGas < gas) throw new JobRefused(`stepGas is ${stepGas}, but a step of this ${kind} job uses ${gas}`);
  return { work: { code, batches, stepGas }, state };
}

const predictedAtOnce = 128;

/**
 * The share of the samples that the state of a `softmax` or `mlp` job classifies correctly. Undefined for any other
 * state.
 */
export function accuracyOf(state: Uint8Array, test: Dataset): number | undefined {
  const tensors = decodeTensors(state);
  if (tensors?.length !== 2 && tensors?.length !== 4) return undefined;
  const code = codeOf(predictionSource(tensors.length / 2));
  let correct = 0;
  for (let first = 0; first < test.labels.length; first += predictedAtOnce) {
    const labels = test.labels.subarray(first, first + predictedAtOnce);
    const outcome = execute(
      code,
      [
        ...tensors,
        inputsOf(
          test,
          Uint32Array.from(labels, (_, row) => first + row),
        ),
      ],
      ampleGas,
    );
    if (outcome.kind === 'trapped') return undefined;
    correct += labels.filter((label, row) => label === outcome.outputs[0]!.values[row]).length;
  }
  return correct / test.labels.length;
}
