/** A model file that was trained on a table or on images, and the predictions of the built-in networks for one row at a time. */
import { readFileSync } from 'node:fs';
import { inputsOf, type Encoding } from '../../../../ml/data/encoding.ts';
import { scalesOf } from '../../../../ml/data/recoding.ts';
import { parametersOfFile } from '../../../../ml/models/model-file.ts';
import { ModelRefused } from '../../../../ml/models/model-refused.ts';
import { fittedTo } from '../../../../ml/models/models.ts';
import { predictorMark } from '../../../../ml/models/predictor-file.ts';
import { readSafetensors, SafetensorsRefused, type SafetensorsFile } from '../../../../ml/models/safetensors-reader.ts';
import { loadLayers, requireFit } from '../../../../ml/training/layer-network.ts';
import { encodingIn, provenanceMetadataKeys } from '../../../../protocols/learning/training/provenance.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';

export interface TableModel extends SafetensorsFile {
  readonly path: string;
  readonly bytes: Uint8Array;
  readonly encoding: Encoding;
}

/** Whether a model's samples have the shape of a grey or a colour image. */
export const takesImages = ({ kind, shape: [channels] }: Encoding): boolean =>
  (kind === 'pixels' || kind === 'planes') && (channels === 1 || channels === 3);

/**
 * Reads the file of a model that takes the columns of a table, or images. Throws `CommandRefused` for any other file.
 */
export function readTableModel(path: string): TableModel {
  let bytes: Uint8Array;
  let file: SafetensorsFile;
  try {
    bytes = readFileSync(path);
    file = readSafetensors(bytes);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (error instanceof SafetensorsRefused) throw new CommandRefused(`${path} is no model file: ${message}`);
    throw code === undefined ? error : new CommandRefused(`${path} cannot be read (${code})`);
  }

  const encoding = encodingIn(file.metadata);
  if (encoding?.kind === 'text') {
    throw new CommandRefused(
      `${path} is a model of text: load it with TrainedModel of the Python SDK (docs/learning/text.md)`,
    );
  }
  if (encoding !== undefined && (encoding.columns?.[0] !== undefined || takesImages(encoding))) {
    return { ...file, path, bytes, encoding };
  }
  throw new CommandRefused(
    `${path} does not name the columns of a table or the size of an image: give arrays to TrainedModel of the Python SDK`,
  );
}

interface Layer {
  readonly weights: Float32Array;
  readonly biases: Float32Array;
}

/** Computes a model's outputs from its scaled inputs. */
type Forward = (inputs: Float64Array) => Float64Array;

const layerWordsIn = (kind: string): string[] => /^layers \((.*)\) with /u.exec(kind)?.[1]?.split(', ') ?? [];

/** The names of the layers of a network that has ReLU between dense layers and nothing else; none for any other. */
function denseLayerNames(kind: string): string[] {
  if (kind === 'softmax') return ['layer1'];
  if (kind.startsWith('mlp ')) return ['layer1', 'layer2'];

  const layers = layerWordsIn(kind);
  const alternates = layers.every((layer, at) => (at % 2 === 0 ? /^dense(?: \d+)?$/u.test(layer) : layer === 'relu'));
  return alternates && layers.length % 2 === 1 ? [...layers.keys()].filter((at) => at % 2 === 0).map(String) : [];
}

/** The names of a file's dense layers. A peer's file, which has the mark `data`, may not name its built-in model. */
function listDenseLayers({ tensors, metadata }: TableModel): string[] {
  const kind = metadata[provenanceMetadataKeys.model];
  if (kind !== undefined || metadata['data'] === undefined) return denseLayerNames(kind ?? '');
  return tensors.length === 2 ? ['layer1'] : ['layer1', 'layer2'];
}

/** Throws `CommandRefused` for another kind of model. */
function layersOf(model: TableModel): Layer[] {
  const { path, tensors, encoding } = model;
  const valuesOf = (name: string): Float32Array =>
    tensors.find((one) => one.name === name)?.values ?? new Float32Array();
  const layers = listDenseLayers(model).map((name) => ({
    weights: valuesOf(`${name}.weight`),
    biases: valuesOf(`${name}.bias`),
  }));

  const widths = [inputsOf(encoding), ...layers.map(({ biases }) => biases.length)];
  const fit = layers.every(({ weights }, at) => weights.length > 0 && weights.length === widths[at]! * widths[at + 1]!);
  if (layers.length > 0 && fit && widths.at(-1) === encoding.outputs.length) return layers;
  const remedy = 'use TrainedModel of the Python SDK, or take its inputs from --encode';
  throw new CommandRefused(
    `this command computes dense layers with ReLU between them, and ${path} holds another model: ${remedy}`,
  );
}

