/** Turns the files of one site into a training and a test set, in the encoding that all sites share. */
import { childKey, numberedKey, seedKey } from '../../../kernel/draws.ts';
import { permutation, streamOf } from '../../streams.ts';
import { arraySamples } from '../arrays/array-samples.ts';
import { DatasetRefused, type Dataset, type NumberDataset, type PixelDataset } from '../dataset.ts';
import type { Gunzip } from '../datasets.ts';
import { inputsOf, type Encoding } from '../encoding.ts';
import { imageSamples } from '../images/image-samples.ts';
import { labelsOf } from '../labels.ts';
import type { OwnFormat, OwnOptions } from '../own-options.ts';
import { fewOf, refuseTooLarge, type OwnSamples } from '../own-samples.ts';
import { unpackFolder, type FolderEntry } from '../packed-folder.ts';
import { scalesOf } from '../recoding.ts';
import type { Split } from '../splits.ts';
import { scaledRows } from '../standardised-features.ts';
import { quoted } from '../table/values.ts';
import { rowsByOwnRank } from './private-split.ts';
import { SiteRefused } from './site-refused.ts';
import { categoryKey, siteTable } from './site-table.ts';

/** How every site reads its files. */
export interface SiteReading {
  readonly format: OwnFormat;
  readonly encoding: Encoding;
  readonly vocabulary: number | undefined;
  readonly options: OwnOptions;
  readonly heldOut: number;
  /** Whether the training protects single rows, by DP-SGD. */
  readonly protectsRows?: boolean;
  readonly seed: number;
  readonly gunzip: Gunzip;
}

export interface SiteParts {
  readonly train: Dataset;
  /** It may have no sample. */
  readonly test: Dataset;
  /** Sentences for the site's owner alone. */
  readonly notes: readonly string[];
}

/** `site` holds the site's files as a packed folder. Throws `SiteRefused`. */
export function readSite(site: FolderEntry, reading: SiteReading): SiteParts {
  const unreadable = `its data cannot be read in the format ${reading.format}`;
  if (site.problem !== undefined) throw new SiteRefused(unreadable, site.problem);
  try {
    const samples = withDeclaredOutputs(samplesOf(site, reading), reading.encoding);
    const split = splitOf(samples, reading);
    if (split.train.length === 0) throw new SiteRefused('it has no complete sample to train on');
    const [train, test] = [partOf(samples, split.train, reading), partOf(samples, split.test, reading)];
    return { train, test, notes: samples.notes };
  } catch (error) {
    throw error instanceof DatasetRefused ? new SiteRefused(unreadable, error.message) : error;
  }
}

const testFile = /^(?:.*[-_.])?test\./iu;

function samplesOf(site: FolderEntry, { format, encoding, options, gunzip }: SiteReading): OwnSamples {
  const entries = unpackFolder(site);
  const declared = { ...options, predict: encoding.predicts, features: 'raw', mayLackClasses: true } as const;
  if (format === 'images') {
    const colour = encoding.shape[0] === 1 ? 'grey' : 'rgb';
    return inByteLevels(imageSamples([{ path: site.name, entries }], { ...declared, colour }));
  }
  const labelFiles = new Set([options.label, options.testLabel].flat());
  const files = entries
    .filter(({ name }) => !labelFiles.has(name))
    .map((entry) => ({ ...entry, isTest: entries.length > 1 && testFile.test(entry.name) }))
    .sort((a, b) => Number(a.isTest) - Number(b.isTest));
  if (files.length === 0) throw new SiteRefused('it has labels and no samples');
  if (format !== 'numpy' && format !== 'safetensors') return siteTable(files, encoding, options, gunzip);
  const byName = new Map(entries.map(({ name, bytes }) => [name, bytes]));
  return arraySamples(site.name, format, files, declared, { files: byName, gunzip });
}

/** Images of 16 bits get levels from 0 to 255 with fractions, so that one scaling fits the images of all sites. */
function inByteLevels(images: OwnSamples): OwnSamples {
  if (images.kind === 'pixels') return images;
  const readRow: OwnSamples['readRow'] = (row, into) => {
    images.readRow(row, into);
    into.set(into.map((level) => 255 * level));
  };
  return { ...images, readRow };
}

