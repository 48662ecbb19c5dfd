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
import { parseEncoding } from '../../../ml/data/encoding.ts';
import { hasText, unpackTexts } from '../../../ml/data/texts.ts';
import type { RecordedSplit } from './checkpoint-file.ts';
import { hasOtherTable, type SectionProvenance } from './provenance.ts';
import { siteDataOf, type SiteOptions } from './site-options.ts';
import { heldOutIsNewAdvice } from './start-split.ts';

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

/** `earlier` is undefined for a run without a checkpoint, and for one of 0.5.0 or earlier, which recorded no split. */
export function mayScoreTrainedRows(
  section: SplitOptions,
  earlier: RecordedSplit | undefined,
  read: BlobsByName,
): boolean {
  const heldOut = listHeldOut(section).filter(([, part]) => part !== null);
  if (heldOut.length === 0) return false;
  const { splitMark, resumesUnshownSplit = false } = section.modelProvenance ?? {};
  if (earlier === undefined) {
    // The model's file may show that the training rows are the same. Nothing shows that for sites.
    if (section.train === null || resumesUnshownSplit || hasOtherTable(section.modelProvenance)) return true;
    // Those versions split a table by rows, also where a person had several.
    return decodeDataset(read(section.train.blob)!, 'training set').persons !== undefined;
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

const hasMeans = ({ encoding }: SectionProvenance): boolean => Boolean(parseEncoding(encoding)?.features);

/** Names only the remedies that can give this training a score. */
export function adviseOnScore(provenance: SectionProvenance = {}): string {
  const { rowMarks, earlierSplit, isSplitUnknown = false, startsWithoutSplit = false } = provenance;
  const { isTestFound = false, resumesUnshownSplit = false } = provenance;
  // Only data that Orrery reads and deals itself have marks, and only they take `testData`.
  const takesTestData = rowMarks !== undefined;
  // Without a recorded split, only equal means show the same rows, and 0.5.0 trained on a folder's test.csv too.
  const hasNoProof = earlierSplit === undefined && resumesUnshownSplit && (isTestFound || !hasMeans(provenance));
  const hasOneSplit = !startsWithoutSplit && !hasNoProof && earlierSplit?.isMixed !== true;
  const remedies = [
    ...(takesTestData ? ['name the model under start, do not resume, and give testData that it has never seen'] : []),
    ...(hasOneSplit ? ['keep the earlier data, order and split'] : []),
    'train without resume and start',
  ];
  const advice = `For a score, ${remedies.join('; or ')}.`;
  return isSplitUnknown ? `${advice} ${heldOutIsNewAdvice}` : advice;
}

export const warnOfOtherSplit = (provenance?: SectionProvenance): string =>
  `The model has no held-out score, because ${whyUnscored}. ${adviseOnScore(provenance)}`;
