/** A model file that was trained on a table, and the predictions of the built-in networks for one row at a time. */
import { readFileSync } from 'node:fs';
import { inputsOf, type Encoding } from '../../../../ml/data/encoding.ts';
import { scalesOf } from '../../../../ml/data/recoding.ts';
import { readSafetensors, SafetensorsRefused, type SafetensorsFile } from '../../../../ml/models/safetensors-reader.ts';
import { encodingIn, provenanceMarks } from '../../../../protocols/learning/training/provenance.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';

export interface TableModel extends SafetensorsFile {
  readonly path: string;
  readonly encoding: Encoding;
}

/** Throws `CommandRefused`. */
export function readTableModel(path: string): TableModel {
  let file: SafetensorsFile;
  try {
    file = readSafetensors(readFileSync(path));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (error instanceof SafetensorsRefused) throw new CommandRefused(`${path} is no model file: ${message}`);
    throw code === undefined ? error : new CommandRefused(`${path} cannot be read (${code})`);
  }

  const encoding = encodingIn(file.metadata);
  if (encoding?.columns?.[0] !== undefined) return { ...file, path, encoding };
  throw new CommandRefused(`${path} does not name the columns of a table: predict with TrainedModel of the Python SDK`);
}

interface Layer {
  readonly weights: Float32Array;
  readonly biases: Float32Array;
}

/** The names of the layers of a network that has ReLU between dense layers and nothing else; none for any other. */
function denseLayerNames(kind: string): string[] {
  if (kind === 'softmax') return ['layer1'];
  if (kind.startsWith('mlp ')) return ['layer1', 'layer2'];

  const layers = /^layers \((.*)\) with /u.exec(kind)?.[1]?.split(', ') ?? [];
  const alternates = layers.every((layer, at) => (at % 2 === 0 ? /^dense(?: \d+)?$/u.test(layer) : layer === 'relu'));
  return alternates && layers.length % 2 === 1 ? [...layers.keys()].filter((at) => at % 2 === 0).map(String) : [];
}

/** Throws `CommandRefused` for another kind of model. */
function layersOf({ path, tensors, metadata, encoding }: TableModel): Layer[] {
  const valuesOf = (name: string): Float32Array =>
    tensors.find((one) => one.name === name)?.values ?? new Float32Array();
  const layers = denseLayerNames(metadata[provenanceMarks.model] ?? '').map((name) => ({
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
  const layers = layersOf(model);
  const { features, targets } = scalesOf(model.encoding);
  const values = [inputsOf(model.encoding), ...layers.map(({ biases }) => biases.length)].map(
    (width) => new Float64Array(width),
  );
  return (inputs) => {
    for (const [at, value] of inputs.entries()) {
      const deviation = features?.deviations[at] ?? 1;
      values[0]![at] = deviation === 0 ? 0 : (value - (features?.means[at] ?? 0)) / deviation;
    }
    for (const [at, layer] of layers.entries()) applyLayer(layer, values[at]!, values[at + 1]!, at < layers.length - 1);

    const outputs = values.at(-1)!;
    if (model.encoding.predicts === 'classes') return softmax(outputs);
    return outputs.map((value, at) => value * (targets?.deviations[at] ?? 1) + (targets?.means[at] ?? 0));
  };
}
