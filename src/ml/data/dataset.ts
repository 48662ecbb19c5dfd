/**
 * Labelled samples in two binary layouts: the encoding of datasets, shards and test sets.
 *
 * Both begin, little-endian, with magic "ORDS", u8 version, u8 flags, u16 classes, u32 samples, u32 channels,
 * u32 height, u32 width. Version 1 holds bytes: f32 mean, f32 deviation, one label byte per sample, then
 * the pixels of each sample in [channels, height, width] order. Mean and deviation are those of the
 * training pixels on the scale [0, 1]; a model sees (pixel / 255 − mean) / deviation. They travel with
 * every shard, so that a worker needs nothing else. Version 2 holds numbers that a model sees as they
 * are: eight bytes of 0, one label byte per sample, zeros up to a multiple of four, then f32 values.
 *
 * Flags extend the layouts. 1: f32 targets follow. 2: a u32 owner for each sample follows, after any targets.
 * 4: the values of version 2 are token ids, and the first four of its eight bytes are the u32 vocabulary size.
 * 8: 32 bytes of salt come last. 16: the values of version 2 are the lengths of texts, whose bytes follow any owners
 * (texts.ts). 32: a u32 person for each sample follows any owners, before any texts. Above 256 classes, a label is a u16.
 */
import { assert } from '../../kernel/assert.ts';
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import { bytesOfFloats, copyRows, floatsOfBytes } from '../floats.ts';
import { bytesOfLabels, bytesPerLabel, labelsOfBytes, newLabels, type LabelArray } from './labels.ts';
import { hasText, joinText, selectText, textBytesMax } from './texts.ts';

interface LabelledSamples {
  readonly channels: number;
  readonly height: number;
  readonly width: number;
  /** The outputs of a model: the classes, or with `targets` the numbers to predict for each sample. */
  readonly classes: number;
  /** Class of each sample, from 0; all 0 with `targets`. */
  readonly labels: LabelArray;
  /** Finite numbers to predict, samples × classes. */
  readonly targets?: Float32Array;
  /** The client index of each sample where the partition is `given`, or its person in a site's set for DP-SGD. */
  readonly owners?: Uint32Array;
  /** The person of each sample, in the training set of a data set where some person has several samples. */
  readonly persons?: Uint32Array;
}

/** Samples with one byte per value, such as images. */
export interface PixelDataset extends LabelledSamples {
  /** Mean of the training pixels on the scale [0, 1]. */
  readonly mean: number;
  /** Standard deviation of the training pixels on the scale [0, 1]; above 0. */
  readonly deviation: number;
  /** Pixels, samples × channels × height × width. */
  readonly pixels: Uint8Array;
}

/** Samples of numbers, each feature standardised already (standardised-features.ts). */
export interface NumberDataset extends LabelledSamples {
  /** Finite values, samples × channels × height × width. */
  readonly values: Float32Array;
  /** Where the values are token ids: they are not scaled, and are whole numbers from 0 to `vocabulary` − 1. */
  readonly vocabulary?: number;
  /** Where the samples are texts: their bytes, of which the values are the lengths (texts.ts). */
  readonly text?: Uint8Array;
}

export type Dataset = PixelDataset | NumberDataset;

/** The fields of a dataset that partitioning reads. */
export type Labels = Pick<Dataset, 'labels' | 'classes' | 'targets' | 'owners' | 'persons'>;

/** A training and a test set with the same shape, classes and statistics. */
export interface DatasetSplit<Kind extends Dataset = Dataset> {
  readonly train: Kind;
  readonly test: Kind;
  /** For user data and tables: the scaling that was applied; undefined for values that are unscaled. */
  readonly scales?: { readonly features: Scale | undefined; readonly targets: Scale | undefined };
  /** Where the gaps of a table were filled: the value for each of its feature columns. */
  readonly fills?: readonly (number | string)[] | undefined;
}

/**
 * A model sees (value − mean) / deviation, and 0 where the deviation is 0. One pair for each feature, or one for all
 * pixels.
 */
export interface Scale {
  readonly means: Float64Array;
  readonly deviations: Float64Array;
}

/** A file's contents, with its name for messages. */
export interface NamedFile {
  readonly name: string;
  readonly bytes: Uint8Array;
}

