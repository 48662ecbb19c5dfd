/**
 * Reads the files that a site's policy allows, and splits their rows for training and evaluation. The values of a
 * single row never cause a refusal.
 */
import { ShortHash } from '../../../kernel/hashing/short-hash.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { arraySamples } from '../arrays/array-samples.ts';
import type { Gunzip } from '../datasets.ts';
import type { Encoding } from '../encoding.ts';
import { imageSamples } from '../images/image-samples.ts';
import { labelsOf } from '../labels.ts';
import { isTableFormat, type OwnFormat, type OwnOptions } from '../own-options.ts';
import { fewOf, type DataFile, type OwnSamples } from '../own-samples.ts';
import { unpackFolder, type FolderEntry } from '../packed-folder.ts';
import type { Split } from '../splits.ts';
import { categoryFinder } from '../table/category-names.ts';
import { namesJson } from '../table/table-file.ts';
import { isTypedTable } from '../table/typed-table.ts';
import { quoted } from '../table/values.ts';
import {
  askedColumns,
  declaredColumns,
  samplesOfColumns,
  wantedColumns,
  type DeclaredColumn,
} from './declared-columns.ts';
import { assignFileRoles } from './file-roles.ts';
import {
  describeMisfits,
  describeOwnScale,
  makeWeigher,
  testClasses,
  testScale,
  testTokenIds,
  testValues,
  type FitTest,
} from './misfits.ts';
import { mergeRareSpellings } from './rare-spellings.ts';
import { isTokenId } from './scaled-part.ts';
import { assignPersons, findIdColumn, refuseUncheckedErasures, type PersonRules } from './site-persons.ts';
import { allowsColumn, allowsFile, namedPersonColumn, type SitePolicy } from './site-policy.ts';
import { SiteRefused } from './site-refused.ts';
import { onePersonEachRow, splitSite, type Persons, type SplitRules } from './site-split.ts';
import { readSiteTable, type SiteTable, type WantedColumn } from './site-table.ts';
import type { TrainingHistory } from './training-history.ts';

/** How a site reads its files. All but the policy and the rules for persons comes from the scenario. */
export interface SiteReading extends SplitRules, PersonRules {
  readonly format: OwnFormat;
  readonly encoding: Encoding;
  readonly vocabulary: number | undefined;
  readonly options: OwnOptions;
  /** The columns for which it declares a mean and a deviation. */
  readonly scaledColumns?: readonly string[];
  /** The site's category in the `siteColumn` of the encoding. */
  readonly siteName?: string | undefined;
  /** See `FillRules`. */
  readonly treatsRowsSingly?: boolean;
  /** Set under DP-SGD, which draws whole persons. */
  readonly drawsPersons?: boolean;
  /** Whether the scenario asks to hold nothing out. */
  readonly wantsAllRows?: boolean;
  /** Whether the site is to release a noised score of the model. */
  readonly wantsScoredRows?: boolean;
  readonly heldOutSoFar?: HeldOutKeys | undefined;
  /** Whether the first weights have learned at sites, and so perhaps in an earlier training at this one. */
  readonly startsPersonal?: boolean | undefined;
  readonly gunzip: Gunzip;
}

export interface OpenedSite {
  /** All rows, with their gaps. */
  readonly samples: OwnSamples;
  /** The columns of a table; empty for other data. */
  readonly columns: readonly DeclaredColumn[];
  /** Whether the row's class, or each number to predict, is there and fits the scenario. */
  readonly isLearnable: (row: number) => boolean;
  readonly fitTests: readonly FitTest[];
  readonly persons: Persons;
  /** Whether its files have further rows, which lack a consent or an id, or are erased. */
  readonly hasLeftOutRows?: boolean;
  readonly split: Split;
  /** A hash of each row, which no scenario changes. It reads the rows again. */
  readonly hashRows: () => readonly number[];
  /** Sentences for the site's owner alone. */
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
}

/** `site` holds the site's files as a packed folder. Throws `SiteRefused` or `DatasetRefused`. */
export const openSite = (site: FolderEntry, reading: SiteReading): OpenedSite =>
  isTableFormat(reading.format) ? openSiteTable(site, reading) : openArraysOrImages(site, reading);

function allowedEntries(all: readonly FolderEntry[], policy: SitePolicy): { entries: FolderEntry[]; notes: string[] } {
  const entries = all.filter(({ name }) => allowsFile(policy, name));
  const others = all.filter(({ name }) => !allowsFile(policy, name)).map(({ name }) => name);
  const notes = others.length === 0 ? [] : [`Its policy leaves out ${fewOf(others)}.`];
  if (entries.length === 0) throw new SiteRefused('its policy allows no file of this format', notes[0]);
  return { entries, notes };
}

// Tables.

/**
 * The column of persons in a site's tables, as a training with or without `privacy` finds it. Throws as `openSite` does.
 */
