/**
 * Carries the weights of a built-in network over to other columns, categories and outputs, by their names. A new name
 * gets weights of 0, so the network first predicts as it did, and no name gets the weights of another.
 */
import { isSame, scaledNames, type Encoding } from '../data/encoding.ts';
import { layersOf } from './layers.ts';
import type { Model } from './models.ts';
import { readSafetensors, SafetensorsRefused } from './safetensors-reader.ts';
import { writeSafetensors, type NamedTensor } from './safetensors.ts';

/** The encoding of a model's file, and the one that `fitTo` made of it. */
export interface Recoding {
  readonly from: Encoding;
  readonly to: Encoding;
}

interface Dense {
  readonly inputs: number;
  /** One row of `inputs` values for each unit. */
  readonly weights: Float32Array;
  readonly biases: Float32Array;
}

/** The dense layers that take the inputs and give the outputs. Undefined where another layer does, or users' code. */
function outerLayersOf(model: Model): { readonly first?: string | undefined; readonly last?: string | undefined } {
  if (model.name === 'softmax') return { first: 'layer1', last: 'layer1' };
  if (model.name === 'mlp') return { first: 'layer1', last: 'layer2' };
  if (model.name === 'cnn') return { last: 'fc' };
  if (model.name !== 'layers') return {};

  const layers = layersOf(model);
  const denseName = (at: number): string | undefined => (layers[at]?.kind === 'dense' ? String(at) : undefined);
  return {
    first: denseName(layers.findIndex(({ kind }) => kind !== 'dropout' && kind !== 'flatten')),
    last: denseName(layers.findLastIndex(({ tensors }) => tensors.length > 0)),
  };
}

/** For each of the `names`, its place among the `earlier` ones, or −1. */
function placesAmong(earlier: readonly string[], names: readonly string[]): number[] {
  const places = new Map(earlier.map((name, place) => [name, place]));
  return names.map((name) => places.get(name) ?? -1);
}

/** The scaled input of each category in the rows of other categories. A column that is gone counts as its mean. */
function restingInputs({ from, to }: Recoding): number[] {
  const kept = new Set(to.columns!.map(({ column }) => column));
  const isCategory = from.columns!.flatMap(({ column, kind, texts }) =>
    kind === 'texts' ? texts.map(() => kept.has(column)) : [kind === 'two texts' && kept.has(column)],
  );
  return isCategory.map((counts, at) => {
    const deviation = from.features?.deviations[at] ?? 0;
    return counts && deviation !== 0 ? -from.features!.means[at]! / deviation : 0;
  });
}

function withInputs({ inputs, weights, biases }: Dense, recoding: Recoding): Dense {
  const { from, to } = recoding;
  const named = placesAmong(scaledNames(from, 'features'), scaledNames(to, 'features'));
  // A column that was constant gave the input 0, so its weights are still the random first ones.
  const isUntrained = (place: number, at: number): boolean =>
    from.features?.deviations[place] === 0 && to.features?.deviations[at] !== 0;
  const places = named.map((place, at) => (isUntrained(place, at) ? -1 : place));
  const carried = new Set(places);
  const dropped = restingInputs(recoding).map((input, place) => (carried.has(place) ? 0 : input));

  const weightAt = (unit: number, place: number): number => (place < 0 ? 0 : weights[unit * inputs + place]!);
  const width = places.length;
  return {
    inputs: width,
    weights: new Float32Array(biases.length * width).map((_, at) =>
      weightAt(Math.floor(at / width), places[at % width]!),
    ),
    biases: biases.map((bias, unit) =>
      dropped.reduce((sum, input, place) => sum + input * weightAt(unit, place), bias),
    ),
  };
}

function withOutputs({ inputs, weights, biases }: Dense, { from, to }: Recoding): Dense {
  const places = placesAmong(from.outputs, to.outputs);
  const carried = new Float32Array(places.length * inputs);
  for (const [unit, place] of places.entries()) {
    if (place >= 0) carried.set(weights.subarray(place * inputs, (place + 1) * inputs), unit * inputs);
  }
  return { inputs, weights: carried, biases: Float32Array.from(places, (place) => biases[place] ?? 0) };
}

/** Changes one layer. Tensors that are not those of a dense layer stay, so that `parametersOfFile` names the fault. */
function changeLayer(tensors: Map<string, NamedTensor>, layer: string, change: (dense: Dense) => Dense): void {
  const [weight, bias] = [tensors.get(`${layer}.weight`), tensors.get(`${layer}.bias`)];
  if (weight?.shape.length !== 2 || bias === undefined || bias.values.length !== weight.shape[0]) return;
  const { inputs, weights, biases } = change({ inputs: weight.shape[1]!, weights: weight.values, biases: bias.values });
  tensors.set(weight.name, { name: weight.name, shape: [biases.length, inputs], values: weights });
  tensors.set(bias.name, { name: bias.name, shape: [biases.length], values: biases });
}

/** The model's file with weights for the encoding `to`. Throws `SafetensorsRefused`. */
export function carryWeights(model: Model, file: Uint8Array, recoding: Recoding): Uint8Array {
  const { from, to } = recoding;
  if (isSame(from, to)) return file;
  const isTable = from.kind === 'columns' && from.columns !== null;
  const hasOtherInputs = isTable && !isSame(scaledNames(from, 'features'), scaledNames(to, 'features'));
  const hasOtherOutputs = !isSame(from.outputs, to.outputs);
  const { first, last } = outerLayersOf(model);
  if (hasOtherInputs && first === undefined) {
    throw new SafetensorsRefused('the data have other columns or categories, which only a dense first layer can take');
  }
  if (hasOtherOutputs && last === undefined) {
    throw new SafetensorsRefused(`the data have other ${to.predicts}, which only a dense last layer can give`);
  }
  if (first === undefined && !hasOtherOutputs) return file;

  const { tensors, metadata } = readSafetensors(file);
  const byName = new Map(tensors.map((tensor) => [tensor.name, tensor]));
  if (isTable && first !== undefined) changeLayer(byName, first, (dense) => withInputs(dense, recoding));
  if (hasOtherOutputs) changeLayer(byName, last!, (dense) => withOutputs(dense, recoding));
  return writeSafetensors([...byName.values()], metadata);
}
