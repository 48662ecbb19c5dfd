/** Scenario options for training data and their partition among workers (docs/learning/data.md). */
import * as Schema from 'effect/Schema';
import { SectionRefused } from '../../authoring/protocols/define.ts';
import { between, listOf, numberBetween } from '../../authoring/protocols/message-definitions.ts';
import { withDefault } from '../../authoring/protocols/schemas/quantities.ts';
import { classesMax, sampleSideMax } from '../../ml/data/dataset.ts';
import { datasets } from '../../ml/data/datasets.ts';
import {
  formatOfName,
  isTableFormat,
  ownFormats,
  ownName,
  tableFormats,
  type OwnFormat,
  type OwnOptions,
} from '../../ml/data/own-options.ts';
import { alphaBounds } from '../../ml/data/partitions.ts';
import { isHeldByTrainer } from '../../ml/data/trainer-dataset.ts';

const about = (text: string) => ({ description: text });

/** A path below a folder: names of any script, with "/" between them, and no ".." that would lead out of it. */
export const filePath = String.raw`(?!\/)(?!(?:.*\/)?\.\.(?:\/|$))[^\s\p{Cc}](?:[^\p{Cc}]*[^\s\p{Cc}])?`;
const pathForm = 'a path under the folder of the scenario or of the data';
const ownForm = `csv:FILE, parquet:FILE, jsonl:FILE, numpy:FILE, safetensors:FILE or images:FOLDER with ${pathForm}`;

const textMatching = (pattern: string, form: string): Schema.String =>
  Schema.String.annotate({ expected: form, description: form }).check(
    Schema.isPattern(new RegExp(pattern, 'u'), { expected: form }),
  );
const OwnDataset = textMatching(`^(?:${ownFormats.join('|')}):${filePath}$`, ownForm);
export const FilePath = textMatching(`^${filePath}$`, pathForm);
export const imageSideMax = 1_024;
const Side = between(1, imageSideMax);
/** A column by its name, or by its number from 1 where the columns have none. */
const Column = Schema.Union([Schema.String, between(1, sampleSideMax)]);
const Columns = Schema.Array(Column).check(Schema.isMinLength(1), Schema.isMaxLength(classesMax));

const Answers = Schema.optionalKey(listOf(Schema.Union([Schema.String, Schema.Finite, Schema.Boolean]), 1_000));

/** Decodes to `ConsentDeclarations`. */
export const RawConsentColumns = Schema.Record(
  Schema.String,
  Schema.Union([Schema.Literals(['ignore', 'until']), Schema.Struct({ yes: Answers, no: Answers })]),
);

/** Describes the key `consentColumns` wherever it stands. */
export const consentColumnsAbout =
  'By column of a table: the answers with which a person consents (yes) or does not (no), until if its dates end the consents, or ignore if the column is something else.';

