/** What a scenario may set of the data of a training, and of their division among workers (docs/data.md). */
import * as Schema from 'effect/Schema';
import { present } from '../../kernel/assert.ts';
import type { BlobRef } from '../../kernel/blobs.ts';
import { DatasetRefused, encodeDataset, sampleSideMax } from '../../ml/data/dataset.ts';
import type { Dataset, DatasetSplit } from '../../ml/data/dataset.ts';
import { csvPrefix, datasets, findDataset } from '../../ml/data/datasets.ts';
import { alphaBounds } from '../../ml/data/partitions.ts';
import type { Partition } from '../../ml/data/partitions.ts';
import type { TableOptions } from '../../ml/data/table/reading.ts';
import { mergedSamplesMax } from '../../ml/merging/merge.ts';
import { SectionRefused } from '../define.ts';
import type { PrepareInput } from '../define.ts';
import { withDefault } from '../quantities.ts';

const integer = (minimum: number, maximum: number) => Schema.Int.check(Schema.isBetween({ minimum, maximum }));
const about = (text: string) => ({ description: text });

/** A path below a folder: names of any script, with "/" between them, and no ".." that would lead out of it. */
export const filePath = String.raw`(?!\/)(?!(?:.*\/)?\.\.(?:\/|$))[^\s\p{Cc}](?:[^\p{Cc}]*[^\s\p{Cc}])?`;
const csvForm = 'csv:FILE with a path under the folder of the scenario or of the data';

const CsvDataset = Schema.String.annotate({ expected: csvForm, description: csvForm }).check(
  Schema.isPattern(new RegExp(`^${csvPrefix}${filePath}$`, 'u'), { expected: csvForm }),
);
/** A column by its name, or by its number from 1 where the columns have none. */
const Column = Schema.Union([Schema.String, integer(1, sampleSideMax)]);

/** What may be said about a table of one's own; what is left out is found out. */
const tableWords = {
  label: Schema.optionalKey(Column).annotateKey(about('Of a CSV file: the column that is learned.')),
  ignore: Schema.optionalKey(Schema.Array(Column)).annotateKey(about('Of a CSV file: columns that nothing is learned from.')),
  categories: Schema.optionalKey(Schema.Array(Column))
    .annotateKey(about('Of a CSV file: columns whose values are names, although some look like numbers.')),
  decimal: Schema.optionalKey(Schema.Literals(['point', 'comma'])).annotateKey(about('Of a CSV file: what marks decimals.')),
  missing: Schema.optionalKey(Schema.Literals(['skip', 'refuse']))
    .annotateKey(about('Of a CSV file: whether rows without a value are left out, or the file is refused.')),
} as const;

/** The part of the section `training` that is about data. */
export const dataWords = {
  dataset: withDefault(Schema.Union([Schema.Literals(datasets.map(({ name }) => name)), CsvDataset]), 'digits')
    .annotateKey(about('What is learned; the bowl needs none.')),
  ...tableWords,
  partition: withDefault(Schema.Literals(['iid', 'dirichlet', 'similarity', 'sorted']), 'iid')
    .annotateKey(about('How samples are divided among workers: at random, or by label.')),
  alpha: withDefault(Schema.Finite.check(Schema.isBetween(alphaBounds)), 0.5)
    .annotateKey(about('Concentration of the dirichlet partition: the smaller, the more unlike the workers.')),
  gamma: withDefault(Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 1 })), 0.5)
    .annotateKey(about('Share of the samples that the similarity partition divides at random.')),
} as const;

type DataWords = Schema.Struct<typeof dataWords>['Type'] & { readonly seed: number; readonly model: unknown };
type TableWords = Pick<DataWords, keyof typeof tableWords>;

/** What a prepared section has in the place of these words. */
export interface DataOptions {
  readonly partition: Partition;
  /** Both parts of the dataset; null for the quadratic model. */
  readonly train: BlobRef | null;
  readonly test: BlobRef | null;
}

/** Names of the files of the data set. */
export const dataFiles = ({ dataset, model }: Pick<DataWords, 'dataset' | 'model'>): readonly string[] =>
  model === 'bowl' ? [] : (findDataset(dataset)?.files ?? []);

/** Loads the data and writes them as blobs. The quadratic model has none. Throws `SectionRefused` in words. */
export function prepareData(words: DataWords, input: PrepareInput): { readonly options: DataOptions; readonly train?: Dataset } {
  const partition = partitionOf(words);
  if (words.model === 'bowl') return { options: { partition, train: null, test: null } };
  const { train, test } = loadParts(words, input);
  return { options: { partition, train: input.write(encodeDataset(train)), test: input.write(encodeDataset(test)) }, train };
}

/** What is said about a table. */
function tableOptionsOf({ label, ignore, categories, decimal, missing }: TableWords): TableOptions {
  const column = label === undefined ? undefined : String(label);
  return { label: column, ignore: ignore?.map(String), categories: categories?.map(String), decimal, missing };
}

/** What was understood of a table, and what of it is left out; nothing where it cannot be read, which `prepareLearning` says. */
export function notesOnData(words: DataWords, { files, gunzip }: Pick<PrepareInput, 'files' | 'gunzip'>): readonly string[] {
  if (words.model === 'bowl') return [];
  try {
    const reading = findDataset(words.dataset)?.reading?.({ files, gunzip, table: tableOptionsOf(words) });
    return reading?.notes.map((note) => `${reading.file}: ${note}`) ?? [];
  } catch (error) {
    if (error instanceof DatasetRefused) return [];
    throw error;
  }
}

/** Words about a table that mean nothing for another data set. */
export function tableAdvice(words: DataWords): readonly string[] {
  const idle = Object.keys(tableWords).filter((word) => words[word as keyof TableWords] !== undefined);
  if (words.dataset.startsWith(csvPrefix) || idle.length === 0) return [];
  return [`training.${idle[0]} speaks of a CSV file, and training.dataset is ${words.dataset}: it changes nothing.`];
}

function loadParts(words: DataWords, { files, gunzip }: PrepareInput): DatasetSplit {
  const definition = present(findDataset(words.dataset), `dataset ${words.dataset}`);
  try {
    const parts = definition.load({ files, gunzip, seed: words.seed, table: tableOptionsOf(words) });
    refuseTooMany(parts.train.labels.length);
    return parts;
  } catch (error) {
    if (error instanceof DatasetRefused) throw new SectionRefused(error.message, ['dataset']);
    throw error;
  }
}

/** Beyond this no round could count the updates of all workers, whose weights are their samples. */
function refuseTooMany(samples: number): void {
  if (samples < mergedSamplesMax) return;
  throw new SectionRefused(`${samples} training samples are more than the ${mergedSamplesMax - 1} that a round can weigh`, ['dataset']);
}

function partitionOf({ partition, alpha, gamma }: DataWords): Partition {
  switch (partition) {
    case 'dirichlet':
      return { name: partition, alpha };
    case 'similarity':
      return { name: partition, gamma };
    default:
      return { name: partition };
  }
}
