/**
 * `orrery data show NAME`: how Orrery reads a data set, and how its training samples are divided among
 * workers.
 *
 * The result has a line for each worker with its samples of each class, as in a run with the same training
 * seed and number of workers. The command reads, splits and divides, and does not train.
 */
import { SectionRefused } from '../../../../authoring/protocols/define.ts';
import { toHex } from '../../../../kernel/encoding/bytes.ts';
import { makeNodeId } from '../../../../kernel/ids.ts';
import { limits } from '../../../../kernel/limits.ts';
import { counted, printable, printableJson } from '../../../../kernel/text/plain-words.ts';
import {
  DatasetRefused,
  encodeDataset,
  selectSamples,
  type DatasetSplit,
  type Scale,
} from '../../../../ml/data/dataset.ts';
import { encodingOf, type Encoding } from '../../../../ml/data/encoding.ts';
import { chooseSplit, inNaturalOrder, listTrainedClients } from '../../../../ml/data/own-samples.ts';
import { alphaBounds, samplesOfShares, type Partition } from '../../../../ml/data/partitions.ts';
import type { FeatureReading, TableReading } from '../../../../ml/data/table/reading.ts';
import { quoted } from '../../../../ml/data/table/values.ts';
import { hasText, predictsText, unpackTexts, type TextDataset } from '../../../../ml/data/texts.ts';
import { gunzipData } from '../../../../platform/gunzip.ts';
import { sha256Node } from '../../../../platform/sha256.ts';
import { isFolder } from '../../../../platform/site-folders.ts';
import {
  ownOptionsOf,
  requireFittingWords,
  tableAdvice,
  type ReadingOptions,
} from '../../../../protocols/data-sets/words.ts';
import { readNamedFiles, type DataPlaces } from '../../../../scenario/data/data-files.ts';
import { dataFoldersOf } from '../../../../scenario/data/data-folders.ts';
import type { FoundFile } from '../../../../scenario/services.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import { now } from '../privacy/document-files.ts';
import { showShape } from './data-shape.ts';
import { dataWordsOf } from './data-words.ts';
import { datasetNamed } from './dataset-named.ts';
import type { DataShowFlags } from './flags.ts';
import { loadDraft, packSiteFolder } from './table-draft.ts';

interface Shown {
  readonly split: DatasetSplit;
  readonly encoding: Encoding | undefined;
  /** The names of the classes or targets; undefined where they have only numbers. */
  readonly classNames: readonly string[] | undefined;
  readonly reading: TableReading | undefined;
  /** The clients in their order, where they give the partition. */
  readonly clients: readonly string[] | undefined;
  readonly notes: readonly string[];
}

/** Prints a description of a data set, and a line for each worker. Throws `CommandRefused`. */
export async function showData(given: string, flags: DataShowFlags, { terminal }: Surroundings): Promise<number> {
  const seed = wholeNumber('--seed', flags.seed, 0, Number.MAX_SAFE_INTEGER);
  const asked = flags.workers === undefined ? undefined : wholeNumber('--workers', flags.workers, 1, limits.nodesMax);
  const { words, folder } = dataWordsOf(given, flags);
  const name = words.dataset;
  const places = { named: folder, folders: dataFoldersOf(terminal.environment), beside: folder };
  if (flags.sites === true && /^(?:csv|parquet|jsonl):/u.test(name)) {
    const isSiteFolder = isFolder(given) && !name.startsWith('jsonl:') && words.testData === undefined;
    const site = isSiteFolder ? await packSiteFolder(given) : undefined;
    const dataset = site === undefined ? name : name.replace(/^\w+/u, site.format);
    const draft = await loadDraft({ ...words, dataset }, (tried) => load(tried, { seed, places, site }));
    return showShape(draft.words, draft.read, flags.json === true, terminal);
  }

  const shown = await load(words, { seed, places });
  if (flags.sites === true) return showShape(words, shown, flags.json === true, terminal);
  const { classNames, reading, clients, notes } = shown;
  const { train, test, scales } = shown.split;
  const { channels, height, width, classes } = train;
  const count = asked ?? Math.min(clients?.length ?? 10, limits.nodesMax);
  const shares = sharesOf(shown, partitionOf(flags, count), seed, count);
  const trainingCounts = countsOf(train.labels, classes);
  const testCounts = countsOf(test.labels, classes);
  const targets = train.targets && classNames;
  const hasClasses = targets === undefined && !predictsText(train);
  const named = Array.from({ length: hasClasses ? classes : 0 }, (_, label) => ({
    name: classNames?.[label] ?? String(label),
    training: trainingCounts[label]!,
    testing: testCounts[label]!,
  }));
  const vocabulary = 'values' in train ? train.vocabulary : undefined;
  if (flags.json === true) {
    terminal.result(
      printableJson({
        dataset: name,
        shape: [channels, height, width],
        classes: named,
        reading: reading ?? null,
        shares,
        targets,
        vocabulary,
        notes,
        scales: scales && { features: listsOf(scales.features), targets: listsOf(scales.targets) },
      }),
    );
    return exitCodes.pass;
  }
  const samples = `${train.labels.length} samples for training and ${test.labels.length} for testing`;
  const wordsWithoutClasses = targets === undefined ? 'no labels' : `${counted(classes, 'number')} to predict`;
  const outputs = hasClasses ? `${classes} classes` : wordsWithoutClasses;
  const each = hasText(train) ? counted(width, 'text') : `${channels} × ${height} × ${width}`;
  const counts = named.map((one) => `${one.name} ${one.training} + ${one.testing}`).join(', ');
  const lines = [
    `${name}: ${samples}, each ${each}, ${outputs}`,
    ...(reading === undefined ? [] : wordsOf(reading, name)),
    ...(hasText(train) ? describeTexts(train) : []),
    ...(vocabulary === undefined ? [] : [`Token ids from 0 to ${vocabulary - 1}`]),
    ...notes,
    ...(hasClasses ? [`Classes (training + testing): ${counts}`] : []),
  ];
  for (const line of lines) terminal.words(printable(line));
  const heads =
    targets?.map((one) => `mean of ${one}`) ??
    named.map((one) => (classNames === undefined ? `class ${one.name}` : one.name));
  terminal.result(
    ['worker', 'samples', ...heads.map(printable), ...(clients === undefined ? [] : ['clients'])].join('\t'),
  );
  for (const share of shares) {
    const held = share.clients === undefined ? [] : [printable(share.clients.join(', '))];
    terminal.result([share.worker, share.samples, ...(share.means ?? share.classes), ...held].join('\t'));
  }
  return exitCodes.pass;
}

