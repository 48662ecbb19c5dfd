/**
 * Models of layers: the output shape and the tensors of each layer.
 *
 * Names and shapes are those of the state dictionary of PyTorch's `nn.Sequential`: the layer at index 3 has `3.weight`
 * and `3.bias`. A sample is a vector [values], a sequence [channels, length] or an image [channels, height, width].
 */
import { counted, groupDigits, printable } from '../../kernel/text/plain-words.ts';
import { LayerWords, type LayerKind } from './layer-words.ts';
import { ModelRefused } from './model-refused.ts';
import type { LayersModel, TensorDefinition } from './models.ts';

export type Shape = readonly number[];

/** The window of a convolution or pooling layer, with one number per spatial dimension. */
export interface Sliding {
  readonly kernel: Shape;
  readonly stride: Shape;
  readonly padding: Shape;
}

export interface Layer {
  readonly kind: LayerKind;
  readonly input: Shape;
  readonly output: Shape;
  /** Named without the layer's index. */
  readonly tensors: readonly TensorDefinition[];
  /** Floating-point operations of one sample's forward pass. */
  readonly operations: number;
  readonly sliding?: Sliding;
  /** For a normalisation layer: the number of groups into which it divides a sample. */
  readonly groups?: number;
  /** The share that dropout drops, or the slope of a leaky ReLU. */
  readonly fraction?: number;
}

export const parametersMax = 16_000_000;

export const sizeOf = (shape: Shape): number => shape.reduce((product, side) => product * side, 1);

const shapeText = (shape: Shape): string =>
  shape.length === 1 ? counted(shape[0]!, 'value') : `${shape.join(' × ')} values`;

function refuse(reason: string): never {
  throw new ModelRefused(reason);
}

function layerWithWeights(words: LayerWords, shape: Shape, output: Shape): Partial<Layer> {
  const fanIn = sizeOf(shape.slice(1));
  const bias = words.hasBias() ? [{ name: 'bias', shape: [shape[0]!], fanIn }] : [];
  return { output, tensors: [{ name: 'weight', shape, fanIn }, ...bias], operations: 2 * fanIn * sizeOf(output) };
}

function slidingLayer(words: LayerWords, input: Shape): Partial<Layer> {
  const channels = input[0]!;
  const sides = input.slice(1);
  const pools = words.kind !== 'conv';
  if (sides.length === 0) {
    refuse(
      `it needs an image or a sequence, and gets a vector of ${shapeText(input)}; "reshape 1x${channels}" makes a sequence of it`,
    );
  }
  const bySide = (name: string, usual?: Shape, least?: number): Shape => {
    const given = words.counts(name, sides.length, usual, least);
    return sides.map((_, side) => given[side] ?? given[0]!);
  };
  const kernel = words.is('kernel', 'all') ? sides : bySide('kernel');
  const stride = bySide('stride', pools ? kernel : [1]);
  const same = words.is('padding', 'same');
  if (same && (sizeOf(stride) > 1 || sizeOf(kernel) % 2 === 0)) {
    refuse('padding=same needs an odd kernel and stride 1; give a number');
  }
  const padding = same ? kernel.map((side) => (side - 1) / 2) : bySide('padding', [0], 0);
  if (pools && padding.some((pad, side) => 2 * pad > kernel[side]!)) {
    refuse('the padding of a pooling is at most half of its kernel');
  }
  const places = sides.map(
    (length, side) => Math.floor((length + 2 * padding[side]! - kernel[side]!) / stride[side]!) + 1,
  );
  if (places.some((count) => count < 1)) {
    refuse(
      `its kernel of ${kernel.join(' × ')} is larger than the ${sides.join(' × ')} that it gets; use a smaller kernel, or padding`,
    );
  }
  const sliding = { kernel, stride, padding };
  if (pools) return { sliding, output: [channels, ...places], operations: channels * sizeOf(places) * sizeOf(kernel) };
  const filters = words.count('filters');
  return { sliding, ...layerWithWeights(words, [filters, channels, ...kernel], [filters, ...places]) };
}

function normalisation(words: LayerWords, input: Shape): Partial<Layer> {
  const channels = input[0]!;
  const normalised = input.length === 2 ? input.slice(1) : input;
  const shape = words.kind === 'layernorm' ? normalised : [channels];
  const tensor = (name: string, first: number): TensorDefinition => ({
    name,
    shape,
    fanIn: 1,
    first,
    normalisation: true,
  });
  const tensors = [tensor('weight', 1), tensor('bias', 0)];
  const operations = 8 * sizeOf(input);
  if (words.kind === 'batchnorm') {
    const statistics = [
      { ...tensor('running_mean', 0), trainable: false, kind: 'statistic' },
      { ...tensor('running_var', 1), trainable: false, kind: 'variance' },
    ] as const;
    return { groups: channels, tensors: [...tensors, ...statistics], operations };
  }
  const groups = words.kind === 'layernorm' ? sizeOf(input) / sizeOf(shape) : words.count('groups');
  if (channels % groups !== 0) {
    refuse(`it gets ${counted(channels, 'channel')}, which cannot be divided into ${groups} equal groups`);
  }
  if (groups === sizeOf(input)) refuse('it would normalise each value on its own, which leaves nothing of the input');
  return { groups, tensors, operations };
}

