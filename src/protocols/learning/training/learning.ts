/**
 * Scenario options for the data, their partition, the model and its initial weights.
 *
 * Preparing loads the dataset, writes both of its parts as blobs and fixes the shape of the model. Files are named by
 * their paths under the scenario's folder or a data folder (docs/learning/data.md), never outside of them.
 */
import * as Schema from 'effect/Schema';
import { SectionRefused, type PrepareInput } from '../../../authoring/protocols/define.ts';
import { between, numberBetween } from '../../../authoring/protocols/message-definitions.ts';
import { withDefault } from '../../../authoring/protocols/schemas/quantities.ts';
import { present } from '../../../kernel/assert.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Dataset } from '../../../ml/data/dataset.ts';
import { parseEncoding } from '../../../ml/data/encoding.ts';
import { bytesOfFloats } from '../../../ml/floats.ts';
import { mergedSamplesMax } from '../../../ml/merging/merge.ts';
import { carryWeights } from '../../../ml/models/carried-weights.ts';
import { parametersOfFile } from '../../../ml/models/model-file.ts';
import type { Model } from '../../../ml/models/models.ts';
import { listLostTensors, ownFirstWeights } from '../../../ml/models/own-model.ts';
import { quadraticSamplesPerWorker } from '../../../ml/models/quadratic.ts';
import { SafetensorsRefused } from '../../../ml/models/safetensors-reader.ts';
import { dataWords, filePath } from '../../data-sets/words.ts';
import { dataFiles, prepareData, type DataOptions } from './data.ts';
import { modelFor, RawModel } from './model.ts';
import { encodingIn, readMetadata, withMisfit } from './provenance.ts';
import type { SiteOptions, WithWay } from './site-options.ts';
import { modelOfTrainer } from './trainer.ts';

const about = (text: string) => ({ description: text });

const startForm = 'drawn, or the path of a .safetensors file under the folder of the scenario or of the data';

const Start = Schema.String.annotate({ expected: startForm, description: startForm }).check(
  Schema.isPattern(new RegExp(String.raw`^(?:drawn|${filePath}\.safetensors)$`, 'u'), { expected: startForm }),
);

/** The part of the section `training` that is about what is learned. */
export const learningOptionFields = {
  ...dataWords,
  model: withDefault(RawModel, 'mlp').annotateKey(
    about(
      'What learns: two layers, one layer, two small convolutions, a surrogate without data, your own layers or file.',
    ),
  ),
  hidden: withDefault(between(1, 10_000), 100).annotateKey(about('Width of the hidden layer of the mlp.')),
  dimensions: withDefault(between(1, 1_000_000), 1_000).annotateKey(about('Dimensions of bowl, the quadratic model.')),
  start: withDefault(Start, 'drawn').annotateKey(
    about('The first weights: drawn from the training seed, or those of a .safetensors file.'),
  ),
  heldOutIsNew: Schema.optionalKey(Schema.Boolean).annotateKey(
    about(
      'States that the model of start, or of a training of 0.5.0, has learned none of the held-out rows, where Orrery cannot tell.',
    ),
  ),
  drawnInBase: Schema.optionalKey(Schema.Literal(true)).annotateKey(
    about(
      'Only in stored scenarios, whose weights lack the frozen tensors that were drawn at random. Do not write it.',
    ),
  ),
  tiedTwice: Schema.optionalKey(Schema.Literal(true)).annotateKey(
    about('Only in stored scenarios, whose weights hold a tied tensor under each of its names. Do not write it.'),
  ),
  rate: withDefault(Schema.Union([numberBetween(0, 1_000), Schema.Literal('auto')]), 'auto').annotateKey(
    about('Learning rate; auto is 0.001 with Adam, else 0.01 for mse, 0.03 for the cnn and layers, 0.1 for others.'),
  ),
} as const;

const RawLearningOptions = Schema.Struct({ ...learningOptionFields, seed: Schema.Int, momentum: Schema.Finite });
type RawLearningOptions = typeof RawLearningOptions.Type;

/** What a prepared section has in place of these options. */
export interface LearningOptions extends DataOptions, SiteOptions {
  readonly model: Model;
  readonly rate: number;
  /** The weights to start from; null where they are drawn. */
  readonly start: BlobRef | null;
  /** The weight (in samples) of each worker of the quadratic model, if it is less than the default. */
  readonly samplesEach?: number;
}

/** Names of the files that a section asks for. */
export function learningFiles(raw: Pick<RawLearningOptions, 'dataset' | 'model' | 'start'>): readonly string[] {
  const datasetFiles = dataFiles(raw);
  const { start } = raw;
  return start === 'drawn' ? datasetFiles : [...datasetFiles, start];
}