const listsOf = (scale: Scale | undefined): Record<keyof Scale, number[]> | null =>
  scale === undefined ? null : { means: [...scale.means], deviations: [...scale.deviations] };

interface Share {
  readonly worker: string;
  readonly samples: number;
  readonly classes: readonly number[];
  /** The mean of each number to predict, in the units of the file; null for a worker without samples. */
  readonly means: readonly (number | null)[] | undefined;
  readonly clients: readonly string[] | undefined;
}

function sharesOf(
  { split: { train, scales }, clients }: Shown,
  partition: Partition,
  seed: number,
  count: number,
): readonly Share[] {
  const { labels, classes, targets, owners } = train;
  const workers = Array.from({ length: count }, (_, index) => makeNodeId('worker', index));
  const meanOf = (share: readonly number[], output: number): number | null => {
    if (share.length === 0) return null;
    const mean = share.reduce((sum, sample) => sum + targets![sample * classes + output]!, 0) / share.length;
    return Number(
      (mean * (scales?.targets?.deviations[output] ?? 1) + (scales?.targets?.means[output] ?? 0)).toPrecision(5),
    );
  };
  const data = toHex(sha256Node(encodeDataset(train)));
  return [...samplesOfShares({ partition, seed, workers, data }, train)].map(([worker, share]) => ({
    worker,
    samples: share.length,
    classes:
      targets === undefined && !predictsText(train)
        ? countsOf(
            share.map((sample) => labels[sample]!),
            classes,
          )
        : [],
    means: targets && Array.from({ length: classes }, (_, output) => meanOf(share, output)),
    clients: clients && inNaturalOrder(share.map((sample) => clients[owners![sample]!]!)),
  }));
}

function countsOf(labels: ArrayLike<number>, classes: number): readonly number[] {
  const counts = Array.from({ length: classes }, () => 0);
  for (let index = 0; index < labels.length; index += 1) counts[labels[index]!]! += 1;
  return counts;
}

const separatorWords = { comma: 'commas', semicolon: 'semicolons', tab: 'tabs', bar: '"|"', spaces: 'spaces' } as const;
/** Maximum number of columns of one kind that are listed by name; the rest is counted. */
const namesMax = 8;

const typedFormats: Readonly<Record<string, string>> = { parquet: 'Parquet', jsonl: 'JSON Lines' };

/** The lengths of the training texts, and the beginning of the first, which shows a wrong column or encoding. */
function describeTexts(train: TextDataset): string[] {
  const lengths = train.values.toSorted();
  const [first = ''] = unpackTexts(selectSamples(train, [0]));
  const range = `${lengths[0]} to ${lengths.at(-1)} bytes, with a median of ${lengths[lengths.length >> 1]}`;
  return [`The training texts have ${range}. The first is ${quoted(first)}.`];
}

