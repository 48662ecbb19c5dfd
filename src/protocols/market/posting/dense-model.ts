/** The state of a job of dense layers as a model in floats, with PyTorch's names and shapes. */
import { featuresPerSample, type Dataset } from '../../../ml/data/dataset.ts';
import type { NamedTensor } from '../../../ml/models/safetensors.ts';
import { decodeTensors } from '../vm/tensor-bytes.ts';
import { weightBits } from './dense-contract.ts';
import { featuresOf } from './dense-job.ts';
import { activated, isBias, layersOf, parametersOf, type Layer } from './dense-layers.ts';

/** What gives a state its meaning. */
export type Network = { readonly layers: readonly string[]; readonly inputs: number; readonly outputs: number };

export const layersIn = ({ layers, inputs, outputs }: Network): Layer[] => layersOf(layers, inputs, outputs);

/** Undefined for a state of other shapes, as a cheater may leave it. */
export function weightsIn(state: Uint8Array, network: Network): NamedTensor[] | undefined {
  const tensors = decodeTensors(state);
  const parameters = parametersOf(layersIn(network));
  if (tensors?.length !== parameters.length) return undefined;
  if (parameters.some(({ rows, columns }, at) => tensors[at]!.shape.join() !== `${rows},${columns}`)) return undefined;
  return parameters.map((parameter, at) => {
    const { name, rows, columns } = parameter;
    const stored = tensors[at]!.values;
    const unit = 1 << weightBits[stored instanceof Int16Array ? 'i16' : 'i32'];
    const transposed = (place: number): number => stored[(place % rows) * columns + Math.floor(place / rows)]!;
    const values = Float32Array.from(stored, (_, place) => transposed(place) / unit);
    return { name, shape: isBias(parameter) ? [columns] : [columns, rows], values };
  });
}

function outputsOf(
  layers: readonly Layer[],
  weights: ReadonlyMap<string, Float32Array>,
  row: Float32Array,
): Float32Array {
  return layers.reduce((values, layer, index) => {
    if (layer.kind !== 'dense') return values.map((value) => activated(layer, value));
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
  const layers = layersIn(network);
  const features = featuresOf(test);
  const width = featuresPerSample(test);
  const predicted = Array.from(test.labels, (_, row) =>
    outputsOf(layers, weights, features.subarray(row * width, (row + 1) * width)),
  );
  const isCorrect = (scores: Float32Array, row: number): boolean =>
    scores.indexOf(Math.max(...scores)) === test.labels[row];
  const accuracy =
    test.targets === undefined
      ? predicted.filter(isCorrect).length / predicted.length
      : explainedShare(predicted, test.targets, test.classes);
  return Number.isFinite(accuracy) ? accuracy : null;
}
