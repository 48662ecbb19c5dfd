/** Scenario options for training data and their partition among workers (docs/data.md). */
import * as Schema from 'effect/Schema';
import { present } from '../kernel/assert.ts';
import type { BlobRef } from '../kernel/blobs.ts';
import { printable } from '../kernel/plain-words.ts';
import { classesMax, DatasetRefused, encodeDataset, sampleSideMax } from '../ml/data/dataset.ts';
import type { Dataset, DatasetSplit } from '../ml/data/dataset.ts';
import { datasets, findDataset } from '../ml/data/datasets.ts';
import { encodingOf, fitTo } from '../ml/data/encoding.ts';
import type { Encoding } from '../ml/data/encoding.ts';
import { ownFormats, ownName } from '../ml/data/own-options.ts';
import type { OwnFormat, OwnOptions } from '../ml/data/own-options.ts';
import { alphaBounds } from '../ml/data/partitions.ts';
import type { Partition } from '../ml/data/partitions.ts';
import { recoded, scalesOf } from '../ml/data/recoding.ts';
import { mergedSamplesMax } from '../ml/merging/merge.ts';
import { SectionRefused } from './define.ts';
import type { PrepareInput } from './define.ts';
import { withDefault } from './quantities.ts';
import { earlierMarks, encodingIn, isPersonal, provenanceMarks } from './training/provenance.ts';
import type { SectionProvenance, StartWords } from './training/provenance.ts';

const integer = (minimum: number, maximum: number) => Schema.Int.check(Schema.isBetween({ minimum, maximum }));
const about = (text: string) => ({ description: text });

/** A path below a folder: names of any script, with "/" between them, and no ".." that would lead out of it. */
export const filePath = String.raw`(?!\/)(?!(?:.*\/)?\.\.(?:\/|$))[^\s\p{Cc}](?:[^\p{Cc}]*[^\s\p{Cc}])?`;
const pathForm = 'a path under the folder of the scenario or of the data';
const ownForm = `csv:FILE, numpy:FILE, safetensors:FILE or images:FOLDER with ${pathForm}`;

const matching = (pattern: string, form: string): Schema.String =>
  Schema.String.annotate({ expected: form, description: form }).check(Schema.isPattern(new RegExp(pattern, 'u'), { expected: form }));
const OwnDataset = matching(`^(?:${ownFormats.join('|')}):${filePath}$`, ownForm);
export const imageSideMax = 1_024;
const Side = integer(1, imageSideMax);
/** A column by its name, or by its number from 1 where the columns have none. */
const Column = Schema.Union([Schema.String, integer(1, sampleSideMax)]);
const Columns = Schema.Array(Column).check(Schema.isMinLength(1), Schema.isMaxLength(classesMax));

