/**
 * The format-independent samples of a user's data set, and their split into a training and a test set.
 *
 * All scaling statistics are computed from the training samples only.
 */
import { inNaturalOrder } from '../../kernel/text/natural-order.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import {
  DatasetRefused,
  datasetBytesMax,
  datasetHeaderBytes,
  pixelStatistics,
  sampleSideMax,
  vocabularyMax,
  type Dataset,
  type DatasetSplit,
  type NamedFile,
  type Scale,
} from './dataset.ts';
import { bytesPerLabel, labelsOf } from './labels.ts';
import type { OwnOptions } from './own-options.ts';
import { groupRowsByPerson, rowsOfGroups, stratified, stratifiedGroups, type Split } from './splits.ts';
import { checkedSplit, scaledRows, statisticsOf, type LabelledTable } from './standardised-features.ts';
import type { CodePageClues } from './table/code-page.ts';
import type { PartitionKeys } from './table/partition-keys.ts';
import type { TableReading } from './table/reading.ts';
import { quoted } from './table/values.ts';
import { allTextBytesMax, packTexts, type TextDataset } from './texts.ts';

/** One of the files of a data set. Those for training are first. */
export interface DataFile extends NamedFile, CodePageClues {
  readonly isTest: boolean;
  /** Why the file could not be read. */
  readonly problem?: string;
  /** Set if the file is read as JSON Lines whatever its name. */
  readonly isJsonLines?: boolean;
  /** The names of the columns of free text, which change how a CSV file is read (table/prose.ts). */
  readonly textColumns?: readonly string[] | undefined;
  /**
   * Set where differential privacy is promised. How a row is read then depends on no other row, but only on the header
   * and on what is declared (table/private-rows.ts).
   */
  readonly isPrivate?: boolean | undefined;
  readonly keys?: PartitionKeys;
  /** The client that its rows belong to under `partition: files`, if that is not the file's name. */
  readonly client?: string;
}

/** Where a row is in the user's data. An image has only its file. */
export interface RowOrigin {
  readonly file: string;
  /** In a text file: the line in which the row begins, from 1. */
  readonly line?: number;
  /** In a Parquet file or an array: its place, from 0. */
  readonly index?: number;
}

/** To whom the rows of a table belong. */
export interface SamplePersons {
  readonly column: string;
  readonly count: number;
  /** The number of each row's person, which tells nothing of the id. */
  readonly ofRows: Uint32Array;
}

export interface OwnSamples extends LabelledTable {
  /** Columns are scaled individually and planes per channel; pixels are kept as bytes and share one scale. */
  readonly kind: 'columns' | 'planes' | 'pixels' | 'tokens' | 'text';
  /** For the kind `text`, in place of `readRow`: the text of a row in each of its columns. */
  readonly readTexts?: (row: number) => readonly string[];
  /** The features and targets that were read from durations, and how many of their units make a second. */
  readonly durations?: readonly { readonly column: string; readonly ticksPerSecond: number }[];
  /** The names of the classes or regression targets. Empty where the text itself is learned. */
  readonly outputs: readonly string[];
  /** Writes the regression targets of a row; undefined for classification. */
  readonly readTargets: LabelledTable['readRow'] | undefined;
  /** The first row of the test data, which come last; undefined where none are given. */
  readonly firstTested: number | undefined;
  /** How a message asks for test data, if not with "give training.testData". */
  readonly testDataRemedy?: string;
  /** The client of each row before `firstTested`; undefined where the data name none. */
  readonly clients: readonly string[] | undefined;
  /** Set where some person has several rows. */
  readonly persons?: SamplePersons | undefined;
  /** The columns of a table that identify persons. */
  readonly identifying?: readonly string[];
  /** Left out for a site's table, whose rows no run lists. */
  readonly findOrigin?: (row: number) => RowOrigin;
  /** Non-fatal notes for the user, one sentence each. */
  readonly notes: readonly string[];
  readonly reading?: TableReading;
  /** Set where gaps are filled, and `readRow` gives NaN for them: finds their values among these training rows. */
  readonly fillGaps?: (rows: readonly number[]) => Pick<LabelledTable, 'readRow'> & Pick<DatasetSplit, 'fills'>;
}

