/** Loads the data of a training, in the encoding of the model that it starts from (docs/learning/data.md). */
import * as Schema from 'effect/Schema';
import { SectionRefused, type PrepareInput } from '../../../authoring/protocols/define.ts';
import type { DefaultsInput } from '../../../authoring/protocols/sections/section-defaults.ts';
import { present } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { parseJson } from '../../../kernel/values/plain-values.ts';
import { DatasetRefused, encodeDataset, type Dataset, type DatasetSplit } from '../../../ml/data/dataset.ts';
import { findDataset } from '../../../ml/data/datasets.ts';
import { encodingOf, isSame, type Encoding } from '../../../ml/data/encoding.ts';
import { ownName, type OwnOptions } from '../../../ml/data/own-options.ts';
import type { Partition } from '../../../ml/data/partitions.ts';
import { recoded, scalesOf } from '../../../ml/data/recoding.ts';
import { markRows, RowMarks, splitsMarkedRowsAnew } from '../../../ml/data/row-marks.ts';
import { modelColumnsOf } from '../../../ml/data/table/earlier-model.ts';
import { isHeldByTrainer } from '../../../ml/data/trainer-dataset.ts';
import { samplesUnitFor } from '../../../ml/merging/merge.ts';
import { ownOptionsOf, requireFittingWords, type ReadingOptions, type WrittenData } from '../../data-sets/words.ts';
import { describeConsentFeature } from './consent-features.ts';
import { describePersonFeature, refuseDividedPersons } from './data-persons.ts';
import { fitToEarlier, type EarlierFit } from './earlier-fit.ts';
import {
  differentDataNote,
  defaultTrainingSeed,
  readStartMetadata,
  encodingIn,
  isPersonal,
  provenanceMetadataKeys,
  type SectionProvenance,
  type RawStartOptions,
} from './provenance.ts';
import { findMissingProof } from './resumed-split.ts';
import type { SiteOptions, WithWay } from './site-options.ts';
import { hasSites } from './site-shape.ts';
import { dealSites, fittedShape, markSiteSplits, notesOnSites, makeSiteSettings } from './sites.ts';
import { markSplit, mayHaveLearnedHeldOut } from './start-split.ts';
import { loadTrainerData } from './trainer-data.ts';

type RawDataOptions = WrittenData & RawStartOptions & { readonly seed: number; readonly model: unknown };

/** What a prepared section has in place of these options. */
export interface DataOptions {
  readonly partition: Partition;
  /** Both parts of the dataset; null for the quadratic model and for sites. */
  readonly train: BlobRef | null;
  readonly test: BlobRef | null;
  readonly modelProvenance?: SectionProvenance;
}

/** Names of the files of the data set. */
export const dataFiles = (raw: ReadingOptions & Pick<RawDataOptions, 'model'>): readonly string[] =>
  raw.model === 'bowl' ? [] : (findDataset(raw.dataset, ownOptionsOf(raw))?.files ?? []);

/** The scenario's options, with the columns of the model of `start` or `resume`. */
export function readingOptionsOf(raw: RawDataOptions, files: PrepareInput['files']): OwnOptions {
  const metadata = readStartMetadata(raw, files) ?? {};
  const columns = modelColumnsOf(encodingIn(metadata), 'orrery.version' in metadata);
  return {
    ...ownOptionsOf(raw),
    ...(columns.size > 0 && { modelColumns: [...columns] }),
  };
}

/** Loads the data and writes them as blobs. The quadratic model has none. Throws `SectionRefused`. */
export function prepareData(
  raw: RawDataOptions,
  input: WithWay<PrepareInput>,
  workers: number,
): { readonly options: DataOptions; readonly train?: Dataset } {
  const partition = partitionOf(raw, workers);
  if (raw.model === 'bowl') return { options: { partition, train: null, test: null } };
  if (hasSites(raw)) return prepareSites(raw, input, workers);
  const { train, test, ...fitted } = loadTrainAndTest(raw, input);
  refuseDividedPersons(raw, train, workers);
  const parts = { train: input.write(encodeDataset(train)), test: input.write(encodeDataset(test)) };
  const unit = chooseSamplesUnit(train.labels.length, workers, input);
  // A found test set is marked too: under `testData` or `partition: files`, a folder's test.csv is trained on.
  const isChosenByOrrery = fitted.testOrigin === 'drawn' || fitted.testOrigin === 'found';
  const splitMark = isChosenByOrrery ? markSplit(parts.train, parts.test) : undefined;
  return { options: { partition, ...parts, ...unit, ...provenanceOf({ ...fitted, splitMark }, raw, input) }, train };
}