/** Options for user-supplied data; omitted ones are inferred. */
const ownWords = {
  label: Schema.optionalKey(Schema.Union([...Column.members, Columns]))
    .annotateKey(about('What is learned: a column, an array or a .npy file; several where numbers are predicted.')),
  ignore: Schema.optionalKey(Schema.Array(Column)).annotateKey(about('Columns that nothing is learned from.')),
  categories: Schema.optionalKey(Schema.Array(Column))
    .annotateKey(about('Of a CSV file: columns whose values are names, although some look like numbers.')),
  decimal: Schema.optionalKey(Schema.Literals(['point', 'comma'])).annotateKey(about('Of a CSV file: what marks decimals.')),
  missing: Schema.optionalKey(Schema.Literals(['skip', 'refuse']))
    .annotateKey(about('Whether samples without a value and damaged images are left out, or the data are refused.')),
  predict: Schema.optionalKey(Schema.Literals(['classes', 'numbers'])).annotateKey(about('What the labels are; numbers is regression.')),
  targets: Schema.optionalKey(Schema.Literals(['standardised', 'raw']))
    .annotateKey(about('Whether numbers to predict are brought to mean 0 and deviation 1.')),
  features: Schema.optionalKey(Schema.Literals(['standardised', 'raw', 'tokens']))
    .annotateKey(about('Whether features are brought to mean 0 and deviation 1, stay as they are, or are token ids for an embedding.')),
  testData: Schema.optionalKey(matching(`^${filePath}$`, pathForm))
    .annotateKey(about('A file or folder of test data in the format of the data set; without it a fifth of the samples is for testing.')),
  testLabel: Schema.optionalKey(Column).annotateKey(about('Of arrays: the array or .npy file with the labels of the test data.')),
  inputs: Schema.optionalKey(Schema.String).annotateKey(about('Of arrays: the one that holds the samples.')),
  channels: Schema.optionalKey(Schema.Literals(['first', 'last'])).annotateKey(about('Of arrays: where the channels of an image stand.')),
  imageSize: Schema.optionalKey(Schema.Union([Side, Schema.Tuple([Side, Side])]))
    .annotateKey(about('Of images in folders: the side, or [height, width], that all are scaled to.')),
  colour: Schema.optionalKey(Schema.Literals(['grey', 'rgb'])).annotateKey(about('Of images in folders: one channel or three.')),
  partitionBy: Schema.optionalKey(Column).annotateKey(about('The column, array or .npy file that names the client of each sample.')),
} as const;

/** Which options apply to which formats. */
export const wordsOfFormats: readonly {
  what: string; formats: readonly OwnFormat[]; words: readonly (keyof typeof ownWords)[];
}[] = [
  { what: 'a CSV file', formats: ['csv'], words: ['categories', 'decimal'] },
  { what: 'a table or arrays', formats: ['csv', 'numpy', 'safetensors'], words: ['label', 'ignore', 'predict', 'targets', 'partitionBy'] },
  { what: 'arrays', formats: ['numpy', 'safetensors'], words: ['inputs', 'testLabel', 'channels'] },
  { what: 'images in folders', formats: ['images'], words: ['imageSize', 'colour'] },
  { what: 'data of your own', formats: ownFormats, words: ['missing', 'features', 'testData'] },
];

/** The part of the section `training` that is about data. */
export const dataWords = {
  dataset: withDefault(Schema.Union([Schema.Literals(datasets.map(({ name }) => name)), OwnDataset]), 'digits')
    .annotateKey(about('The data set; the quadratic model needs none.')),
  ...ownWords,
  partition: withDefault(Schema.Literals(['iid', 'dirichlet', 'similarity', 'sorted', 'column', 'files']), 'iid')
    .annotateKey(about('How samples are divided among workers: at random, by label, by the column partitionBy, or one file a worker.')),
  alpha: withDefault(Schema.Finite.check(Schema.isBetween(alphaBounds)), 0.5)
    .annotateKey(about('Concentration of the dirichlet partition: the smaller, the more unlike the workers.')),
  gamma: withDefault(Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 1 })), 0.5)
    .annotateKey(about('Share of the samples that the similarity partition divides at random.')),
} as const;

type DataWords = Schema.Struct<typeof dataWords>['Type'] & StartWords & { readonly seed: number; readonly model: unknown };
/** The options that decide how data are read. */
export type ReadingWords = Pick<DataWords, 'dataset'> & Partial<Pick<DataWords, keyof typeof ownWords | 'partition'>>;

/** What a prepared section has in place of these options. */
export interface DataOptions {
  readonly partition: Partition;
  /** Both parts of the dataset; null for the quadratic model. */
  readonly train: BlobRef | null;
  readonly test: BlobRef | null;
  readonly modelProvenance?: SectionProvenance;
}

/** Names of the files of the data set. */
export const dataFiles = (words: ReadingWords & Pick<DataWords, 'model'>): readonly string[] =>
  words.model === 'bowl' ? [] : (findDataset(words.dataset, ownOptionsOf(words))?.files ?? []);

