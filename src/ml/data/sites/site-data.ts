/**
 * Turns the files of one site into a training and a test set, in the encoding that all sites share.
 *
 * The coordinator chooses that encoding, and hears the counts and any refusal. So a few rows that do not fit it change
 * neither: else categories that leave out one age would show whether a patient has that age.
 */
import { childKey, drawUniform, seedKey } from '../../../kernel/draws.ts';
import { counted } from '../../../kernel/plain-words.ts';
import { DatasetRefused, type Dataset } from '../dataset.ts';
import { labelsOf } from '../labels.ts';
import { fewOf, type OwnSamples } from '../own-samples.ts';
import type { FolderEntry } from '../packed-folder.ts';
import type { Split } from '../splits.ts';
import { dropRowsWithGaps, fillFeature, mergeRareValues, rowsOfSmallGroups, type FillRules } from './column-filling.ts';
import { scaledPart } from './scaled-part.ts';
import { openSite, type OpenedSite, type SiteReading } from './site-opening.ts';
import { SiteRefused } from './site-refused.ts';
import { countPersons } from './site-split.ts';

export interface SiteParts {
  readonly train: Dataset;
  /** It may have no sample. */
  readonly test: Dataset;
  /** Whether enough persons are behind the figures of `test` for them to leave the site. */
  readonly isTestReleasable: boolean;
  /** Sentences for the site's owner alone. */
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
}

/** `site` holds the site's files as a packed folder. Throws `SiteRefused`. */
export const readSite = (site: FolderEntry, reading: SiteReading): SiteParts =>
  refusingUnreadable(site, reading, () => makeParts(site, reading));

/** Runs `read`, and keeps from other nodes why the site's files cannot be read. Throws `SiteRefused`. */
export function refusingUnreadable<Result>(site: FolderEntry, { format }: SiteReading, read: () => Result): Result {
  const unreadable = `its data cannot be read in the format ${format}`;
  if (site.problem !== undefined) throw new SiteRefused(unreadable, site.problem);
  try {
    return read();
  } catch (error) {
    throw error instanceof DatasetRefused ? new SiteRefused(unreadable, error.message) : error;
  }
}

/** The one reason that other nodes hear of all that can be wrong with the rows. */
const unfitRows = 'too few of its rows fit the scenario for its policy';

function makeParts(site: FolderEntry, reading: SiteReading): SiteParts {
  const { encoding, vocabulary, policy, protectsRows } = reading;
  const opened = openSite(site, reading);
  const { samples, persons, isLearnable } = opened;
  const rules: FillRules = { ...reading, persons };
  const refuse = (...details: readonly string[]): never => {
    throw new SiteRefused(unfitRows, details.join(' '));
  };
  if (opened.misfits > misfitShareMax(site, reading) * samples.labels.length) refuse(...opened.warnings);

  const { train, test } = chooseRows(opened, reading, rules);
  const gaps = reportGaps(opened, { train, test }, reading);
  if (gaps.isRefused) refuse(...gaps.warnings);
  const merged = fillFeatures(opened, { train, test }, rules);

  const rareClasses = new Set(
    protectsRows === true ? [] : rowsOfSmallGroups(train.filter(isLearnable), (row) => samples.labels[row]!, rules),
  );
  const isUsable = (row: number): boolean => isLearnable(row) && !rareClasses.has(row);
  const [trained, tested] = [train, test].map((rows) => countPersons(rows.filter(isUsable), persons)) as [
    number,
    number,
  ];
  const warnings = [...opened.warnings, ...gaps.warnings, ...reportSmallGroups(merged, rareClasses, samples, reading)];
  if (trained < policy.personsMin) {
    refuse(`It can train on ${counted(trained, 'person')}, and personsMin is ${policy.personsMin}.`, ...warnings);
  }

  const isTestReleasable = tested >= policy.personsMin;
  if (!isTestReleasable && policy.heldOut !== 0 && reading.wantsAllRows !== true) {
    warnings.push(
      `It holds out ${counted(tested, 'person')}, and personsMin is ${policy.personsMin}: no test figures leave it.`,
    );
  }
  const scaled = (source: OwnSamples, rows: readonly number[]): Dataset =>
    scaledPart(source, rows, encoding, vocabulary);
  const parts =
    protectsRows === true
      ? { train: scaled(withDrawnLabels(opened, reading), train), test: scaled(samples, test.filter(isUsable)) }
      : { train: scaled(samples, withCopies(train, isUsable)), test: scaled(samples, withCopies(test, isUsable)) };
  const ofPersons =
    persons.ids === undefined ? [] : [`These are of ${counted(trained, 'person')} and ${tested} others.`];
  return { ...parts, isTestReleasable, notes: [...ofPersons, ...opened.notes], warnings };
}

/**
 * From a half to nine tenths, drawn from the site's bytes and the encoding. The coordinator could move the share of
 * misfits to a known limit, where one row decides.
 */