/** The properties that were detected in a table, one line each. */
function wordsOf(
  { encoding, separator, decimal, headerLine, label, features }: TableReading,
  dataset: string,
): readonly string[] {
  const header = headerLine === null ? 'columns without names' : `column names in line ${headerLine}`;
  const listFeaturesOfKind = (kind: FeatureReading['kind']): readonly FeatureReading[] =>
    features.filter((feature) => feature.kind === kind);
  const listed = (found: readonly FeatureReading[], describeFeature: (feature: FeatureReading) => string): string =>
    found.slice(0, namesMax).map(describeFeature).join(', ') +
    (found.length > namesMax ? ` and ${found.length - namesMax} more` : '');
  const numbers = listFeaturesOfKind('number');
  const pairs = listFeaturesOfKind('two texts');
  const texts = listFeaturesOfKind('texts');
  const prose = listFeaturesOfKind('text');
  const textFormat = `${encoding} with ${separatorWords[separator]} between fields, a ${decimal} before decimals, ${header}`;
  return [
    `Read as ${typedFormats[dataset.split(':')[0]!] ?? textFormat}`,
    ...(label === '' ? [] : [`Label: ${label}`]),
    ...(prose.length === 0 ? [] : [`Text: ${listed(prose, ({ column }) => column)}`]),
    ...(numbers.length === 0 ? [] : [`Numbers: ${listed(numbers, ({ column }) => column)}`]),
    ...(pairs.length === 0
      ? []
      : [`Binary categories, as 0 and 1: ${listed(pairs, (one) => `${one.column} (${one.texts.join(', ')})`)}`]),
    ...(texts.length === 0
      ? []
      : [`Categories, one-hot encoded: ${listed(texts, (one) => `${one.column} (${one.texts.length})`)}`]),
  ];
}

function wholeNumber(flag: string, text: string, minimum: number, maximum: number): number {
  const number = Number(text);
  if (/^\d+$/u.test(text) && number >= minimum && number <= maximum) return number;
  throw new CommandRefused(`${flag} is a whole number from ${minimum} to ${maximum}, not ${text}`);
}

function numberBetween(flag: string, text: string, { minimum, maximum }: { minimum: number; maximum: number }): number {
  const number = text.trim() === '' ? NaN : Number(text);
  if (number >= minimum && number <= maximum) return number;
  throw new CommandRefused(`${flag} is a number from ${minimum} to ${maximum}, not ${text}`);
}

function partitionOf({ partition, alpha, gamma }: DataShowFlags, workers: number): Partition {
  if (partition === 'column' || partition === 'files') return { name: 'given', workers };
  if (partition === 'dirichlet') return { name: partition, alpha: numberBetween('--alpha', alpha, alphaBounds) };
  if (partition === 'similarity') {
    return { name: partition, gamma: numberBetween('--gamma', gamma, { minimum: 0, maximum: 1 }) };
  }
  return { name: partition };
}

interface Loading {
  readonly seed: number;
  readonly places: DataPlaces;
  /** A packed folder whose files have their roles already. It stands for that of the data set. */
  readonly site?: FoundFile | undefined;
}

async function load(words: ReadingOptions, { seed, places, site }: Loading): Promise<Shown> {
  const name = site === undefined ? words.dataset : words.dataset.replace(/^parquet:/u, 'csv:');
  const dataset = datasetNamed(name, {
    ...ownOptionsOf(words),
    consentDate: now(),
    ...(site && { hasToldRoles: true }),
  });
  const { files, problems, notes } =
    site === undefined
      ? await readNamedFiles(dataset.files, places)
      : { files: new Map([[dataset.files[0]!, site.bytes]]), problems: [], notes: site.notes };
  if (problems.length > 0) throw new CommandRefused(`${words.dataset} needs the data file ${problems[0]}`);
  const input = { files, gunzip: gunzipData, seed };
  try {
    requireFittingWords(words);
    const split = dataset.load(input);
    const samples = dataset.samples?.(input);
    const encoding = samples && encodingOf(samples, split, ownOptionsOf(words));
    return {
      split,
      encoding,
      reading: samples?.reading && { ...samples.reading, features: encoding!.columns! },
      classNames: samples?.outputs ?? dataset.classNames,
      clients: split.train.owners && listTrainedClients(samples!.clients!, chooseSplit(samples!, seed).train),
      notes: [...notes, ...(samples?.notes ?? []), ...tableAdvice(words)],
    };
  } catch (error) {
    if (error instanceof DatasetRefused || error instanceof SectionRefused) throw new CommandRefused(error.message);
    throw error;
  }
}