/** Loads the data and writes them as blobs. The quadratic model has none. Throws `SectionRefused`. */
export function prepareData(
  words: DataWords, input: PrepareInput, workers: number,
): { readonly options: DataOptions; readonly train?: Dataset } {
  const partition = partitionOf(words, workers);
  if (words.model === 'bowl') return { options: { partition, train: null, test: null } };
  const { train, test, encoding, misfit } = loadParts(words, input);
  const modelProvenance = {
    ...(encoding && { encoding: JSON.stringify(encoding) }),
    ...(misfit !== undefined && { misfit }),
    ...(isPersonal(earlierMarks(words, input.files) ?? {}) && { startsPersonal: true }),
  };
  const parts = { train: input.write(encodeDataset(train)), test: input.write(encodeDataset(test)) };
  return { options: { partition, ...parts, ...(Object.keys(modelProvenance).length > 0 && { modelProvenance }) }, train };
}

/** The options for reading user-supplied data. */
export function ownOptionsOf(words: ReadingWords): OwnOptions {
  const { label, imageSize, partition, decimal, missing, predict, targets, features, testData, inputs, channels, colour } = words;
  const sides = typeof imageSize === 'number' ? ([imageSize, imageSize] as const) : imageSize;
  return {
    decimal, missing, predict, targets, features, testData, inputs, channels, colour,
    label: typeof label === 'object' ? label.map(String) : label?.toString(),
    ignore: words.ignore?.map(String),
    categories: words.categories?.map(String),
    testLabel: words.testLabel?.toString(),
    partitionBy: words.partitionBy?.toString(),
    given: partition === 'column' || partition === 'files' ? partition : undefined,
    imageSize: sides && { height: sides[0], width: sides[1] },
  };
}

/** Throws `SectionRefused` for incompatible options. */
export function requireFittingWords({ dataset, partition, partitionBy, label, predict, testData = '' }: ReadingWords): void {
  const format = ownName(dataset)?.format;
  if (format === undefined && (partition === 'column' || partition === 'files')) {
    throw new SectionRefused(`the partition "${partition}" needs data of your own, and ${dataset} names no clients`, ['partition']);
  }
  if (format === undefined) return;
  if (partition === 'column' && partitionBy === undefined) {
    throw new SectionRefused('the partition "column" needs training.partitionBy: the column or array that names clients', ['partition']);
  }
  if (typeof label === 'object' && label.length > 1 && predict !== 'numbers') {
    throw new SectionRefused('a sample has one class: name one label, or say training.predict: numbers', ['label']);
  }
  if ((ownName(testData)?.format ?? format) !== format) {
    throw new SectionRefused(`test data have the format of the training data, which is ${format}`, ['testData']);
  }
}

/** Notes on how the data were interpreted and what was skipped. Empty for unreadable data, which `prepareData` reports. */
export function notesOnData(words: DataWords, { files, gunzip }: Pick<PrepareInput, 'files' | 'gunzip'>): readonly string[] {
  if (words.model === 'bowl') return [];
  try {
    const samples = findDataset(words.dataset, ownOptionsOf(words))?.samples?.({ files, gunzip });
    const notes = samples?.notes.map((note) => `${samples.name}: ${note}`) ?? [];
    return [...notes, ...notesOnEarlierModel(words, { files, gunzip })].map((note) => printable(note));
  } catch (error) {
    if (error instanceof DatasetRefused || error instanceof SectionRefused) return [];
    throw error;
  }
}