/** The model is fitted to a probe of the declared shape. */
function prepareSites(
  raw: RawDataOptions,
  input: WithWay<PrepareInput>,
  workers: number,
): ReturnType<typeof prepareData> {
  const shape = fittedShape(raw, input.files);
  const options = {
    partition: { name: 'iid' },
    train: null,
    test: null,
    sites: makeSiteSettings(raw, workers, input.way),
    ...dealSites(raw, shape?.encoding, input),
    ...provenanceOf({ ...shape, splitMark: markSiteSplits(raw, shape?.encoding, input) }, raw, input),
  } as const;
  return { options, ...(shape && { train: shape.probe }) };
}

function provenanceOf(
  found: Omit<LoadedParts, keyof DatasetSplit> & { readonly splitMark: number | undefined },
  raw: RawDataOptions,
  input: PrepareInput,
): Pick<DataOptions, 'modelProvenance'> {
  const { encoding, misfit, askingConsent, identifying = [], consentsChangeOn, hasSameScaling, splitMark } = found;
  const metadata = readStartMetadata(raw, input.files) ?? {};
  const isOfSameTable = hasSameScaling === true || found.hasOtherSplit === true;
  const isSplitUnknown = found.hasOtherSplit !== true && mayHaveLearnedHeldOut(raw, input.files, splitMark);
  const hasOtherSplit = found.hasOtherSplit === true || isSplitUnknown;
  const startsWithoutSplit = hasOtherSplit && !(provenanceMetadataKeys.split in metadata);
  const startsOnSameRows = isOfSameTable || metadata[provenanceMetadataKeys.dataset] === raw.dataset;
  const missingProof = findMissingProof(raw, metadata, splitMark, hasSameScaling === true);
  const modelProvenance = {
    ...(encoding && { encoding: JSON.stringify(encoding) }),
    ...(found.rowMarks && { rowMarks: found.rowMarks }),
    ...(splitMark !== undefined && { splitMark }),
    ...(found.testOrigin === 'found' && { isTestFound: true }),
    ...(encoding && misfit === undefined && encodingIn(metadata) && { hasScalingOfStart: true }),
    ...(found.classNames && { classNames: found.classNames }),
    ...(misfit !== undefined && { misfit }),
    ...(askingConsent && { askingConsent }),
    ...(identifying.length > 0 && { identifying }),
    ...(consentsChangeOn !== undefined && { consentsChangeOn }),
    ...(isPersonal(metadata) && { startsPersonal: true }),
    ...(startsOnSameRows && { startsOnSameRows }),
    ...(missingProof !== undefined && { missingProof }),
    ...(hasOtherSplit && { hasOtherSplit }),
    ...(isSplitUnknown && { isSplitUnknown }),
    ...(startsWithoutSplit && { startsWithoutSplit }),
  };
  return Object.keys(modelProvenance).length > 0 ? { modelProvenance } : {};
}

/**
 * Notes on how the data were interpreted and what was skipped. Empty for unreadable data, which `prepareData` reports.
 */
export function notesOnData(
  raw: RawDataOptions,
  input: WithWay<Pick<PrepareInput, 'files' | 'gunzip' | 'indices'>>,
): readonly string[] {
  if (raw.model === 'bowl') return [];
  try {
    if (hasSites(raw)) return notesOnSites(raw, input);
    const samples = findDataset(raw.dataset, readingOptionsOf(raw, input.files))?.samples?.(input);
    const notes = samples?.notes.map((note) => `${samples.name}: ${note}`) ?? [];
    return [...notes, ...notesOnEarlierModel(raw, input)].map((note) => printable(note));
  } catch (error) {
    if (error instanceof DatasetRefused || error instanceof SectionRefused) return [];
    throw error;
  }
}