function misfitShareMax({ bytes }: FolderEntry, { encoding }: SiteReading): number {
  const secret = bytes
    .subarray(bytes.length >> 1)
    .subarray(0, 256)
    .join();
  return 0.5 + 0.4 * drawUniform(childKey(seedKey(0, 0), secret + JSON.stringify(encoding)), 0);
}

/** The site's split, without rows that have gaps. */
function chooseRows(
  { samples, columns, split, isLearnable }: OpenedSite,
  reading: SiteReading,
  rules: FillRules,
): Split {
  const { policy, wantsAllRows } = reading;
  const complete = (rows: readonly number[]): readonly number[] => dropRowsWithGaps(rows, columns, rules);
  const test = complete(split.test);
  // A training on all rows differs from any other by the held-out persons.
  const mayTrainOnAll =
    samples.firstTested === undefined &&
    policy.heldOut === undefined &&
    countPersons(test.filter(isLearnable), rules.persons) >= policy.personsMin;
  if (wantsAllRows === true && mayTrainOnAll) return { train: complete([...samples.labels.keys()]), test: [] };
  return { train: complete(split.train), test };
}

/** Without the key `missing`, a site may lose half of its rows. */
function reportGaps(
  { samples, columns, persons }: OpenedSite,
  { train, test }: Split,
  { options: { missing }, policy }: SiteReading,
): { readonly isRefused: boolean; readonly warnings: readonly string[] } {
  const rows = samples.labels.length;
  const kept = new Set([...train, ...test]);
  const lost = [...samples.labels.keys()].filter((row) => !kept.has(row));
  const unfilled = columns.filter(
    ({ fill, values }) => fill === undefined && values.some((value) => Number.isNaN(value)),
  );
  const where = `gaps in ${fewOf(unfilled.map(({ name }) => name))}`;
  if (lost.length === 0) {
    const few = `Too few persons have ${where} to leave them out unnoticed, so usual values take their place.`;
    return { isRefused: false, warnings: unfilled.length === 0 ? [] : [few] };
  }

  const isTolerated = missing === undefined ? 2 * lost.length <= rows : missing !== 'refuse';
  const isRefused = !isTolerated && countPersons(lost, persons) >= policy.personsMin;
  const remedy = missing === 'fill' ? '' : ' With training.missing: fill, gaps in features are filled.';
  return { isRefused, warnings: [`${lost.length} of ${rows} rows are left out for ${where}.${remedy}`] };
}

/** Gives the names of the features in which values of very few persons were replaced. */
function fillFeatures({ columns }: OpenedSite, { train, test }: Split, rules: FillRules): string[] {
  const merged: string[] = [];
  for (const column of columns.filter(({ isLearned }) => !isLearned)) {
    fillFeature(train, column, rules);
    fillFeature(test, column, rules);
    if (mergeRareValues(train, column, rules) > 0) merged.push(column.name);
  }
  return merged;
}

function reportSmallGroups(
  merged: readonly string[],
  rowsOfRareClasses: ReadonlySet<number>,
  { labels, outputs }: OwnSamples,
  { policy: { groupMin } }: SiteReading,
): string[] {
  const classes = [...new Set([...rowsOfRareClasses].map((row) => outputs[labels[row]!]!))];
  const few = `fewer persons than its groupMin of ${groupMin}`;
  return [
    ...(merged.length === 0 ? [] : [`In ${fewOf(merged)}, the usual value takes the place of those with ${few}.`]),
    ...(classes.length === 0 ? [] : [`Nothing is learned from classes with ${few}: ${fewOf(classes)}.`]),
  ];
}

const substituteKey = childKey(seedKey(0, 0), 'substitute at a site');

/** A copy of another row takes the place of each unusable one, so that their number stays. */
function withCopies(rows: readonly number[], isUsable: (row: number) => boolean): readonly number[] {
  const usable = rows.filter(isUsable);
  if (usable.length === 0) return [];
  return rows.map((row) =>
    isUsable(row) ? row : usable[Math.floor(drawUniform(substituteKey, 0, row) * usable.length)]!,
  );
}

/** Under DP-SGD no row may count twice. One that cannot be learned gets a random class, or the declared means. */
function withDrawnLabels({ samples, isLearnable }: OpenedSite, { encoding }: SiteReading): OwnSamples {
  const { classes, labels, readTargets } = samples;
  if (readTargets === undefined) {
    const labelOf = (row: number): number =>
      isLearnable(row) ? labels[row]! : Math.floor(drawUniform(substituteKey, 0, row) * classes);
    return { ...samples, labels: labelsOf(classes, [...labels.keys()], labelOf) };
  }
  const means = encoding.targets?.means ?? Array<number>(classes).fill(0);
  return { ...samples, readTargets: (row, into) => (isLearnable(row) ? readTargets(row, into) : into.set(means)) };
}