/** Checks the shape, and numbers the classes as the scenario does. A site need not have every class. */
function withDeclaredOutputs(samples: OwnSamples, { shape, predicts, outputs }: Encoding): OwnSamples {
  const found = [samples.shape.channels, samples.shape.height, samples.shape.width].join(' × ');
  if (found !== shape.join(' × ')) {
    throw new SiteRefused(`its samples do not have the shape ${shape.join(' × ')}`, `They have ${found}.`);
  }
  if (predicts === 'numbers') {
    if (samples.classes === outputs.length) return samples;
    throw new SiteRefused(`its numbers to predict are not ${fewOf(outputs)}`, `A sample has ${samples.classes}.`);
  }
  const places = new Map(outputs.map((name, place) => [categoryKey(name), place]));
  const classOf = samples.outputs.map((name) => places.get(categoryKey(name)));
  const unknown = samples.labels.find((label) => classOf[label] === undefined);
  if (unknown !== undefined) {
    const detail = `It is ${quoted(samples.outputs[unknown]!)}.`;
    throw new SiteRefused(`it has a class that is not one of ${fewOf(outputs)}`, detail);
  }
  const labels = labelsOf(outputs.length, samples.labels, (label) => classOf[label]!);
  return { ...samples, classes: outputs.length, outputs, labels };
}

/** The site's own test data, or else a share of each class, or under DP-SGD of all rows, but never the last one. */
function splitOf(samples: OwnSamples, { heldOut, seed, protectsRows }: SiteReading): Split {
  const { labels, firstTested } = samples;
  const rows = [...labels.keys()];
  if (firstTested !== undefined) return { train: rows.slice(0, firstTested), test: rows.slice(firstTested) };
  const key = childKey(seedKey(seed, 0), 'held out at a site');
  const testedOf = (count: number): number => Math.min(count - 1, Math.round(heldOut * count));
  if (protectsRows === true && heldOut > 0) {
    const [ranked, count] = [rowsByOwnRank(samples, key), testedOf(rows.length)];
    return { train: ranked.slice(count), test: ranked.slice(0, count) };
  }
  const isTested = new Uint8Array(rows.length);
  for (const [label, members] of Map.groupBy(rows, (row) => labels[row]!)) {
    const count = testedOf(members.length);
    const order = permutation(members.length, streamOf(numberedKey(key, label)));
    for (const place of order.subarray(0, count)) isTested[members[place]!] = 1;
  }
  return { train: rows.filter((row) => isTested[row] === 0), test: rows.filter((row) => isTested[row] === 1) };
}

function partOf(samples: OwnSamples, rows: readonly number[], reading: SiteReading): Dataset {
  const { shape, classes, labels, readTargets } = samples;
  const outputs = readTargets && {
    ...samples,
    shape: { channels: 1, height: 1, width: classes },
    readRow: readTargets,
    featureName: (at: number) => quoted(reading.encoding.outputs[at]!),
  };
  return {
    ...shape,
    classes,
    labels: labelsOf(classes, rows, (row) => labels[row]!),
    ...(pixelsOf(samples, rows, reading.encoding) ?? numbersOf(samples, rows, reading)),
    ...(outputs && { targets: scaledRows(outputs, rows, scalesOf(reading.encoding).targets) }),
  };
}

/** Without a scaling, pixels go from 0 to 1 and other values stay as they are. */
const scalingOf = ({ kind, features }: Encoding): NonNullable<Encoding['features']> =>
  features ?? { means: [0], deviations: [kind === 'pixels' ? 255 : 1] };

/** Keeps bytes as bytes, in a quarter of the memory, if the layout of pixels can express their scaling. */
function pixelsOf(
  samples: OwnSamples,
  rows: readonly number[],
  encoding: Encoding,
): Pick<PixelDataset, 'pixels' | 'mean' | 'deviation'> | undefined {
  const { means, deviations } = scalingOf(encoding);
  const [mean, deviation] = [means[0]! / 255, deviations[0]! / 255];
  const isUniform = new Set(means).size === 1 && new Set(deviations).size === 1;
  const isInRange = mean >= 0 && mean <= 1 && Math.fround(deviation) > 0 && deviation <= 1;
  if (samples.kind !== 'pixels' || encoding.kind === 'tokens' || !isUniform || !isInRange) return undefined;
  refuseTooLarge(samples, rows.length);
  const row = new Float64Array(inputsOf(encoding));
  const pixels = new Uint8Array(rows.length * row.length);
  for (const [position, index] of rows.entries()) {
    samples.readRow(index, row);
    pixels.set(row, position * row.length);
  }
  return { pixels, mean, deviation };
}

function numbersOf(
  samples: OwnSamples,
  rows: readonly number[],
  { encoding, vocabulary }: SiteReading,
): Pick<NumberDataset, 'values' | 'vocabulary'> {
  refuseTooLarge({ ...samples, kind: 'planes' }, rows.length);
  const { features } = scalesOf({ ...encoding, kind: 'planes', features: scalingOf(encoding) });
  const values = scaledRows(samples, rows, features);
  if (vocabulary === undefined) return { values };
  if (values.every((id) => Number.isInteger(id) && id >= 0 && id < vocabulary)) return { values, vocabulary };
  throw new SiteRefused(`it has a token id that is not a whole number below ${vocabulary}`);
}