/** How the data differ from those of the model that the training starts from. */
function notesOnEarlierModel(raw: RawDataOptions, input: Pick<PrepareInput, 'files' | 'gunzip'>): readonly string[] {
  const metadata = readStartMetadata(raw, input.files);
  if (metadata === undefined) return [];
  const format = ownName(raw.dataset)?.format;
  const hasEncoding = encodingIn(metadata) !== undefined;
  if (hasEncoding && format !== undefined) {
    const { differences = [] } = loadTrainAndTest(raw, input);
    return differences.length === 0 ? [] : [[differentDataNote, ...differences].join(' ')];
  }
  const earlier = hasEncoding ? 'data of your own' : metadata[provenanceMetadataKeys.dataset];
  if (earlier === raw.dataset) return [];
  const byPosition = 'features and classes are matched by position';
  if (earlier !== undefined) return [`The earlier model was trained on ${earlier.slice(0, 60)}, so ${byPosition}.`];
  const file = raw.resume === undefined ? `The file ${raw.start} under training.start` : 'The earlier model';
  return format === undefined ? [] : [`${file} does not record its columns and scaling, so ${byPosition}.`];
}

export interface LoadedParts extends DatasetSplit {
  /** Set only for a user's own data. */
  readonly encoding?: Encoding;
  readonly rowMarks?: RowMarks;
  /** For a user's own data: whether Orrery has drawn the test set, has found it by its name, or the user has named it. */
  readonly testOrigin?: 'drawn' | 'found' | 'named';
  /** Set only for the data of a trainer, which have no encoding. */
  readonly classNames?: readonly string[];
  /** Sentences on what differs from the data of the earlier model. */
  readonly differences?: readonly string[];
  readonly misfit?: string;
  readonly askingConsent?: readonly string[];
  readonly identifying?: readonly string[] | undefined;
  readonly consentsChangeOn?: string | undefined;
  /** Whether the earlier model's features have the means of these training rows, so that it began with these rows. */
  readonly hasSameScaling?: boolean;
  /** Whether the model of `start` is known to have learned from this table under another split. */
  readonly hasOtherSplit?: boolean;
}

/** The columns may be in another order. */
function haveSameMeans(own: Encoding, earlier: Encoding | undefined): boolean {
  const [means, earlierMeans] = [own, earlier].map((one) => one?.features?.means.toSorted((a, b) => a - b));
  return means !== undefined && isSame(means, earlierMeans);
}

/**
 * Whether another split of these data has the means of the model of `start`. That model's file names its seed. Up to
 * 0.5.0 a file did not, and a table was split by rows.
 */
function isStartOfOtherSplit(
  raw: RawDataOptions,
  input: Pick<PrepareInput, 'files' | 'gunzip'>,
  identifying: readonly string[],
): boolean {
  const metadata = readStartMetadata(raw, input.files) ?? {};
  const options = readingOptionsOf(raw, input.files);
  const byRows = { ...options, person: 'off', ignore: [...new Set([...(options.ignore ?? []), ...identifying])] };
  const seeds = new Set([Number(metadata[provenanceMetadataKeys.seed] ?? defaultTrainingSeed), raw.seed]);

  function hasEarlierMeans(reading: OwnOptions, seed: number): boolean {
    const definition = findDataset(raw.dataset, reading)!;
    try {
      const encoding = encodingOf(definition.samples!(input), definition.load({ ...input, seed }), reading);
      return haveSameMeans(encoding, encodingIn(metadata));
    } catch (error) {
      if (error instanceof DatasetRefused) return false; // No model can have learned from such a split.
      throw error;
    }
  }

  return [...seeds].some(
    (seed) =>
      (seed !== raw.seed && hasEarlierMeans(options, seed)) ||
      (identifying.length > 0 && hasEarlierMeans(byRows, seed)),
  );
}

function fittedParts(parts: DatasetSplit, { spelled, encoding, notes: differences, misfit }: EarlierFit): LoadedParts {
  if (encoding === spelled) return { ...parts, encoding, differences, ...(misfit !== undefined && { misfit }) };
  const train = recoded(parts.train, spelled, encoding);
  const test = recoded(parts.test, spelled, encoding);
  return { train, test, scales: scalesOf(encoding), encoding, differences };
}