function applyLayer({ weights, biases }: Layer, inputs: Float64Array, outputs: Float64Array, rectifies: boolean): void {
  for (let unit = 0; unit < outputs.length; unit += 1) {
    let sum = biases[unit]!;
    for (let at = 0; at < inputs.length; at += 1) sum += weights[unit * inputs.length + at]! * inputs[at]!;
    outputs[unit] = rectifies ? Math.max(0, sum) : sum;
  }
}

function denseForwardOf(model: TableModel): Forward {
  const layers = layersOf(model);
  const outputs = layers.map(({ biases }) => new Float64Array(biases.length));
  return (inputs) => {
    for (const [at, layer] of layers.entries()) {
      applyLayer(layer, outputs[at - 1] ?? inputs, outputs[at]!, at < layers.length - 1);
    }
    return outputs.at(-1)!;
  };
}

/** Runs layers on the kernels of a training, over a data set whose one sample is overwritten for each image. */
function imageForwardOf({ path, bytes, encoding }: TableModel, layers: readonly string[]): Forward {
  const [channels, height, width] = encoding.shape;
  const classes = encoding.outputs.length;
  const data = {
    channels,
    height,
    width,
    classes,
    labels: Uint8Array.of(0),
    values: new Float32Array(inputsOf(encoding)),
  };
  const model = { name: 'layers', layers, loss: 'cross-entropy', ...fittedTo(data) } as const;
  try {
    requireFit(model, data, 1);
    const parameters = parametersOfFile(model, bytes);
    return (inputs) => {
      data.values.set(inputs);
      // A thread holds one network at a time, so none stays loaded while the caller waits for its output.
      const network = loadLayers(model, parameters, data, 1);
      const scores = network.outputsOf(Uint32Array.of(0)).slice();
      network.memory.free();
      return Float64Array.from({ length: classes }, (_, output) => scores[(output * scores.length) / classes]!);
    };
  } catch (error) {
    if (!(error instanceof ModelRefused || error instanceof SafetensorsRefused)) throw error;
    throw new CommandRefused(`${path} does not fit the layers that it names: ${error.message}`);
  }
}

function softmax(logits: Float64Array): Float64Array {
  const largest = logits.reduce((most, logit) => Math.max(most, logit));
  const odds = logits.map((logit) => Math.exp(logit - largest));
  const sum = odds.reduce((total, one) => total + one);
  return odds.map((one) => one / sum);
}

/**
 * Makes the function from unscaled inputs to the probability of each class, or to each target in its own units. Throws
 * `CommandRefused`.
 */
export function predictorOf(model: TableModel): (inputs: Float64Array) => Float64Array {
  if (predictorMark in model.metadata) {
    const remedy =
      'take its inputs from --encode, and what it needs from TrainedModel(path).predictor of the Python SDK';
    throw new CommandRefused(
      `${model.path} was scored by a predictor of your own, which this command lacks: ${remedy}`,
    );
  }
  const layers = layerWordsIn(model.metadata[provenanceMetadataKeys.model] ?? '');
  const forward =
    takesImages(model.encoding) && layers.length > 0 ? imageForwardOf(model, layers) : denseForwardOf(model);
  const { features, targets } = scalesOf(model.encoding);
  const hasPixels = model.encoding.kind === 'pixels';
  const scaled = new Float64Array(inputsOf(model.encoding));
  return (inputs) => {
    for (const [at, value] of inputs.entries()) {
      const pair = hasPixels ? 0 : at;
      const deviation = features?.deviations[pair] ?? (hasPixels ? 255 : 1);
      scaled[at] = deviation === 0 ? 0 : (value - (features?.means[pair] ?? 0)) / deviation;
    }

    const outputs = forward(scaled);
    if (model.encoding.predicts === 'classes') return softmax(outputs);
    return outputs.map((value, at) => value * (targets?.deviations[at] ?? 1) + (targets?.means[at] ?? 0));
  };
}
