/**
 * Models as data: which named tensors a model has, and their layout in one parameter blob.
 *
 * Names and shapes are those of a PyTorch state dictionary (`layer1.weight` is [out, in]). The blob
 * is exactly the data section of model.safetensors: tensors in name order, float32 little-endian,
 * row-major, no padding. So the SHA-256 that names the blob is the model's hash.
 */
import * as Schema from 'effect/Schema';
import { compareText } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { classesMax, type Dataset } from '../data/dataset.ts';
import { limbCount } from '../statistics/tallies.ts';
import { Base } from './base.ts';
import {
  convolutionProducts,
  filterCounts,
  filterSide,
  imageSideMax,
  imageSideMin,
  stageShapes,
  valuesOf,
} from './convolution-shape.ts';
import { layersOf, sizeOf, tensorsOfLayers } from './layers.ts';

const size = (max: number) => Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: max }));
const imageSide = Schema.Int.check(Schema.isBetween({ minimum: imageSideMin, maximum: imageSideMax }));

/** The most weights that Orrery draws. They and their velocities must fit into the 2 GiB of the kernels. */
export const drawnWeightsMax = 200_000_000;

/** One hidden layer of rectified linear units. */
export const MlpModel = Schema.Struct({
  name: Schema.Literal('mlp'),
  inputs: size(limits.weightsMax),
  hidden: size(10_000),
  classes: size(classesMax),
});

/** Softmax regression: no hidden layer, so its decision boundaries are hyperplanes. */
export const SoftmaxModel = Schema.Struct({
  name: Schema.Literal('softmax'),
  inputs: size(limits.weightsMax),
  classes: size(classesMax),
});

/** Two small convolutions and a dense layer, as convolution-shape.ts describes them. */
export const CnnModel = Schema.Struct({
  name: Schema.Literal('cnn'),
  channels: size(16),
  height: imageSide,
  width: imageSide,
  classes: size(classesMax),
});

/** The surrogate: a quadratic model that replaces training when only the protocol is under test. */
export const QuadraticModel = Schema.Struct({ name: Schema.Literal('bowl'), dimensions: size(1_000_000) });

/** The data dimensions of a user's model. For regression, `classes` is the number of targets. */
const Fitted = Schema.Struct({
  shape: Schema.Array(size(1_000_000)).check(Schema.isMinLength(1), Schema.isMaxLength(3)),
  inputs: size(1_000_000),
  classes: size(classesMax),
  vocabulary: Schema.optionalKey(size(100_000_000)),
});

/** A sample of one row is a sequence, and with one channel a vector. */
export function fittedTo(data: Dataset): typeof Fitted.Type {
  const { channels, height, width, classes } = data;
  const inputs = valuesOf(data);
  const flat = channels === 1 || width === 1 ? [inputs] : [channels, width];
  const tokens = 'values' in data && data.vocabulary !== undefined ? { vocabulary: data.vocabulary } : {};
  return { shape: height === 1 ? flat : [channels, height, width], inputs, classes, ...tokens };
}

/** Layers as a scenario writes them; layers.ts reads them. */
export const LayersModel = Schema.Struct({
  name: Schema.Literal('layers'),
  layers: Schema.Array(
    Schema.String.annotate({ expected: 'a layer such as "dense 128"' }).check(Schema.isMaxLength(200)),
  ).check(Schema.isMinLength(1), Schema.isMaxLength(256)),
  loss: Schema.Literals(['cross-entropy', 'mse', 'mae', 'huber']),
  ...Fitted.fields,
});
export type LayersModel = typeof LayersModel.Type;

/** A variance is a statistic that is never negative. tensor-kinds.ts has the rules of each kind. */
export const TensorKind = Schema.Literals(['trained', 'frozen', 'statistic', 'variance', 'counter']);

/** A tensor of a model that Orrery does not compute itself. */
export const ListedTensor = Schema.Struct({
  name: Schema.String.check(Schema.isMinLength(1), Schema.isMaxLength(256)),
  shape: Schema.Array(size(limits.weightsMax)).check(Schema.isMaxLength(8)),
  /** True where it belongs to a normalisation layer, which FedBN keeps with the worker. */
  normalisation: Schema.optionalKey(Schema.Boolean),
  /** False if the optimiser does not update it, as with running statistics. `kind` says more. */
  trainable: Schema.optionalKey(Schema.Boolean),
  kind: Schema.optionalKey(TensorKind),
  /** The unit in which a statistic counts in an update. DP-FedAvg clips it and adds noise to it in this unit. */
  wide: Schema.optionalKey(size(1_048_576).check(Schema.isGreaterThan(1))),
  /** The tensor of a trainer to which this one is tied, and whose values it always has. */
  sameAs: Schema.optionalKey(Schema.String),
  /** The tensor of a trainer in whose memory this one lies, so that a new training leaves this one out of its weights. */
  viewOf: Schema.optionalKey(Schema.String),
  /** True where a trainer keeps its own values if a request lacks the tensor, so that a model file may lack it too. */
  optional: Schema.optionalKey(Schema.Boolean),
  /** True for a frozen tensor that is among the weights only because it is drawn at random, so no loader could make it. */
  drawn: Schema.optionalKey(Schema.Boolean),
});
export type ListedTensor = typeof ListedTensor.Type;