/** How the data differ from those of the model that the training starts from. */
function notesOnEarlierModel(words: DataWords, input: Pick<PrepareInput, 'files' | 'gunzip'>): readonly string[] {
  const marks = earlierMarks(words, input.files);
  if (marks === undefined) return [];
  const format = ownName(words.dataset)?.format;
  const hasEncoding = encodingIn(marks) !== undefined;
  if (hasEncoding && format !== undefined) {
    const { differences = [] } = loadParts(words, input);
    return differences.length === 0 ? [] : [`The earlier model was trained on other data. ${differences.join(' ')}`];
  }
  const earlier = hasEncoding ? 'data of your own' : marks[provenanceMarks.dataset];
  if (earlier === words.dataset) return [];
  const byPosition = 'features and classes are matched by position';
  if (earlier !== undefined) return [`The earlier model was trained on ${earlier.slice(0, 60)}, so ${byPosition}.`];
  return format === undefined ? [] : [`The earlier model does not record its columns and scaling, so ${byPosition}.`];
}

/** Warns of an option that has no effect on this data set or partition. */
export function tableAdvice(said: ReadingWords): readonly string[] {
  const { dataset } = said;
  for (const { what, formats, words } of wordsOfFormats) {
    const idle = words.find((word) => said[word] !== undefined);
    if (idle === undefined || formats.some((format) => format === ownName(dataset)?.format)) continue;
    return [`training.${idle} applies to ${what}, but training.dataset is ${dataset}: it changes nothing.`];
  }
  return partitionAdvice(said);
}

/** Warns of a column of clients that is only left out of the features. */
export function partitionAdvice({ partition, partitionBy }: ReadingWords): readonly string[] {
  if (partitionBy === undefined || partition === 'column') return [];
  return [`training.partition is ${partition}, so ${partitionBy} does not divide the samples: training.partition: column does that.`];
}

export interface LoadedParts extends DatasetSplit {
  /** Of data of a user. */
  readonly encoding?: Encoding;
  /** Sentences on what differs from the data of the earlier model. */
  readonly differences?: readonly string[];
  readonly misfit?: string;
}

function fittedParts(parts: DatasetSplit, own: Encoding, earlier: Encoding | undefined): LoadedParts {
  const fit = fitTo(own, earlier ?? own);
  if (typeof fit === 'string') {
    const differences = [`Its weights do not fit these features and classes: ${fit}.`];
    return { ...parts, encoding: own, misfit: fit, differences };
  }
  const { encoding, notes: differences } = fit;
  if (encoding === own) return { ...parts, encoding };
  const [train, test] = [recoded(parts.train, own, encoding), recoded(parts.test, own, encoding)];
  return { train, test, scales: scalesOf(encoding), encoding, differences };
}

/** The training and the test set, encoded as the model of `start` or `resume` needs them. Throws `SectionRefused`. */
export function loadParts(words: DataWords, { files, gunzip }: Pick<PrepareInput, 'files' | 'gunzip'>): LoadedParts {
  requireFittingWords(words);
  const definition = present(findDataset(words.dataset, ownOptionsOf(words)), `dataset ${words.dataset}`);
  try {
    const parts = definition.load({ files, gunzip, seed: words.seed });
    refuseTooMany(parts.train.labels.length);
    const samples = definition.samples?.({ files, gunzip });
    if (samples === undefined) return parts;
    const earlier = encodingIn(earlierMarks(words, files) ?? {});
    return fittedParts(parts, encodingOf(samples, parts, ownOptionsOf(words)), earlier);
  } catch (error) {
    if (error instanceof DatasetRefused) throw new SectionRefused(error.message, ['dataset']);
    throw error;
  }
}

/** Updates are weighted by sample count, so beyond this limit no round could merge the updates of all workers. */
function refuseTooMany(samples: number): void {
  if (samples < mergedSamplesMax) return;
  throw new SectionRefused(`${samples} training samples are more than the ${mergedSamplesMax - 1} that a round can weigh`, ['dataset']);
}

function partitionOf({ partition, alpha, gamma }: DataWords, workers: number): Partition {
  switch (partition) {
    case 'column':
    case 'files':
      return { name: 'given', workers: Math.max(1, workers) };
    case 'dirichlet':
      return { name: partition, alpha };
    case 'similarity':
      return { name: partition, gamma };
    default:
      return { name: partition };
  }
}