/** Options for user-supplied data; omitted ones are inferred. */
const ownWords = {
  label: Schema.optionalKey(Schema.Union([...Column.members, Columns])).annotateKey(
    about('What is learned: a column, an array or a .npy file; several where numbers are predicted.'),
  ),
  text: Schema.optionalKey(
    Schema.Union([
      ...Column.members,
      Schema.Array(Column).check(Schema.isMinLength(1), Schema.isMaxLength(sampleSideMax)),
    ]),
  ).annotateKey(
    about('Of a table: the column of free text that a trainer gets, or several. No other column is then a feature.'),
  ),
  ignore: Schema.optionalKey(Schema.Array(Column)).annotateKey(
    about('Columns that nothing is learned from. Refusals of consent in them still count.'),
  ),
  categories: Schema.optionalKey(Schema.Array(Column)).annotateKey(
    about('Of a table: columns whose values are names, although some look like numbers.'),
  ),
  verbatim: Schema.optionalKey(Schema.Array(Column)).annotateKey(
    about('Of a CSV file: columns of codes, taken as written. NA is no gap there, and 250.10 is not 250.1.'),
  ),
  person: Schema.optionalKey(Column).annotateKey(
    about(
      'Of a table: the column that names the person of each row, or off if no column identifies persons. By default it is found by its name.',
    ),
  ),
  consentColumns: Schema.optionalKey(RawConsentColumns).annotateKey(about(consentColumnsAbout)),
  decimal: Schema.optionalKey(Schema.Literals(['point', 'comma'])).annotateKey(
    about('Of a CSV file: what marks decimals.'),
  ),
  missing: Schema.optionalKey(Schema.Literals(['skip', 'refuse', 'fill'])).annotateKey(
    about('Whether incomplete samples and damaged images are left out or refused, or the gaps of a table are filled.'),
  ),
  predict: Schema.optionalKey(Schema.Literals(['classes', 'numbers', 'text'])).annotateKey(
    about('What the labels are; numbers is regression. With text there are none, and the text itself is learned.'),
  ),
  targets: Schema.optionalKey(Schema.Literals(['standardised', 'raw'])).annotateKey(
    about('Whether numbers to predict are brought to mean 0 and deviation 1.'),
  ),
  features: Schema.optionalKey(Schema.Literals(['standardised', 'raw', 'tokens'])).annotateKey(
    about(
      'Whether features are brought to mean 0 and deviation 1, stay as they are, or are token ids for an embedding.',
    ),
  ),
  testData: Schema.optionalKey(FilePath).annotateKey(
    about(
      'A file or folder of test data in the format of the data set; without it a fifth of the samples is for testing.',
    ),
  ),
  testLabel: Schema.optionalKey(Column).annotateKey(
    about('Of arrays: the array or .npy file with the labels of the test data.'),
  ),
  inputs: Schema.optionalKey(Schema.String).annotateKey(
    about("Of arrays: the one that holds the samples. Of a trainer's Dataset: the column that the model gets."),
  ),
  channels: Schema.optionalKey(Schema.Literals(['first', 'last'])).annotateKey(
    about('Of arrays: where the channels of an image stand.'),
  ),
  imageSize: Schema.optionalKey(Schema.Union([Side, Schema.Tuple([Side, Side])])).annotateKey(
    about('Of images in folders: the side, or [height, width], that all are scaled to.'),
  ),
  colour: Schema.optionalKey(Schema.Literals(['grey', 'rgb'])).annotateKey(
    about('Of images in folders: one channel or three.'),
  ),
  partitionBy: Schema.optionalKey(Column).annotateKey(
    about('The column, array or .npy file that names the client of each sample.'),
  ),
} as const;

/** Which options apply to which formats. */
export const wordsOfFormats: readonly {
  what: string;
  formats: readonly OwnFormat[];
  words: readonly (keyof typeof ownWords)[];
}[] = [
  { what: 'a CSV file', formats: ['csv'], words: ['decimal', 'verbatim'] },
  { what: 'a CSV or Parquet file', formats: tableFormats, words: ['categories', 'consentColumns'] },
  { what: 'a table', formats: tableFormats, words: ['text', 'person'] },
  {
    what: 'a table or arrays',
    formats: [...tableFormats, 'numpy', 'safetensors'],
    words: ['label', 'ignore', 'predict', 'targets', 'partitionBy'],
  },
  { what: 'arrays', formats: ['numpy', 'safetensors'], words: ['inputs', 'testLabel', 'channels'] },
  { what: 'images in folders', formats: ['images'], words: ['imageSize', 'colour'] },
  { what: 'data of your own', formats: ownFormats, words: ['missing', 'features', 'testData'] },
];

/** What a user means who names a file without its format: `csv:pets.csv` for `pets.csv`. */
function withFormat(word: string): string | undefined {
  const format = formatOfName(word);
  const isBareFile = format !== undefined && format !== 'images' && !word.includes(':');
  return isBareFile && Schema.is(FilePath)(word) ? `${format}:${word}` : undefined;
}

/** The key `dataset`, with the further names that a way of training knows. */
export const datasetWord = (...further: readonly string[]) =>
  withDefault(
    Schema.Union([
      Schema.Literals([...datasets.map(({ name }) => name), ...further]).annotate({ suggest: withFormat }),
      OwnDataset,
    ]),
    'digits',
  ).annotateKey(about('The data set; the quadratic model needs none.'));

/** The part of the section `training` that is about data. */
export const dataWords = {
  dataset: datasetWord(),
  ...ownWords,
  partition: withDefault(
    Schema.Literals(['iid', 'shuffled', 'dirichlet', 'similarity', 'sorted', 'column', 'files', 'vertical']),
    'iid',
  ).annotateKey(
    about(
      'How samples are divided among workers: at random (iid, or shuffled for thousands of workers), by label, by the column partitionBy, or one file a worker. Only for roles of your own, vertical deals columns.',
    ),
  ),
  alpha: withDefault(Schema.Finite.check(Schema.isBetween(alphaBounds)), 0.5).annotateKey(
    about('Concentration of the dirichlet partition: the smaller, the more unlike the workers.'),
  ),
  gamma: withDefault(numberBetween(0, 1), 0.5).annotateKey(
    about('Share of the samples that the similarity partition divides at random.'),
  ),
} as const;