export { inNaturalOrder };

/** The first few of some names, for a message. */
export function fewOf(names: readonly string[]): string {
  return names.slice(0, 6).map(quoted).join(', ') + (names.length > 6 ? ` and ${names.length - 6} more` : '');
}

/** Names of the classes that only the test data have. */
export function untrainedClasses({ labels, firstTested, outputs }: OwnSamples): readonly string[] {
  if (firstTested === undefined) return [];
  const trained = new Set(labels.subarray(0, firstTested));
  return [...new Set(labels.subarray(firstTested))]
    .filter((label) => !trained.has(label))
    .map((label) => outputs[label]!);
}

/** Which rows are for training, and which for testing. Throws `DatasetRefused`. */
export function chooseSplit(samples: OwnSamples, seed: number): Split {
  return samples.firstTested === undefined ? drawnSplit(samples, seed) : givenSplit(samples, samples.firstTested);
}

/** Builds the training and test sets. Throws `DatasetRefused`. */
export function splitOwnSamples(samples: OwnSamples, options: OwnOptions, seed: number): DatasetSplit {
  const split = chooseSplit(samples, seed);
  if (samples.fillGaps === undefined) return partsOf(samples, split, options);

  const { readRow, fills } = samples.fillGaps(split.train);
  return { ...partsOf({ ...samples, readRow }, split, options), fills };
}

function partsOf(samples: OwnSamples, split: Split, options: OwnOptions): DatasetSplit {
  const { shape, classes, labels, readTargets } = samples;
  refuseTooLarge(samples, Math.max(split.train.length, split.test.length));
  const features = featuresOf(samples, split, options);
  const outputs: LabelledTable | undefined = readTargets && {
    ...samples,
    shape: { channels: 1, height: 1, width: classes },
    readRow: readTargets,
    featureName: (at) => quoted(samples.outputs[at]!),
  };
  const targets = outputs === undefined || options.targets === 'raw' ? undefined : statisticsOf(outputs, split.train);
  const constant = targets?.deviations.indexOf(0) ?? -1;
  if (constant >= 0) {
    throw new DatasetRefused(
      samples.name,
      `${outputs!.featureName(constant)}, which is to be learned, is equal in all training samples`,
    );
  }
  const part = (which: keyof Split): Dataset => ({
    ...shape,
    classes,
    labels: labelsOf(classes, split[which], (row) => labels[row]!),
    ...features[which],
    ...(outputs && { targets: scaledRows(outputs, split[which], targets) }),
  });
  const owners = options.given === undefined ? {} : { owners: ownersOf(samples, split.train) };
  const ofRows = samples.persons?.ofRows;
  const persons = ofRows && { persons: Uint32Array.from(split.train, (row) => ofRows[row]!) };
  const train = { ...part('train'), ...owners, ...persons };
  return { train, test: part('test'), scales: { features: features.scale, targets } };
}

const askForTestData = ({ testDataRemedy }: OwnSamples): string => testDataRemedy ?? 'give training.testData';

/** A fifth of each class is for testing, but no client is left without a sample. */
function drawnSplit(samples: OwnSamples, seed: number): Split {
  return checkedSplit(samples, (labels) => {
    if (samples.persons !== undefined) return splitByPersons(samples, samples.persons, seed);
    const split = stratified(labels, samples.classes, seed);
    const { clients } = samples;
    if (clients === undefined) return split;
    const train = [...split.train];
    const test = [] as number[];
    const served = new Set(train.map((row) => clients[row]));
    for (const row of split.test) {
      (served.has(clients[row]) ? test : train).push(row);
      served.add(clients[row]);
    }
    if (test.length > 0) return { train: train.sort((a, b) => a - b), test };
    throw new DatasetRefused(samples.name, `no client can spare a sample for testing: ${askForTestData(samples)}`);
  });
}

/**
 * A fifth of the persons of each class is for testing. A person stays for training if a class, or a client with several
 * persons, would otherwise have no training row.
 */