type RawRateOptions = Pick<RawLearningOptions, 'model' | 'rate' | 'momentum' | 'predict'> & {
  readonly optimizer?: string;
};

/** rate / (1 − momentum) beyond which federated training of the cnn on `digits` was measured to oscillate. */
const cnnStepMax = 0.6;

/**
 * A cnn's gradients sum over all positions of an image, so it gets a lower rate; so do custom layers, which may be as
 * deep.
 */
function rateOf({ model, rate, predict, optimizer = 'sgd' }: RawRateOptions): number {
  if (rate !== 'auto') return rate;
  if (optimizer !== 'sgd') return 0.001;
  // The gradient of a squared error has no bound, and diverges at the classification rates where features are
  // correlated.
  if (predict === 'numbers' && (typeof model === 'string' || (model.loss ?? 'mse') === 'mse')) return 0.01;
  return model === 'cnn' || typeof model !== 'string' ? 0.03 : 0.1;
}

/** Warnings about valid but probably unintended settings, one sentence each. */
export function learningAdvice(raw: RawRateOptions): readonly string[] {
  const { model, momentum } = raw;
  const rate = rateOf(raw);
  if (model !== 'cnn' || rate <= cnnStepMax * (1 - momentum)) return [];
  return [`A cnn seldom learns steadily at training.rate ${rate} with momentum ${momentum}; 0.03 with 0.9 does.`];
}

/** Loads the data and initial weights as blobs. Throws `SectionRefused`. */
export function prepareLearning(
  raw: RawLearningOptions,
  input: WithWay<PrepareInput>,
  checkData?: (train: Dataset) => void,
): LearningOptions {
  const { options, train } = prepareData(raw, input, input.counts['worker'] ?? 1);
  if (train !== undefined) checkData?.(train);
  if (raw.model !== 'bowl' && 'trainer' in raw) {
    const { model, weights } = modelOfTrainer(input, train ?? {}, raw);
    const start = writeStartWeights(raw, model, options, input, weights) ?? input.write(bytesOfFloats(weights));
    return { ...options, model, rate: rateOf(raw), start };
  }
  const model: Model = train === undefined ? { name: 'bowl', dimensions: raw.dimensions } : modelFor(raw, train, input);
  const weight = train === undefined ? quadraticWeight(input) : {};
  const hasDrawn = model.name === 'file' && model.tensors.some(({ drawn }) => drawn);
  const start = writeStartWeights(raw, model, options, input, hasDrawn ? ownFirstWeights(model, raw.seed) : undefined);
  return { ...noteLostTensors(options, model), model, rate: rateOf(raw), start, ...weight };
}

/** Records the drawn tensors that the model's file will lack, so that the result can warn of them. */
function noteLostTensors<Options extends DataOptions>(options: Options, model: Model): Options {
  const lostTensors = model.name === 'file' ? listLostTensors(model) : [];
  if (lostTensors.length === 0) return options;
  return { ...options, modelProvenance: { ...options.modelProvenance, lostTensors } };
}

/** Many workers of the quadratic model claim fewer samples each, so that a round can weigh them all. */
function quadraticWeight({ counts }: PrepareInput): Pick<LearningOptions, 'samplesEach'> {
  const samplesEach = Math.floor((mergedSamplesMax - 1) / (counts['worker'] ?? 1));
  return samplesEach < quadraticSamplesPerWorker ? { samplesEach } : {};
}

function writeStartWeights(
  { start }: RawLearningOptions,
  model: Model,
  data: DataOptions,
  { files, write }: PrepareInput,
  firstWeights?: Float32Array,
): BlobRef | null {
  if (start === 'drawn') return null;
  try {
    const file = present(files.get(start), `the file ${start}`);
    const earlier = encodingIn(readMetadata(file) ?? {});
    const encoding = parseEncoding(data.modelProvenance?.encoding);
    const isMatched = earlier !== undefined && encoding !== undefined && data.modelProvenance?.misfit === undefined;
    const fitted = isMatched ? carryWeights(model, file, { from: earlier, to: encoding }) : file;
    return write(bytesOfFloats(parametersOfFile(model, fitted, firstWeights)));
  } catch (error) {
    if (!(error instanceof SafetensorsRefused)) throw error;
    throw new SectionRefused(`${start}: ${withMisfit(error.message, data.modelProvenance)}`, ['start']);
  }
}

/** The key `start`, if it names a file. Another seed could score that model on rows that it has learned. */
export const findTrainedModelKey = ({ start = 'drawn' }: { readonly start?: unknown }): string | undefined =>
  start === 'drawn' ? undefined : 'start';
