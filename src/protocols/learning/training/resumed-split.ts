/**
 * Finds out whether a resumed run holds out rows that its model may have trained on, so that it must state no score.
 * That happens when the data, their seed or a site's policy have changed, or the way in which Orrery splits them.
 */
import type { BlobsByName } from '../../../authoring/protocols/results/checkpoints.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import { encode, type ValueMap } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { decodeDataset, featuresPerSample, type Dataset } from '../../../ml/data/dataset.ts';
import { hasText, unpackTexts } from '../../../ml/data/texts.ts';
import { isHeldByTrainer } from '../../../ml/data/trainer-dataset.ts';
import type { Metadata } from '../../../ml/models/safetensors.ts';
import type { RecordedSplit } from './checkpoint-file.ts';
import {
  hasOtherTable,
  provenanceMetadataKeys,
  type MissingProof,
  type RawStartOptions,
  type SectionProvenance,
  type TrainedSection,
} from './provenance.ts';
import { siteDataOf, type SiteOptions } from './site-options.ts';
import { heldOutIsNewAdvice, showsSplit, vouchForSameRows } from './start-split.ts';

/** What a prepared section says of its data. */
export interface SplitOptions {
  readonly train: BlobRef | null;
  readonly test: BlobRef | null;
  readonly ofNodes?: Readonly<Record<string, SiteOptions>>;
  readonly modelProvenance?: SectionProvenance;
}

/** Another split that holds out a tenth of the rows contains none of this many rows with a chance of 2 in 10¹². */
const sampledRowsMax = 256;

/** Numbers are rounded to this many steps for each unit, because another scaling changes their last bits. */
const stepsPerUnit = 1_024;

const digestOf = (bytes: Uint8Array): string => toHex(sha256Pure(bytes).subarray(0, 8));

function digestRows(data: Dataset, rows: Iterable<number>): string[] {
  const features = featuresPerSample(data);
  const texts = hasText(data) ? unpackTexts(data) : [];
  const values = 'pixels' in data ? data.pixels : data.values;
  return Array.from(rows, (row) => {
    const [from, to] = [row * features, (row + 1) * features];
    const rounded = Int32Array.from(values.subarray(from, to), (value) => Math.round(value * stepsPerUnit));
    return digestOf(encode([data.labels[row]!, new Uint8Array(rounded.buffer), texts.slice(from, to)]));
  });
}

/** The held-out rows of each site, and under the name `all` those of a dealt data set. */
function listHeldOut({ test = null, ofNodes = {} }: SplitOptions): (readonly [name: string, rows: BlobRef | null])[] {
  const ofSites = Object.entries(ofNodes).map(([node, options]) => [node, siteDataOf(options).test] as const);
  return [['all', test], ...ofSites];
}

/** The split for a checkpoint. It has no digest of a site's row, because `deploy` gives a checkpoint to other nodes. */
export function recordSplit(section: SplitOptions, read: BlobsByName): RecordedSplit {
  const { earlierSplit, hasOtherSplit } = section.modelProvenance ?? {};
  const bytes = section.train ? read(section.train.blob) : undefined;
  const train = bytes && decodeDataset(bytes, 'training set');
  const count = Math.min(sampledRowsMax, train?.labels.length ?? 0);
  const rows = Array.from({ length: count }, (_, place) => Math.floor((place * train!.labels.length) / count));
  const heldOut = listHeldOut(section).map(([name, part]) => [name, digestOf(encode(part))]);
  return {
    heldOut: { ...earlierSplit?.heldOut, ...Object.fromEntries(heldOut) },
    trainedRows: [...new Set([...(earlierSplit?.trainedRows ?? []), ...(train ? digestRows(train, rows) : [])])],
    ...(hasOtherSplit && { isMixed: true }),
  };
}

/** Undefined if the training resumes nothing, or if the `metadata` of the resumed model prove the same split. */
export function findMissingProof(
  raw: RawStartOptions,
  metadata: Metadata,
  splitMark: number | undefined,
  hasSameMeans: boolean,
): MissingProof | undefined {
  if (raw.resume === undefined || showsSplit(metadata, splitMark)) return undefined;
  // A later version leaves the mark out on purpose, as for a model that has learned from two splits.
  const isOfEarlierVersion = /^0\.[0-5]\./u.test(metadata['orrery.version'] ?? '0.1.0');
  if (!hasSameMeans || !isOfEarlierVersion || provenanceMetadataKeys.split in metadata) return 'splitMark';
  return raw.heldOutIsNew === true ? undefined : 'heldOutIsNew';
}

