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

/** The dense layers of `mlp` or `softmax`. Throws `CommandRefused` for another model. */
function layersOf({ path, tensors, metadata, encoding }: TableModel): Layer[] {
  const kind = metadata[provenanceMarks.model];
  const count = /^(?:mlp|softmax)\b/u.test(kind ?? '') ? tensors.length / 2 : 0;
  const valuesOf = (name: string): Float32Array =>
    tensors.find((one) => one.name === name)?.values ?? new Float32Array();
  const layers = Array.from({ length: count }, (_, at) => ({
    weights: valuesOf(`layer${at + 1}.weight`),
    biases: valuesOf(`layer${at + 1}.bias`),
  }));

  const widths = [inputsOf(encoding), ...layers.map(({ biases }) => biases.length)];
  const fit = layers.every(({ weights }, at) => weights.length > 0 && weights.length === widths[at]! * widths[at + 1]!);
  if (count > 0 && fit && widths.at(-1) === encoding.outputs.length) return layers;
  const remedy = 'use TrainedModel of the Python SDK, or take its inputs from --encode';
  throw new CommandRefused(`this command computes the models mlp and softmax, and ${path} holds another: ${remedy}`);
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
