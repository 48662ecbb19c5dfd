/**
 * The weights of a model of TensorFlow.js, named by the places of their layers, such as `0.kernel`. The library's own
 * names count all layers that the process has ever made.
 */
import * as tf from '@tensorflow/tfjs-core';
import type { FirstTensor, Weights } from '../../../ml/models/own-model.ts';
import { readSafetensors } from '../../../ml/models/safetensors-reader.ts';

/** What is used of the classes of tfjs-layers, which the user installs. */
export interface LayerVariable {
  readonly originalName: string;
  readonly shape: number[];
  read(): tf.Variable;
}

export interface Layer {
  readonly layers?: readonly Layer[];
  readonly weights: readonly LayerVariable[];
  readonly trainableWeights: readonly LayerVariable[];
  getClassName(): string;
}

export interface NamedVariable extends Required<Pick<FirstTensor, 'kind' | 'normalisation'>> {
  readonly name: string;
  readonly variable: tf.Variable;
}

const statisticKinds = new Map<string, NamedVariable['kind']>([
  ['moving_mean', 'statistic'],
  ['moving_variance', 'variance'],
]);

export function variablesOf(model: Layer): NamedVariable[] {
  const trained = new Set(model.trainableWeights);
  const found = new Map<LayerVariable, NamedVariable>();
  const visit = (layer: Layer, prefix: string): void => {
    layer.layers?.forEach((inner, place) => visit(inner, `${prefix}${place}.`));
    const isFrozen = Reflect.get(layer, 'trainable') === false;
    const names = layer.weights.map(({ originalName }) => originalName.split('/').at(-1)!);
    for (const [place, weight] of layer.weights.entries()) {
      if (found.has(weight)) continue;
      const own = names[place]!;
      const untrained = isFrozen ? undefined : statisticKinds.get(own);
      found.set(weight, {
        // Both directions of a recurrent layer have the same names.
        name: `${prefix}${own}${names.indexOf(own) < place ? `.${place}` : ''}`,
        variable: weight.read(),
        kind: trained.has(weight) ? 'trained' : (untrained ?? 'frozen'),
        normalisation: layer.getClassName().endsWith('Normalization'),
      });
    }
  };
  visit(model, '');
  return [...found.values()];
}

/** Copies weights into the variables of the same names. */
export function assign(variables: readonly NamedVariable[], weights: Weights): void {
  tf.tidy(() => {
    for (const { name, variable } of variables) variable.assign(tf.tensor(weights[name]!.slice(), variable.shape));
  });
}

/** Changes nothing unless the file has exactly the model's tensors. */
export function loadFile(model: object, safetensors: Uint8Array): void {
  const variables = variablesOf(model as Layer);
  const { tensors } = readSafetensors(safetensors);
  const stored = new Set(tensors.map(({ name, shape }) => `${name} [${shape.join(', ')}]`));
  const wanted = new Set(variables.map(({ name, variable }) => `${name} [${variable.shape.join(', ')}]`));
  const odd = [...wanted, ...stored].find((tensor) => wanted.has(tensor) !== stored.has(tensor));
  if (odd !== undefined) {
    throw new Error(`only the ${wanted.has(odd) ? 'model' : 'file'} has ${odd}: make the model as the training did`);
  }
  assign(variables, Object.fromEntries(tensors.map(({ name, values }) => [name, values])));
}
