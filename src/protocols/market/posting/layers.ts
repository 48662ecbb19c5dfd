/** The networks for which a contract can be generated: dense layers, convolution, pooling and activations. */
import { exp } from '../../../kernel/arithmetic.ts';
import { LayerWords } from '../../../ml/models/layer-words.ts';
import { shapeLayer, sizeOf, type Shape, type Sliding } from '../../../ml/models/layers.ts';
import { ModelRefused } from '../../../ml/models/model-refused.ts';
import { elementsMax } from '../vm/limits.ts';
import { JobRefused } from '../work-proof/kinds.ts';

/** A dense layer takes five of the machine's locals, and an activation takes one. */
export const layersMax = 40;
/** A convolution takes seven locals. */
const windowLayersMax = 12;
export const defaultHiddenWidth = 64;

/** The shapes of one sample before and after a layer. */
type Shaped = { readonly input: Shape; readonly output: Shape };
type Weighted = Shaped & { readonly inputs: number; readonly outputs: number; readonly hasBias: boolean };

export type Dense = Weighted & { readonly kind: 'dense' };
/** A convolutional layer. Its `inputs` are the values under one window, and its `outputs` are the filters. */
export type Convolution = Weighted & { readonly kind: 'conv'; readonly sliding: Sliding };
export type Pooling = Shaped & { readonly kind: 'maxpool' | 'avgpool'; readonly sliding: Sliding };
export type WindowLayer = Convolution | Pooling;

export type Activation =
  | { readonly kind: 'relu' | 'tanh' | 'sigmoid' | 'flatten' | 'reshape' }
  | { readonly kind: 'leakyrelu'; readonly slope: number };

export type Layer = Dense | WindowLayer | (Activation & Shaped);

export const hasWeights = (layer: Layer): layer is Dense | Convolution => 'hasBias' in layer;
export const hasWindow = (layer: Layer): layer is WindowLayer => 'sliding' in layer;
export const isPooling = (layer: Layer): layer is Pooling => hasWindow(layer) && !hasWeights(layer);
const keepsValues = ({ kind }: Layer): boolean => kind === 'flatten' || kind === 'reshape';

/** Whether the shape of a sample matters to the layers, and not only its size. */
export const isSpatial = (layers: readonly Layer[]): boolean =>
  layers.some((layer) => hasWindow(layer) || layer.kind === 'reshape');

/** One tensor of a state, with its name and shape in PyTorch. Weights are inputs × outputs, and a bias is one row. */
export type Parameter = {
  readonly name: string;
  readonly shape: Shape;
  readonly rows: number;
  readonly columns: number;
  readonly layer: number;
};

export function parametersOf(layers: readonly Layer[]): Parameter[] {
  return layers.flatMap((one, layer) => {
    if (!hasWeights(one)) return [];
    const shape =
      one.kind === 'dense' ? [one.outputs, one.inputs] : [one.outputs, one.input[0]!, ...one.sliding.kernel];
    const weight = { name: `${layer}.weight`, shape, rows: one.inputs, columns: one.outputs, layer };
    return one.hasBias ? [weight, { ...weight, name: `${layer}.bias`, shape: [one.outputs], rows: 1 }] : [weight];
  });
}

export const isBias = ({ name }: Parameter): boolean => name.endsWith('.bias');

export const weightCountOf = (layers: readonly Layer[]): number =>
  parametersOf(layers).reduce((sum, { rows, columns }) => sum + rows * columns, 0);

const sigmoid = (value: number): number => 1 / (1 + exp(-Math.max(-40, Math.min(40, value))));