export type WrittenData = Schema.Struct<typeof dataWords>['Type'];
/** The options that decide how data are read. */
export type ReadingOptions = Pick<WrittenData, 'dataset'> &
  Partial<Pick<WrittenData, keyof typeof ownWords | 'partition'>>;

/** The options for reading user-supplied data. */
export function ownOptionsOf(words: ReadingOptions): OwnOptions {
  const {
    label,
    imageSize,
    partition,
    decimal,
    missing,
    predict,
    targets,
    features,
    testData,
    inputs,
    channels,
    colour,
  } = words;
  const sides = typeof imageSize === 'number' ? ([imageSize, imageSize] as const) : imageSize;
  return {
    decimal,
    missing,
    predict,
    targets,
    features,
    testData,
    inputs,
    channels,
    colour,
    label: typeof label === 'object' ? label.map(String) : label?.toString(),
    ...(words.text !== undefined && { text: [words.text].flat().map(String) }),
    ignore: words.ignore?.map(String),
    categories: words.categories?.map(String),
    verbatim: words.verbatim?.map(String),
    person: words.person?.toString(),
    consentColumns: words.consentColumns,
    testLabel: words.testLabel?.toString(),
    partitionBy: words.partitionBy?.toString(),
    given: partition === 'column' || partition === 'files' ? partition : undefined,
    imageSize: sides && { height: sides[0], width: sides[1] },
  };
}

function requireUnlabelledText({ dataset, text, label, partition }: ReadingOptions): void {
  if (text === undefined || !isTableFormat(ownName(dataset)?.format)) {
    throw new SectionRefused('name a table as the data set, and its column of text under training.text', ['predict']);
  }
  const byColumn = 'partition: column with partitionBy divides the texts by a column';
  if (label !== undefined) {
    throw new SectionRefused(`predict: text learns no label: leave one of them out; ${byColumn}`, ['label']);
  }
  if (partition === 'dirichlet' || partition === 'similarity' || partition === 'sorted') {
    throw new SectionRefused(`"${partition}" divides by label, and predict: text has none; ${byColumn}`, ['partition']);
  }
}

/** Throws `SectionRefused` for incompatible options. */
export function requireFittingWords(words: ReadingOptions): void {
  const { dataset, partition, partitionBy, label, predict, missing, features, text, testData = '' } = words;
  if (predict === 'text') requireUnlabelledText(words);
  const format = ownName(dataset)?.format;
  const isOwn = format !== undefined || isHeldByTrainer(words);
  if (!isOwn && (partition === 'column' || partition === 'files')) {
    throw new SectionRefused(`the partition "${partition}" needs data of your own, and ${dataset} names no clients`, [
      'partition',
    ]);
  }
  if (partition === 'column' && partitionBy === undefined) {
    throw new SectionRefused(
      'the partition "column" needs training.partitionBy: the column or array that names clients',
      ['partition'],
    );
  }
  if (format === undefined) return;
  if (typeof label === 'object' && label.length > 1 && predict !== 'numbers') {
    throw new SectionRefused('a sample has one class: name one label, or say training.predict: numbers', ['label']);
  }
  if (missing === 'fill' && (!isTableFormat(format) || features === 'tokens' || text !== undefined)) {
    throw new SectionRefused('only the numbers and categories of a table can be filled: write skip or refuse', [
      'missing',
    ]);
  }
  if ((ownName(testData)?.format ?? format) !== format) {
    throw new SectionRefused(`test data have the format of the training data, which is ${format}`, ['testData']);
  }
}

/** Warns of an option that has no effect on this data set or partition. */
export function tableAdvice(said: ReadingOptions): readonly string[] {
  const { dataset } = said;
  for (const { what, formats, words } of wordsOfFormats) {
    const idle = words.find((word) => said[word] !== undefined);
    if (idle === undefined || formats.some((format) => format === ownName(dataset)?.format)) continue;
    return [`training.${idle} applies to ${what}, but training.dataset is ${dataset}: it changes nothing.`];
  }
  return partitionAdvice(said);
}

/** Warns of a column of clients that is only left out of the features. */
export function partitionAdvice({ partition, partitionBy }: ReadingOptions): readonly string[] {
  if (partitionBy === undefined || partition === 'column') return [];
  return [
    `training.partition is ${partition}, so ${partitionBy} does not divide the samples: training.partition: column does that.`,
  ];
}
