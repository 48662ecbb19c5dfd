/** The state of a job of layers as a model in floats, with PyTorch's names and shapes. */
import { assert } from '../../../kernel/assert.ts';
import { featuresPerSample, type Dataset } from '../../../ml/data/dataset.ts';
import { fittedTo, tensorsOf } from '../../../ml/models/models.ts';
import type { NamedTensor } from '../../../ml/models/safetensors.ts';
import { evaluationBatch, loadLayers } from '../../../ml/training/layer-network.ts';
import { defaultLoss } from '../../../ml/training/losses.ts';
import { decodeTensors } from '../vm/tensor-bytes.ts';
import { weightBits } from './layer-contract.ts';
import { featuresOf } from './layer-job.ts';
import { applyActivation, hasWindow, layersOf, parametersOf, type Layer } from './layers.ts';

/** What gives a state its meaning. `shape` is that of a sample, if it matters to the layers. */
export type Network = {
  readonly layers: readonly string[];
  readonly inputs: number;
  readonly outputs: number;
  readonly shape?: readonly number[];
};

export const layersIn = ({ layers, inputs, outputs, shape = [inputs] }: Network): Layer[] =>
  layersOf(layers, shape, outputs);

/**
 * The weights in a job's state. Undefined if the state has other shapes than the network, which a cheater may cause.
 */
export function weightsIn(state: Uint8Array, network: Network): NamedTensor[] | undefined {
  const tensors = decodeTensors(state);
  const parameters = parametersOf(layersIn(network));
  if (tensors?.length !== parameters.length) return undefined;
  if (parameters.some(({ rows, columns }, at) => tensors[at]!.shape.join() !== `${rows},${columns}`)) return undefined;
  return parameters.map(({ name, shape, rows, columns }, at) => {
    const stored = tensors[at]!.values;
    const unit = 1 << weightBits[stored instanceof Int16Array ? 'i16' : 'i32'];
    const transposed = (place: number): number => stored[(place % rows) * columns + Math.floor(place / rows)]!;
    const values = Float32Array.from(stored, (_, place) => transposed(place) / unit);
    return { name, shape, values };
  });
}

type Weights = ReadonlyMap<string, Float32Array>;

function outputsOf(layers: readonly Layer[], weights: Weights, row: Float32Array): Float32Array {
  return layers.reduce((values, layer, index) => {
    assert(!hasWindow(layer), 'a network without a shape has no window');
    if (layer.kind !== 'dense') return values.map((value) => applyActivation(layer, value));
    const matrix = weights.get(`${index}.weight`)!;
    const biases = weights.get(`${index}.bias`) ?? new Float32Array(layer.outputs);
    return biases.map((bias, output) => {
      let sum = bias;
      for (let input = 0; input < layer.inputs; input += 1) {
        sum += values[input]! * matrix[output * layer.inputs + input]!;
      }
      return sum;
    });
  }, row);
}

/** The outputs for each sample, from sums of 64 bits. */
function predictDense(test: Dataset, weights: Weights, network: Network): Float32Array[] {
  const layers = layersIn(network);
  const features = featuresOf(test);
  const width = featuresPerSample(test);
  return Array.from(test.labels, (_, row) =>
    outputsOf(layers, weights, features.subarray(row * width, (row + 1) * width)),
  );
}

/** The outputs for each sample, from the kernels of a training. */
function predictSpatial(test: Dataset, weights: Weights, { layers, outputs }: Network): Float32Array[] {
  if (test.labels.length === 0) return [];
  const model = { name: 'layers', layers, loss: defaultLoss(test), ...fittedTo(test) } as const;
  const parameters = Float32Array.from(tensorsOf(model).flatMap(({ name }) => [...weights.get(name)!]));
  const loaded = loadLayers(model, parameters, test, evaluationBatch);
  try {
    const rows = Uint32Array.from(test.labels.keys());
    const predicted: Float32Array[] = [];
    for (let first = 0; first < rows.length; first += evaluationBatch) {
      const samples = rows.subarray(first, first + evaluationBatch);
      const scores = loaded.outputsOf(samples);
      const columns = scores.length / outputs;
      for (const sample of samples.keys()) {
        predicted.push(Float32Array.from({ length: outputs }, (_, output) => scores[output * columns + sample]!));
      }
    }
    return predicted;
  } finally {
    loaded.memory.free();
  }
}

function explainedShare(predicted: readonly Float32Array[], targets: Float32Array, width: number): number {
  let missed = 0;
  let spread = 0;
  for (let column = 0; column < width; column += 1) {
    const wanted = predicted.map((_, row) => targets[row * width + column]!);
    const mean = wanted.reduce((sum, value) => sum + value, 0) / wanted.length;
    for (const [row, value] of wanted.entries()) {
      const error = predicted[row]![column]! - value;
      missed += error * error;
      spread += (value - mean) * (value - mean);
    }
  }
  return 1 - missed / spread;
}

/** The share of rows that are classified correctly, or R² for numbers. Null where neither is defined. */
export function accuracyOn(test: Dataset, state: Uint8Array, network: Network): number | null {
  const tensors = weightsIn(state, network);
  if (tensors === undefined) return null;
  const weights = new Map(tensors.map(({ name, values }) => [name, values]));
  const predicted = (network.shape === undefined ? predictDense : predictSpatial)(test, weights, network);
  const isCorrect = (scores: Float32Array, row: number): boolean =>
    scores.indexOf(Math.max(...scores)) === test.labels[row];
  const accuracy =
    test.targets === undefined
      ? predicted.filter(isCorrect).length / predicted.length
      : explainedShare(predicted, test.targets, test.classes);
  return Number.isFinite(accuracy) ? accuracy : null;
}