function splitByPersons(samples: OwnSamples, { column, count, ofRows }: SamplePersons, seed: number): Split {
  const { name, labels, clients = [] } = samples;
  const groups = groupRowsByPerson(ofRows);
  const drawn = stratifiedGroups(samples, groups, seed);
  const rowsOfClients = [...Map.groupBy(clients.keys(), (row) => clients[row]).values()];
  const clientsArePersons = rowsOfClients.every((rows) => rows.every((row) => ofRows[row] === ofRows[rows[0]!]));
  const needsOf = (person: number): (number | string)[] =>
    clientsArePersons
      ? groups[person]!.map((row) => labels[row]!)
      : groups[person]!.flatMap((row) => [labels[row]!, clients[row]!]);

  const train = [...drawn.train];
  const test: number[] = [];
  const served = new Set<number | string>();
  for (const person of train) for (const need of needsOf(person)) served.add(need);
  for (const person of drawn.test) {
    const needs = needsOf(person);
    (needs.every((need) => served.has(need)) ? test : train).push(person);
    for (const need of needs) served.add(need);
  }
  if (test.length > 0) return { train: rowsOfGroups(groups, train), test: rowsOfGroups(groups, test) };

  const problem = `by the column ${quoted(column)} the rows belong to ${counted(count, 'person')}, of whom none can be spared for testing`;
  const remedy = `${askForTestData(samples)} with other persons, or set training.person (--person) to another column or to off`;
  throw new DatasetRefused(name, `${problem}: ${remedy}`);
}

function givenSplit(samples: OwnSamples, firstTested: number): Split {
  const { name, labels, outputs } = samples;
  if (firstTested === 0 || firstTested === labels.length) {
    const use = firstTested === 0 ? 'training' : 'testing';
    throw new DatasetRefused(name, `no sample for ${use} has all values. ${samples.notes.join(' ')}`);
  }
  const untrained = untrainedClasses(samples);
  if (untrained.length === new Set(labels.subarray(firstTested)).size) {
    const trained = fewOf(outputs.filter((one) => !untrained.includes(one)));
    throw new DatasetRefused(
      name,
      `its classes are ${trained}, and those of the test data ${fewOf(untrained)}: name them alike`,
    );
  }
  const rows = [...labels.keys()];
  return { train: rows.slice(0, firstTested), test: rows.slice(firstTested) };
}

/** Throws `DatasetRefused` if the given number of rows does not fit into a blob. */
export function refuseTooLarge(
  { name, shape: { channels, height, width }, kind, classes, readTargets, persons }: OwnSamples,
  rows: number,
): void {
  const sides = `${channels} × ${height} × ${width}`;
  if (Math.max(channels, height, width) > sampleSideMax) {
    throw new DatasetRefused(
      name,
      `a sample of ${sides} has a side above ${sampleSideMax}: reshape it, or take fewer features`,
    );
  }
  const labelAndOwner = bytesPerLabel(classes) + 4;
  const person = persons === undefined ? 0 : 4;
  const each =
    channels * height * width * (kind === 'pixels' ? 1 : 4) +
    (readTargets === undefined ? 0 : 4 * classes) +
    labelAndOwner +
    person;
  const most = Math.floor((datasetBytesMax - 2 * datasetHeaderBytes) / each);
  if (rows > most) {
    throw new DatasetRefused(
      name,
      `${rows} samples of ${sides} are more than the ${most} that fit: take fewer or smaller`,
    );
  }
}

type Features<Part> = Readonly<Record<keyof Split, Part>> & { readonly scale: Scale | undefined };

function featuresOf(samples: OwnSamples, split: Split, options: OwnOptions) {
  if (samples.kind === 'pixels') return pixelsOf(samples, split, options);
  if (samples.kind !== 'text') return numbersOf(samples, split, options);
  return { train: packRowTexts(samples, split.train), test: packRowTexts(samples, split.test), scale: undefined };
}

/** The texts of some rows, for samples of the kind `text`. Throws `DatasetRefused`. */
export function packRowTexts(
  { name, readTexts }: OwnSamples,
  rows: readonly number[],
): Pick<TextDataset, 'values' | 'text'> {
  const packed = packTexts(rows.flatMap((row) => readTexts!(row)));
  if (packed.text.length <= allTextBytesMax) return packed;
  const size = `${packed.text.length} bytes of text are more than the ${allTextBytesMax} that fit`;
  throw new DatasetRefused(name, `${size}: take fewer rows`);
}