/** The training and the test set, encoded as the model of `start` or `resume` needs them. Throws `SectionRefused`. */
export function loadTrainAndTest(
  raw: RawDataOptions,
  { files, gunzip }: Pick<PrepareInput, 'files' | 'gunzip'>,
): LoadedParts {
  if (hasSites(raw)) throw new SectionRefused('this needs a data set, and sites keep their data', ['dataset']);
  if (isHeldByTrainer(raw)) {
    const { train, test, classNames, isSplitDrawn } = loadTrainerData(raw, files);
    return { train, test, classNames, testOrigin: isSplitDrawn ? 'drawn' : 'named' };
  }
  requireFittingWords(raw);
  const definition = present(findDataset(raw.dataset, readingOptionsOf(raw, files)), `dataset ${raw.dataset}`);
  try {
    const parts = definition.load({ files, gunzip, seed: raw.seed });
    const samples = definition.samples?.({ files, gunzip });
    if (samples === undefined) return parts;
    const metadata = readStartMetadata(raw, files) ?? {};
    const earlier = encodingIn(metadata);
    const { askingConsent, consentsChangeOn } = samples.reading ?? {};
    refuseEarlierModel(raw, describeConsentFeature(earlier, askingConsent));
    refuseEarlierModel(raw, describePersonFeature(earlier, samples.identifying));
    const own = encodingOf(samples, parts, ownOptionsOf(raw));
    const fitted = fittedParts(parts, fitToEarlier(own, earlier ?? own, raw));
    const hasSameScaling = haveSameMeans(own, earlier);
    const isStartInDoubt = raw.resume === undefined && earlier?.features?.means !== undefined && !hasSameScaling;
    // A checkpoint records its split more exactly (resumed-split.ts).
    const earlierMarks = raw.resume === undefined ? parseJson(metadata[provenanceMetadataKeys.rows]) : undefined;
    const hasOtherSplit =
      (Schema.is(RowMarks)(earlierMarks) && splitsMarkedRowsAnew(samples, raw.seed, earlierMarks)) ||
      (isStartInDoubt && isStartOfOtherSplit(raw, { files, gunzip }, samples.identifying ?? []));
    const originOfTestFiles = raw.testData === undefined ? 'found' : 'named';
    return {
      ...fitted,
      rowMarks: markRows(samples, raw.seed),
      testOrigin: samples.firstTested === undefined ? 'drawn' : originOfTestFiles,
      identifying: samples.identifying,
      ...(askingConsent && { askingConsent }),
      consentsChangeOn,
      hasSameScaling,
      hasOtherSplit,
    };
  } catch (error) {
    if (error instanceof DatasetRefused) throw new SectionRefused(error.message, ['dataset']);
    throw error;
  }
}

function refuseEarlierModel(raw: RawDataOptions, cause: string | undefined): void {
  if (cause === undefined) return;
  const key = raw.resume === undefined ? 'start' : 'resume';
  const remedy = `Otherwise, begin a new training without ${key}. The earlier model stays as it is`;
  throw new SectionRefused(`the earlier model ${cause}. ${remedy}`, [key]);
}

/** A round may weigh some rows twice: when a worker has left, the others get its rows while its update still counts. */
const weightReserveFactor = 4;

/** The unit in which a merge counts the rows, if they are too many to count singly. */
function chooseSamplesUnit(rows: number, workers: number, { withoutData = [] }: PrepareInput): SiteOptions {
  // A worker without data claims as many rows as the others have on average, rounded up.
  const claimedRows = withoutData.length * Math.ceil(rows / Math.max(1, workers - withoutData.length));
  const weight = rows + claimedRows;
  return samplesUnitFor(weight) === 1 ? {} : { samplesUnit: samplesUnitFor(weightReserveFactor * weight) };
}

/** Up to this many workers, `iid` divides ten thousand rows in less than a second. */
const workersOfIidMax = 4_096;

/** Gives the section of a training with thousands of workers the partition that is fast for them. */
export function withDefaultPartition(section: ValueMap, { isWritten, nodes }: DefaultsInput): ValueMap {
  const dividesRows = section['model'] !== 'bowl' && section['dataset'] !== 'sites';
  const isLarge = dividesRows && (nodes?.get('worker')?.length ?? 0) > workersOfIidMax;
  return isLarge && !isWritten(['training', 'partition']) ? { ...section, partition: 'shuffled' } : section;
}

function partitionOf({ partition, alpha, gamma }: RawDataOptions, workers: number): Partition {
  switch (partition) {
    case 'vertical':
      throw new SectionRefused(
        'the built-in roles train on whole rows, and a vertical partition deals columns: take another partition, or ' +
          'write roles of your own, as examples/learning/vertical.ts does',
        ['partition'],
      );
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