/** Thrown for an unusable data file or encoded dataset, with its name and the reason. */
export class DatasetRefused extends Error {
  static override readonly name = 'DatasetRefused';
  override readonly name = 'DatasetRefused';
  readonly file: string;

  constructor(file: string, reason: string) {
    super(`${file}: ${reason}`);
    this.file = file;
  }
}

/** One of the files that a dataset asked for. Throws `DatasetRefused`. */
export function fileOf({ files }: { readonly files: ReadonlyMap<string, Uint8Array> }, name: string): NamedFile {
  const bytes = files.get(name);
  if (bytes === undefined) throw new DatasetRefused(name, 'the file is missing from the data folder');
  return { name, bytes };
}

const magic = [0x4f, 0x52, 0x44, 0x53]; // "ORDS"
const pixelLayout = 1;
const numberLayout = 2;
const flags = { targets: 1, owners: 2, tokens: 4, salt: 8, text: 16, persons: 32 } as const;
/** The length of the salt that `withSalt` takes. */
export const saltBytes = 32;
export const datasetHeaderBytes = 32;
/** Maximum number of channels, height or width of a sample. */
export const sampleSideMax = 4_096;
/** Maximum number of samples in a dataset. */
export const samplesMax = 10_000_000;
/** Maximum size of an encoded dataset. It is below the 2 GiB that Node reads or writes in one call. */
export const datasetBytesMax = 2_000_000_000;
/** Maximum number of classes, or of targets per sample. */
export const classesMax = 65_535;
/** Token ids are kept as float32, which holds every whole number below this. */
export const vocabularyMax = 16_777_216;

/** The number of values per sample. */
export function featuresPerSample(dataset: Dataset): number {
  return dataset.channels * dataset.height * dataset.width;
}

/**
 * Estimates the number of samples from an encoded dataset's length, assuming one byte per feature. The length does not
 * reveal the layout, so float32 data are overcounted about four times. Use it only to estimate a task's work.
 */
export function samplesInBytes(bytes: number, features: number): number {
  return Math.max(0, Math.floor((bytes - datasetHeaderBytes) / (features + 1)));
}

/** The size of the labels in bytes, padded to a multiple of four. */
const paddedLabels = (bytes: number): number => Math.ceil(bytes / 4) * 4;

export function encodeDataset(dataset: Dataset): Uint8Array {
  const { labels, targets, owners, persons } = dataset;
  const vocabulary = 'values' in dataset ? dataset.vocabulary : undefined;
  const values = 'values' in dataset ? dataset.values : dataset.pixels;
  assert(values.length === labels.length * featuresPerSample(dataset), 'a dataset has one label for each sample');
  const labelBytes = bytesOfLabels(dataset.classes, labels);
  const valuesAt = datasetHeaderBytes + ('values' in dataset ? paddedLabels(labelBytes.length) : labelBytes.length);
  assert(
    targets === undefined || targets.length === labels.length * dataset.classes,
    'a dataset has targets for each sample',
  );
  const targetsAt = valuesAt + values.byteLength;
  const ownersAt = targetsAt + (targets?.byteLength ?? 0);
  const text = hasText(dataset) ? dataset.text : undefined;
  const personsAt = ownersAt + (owners?.byteLength ?? 0);
  const textAt = personsAt + (persons?.byteLength ?? 0);
  const bytes = new Uint8Array(textAt + (text?.length ?? 0));
  const view = new DataView(bytes.buffer);
  bytes.set(magic);
  view.setUint8(4, 'values' in dataset ? numberLayout : pixelLayout);
  const valueFlags = (vocabulary ? flags.tokens : 0) | (text ? flags.text : 0);
  const holderFlags = (owners ? flags.owners : 0) | (persons ? flags.persons : 0);
  view.setUint8(5, (targets ? flags.targets : 0) | holderFlags | valueFlags);
  view.setUint16(6, dataset.classes, true);
  view.setUint32(8, labels.length, true);
  view.setUint32(12, dataset.channels, true);
  view.setUint32(16, dataset.height, true);
  view.setUint32(20, dataset.width, true);
  bytes.set(labelBytes, datasetHeaderBytes);
  if ('values' in dataset) {
    view.setUint32(24, vocabulary ?? 0, true);
    bytes.set(bytesOfFloats(dataset.values), valuesAt);
  } else {
    view.setFloat32(24, dataset.mean, true);
    view.setFloat32(28, dataset.deviation, true);
    bytes.set(dataset.pixels, valuesAt);
  }
  if (targets !== undefined) bytes.set(bytesOfFloats(targets), targetsAt);
  owners?.forEach((owner, sample) => view.setUint32(ownersAt + 4 * sample, owner, true));
  persons?.forEach((person, sample) => view.setUint32(personsAt + 4 * sample, person, true));
  if (text !== undefined) bytes.set(text, textAt);
  return bytes;
}