export function findIdColumnOfSite(
  entries: readonly FolderEntry[],
  rules: PersonRules & Pick<SiteReading, 'gunzip'>,
): string | undefined {
  const { policy, isPrivate, gunzip } = rules;
  const { files } = assignFileRoles(allowedEntries(entries, policy).entries);
  const table = readSiteTable(files, [], { personColumn: namedPersonColumn(policy), isPrivate }, gunzip);
  return findIdColumn(table, [], rules)?.name;
}

/** Reads the wanted columns from the files, and fills in the one that names the site. Throws as `openSite` does. */
function readWantedColumns(
  files: readonly DataFile[],
  wanted: readonly WantedColumn[],
  { encoding, siteName, options: ofScenario, policy, isPrivate, gunzip }: SiteReading,
): SiteTable {
  // Only the owner says who consents. The scenario is the coordinator's.
  const options = {
    ...ofScenario,
    consentColumns: policy.consentColumns,
    personColumn: namedPersonColumn(policy),
    isPrivate,
  };
  const place = wanted.findIndex(({ name }) => name === encoding.siteColumn);
  if (place < 0) return readSiteTable(files, wanted, options, gunzip);

  const { texts } = encoding.columns!.find(({ column }) => column === encoding.siteColumn)!;
  if (siteName === undefined || categoryFinder(texts)(siteName) === undefined) {
    throw new SiteRefused('the model takes the site as a feature, and sites.asFeature has no name for this one');
  }
  const table = readSiteTable(files, wanted.toSpliced(place, 1), options, gunzip);
  const siteColumnValues = { categories: [siteName], values: new Float64Array(table.rows) };
  return { ...table, columns: table.columns.toSpliced(place, 0, siteColumnValues) };
}

function noteSiteColumn({ encoding: { siteColumn }, siteName = '' }: SiteReading): string[] {
  if (siteColumn === undefined) return [];
  return [
    `Its rows get the feature ${siteColumn} = ${quoted(siteName)}, so the model shows how they differ from others.`,
  ];
}

/** `table` has the same columns as `columns`, with the site's own categories. Throws as `openSite` does. */
export function openSiteTable(site: FolderEntry, reading: SiteReading): OpenedSite & { readonly table: SiteTable } {
  const { encoding, policy, scaledColumns } = reading;
  const wanted = wantedColumns(encoding, scaledColumns);
  const forbidden = wanted.map(({ name }) => name).filter((name) => !allowsColumn(policy, name));
  if (forbidden.length > 0) throw new SiteRefused(`its policy does not allow the columns ${fewOf(forbidden)}`);

  const allowed = allowedEntries(unpackFolder(site), policy);
  const { files, notes } = assignFileRoles(allowed.entries);
  const whole = readWantedColumns(files, wanted, reading);
  const assigned = assignPersons(whole, askedColumns(encoding), reading);
  const { table, persons } = assigned;
  if (reading.treatsRowsSingly !== true) {
    const rules = {
      persons,
      groupMin: policy.groupMin,
      isTyped: files.every(({ name, bytes }) => isTypedTable(bytes) || namesJson(name)),
    };
    for (const [at, { known }] of wanted.entries()) mergeRareSpellings(table.columns[at]!, [...(known ?? [])], rules);
  }
  const columns = declaredColumns(table, encoding);
  const samples = samplesOfColumns(files[0]!.name, table, columns, encoding);
  const split = splitSite(samples, persons, table.hashRows, reading);

  // No usual value can stand in for a text, so a row needs its texts as it needs its class.
  const learned = columns.filter(({ isLearned, prose }) => isLearned || prose !== undefined);
  const scaled = columns.filter(({ name }) => scaledColumns?.includes(name));
  const weigh = makeWeigher(table.rows, persons);
  return {
    table,
    samples,
    columns,
    isLearnable: (row) => learned.every(({ values }) => Number.isFinite(values[row])),
    fitTests: [
      ...columns.map((column) => testValues(column, weigh)),
      ...scaled.map((column) => testScale(column, persons, weigh)),
    ],
    persons,
    hasLeftOutRows: table.rows < whole.rows,
    split,
    hashRows: table.hashRows,
    notes: [...assigned.notes, ...notes, ...allowed.notes, ...noteSiteColumn(reading)],
    warnings: [
      ...assigned.warnings,
      ...columns.flatMap((column) => describeMisfits(column, table)),
      ...scaled.flatMap(describeOwnScale),
      ...describeSharedPersons(table, split),
    ],
  };
}

function describeSharedPersons({ rows }: SiteTable, { train, test }: Split): string[] {
  const unused = rows - train.length - test.length;
  if (unused === 0) return [];
  const remedy =
    "If equal ids in its training and test files are different persons, write person: off in the site's policy.yaml";
  return [`It leaves out ${counted(unused, 'test row')} of persons whom it trains on. ${remedy}.`];
}

// Arrays and images.