const listed = {
  tensors: Schema.Array(ListedTensor).check(Schema.isMinLength(1), Schema.isMaxLength(4_096)),
  inputs: size(1_000_000),
  classes: size(classesMax),
  /** Floating-point operations of one sample's forward pass; two per parameter by default. */
  operations: Schema.optionalKey(size(Number.MAX_SAFE_INTEGER)),
} as const;

/** A model in a user's TypeScript file. `module` is its id in kernel/user-code/modules. */
export const FileModel = Schema.Struct({
  name: Schema.Literal('file'),
  module: Schema.String,
  /** Each node makes the base from `seed`, and compares it by `checksum`. */
  base: Schema.optionalKey(Schema.Struct({ ...Base.fields, seed: Schema.Int, checksum: Schema.Int })),
  tensors: listed.tensors,
  ...Fitted.fields,
});
export type FileModel = typeof FileModel.Type;

/** A user's settings, which every request to a trainer carries. */
export const TrainerConfig = Schema.Record(
  Schema.String,
  Schema.Union([Schema.String.check(Schema.isMaxLength(4_096)), Schema.Finite, Schema.Boolean]),
).check(Schema.isMaxProperties(256));

/** A model that a trainer process computes. `trainer` identifies that trainer. */
export const ProcessModel = Schema.Struct({
  name: Schema.Literal('process'),
  trainer: Schema.optionalKey(Schema.String),
  config: Schema.optionalKey(TrainerConfig),
  /** A text of the trainer's first reply, which every later request repeats. */
  plan: Schema.optionalKey(Schema.String.check(Schema.isMaxLength(524_288))),
  /** Set where the trainer holds the samples, and rows are their indices: the text that every request repeats. */
  dataset: Schema.optionalKey(Schema.String),
  /** Tells the trainers of one simulation apart. */
  programName: Schema.optionalKey(Schema.String),
  base: Schema.optionalKey(Base),
  /** The settings of peft that no tensor shows, such as `lora_alpha`. A loader compares them with its own. */
  adapter: Schema.optionalKey(
    Schema.Record(Schema.String, Schema.String.check(Schema.isMaxLength(64))).check(Schema.isMaxProperties(256)),
  ),
  /** Set if the samples are texts. `operations` are then those of a token. */
  readsText: Schema.optionalKey(Schema.Boolean),
  /** The tensors with `viewOf` that are no part of the weights. A user may still name them. */
  views: Schema.optionalKey(listed.tensors),
  ...listed,
});
export type ProcessModel = typeof ProcessModel.Type;

const DataModel = Schema.Union([MlpModel, SoftmaxModel, CnnModel, LayersModel, FileModel, ProcessModel]);
/** Every model that learns from data. */
export type DataModel = typeof DataModel.Type;

/** A column without categories has numbers. Their declared `scale` bounds them under noise. */
const StatisticsColumn = Schema.Struct({
  name: Schema.String,
  /** The key under `training.sites` that declares it. */
  under: Schema.Literals(['columns', 'classes', 'targets']),
  categories: Schema.optionalKey(Schema.Array(Schema.String).check(Schema.isMaxLength(classesMax))),
  scale: Schema.optionalKey(Schema.Struct({ mean: Schema.Finite, deviation: Schema.Finite })),
  /** As the scenario writes it. Statistics only repeat it. */
  fill: Schema.optionalKey(Schema.Union([Schema.String, Schema.Finite, Schema.Boolean])),
});
export type StatisticsColumn = typeof StatisticsColumn.Type;

const statistics = { name: Schema.Literal('statistics'), isNoised: Schema.Boolean } as const;

/** Learns nothing: its weights are sums over the rows of all sites (ml/statistics). */
export const StatisticsModel = Schema.Union([
  Schema.Struct({ ...statistics, of: Schema.Literal('columns'), columns: Schema.Array(StatisticsColumn) }),
  Schema.Struct({
    ...statistics,
    of: Schema.Literal('auc'),
    /** The model whose AUC is measured. */
    scored: DataModel,
    weights: Schema.Struct({ blob: Schema.String, bytes: Schema.Int }),
    classNames: Schema.Array(Schema.String),
    followsPrivacy: Schema.Boolean,
  }),
]);
export type StatisticsModel = typeof StatisticsModel.Type;