interface Header extends Pick<Dataset, 'classes' | 'channels' | 'height' | 'width'> {
  readonly view: DataView;
  readonly version: number;
  readonly has: (flag: number) => boolean;
  readonly samples: number;
}

/** Reads and checks the fields that both layouts have. */
function decodeHeader(bytes: Uint8Array, refuseIf: (condition: boolean, reason: string) => void): Header {
  refuseIf(bytes.length < datasetHeaderBytes, `${bytes.length} bytes are fewer than the header of a dataset`);
  refuseIf(
    magic.some((byte, index) => bytes[index] !== byte),
    'this is no dataset: it does not begin with "ORDS"',
  );
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const version = view.getUint8(4);
  const layouts = `${pixelLayout} and ${numberLayout}`;
  refuseIf(
    version !== pixelLayout && version !== numberLayout,
    `layout version ${version} is unknown; this program reads ${layouts}`,
  );
  const has = (flag: number): boolean => (view.getUint8(5) & flag) !== 0;
  refuseIf(
    has(
      ~(
        flags.targets |
        flags.owners |
        flags.persons |
        flags.salt |
        (version === numberLayout ? flags.tokens | flags.text : 0)
      ),
    ),
    `the flags ${bytes[5]} are unknown`,
  );
  const classes = view.getUint16(6, true);
  const least = has(flags.targets | flags.text) ? 1 : 2;
  refuseIf(
    classes < least || classes > classesMax,
    `${classes} classes were declared; ${least} to ${classesMax} are possible`,
  );
  const samples = view.getUint32(8, true);
  refuseIf(samples > samplesMax, `${samples} samples are more than ${samplesMax}`);
  const channels = view.getUint32(12, true);
  const height = view.getUint32(16, true);
  const width = view.getUint32(20, true);
  const shapeFits = [channels, height, width].every((side) => side >= 1 && side <= sampleSideMax);
  refuseIf(!shapeFits, `an image of ${channels} × ${height} × ${width} is outside 1 to ${sampleSideMax} a side`);
  return { view, version, has, classes, samples, channels, height, width };
}

/** The digests of the latest datasets with valid numbers. The task of each worker's shard decodes all rows again. */
const checkedDigests = new Set<string>();
const checkedDigestsMax = 1_024;

/**
 * The dataset of encoded bytes, without copying them where it can. The bytes are untrusted: every
 * error in them is thrown as `DatasetRefused` under the given name. With their `digest`, they are checked only once.
 */
export function decodeDataset(bytes: Uint8Array, name: string, digest?: string): Dataset {
  const dataset = viewDataset(bytes, name);
  if (digest !== undefined && checkedDigests.has(digest)) return dataset;
  const fault = faultOfSamples(dataset);
  if (fault !== undefined) throw new DatasetRefused(name, fault);
  if (checkedDigests.size >= checkedDigestsMax) checkedDigests.clear();
  if (digest !== undefined) checkedDigests.add(digest);
  return dataset;
}

