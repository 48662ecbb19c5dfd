/** The networks for which a contract can be generated: dense layers, with activations between them. */
import { exp } from '../../../kernel/arithmetic.ts';
import { LayerWords } from '../../../ml/models/layer-words.ts';
import { ModelRefused } from '../../../ml/models/model-refused.ts';
import { JobRefused } from '../work-proof/kinds.ts';

/** A dense layer takes five of the machine's locals, and an activation takes one. */
export const layersMax = 40;
export const defaultHiddenWidth = 64;

export type Dense = {
  readonly kind: 'dense';
  readonly inputs: number;
  readonly outputs: number;
  readonly hasBias: boolean;
};

export type Activation =
  | { readonly kind: 'relu' | 'tanh' | 'sigmoid' | 'flatten' }
  | { readonly kind: 'leakyrelu'; readonly slope: number };

export type Layer = Dense | Activation;

/** One tensor of a state, with its name in PyTorch. Weights are inputs × outputs, and a bias is one row. */
export type Parameter = {
  readonly name: string;
  readonly rows: number;
  readonly columns: number;
  readonly layer: number;
};

export function parametersOf(layers: readonly Layer[]): Parameter[] {
  return layers.flatMap((one, layer) => {
    if (one.kind !== 'dense') return [];
    const weight = { name: `${layer}.weight`, rows: one.inputs, columns: one.outputs, layer };
    return one.hasBias ? [weight, { ...weight, name: `${layer}.bias`, rows: 1 }] : [weight];
  });
}

export const isBias = ({ name }: Parameter): boolean => name.endsWith('.bias');

export const weightCountOf = (layers: readonly Layer[]): number =>
  parametersOf(layers).reduce((sum, { rows, columns }) => sum + rows * columns, 0);

const sigmoid = (value: number): number => 1 / (1 + exp(-Math.max(-40, Math.min(40, value))));

export function activated(activation: Activation, value: number): number {
  switch (activation.kind) {
    case 'relu':
      return Math.max(0, value);
    case 'leakyrelu':
      return Math.max(value, activation.slope * value);
    case 'tanh':
      return 2 * sigmoid(2 * value) - 1;
    case 'sigmoid':
      return sigmoid(value);
    case 'flatten':
      return value;
  }
}

/** A list of numbers stands for hidden ReLU layers of these widths, and a last layer that fits the data. */
export function spelledOut(given: readonly (string | number)[], outputs: number, isFlat: boolean): string[] {
  const words = given.map((one) => String(one).trim());
  if (!words.every((one) => /^\d+$/u.test(one))) return words;
  const hidden = words.flatMap((width) => [`dense ${width}`, 'relu']);
  return [...(isFlat ? [] : ['flatten']), ...hidden, `dense ${outputs}`];
}

function layerOf(text: string, inputs: number): Layer {
  const words = new LayerWords(text);
  const { kind } = words;
  if (kind === 'dense') return { kind, inputs, outputs: words.count('outputs'), hasBias: words.hasBias() };
  if (kind === 'leakyrelu') return { kind, slope: words.fraction('slope', 0.01) };
  if (kind === 'relu' || kind === 'tanh' || kind === 'sigmoid' || kind === 'flatten') return { kind };
  throw new ModelRefused(
    'a job takes dense, relu, leakyrelu, tanh, sigmoid and flatten; others need your own contract',
  );
}

/** Reads layers as `training.model.layers` has them. Throws `JobRefused`. */
export function layersOf(texts: readonly string[], inputs: number, outputs: number): Layer[] {
  if (texts.length > layersMax) throw new JobRefused(`there are ${texts.length} layers, and a job takes ${layersMax}`);
  const layers: Layer[] = [];
  let width = inputs;
  for (const text of texts) {
    try {
      const layer = layerOf(text, width);
      if (layer.kind === 'dense') width = layer.outputs;
      layers.push(layer);
    } catch (error) {
      if (!(error instanceof ModelRefused)) throw error;
      throw new JobRefused(`layer ${layers.length + 1}, "${text}": ${error.message}`);
    }
  }
  if (layers.at(-1)?.kind !== 'dense' || width !== outputs) {
    throw new JobRefused(
      `the last layer gives one value for each class or number to predict: end with "dense ${outputs}"`,
    );
  }
  if (layers.find(({ kind }) => kind !== 'flatten')?.kind !== 'dense') {
    throw new JobRefused('an activation comes before the first dense layer: remove it');
  }
  return layers;
}