/** `earlier` is undefined for a run without a checkpoint, and for one of 0.5.0 or earlier, which recorded no split. */
export function mayScoreTrainedRows(
  section: SplitOptions,
  earlier: RecordedSplit | undefined,
  read: BlobsByName,
): boolean {
  const heldOut = listHeldOut(section).filter(([, part]) => part !== null);
  if (heldOut.length === 0) return false;
  const { splitMark, missingProof, isTestFound = false } = section.modelProvenance ?? {};
  if (earlier === undefined) {
    // The model's file may show that the training rows are the same. Nothing shows that for sites.
    if (section.train === null || missingProof !== undefined || hasOtherTable(section.modelProvenance)) return true;
    // Those versions split a table by rows, also where a person had several. A found test set needed no split.
    return !isTestFound && decodeDataset(read(section.train.blob)!, 'training set').persons !== undefined;
  }
  if (earlier.isMixed === true) return true;

  const hasChanged = heldOut.some(
    ([name, part]) => name in earlier.heldOut && earlier.heldOut[name] !== digestOf(encode(part)),
  );
  if (!hasChanged || section.test === null) return hasChanged;
  // `trainedRows` is only a sample, and lacks the rows of a model under `start`. So it can show that a named test set
  // was learned, but not that another test set which Orrery has chosen is new.
  if (splitMark !== undefined) return true;

  const test = decodeDataset(read(section.test.blob)!, 'test set');
  const trainedRows = new Set(earlier.trainedRows);
  return digestRows(test, test.labels.keys()).some((digest) => trainedRows.has(digest));
}

export const hasOtherSplit = (section: ValueMap): boolean =>
  (section['modelProvenance'] as SectionProvenance | undefined)?.hasOtherSplit === true;

export const whyUnscored = 'the earlier run may have trained on rows that this run holds out';

/** Whether the earlier data, order and split would give a score. That takes a record of the earlier training's split. */
function mayReturnToSplit(section: TrainedSection): boolean {
  const { earlierSplit, startsWithoutSplit = false } = section.modelProvenance ?? {};
  if (startsWithoutSplit) return false;
  if (!('resumed' in section)) return true;
  return earlierSplit !== undefined && earlierSplit.isMixed !== true;
}

/** Whether `heldOutIsNew` would give a resumed training its score. */
export const lacksOnlyHeldOutIsNew = ({ earlierSplit, missingProof }: SectionProvenance = {}): boolean =>
  earlierSplit === undefined && missingProof === 'heldOutIsNew';

/** Undefined for sites and built-in data sets, whose test set the user cannot name. */
function describeTestData({ dataset, modelProvenance }: TrainedSection): string | undefined {
  if (isHeldByTrainer({ dataset })) return 'the trainer a test_dataset that the model has never seen';
  // Only data that Orrery reads and deals itself have marks of their rows.
  return modelProvenance?.rowMarks && 'testData that it has never seen';
}

/** Names only the remedies that can give this training a score. */
export function adviseOnScore(section: TrainedSection): string {
  const { modelProvenance } = section;
  const testData = describeTestData(section);
  const remedies = [
    ...(lacksOnlyHeldOutIsNew(modelProvenance) ? [`${vouchForSameRows}, and resume from the same folder again`] : []),
    ...(testData === undefined ? [] : [`name the model under start, do not resume, and give ${testData}`]),
    ...(mayReturnToSplit(section) ? ['keep the earlier data, order and split'] : []),
    'train without resume and start',
  ];
  const advice = `For a score, ${remedies.join('; or ')}.`;
  return modelProvenance?.isSplitUnknown ? `${advice} ${heldOutIsNewAdvice}` : advice;
}

export const warnOfOtherSplit = (section: TrainedSection): string =>
  `The model has no held-out score, because ${whyUnscored}. ${adviseOnScore(section)}`;