/** Checks only the layout. Throws `DatasetRefused`. */
function viewDataset(bytes: Uint8Array, name: string): Dataset {
  const refuseIf = (condition: boolean, reason: string): void => {
    if (condition) throw new DatasetRefused(name, reason);
  };
  const { view, version, has, classes, samples, channels, height, width } = decodeHeader(bytes, refuseIf);
  const labelBytes = samples * bytesPerLabel(classes);
  const valuesAt = datasetHeaderBytes + (version === pixelLayout ? labelBytes : paddedLabels(labelBytes));
  const targetsAt = valuesAt + samples * channels * height * width * (version === pixelLayout ? 1 : 4);
  const ownersAt = targetsAt + (has(flags.targets) ? 4 * samples * classes : 0);
  const personsAt = ownersAt + (has(flags.owners) ? 4 * samples : 0);
  const textAt = personsAt + (has(flags.persons) ? 4 * samples : 0);
  const expectedBytes = textAt + (has(flags.salt) ? saltBytes : 0);
  const textBytes = has(flags.text) ? Math.max(0, bytes.length - expectedBytes) : 0;
  refuseIf(
    bytes.length !== expectedBytes + textBytes,
    `the header promises ${expectedBytes} bytes, there are ${bytes.length}`,
  );
  const labels = labelsOfBytes(classes, bytes.subarray(datasetHeaderBytes, datasetHeaderBytes + labelBytes));
  const targets = has(flags.targets) ? floatsOfBytes(bytes.subarray(targetsAt, ownersAt)) : undefined;
  const numbersAt = (start: number): Uint32Array =>
    new Uint32Array(new Uint8Array(bytes.subarray(start, start + 4 * samples)).buffer);
  const shape = {
    channels,
    height,
    width,
    classes,
    ...(targets && { targets }),
    ...(has(flags.owners) && { owners: numbersAt(ownersAt) }),
    ...(has(flags.persons) && { persons: numbersAt(personsAt) }),
  };
  if (version === pixelLayout) {
    const mean = view.getFloat32(24, true);
    const deviation = view.getFloat32(28, true);
    refuseIf(!(mean >= 0 && mean <= 1), `the mean ${mean} is outside [0, 1]`);
    refuseIf(!(deviation > 0 && deviation <= 1), `the deviation ${deviation} is outside (0, 1]`);
    return { ...shape, mean, deviation, labels, pixels: bytes.subarray(valuesAt, targetsAt) };
  }
  const unused = [
    bytes.subarray(has(flags.tokens) ? 28 : 24, datasetHeaderBytes),
    bytes.subarray(datasetHeaderBytes + labelBytes, valuesAt),
  ];
  refuseIf(
    unused.some((part) => part.some((byte) => byte !== 0)),
    'bytes that mean nothing are not 0',
  );
  const values = floatsOfBytes(bytes.subarray(valuesAt, targetsAt));
  if (has(flags.text)) {
    refuseIf(has(flags.tokens) || channels * height > 1, 'texts are neither token ids nor images');
    return { ...shape, labels, values, text: bytes.subarray(textAt, textAt + textBytes) };
  }
  if (!has(flags.tokens)) return { ...shape, labels, values };
  const vocabulary = view.getUint32(24, true);
  refuseIf(
    vocabulary < 1 || vocabulary > vocabularyMax,
    `a vocabulary of ${vocabulary} is outside 1 to ${vocabularyMax}`,
  );
  return { ...shape, labels, values, vocabulary };
}

/** An encoded dataset whose digest cannot be used to test a guess at its rows. */
export function withSalt(encoded: Uint8Array, salt: Uint8Array): Uint8Array {
  assert(salt.length === saltBytes, `a salt has ${saltBytes} bytes`);
  const salted = concatBytes(encoded, salt);
  salted[5]! |= flags.salt;
  return salted;
}

/** What is wrong with the labels, targets or values; undefined if nothing is. */
function faultOfSamples(dataset: Dataset): string | undefined {
  const { labels, classes, targets } = dataset;
  const wrong = labels.findIndex((label) => label >= classes);
  if (wrong >= 0) return `sample ${wrong} has label ${labels[wrong]}, but there are ${classes} classes`;
  return (targets && faultOfFloats(targets, 'target')) ?? ('values' in dataset ? faultOfValues(dataset) : undefined);
}

function faultOfValues({ values, text, vocabulary }: NumberDataset): string | undefined {
  const fault = faultOfFloats(values, 'value');
  if (fault !== undefined) return fault;
  if (text !== undefined) {
    const areLengths = values.every((length) => Number.isInteger(length) && length >= 0 && length <= textBytesMax);
    const addUp = areLengths && values.reduce((sum, length) => sum + length, 0) === text.length;
    return addUp ? undefined : `the lengths of the texts do not add up to their ${text.length} bytes`;
  }
  if (vocabulary === undefined) return undefined;
  const odd = values.findIndex((value) => !Number.isInteger(value) || value < 0 || value >= vocabulary);
  return odd < 0 ? undefined : `value ${odd} is ${values[odd]}, which is no token id below ${vocabulary}`;
}