function embedding(words: LayerWords, input: Shape, index: number, vocabulary: number | undefined): Partial<Layer> {
  if (index > 0) refuse('an embedding reads the tokens of the data, so it must be the first layer');
  if (vocabulary === undefined) {
    refuse('an embedding needs token ids, and these data have none; set training.features: tokens');
  }
  const size = words.count('size');
  const tokens = words.count('tokens', vocabulary);
  if (tokens < vocabulary) {
    refuse(`it has ${counted(tokens, 'token')}, and the data have ids up to ${vocabulary - 1}; leave tokens out`);
  }
  return {
    output: words.kind === 'embedding' ? [sizeOf(input), size] : [size],
    tensors: [{ name: 'weight', shape: [tokens, size], fanIn: 1, first: 'normal' }],
    operations: sizeOf(input) * size,
  };
}

/** The fields in which a layer differs from the default, which keeps the shape and has no tensors. */
function particulars(words: LayerWords, input: Shape, index: number, vocabulary: number | undefined): Partial<Layer> {
  switch (words.kind) {
    case 'dense':
      return layerWithWeights(words, [words.count('outputs'), sizeOf(input)], [words.count('outputs')]);
    case 'conv':
    case 'maxpool':
    case 'avgpool':
      return slidingLayer(words, input);
    case 'batchnorm':
    case 'layernorm':
    case 'groupnorm':
      return normalisation(words, input);
    case 'embedding':
    case 'embeddingbag':
      return embedding(words, input, index, vocabulary);
    case 'dropout':
      return { fraction: words.fraction('share', 0.5) };
    case 'leakyrelu':
      return { fraction: words.fraction('slope', 0.01) };
    case 'flatten':
      return { output: [sizeOf(input)], operations: 0 };
    case 'reshape': {
      const output = words.counts('shape', 3);
      if (sizeOf(output) !== sizeOf(input)) {
        refuse(`that shape holds ${counted(sizeOf(output), 'value')}, and it gets ${shapeText(input)}`);
      }
      return { output, operations: 0 };
    }
    case 'transpose':
      if (input.length === 2) return { output: input.toReversed() };
      return refuse(`it swaps the two sides of a sequence, and gets ${shapeText(input)}`);
    default:
      return {};
  }
}

/** The layer that some words describe, at its place in a model. Throws `ModelRefused` if it does not fit its input. */
export function shapeLayer(words: LayerWords, input: Shape, index: number, vocabulary?: number): Layer {
  const plain = { kind: words.kind, input, output: input, tensors: [], operations: sizeOf(input) };
  return { ...plain, ...particulars(words, input, index, vocabulary) };
}

function layerAt(model: LayersModel, index: number, input: Shape): Layer {
  const text = model.layers[index]!;
  try {
    const layer = shapeLayer(new LayerWords(text), input, index, model.vocabulary);
    if (index === model.layers.length - 1 && sizeOf(layer.output) !== model.classes) {
      const wanted =
        model.loss === 'cross-entropy' ? `${model.classes} classes` : `${counted(model.classes, 'number')} to predict`;
      refuse(
        `the model ends with ${shapeText(layer.output)}, and the data have ${wanted}; end it with "dense ${model.classes}"`,
      );
    }
    return layer;
  } catch (error) {
    if (!(error instanceof ModelRefused)) throw error;
    throw new ModelRefused(printable(`"${text}": ${error.message}`), ['layers', String(index)]);
  }
}

const known = new WeakMap<LayersModel, readonly Layer[]>();

/** The layers of a model with their shapes. Throws `ModelRefused` for the first that does not fit. */
export function layersOf(model: LayersModel): readonly Layer[] {
  const remembered = known.get(model);
  if (remembered !== undefined) return remembered;
  const layers: Layer[] = [];
  for (const index of model.layers.keys()) layers.push(layerAt(model, index, layers.at(-1)?.output ?? model.shape));
  const parameters = layers.flatMap(({ tensors }) => tensors).reduce((sum, { shape }) => sum + sizeOf(shape), 0);
  if (parameters === 0) {
    throw new ModelRefused(`no layer has weights to learn; add "dense ${model.classes}"`, ['layers']);
  }
  if (parameters > parametersMax) {
    throw new ModelRefused(
      `the layers have ${groupDigits(parameters)} parameters; the limit is ${groupDigits(parametersMax)}`,
      ['layers'],
    );
  }
  known.set(model, layers);
  return layers;
}

export function tensorsOfLayers(model: LayersModel): TensorDefinition[] {
  return layersOf(model).flatMap(({ tensors }, index) =>
    tensors.map((tensor) => ({ ...tensor, name: `${index}.${tensor.name}` })),
  );
}