export const Model = Schema.Union([
  MlpModel,
  SoftmaxModel,
  CnnModel,
  QuadraticModel,
  LayersModel,
  FileModel,
  ProcessModel,
  ...StatisticsModel.members,
]);
export type Model = typeof Model.Type;
/** The built-in networks. */
export type NetworkModel = typeof MlpModel.Type | typeof SoftmaxModel.Type | typeof CnnModel.Type;

/** One tensor of a model. `fanIn` is how many inputs feed one of its outputs. */
export interface TensorDefinition extends ListedTensor {
  readonly fanIn: number;
  /** Its initial values where they are not uniform: a constant, or standard normal. */
  readonly first?: number | 'normal';
}

/** A tensor with the offset of its values in the parameter vector. */
export interface PlacedTensor extends TensorDefinition {
  readonly offset: number;
  readonly length: number;
}

function denseTensors(layer: string, inputs: number, outputs: number): TensorDefinition[] {
  return [
    { name: `${layer}.weight`, shape: [outputs, inputs], fanIn: inputs },
    { name: `${layer}.bias`, shape: [outputs], fanIn: inputs },
  ];
}

function convolutionTensors(layer: string, channels: number, filters: number): TensorDefinition[] {
  const fanIn = channels * filterSide * filterSide;
  return [
    { name: `${layer}.weight`, shape: [filters, channels, filterSide, filterSide], fanIn },
    { name: `${layer}.bias`, shape: [filters], fanIn },
  ];
}

function definitionOfListed(tensor: ListedTensor): TensorDefinition {
  const isUntrained = (tensor.kind ?? 'trained') !== 'trained' || tensor.sameAs !== undefined;
  return { ...tensor, ...(isUntrained && { trainable: false }), fanIn: sizeOf(tensor.shape.slice(1)) };
}

function definitionsOf(model: Model): TensorDefinition[] {
  switch (model.name) {
    case 'mlp':
      return [
        ...denseTensors('layer1', model.inputs, model.hidden),
        ...denseTensors('layer2', model.hidden, model.classes),
      ];
    case 'softmax':
      return denseTensors('layer1', model.inputs, model.classes);
    case 'cnn':
      return [
        ...convolutionTensors('conv1', model.channels, filterCounts[0]),
        ...convolutionTensors('conv2', filterCounts[0], filterCounts[1]),
        ...denseTensors('fc', valuesOf(stageShapes(model).flattened), model.classes),
      ];
    case 'layers':
      return tensorsOfLayers(model);
    case 'file':
    case 'process':
      return model.tensors.map(definitionOfListed);
    case 'bowl':
      return [{ name: 'position', shape: [model.dimensions], fanIn: 1 }];
    case 'statistics':
      return [{ name: 'sums', shape: [limbCount(model)], fanIn: 1, first: 0 }];
  }
}

/** A task asks for the tensors of its model dozens of times. */
const placedTensors = new WeakMap<Model, readonly PlacedTensor[]>();

/** The tensors of a model in name order, each with its offset in the parameter vector. */
export function tensorsOf(model: Model): readonly PlacedTensor[] {
  if (!placedTensors.has(model)) placedTensors.set(model, placeTensors(model));
  return placedTensors.get(model)!;
}

function placeTensors(model: Model): readonly PlacedTensor[] {
  let offset = 0;
  return definitionsOf(model)
    .sort((a, b) => compareText(a.name, b.name))
    .map((definition) => {
      const length = sizeOf(definition.shape);
      const placed = { ...definition, offset, length };
      offset += length;
      return placed;
    });
}

/** The tied tensors of a trainer that its weights hold under another name. */
export const viewsOf = (model: Model): readonly ListedTensor[] => ('views' in model && model.views) || [];

/** The number of parameters of a model. */
export function parameterCount(model: Model): number {
  if (model.name === 'bowl') return model.dimensions; // Calling `tensorsOf` took 0.6 % of a run with the surrogate.
  return tensorsOf(model).reduce((sum, tensor) => sum + tensor.length, 0);
}

/** The number of input values per sample. */
export function inputsOf(model: DataModel): number {
  return model.name === 'cnn' ? valuesOf(model) : model.inputs;
}

/**
 * Floating-point operations of one sample's forward pass: two per multiply-add. The backward pass takes twice as many.
 */
export function forwardOperations(model: Model): number {
  if (model.name === 'statistics' && model.of === 'auc') return forwardOperations(model.scored);
  if (model.name === 'layers') return layersOf(model).reduce((sum, { operations }) => sum + operations, 0);
  if ('operations' in model && model.operations !== undefined) return model.operations;
  if (model.name !== 'cnn') return 2 * parameterCount(model);
  return 2 * (convolutionProducts(model) + valuesOf(stageShapes(model).flattened) * model.classes);
}