function faultOfFloats(floats: Float32Array, what: string): string | undefined {
  // This loop is several times as fast as `findIndex`.
  for (let index = 0; index < floats.length; index += 1) {
    if (!Number.isFinite(floats[index])) return `${what} ${index} is ${floats[index]}`;
  }
  return undefined;
}

/** The given samples of a dataset, in the given order, as a dataset of their own, without owners and persons. */
export function selectSamples<Kind extends Dataset>(dataset: Kind, indices: ArrayLike<number>): Kind {
  const size = featuresPerSample(dataset);
  const labels = newLabels(dataset.classes, indices.length);
  const from = 'values' in dataset ? dataset.values : dataset.pixels;
  const values = 'values' in dataset ? new Float32Array(indices.length * size) : new Uint8Array(indices.length * size);
  const { owners: _owners, persons: _persons, ...common } = dataset;
  const { classes } = dataset;
  const targets = dataset.targets && new Float32Array(indices.length * classes);
  for (let position = 0; position < indices.length; position += 1) {
    const index = indices[position]!;
    assert(index >= 0 && index < dataset.labels.length, `sample ${index} is not in the dataset`);
    labels[position] = dataset.labels[index]!;
  }
  copyRows(from, indices, size, values);
  if (targets !== undefined) copyRows(dataset.targets!, indices, classes, targets);
  return {
    ...common,
    labels,
    ...(targets && { targets }),
    ...('values' in dataset ? { values } : { pixels: values }),
    ...(hasText(dataset) && { text: selectText(dataset, indices) }),
  } as unknown as Kind;
}

/** As `selectSamples`, but the samples keep their persons, whom a worker needs for its own test rows and for ε. */
export function selectShare(dataset: Dataset, indices: readonly number[]): Dataset {
  const { persons } = dataset;
  const share = selectSamples(dataset, indices);
  return persons === undefined ? share : { ...share, persons: Uint32Array.from(indices, (index) => persons[index]!) };
}

/** The samples of at least one dataset, in order, without owners. Throws `DatasetRefused` if their layouts differ. */
export function joinDatasets(parts: readonly Dataset[], name: string): Dataset {
  const layouts = new Set(parts.map((part) => encodeDataset(selectSamples(part, [])).join()));
  if (layouts.size !== 1) throw new DatasetRefused(name, 'its parts differ in shape, classes or scale');
  const { owners: _owners, persons: _persons, ...first } = parts[0]!;
  const labelBytes = concatBytes(...parts.map((part) => bytesOfLabels(first.classes, part.labels)));
  const labels = labelsOfBytes(first.classes, labelBytes);
  const values = concatBytes(...parts.map((part) => ('values' in part ? bytesOfFloats(part.values) : part.pixels)));
  const targets = first.targets && floatsOfBytes(concatBytes(...parts.map((part) => bytesOfFloats(part.targets!))));
  return {
    ...first,
    labels,
    ...(targets && { targets }),
    ...('values' in first ? { values: floatsOfBytes(values) } : { pixels: values }),
    ...(parts.every(hasText) && { text: joinText(parts) }),
  };
}

/**
 * Mean and deviation of pixels on the scale [0, 1], as float32. Sums are integers, so they are
 * exact in every order. A constant image set has deviation 1, so that nothing divides by 0.
 */
export function pixelStatistics(pixels: Uint8Array): { readonly mean: number; readonly deviation: number } {
  let sum = 0;
  let sumOfSquares = 0;
  for (let at = 0; at < pixels.length; at += 1) {
    const pixel = pixels[at]!;
    sum += pixel;
    sumOfSquares += pixel * pixel;
  }
  const mean = pixels.length === 0 ? 0 : sum / pixels.length / 255;
  const variance = pixels.length === 0 ? 0 : sumOfSquares / pixels.length / 65_025 - mean * mean;
  return { mean: Math.fround(mean), deviation: variance > 1e-12 ? Math.fround(Math.sqrt(variance)) : 1 };
}

/** The normalised model input for each of the 256 pixel values. */
export function normalisedPixels(dataset: PixelDataset): Float32Array {
  const table = new Float32Array(256);
  for (let pixel = 0; pixel < 256; pixel += 1) table[pixel] = (pixel / 255 - dataset.mean) / dataset.deviation;
  return table;
}