function openArraysOrImages(site: FolderEntry, reading: SiteReading): OpenedSite {
  const { encoding, policy, vocabulary } = reading;
  if ([policy.columns, namedPersonColumn(policy), policy.consentColumns].some((given) => given !== undefined)) {
    throw new SiteRefused('its policy names columns, so it allows only tables');
  }
  refuseUncheckedErasures(reading);
  const { own, notes } = readArraysOrImages(site, reading);
  requireShape(own, encoding);

  // A site need not have every class, and the scenario's order numbers them.
  const { outputs, predicts } = encoding;
  const classOf = own.outputs.map(categoryFinder(outputs));
  const isLearnable = (row: number): boolean => predicts === 'numbers' || classOf[own.labels[row]!] !== undefined;
  const labels = labelsOf(outputs.length, own.labels, (label) => classOf[label] ?? 0);
  const samples = predicts === 'numbers' ? own : { ...own, classes: outputs.length, outputs, labels };

  const warnings: string[] = [];
  const undeclared = [...labels.keys()].filter((row) => !isLearnable(row));
  if (undeclared.length > 0) {
    const names = fewOf([...new Set(undeclared.map((row) => own.outputs[own.labels[row]!]!))]);
    warnings.push(`Nothing is learned from ${counted(undeclared.length, 'sample')} of undeclared classes: ${names}.`);
  }
  const beyondVocabulary = vocabulary === undefined ? 0 : countBeyondVocabulary(own, vocabulary);
  if (beyondVocabulary > 0) {
    warnings.push(
      `In ${counted(beyondVocabulary, 'sample')}, token ids that are no whole number below ${vocabulary} become 0.`,
    );
  }

  const hashRows = (): number[] => hashSamples(own);
  const classes = Float64Array.from(labels, (label, row) => (isLearnable(row) ? label : Infinity));
  return {
    samples,
    columns: [],
    isLearnable,
    fitTests: [
      testClasses(classes, outputs, makeWeigher(labels.length, onePersonEachRow)),
      testTokenIds(beyondVocabulary, labels.length, vocabulary),
    ],
    persons: onePersonEachRow,
    split: splitSite(samples, onePersonEachRow, hashRows, reading),
    hashRows,
    notes: [...notes, ...own.notes],
    warnings,
  };
}

function readArraysOrImages(
  site: FolderEntry,
  { format, encoding, options, policy, gunzip }: SiteReading,
): { own: OwnSamples; notes: readonly string[] } {
  const { entries, notes: ofPolicy } = allowedEntries(unpackFolder(site), policy);
  const declared = { ...options, predict: encoding.predicts, features: 'raw', mayLackClasses: true } as const;
  if (format !== 'numpy' && format !== 'safetensors') {
    const colour = encoding.shape[0] === 1 ? 'grey' : 'rgb';
    return {
      own: inByteLevels(imageSamples([{ path: site.name, entries }], { ...declared, colour })),
      notes: ofPolicy,
    };
  }
  const labelFiles = new Set([options.label, options.testLabel].flat());
  const sampleEntries = entries.filter(({ name }) => !labelFiles.has(name));
  if (sampleEntries.length === 0) throw new SiteRefused('it has labels and no samples');
  const { files, notes } = assignFileRoles(sampleEntries);
  const byName = new Map(entries.map(({ name, bytes }) => [name, bytes]));
  return {
    own: arraySamples(site.name, format, files, declared, { files: byName, gunzip }),
    notes: [...notes, ...ofPolicy],
  };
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

function requireShape(samples: OwnSamples, { shape, predicts, outputs }: Encoding): void {
  const found = [samples.shape.channels, samples.shape.height, samples.shape.width].join(' × ');
  if (found !== shape.join(' × ')) {
    throw new SiteRefused(`its samples do not have the shape ${shape.join(' × ')}`, `They have ${found}.`);
  }
  if (predicts === 'numbers' && samples.classes !== outputs.length) {
    throw new SiteRefused(`its numbers to predict are not ${fewOf(outputs)}`, `A sample has ${samples.classes}.`);
  }
}

function hashSamples({ shape, classes, labels, outputs, readRow, readTargets }: OwnSamples): number[] {
  const features = new Float64Array(shape.channels * shape.height * shape.width);
  const targets = new Float64Array(readTargets === undefined ? 0 : classes);
  const hash = new ShortHash();
  return Array.from(labels, (label, row) => {
    readRow(row, features);
    readTargets?.(row, targets);
    hash.begin().text(readTargets === undefined ? outputs[label]! : '');
    for (const values of [features, targets]) for (const value of values) hash.number(value);
    return hash.end();
  });
}

function countBeyondVocabulary({ shape, labels, readRow }: OwnSamples, vocabulary: number): number {
  const ids = new Float64Array(shape.channels * shape.height * shape.width);
  return [...labels.keys()].filter((row) => {
    readRow(row, ids);
    return !ids.every((id) => isTokenId(id, vocabulary));
  }).length;
}

/**
 * What a live site has recorded of its splits. A field is absent before the first update. It is `unrecorded` if the site
 * has trained with Orrery 0.5.0 or an earlier version.
 */
export interface HeldOutKeys {
  /** The keys that it has held out throughout its present training. */
  readonly inTraining?: readonly number[] | 'unrecorded' | undefined;
  readonly history?: TrainingHistory | 'unrecorded' | undefined;
}