function pixelsOf(
  { shape, readRow }: OwnSamples,
  split: Split,
  { features }: OwnOptions,
): Features<{ pixels: Uint8Array; mean: number; deviation: number }> {
  const row = new Float64Array(shape.channels * shape.height * shape.width);
  const read = (rows: readonly number[]): Uint8Array => {
    const pixels = new Uint8Array(rows.length * row.length);
    for (const [position, index] of rows.entries()) {
      readRow(index, row);
      pixels.set(row, position * row.length);
    }
    return pixels;
  };
  const pixels = read(split.train);
  const { mean, deviation } = features === 'raw' ? { mean: 0, deviation: 1 } : pixelStatistics(pixels);
  const scale = { means: Float64Array.of(255 * mean), deviations: Float64Array.of(255 * deviation) };
  return { train: { pixels, mean, deviation }, test: { pixels: read(split.test), mean, deviation }, scale };
}

function numbersOf(
  samples: OwnSamples,
  split: Split,
  { features }: OwnOptions,
): Features<{ values: Float32Array; vocabulary?: number }> {
  const { kind, shape } = samples;
  const tokens = kind === 'tokens' ? { vocabulary: vocabularyOf(samples) } : {};
  const featureStatistics = kind === 'tokens' || features === 'raw' ? undefined : statisticsOf(samples, split.train);
  const scale =
    featureStatistics !== undefined && kind === 'planes'
      ? poolScaleByChannel(featureStatistics, shape.height * shape.width)
      : featureStatistics;
  return {
    train: { values: scaledRows(samples, split.train, scale), ...tokens },
    test: { values: scaledRows(samples, split.test, scale), ...tokens },
    scale,
  };
}

/**
 * One scale for all features of a plane, by the law of total variance: a convolution needs the same scale at every
 * position.
 */
function poolScaleByChannel({ means, deviations }: Scale, plane: number): Scale {
  const scale = { means: means.slice(), deviations: deviations.slice() };
  for (let begin = 0; begin < means.length; begin += plane) {
    const centres = means.subarray(begin, begin + plane);
    const spreads = deviations.subarray(begin, begin + plane);
    // Sum offsets from the first value, so that a constant plane gets an exact mean and a deviation of 0.
    const mean = centres[0]! + centres.reduce((sum, one) => sum + (one - centres[0]!), 0) / plane;
    const variance =
      centres.reduce((sum, one, at) => sum + (one - mean) * (one - mean) + spreads[at]! * spreads[at]!, 0) / plane;
    scale.means.fill(mean, begin, begin + plane);
    scale.deviations.fill(Math.sqrt(variance), begin, begin + plane);
  }
  return scale;
}

function vocabularyOf({ name, shape, labels, readRow, featureName }: OwnSamples): number {
  const row = new Float64Array(shape.channels * shape.height * shape.width);
  let largest = 0;
  for (let index = 0; index < labels.length; index += 1) {
    readRow(index, row);
    for (let at = 0; at < row.length; at += 1) {
      const id = row[at]!;
      largest = Math.max(largest, id);
      if (Number.isInteger(id) && id >= 0 && id < vocabularyMax) continue;
      const rule = `token ids (training.features: tokens) are whole numbers from 0 to ${vocabularyMax - 1}`;
      throw new DatasetRefused(name, `${featureName(at)} of sample ${index} is ${id}, and ${rule}`);
    }
  }
  return largest + 1;
}

/** The clients that have some of these training rows, in their order. A client who is a person may be held out. */
export const listTrainedClients = (clients: readonly string[], rows: readonly number[]): readonly string[] =>
  inNaturalOrder(rows.map((row) => clients[row]!));

function ownersOf({ name, clients }: OwnSamples, rows: readonly number[]): Uint32Array {
  if (clients === undefined) {
    throw new DatasetRefused(name, 'training.partition: files needs a folder with several files, one a worker');
  }
  const places = new Map(listTrainedClients(clients, rows).map((client, place) => [client, place]));
  return Uint32Array.from(rows, (row) => places.get(clients[row]!)!);
}