export function applyActivation(activation: Activation, value: number): number {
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
    case 'reshape':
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

/**
 * Adds `flatten` where PyTorch needs it: before `dense` and `reshape`, and at the end. A sequence is reshaped first,
 * because the Python SDK gives it as an image of one line.
 */
export function withFlattening(texts: readonly string[], layers: readonly Layer[]): string[] {
  const sample = layers[0]!.input;
  const needsFlatten = ({ kind, input }: Layer): boolean =>
    (kind === 'dense' || kind === 'reshape') && input.length > 1;
  return [
    ...(sample.length === 2 && hasWindow(layers[0]!) ? ['flatten', `reshape ${sample.join('x')}`] : []),
    ...texts.flatMap((text, index) => (needsFlatten(layers[index]!) ? ['flatten', text] : [text])),
    ...(layers.at(-1)!.output.length > 1 ? ['flatten'] : []),
  ];
}

const jobKinds = [
  'dense',
  'conv',
  'maxpool',
  'avgpool',
  'relu',
  'leakyrelu',
  'tanh',
  'sigmoid',
  'flatten',
  'reshape',
] as const;

function layerOf(text: string, input: Shape, index: number): Layer {
  const words = new LayerWords(text);
  const kind = jobKinds.find((one) => one === words.kind);
  if (kind === undefined) throw new ModelRefused(`a job takes ${jobKinds.join(', ')}; others need your own contract`);

  const { output, tensors, sliding, fraction } = shapeLayer(words, input, index);
  const weighted = (): Weighted => ({
    input,
    output,
    inputs: tensors[0]!.fanIn,
    outputs: output[0]!,
    hasBias: words.hasBias(),
  });
  switch (kind) {
    case 'dense':
      return { kind, ...weighted() };
    case 'conv':
      return checkWindow({ kind, ...weighted(), sliding: sliding! });
    case 'maxpool':
    case 'avgpool':
      return checkWindow({ kind, input, output, sliding: sliding! });
    case 'leakyrelu':
      return { kind, input, output, slope: fraction! };
    default:
      return { kind, input, output };
  }
}

/** Refuses a layer for which no batch is small enough. The indices of all others fit the machine's integers. */
function checkWindow(layer: WindowLayer): WindowLayer {
  const { input, output, sliding } = layer;
  const paddedArea = sizeOf(sliding.padding.map((padding, side) => input[side + 1]! + 2 * padding));
  const values = input[0]! * Math.max(paddedArea, sizeOf(sliding.kernel) * sizeOf(output.slice(1)));
  if (values <= elementsMax) return layer;
  throw new ModelRefused(
    `it reads ${values} values of each sample, and a job takes ${elementsMax}: use smaller images, kernels or padding`,
  );
}

function checkOrder(layers: readonly Layer[], outputs: number): void {
  const computing = layers.filter((layer) => !keepsValues(layer) && !isPooling(layer));
  const last = computing.at(-1);
  if (last === undefined || !hasWeights(last) || sizeOf(layers.at(-1)!.output) !== outputs) {
    throw new JobRefused(
      `the last layer gives one value for each class or number to predict: end with "dense ${outputs}"`,
    );
  }
  if (!hasWeights(computing[0]!)) {
    throw new JobRefused('an activation comes before the first dense layer or convolution: remove it');
  }
}

/** Reads layers as `training.model.layers` has them, for samples of a shape. Throws `JobRefused`. */
export function layersOf(texts: readonly string[], sample: Shape, outputs: number): Layer[] {
  if (texts.length > layersMax) throw new JobRefused(`there are ${texts.length} layers, and a job takes ${layersMax}`);
  const layers: Layer[] = [];
  for (const [index, text] of texts.entries()) {
    try {
      layers.push(layerOf(text, layers.at(-1)?.output ?? sample, index));
    } catch (error) {
      if (!(error instanceof ModelRefused)) throw error;
      throw new JobRefused(`layer ${index + 1}, "${text}": ${error.message}`);
    }
  }

  const windowLayers = layers.filter(hasWindow).length;
  if (windowLayers > windowLayersMax) {
    throw new JobRefused(`there are ${windowLayers} convolutions and poolings, and a job takes ${windowLayersMax}`);
  }
  checkOrder(layers, outputs);
  return layers;
}
