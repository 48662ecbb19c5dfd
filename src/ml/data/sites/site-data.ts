/**
 * Turns the files of one site into a training and a test set, in the encoding that all sites share.
 *
 * The coordinator chooses that encoding, and hears the counts and any refusal. So a few rows that do not fit it cause no
 * refusal, and no count tells how many they are: else categories that leave out one age would show whether a patient has
 * that age.
 */
import { childKey, drawUniform, numberedKey, seedKey, type DrawKey } from '../../../kernel/draws.ts';
import { ShortHash } from '../../../kernel/hashing/short-hash.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { permutation, streamOf } from '../../streams.ts';
import { DatasetRefused, type Dataset } from '../dataset.ts';
import { fewOf, type OwnSamples } from '../own-samples.ts';
import type { FolderEntry } from '../packed-folder.ts';
import type { Split } from '../splits.ts';
import { dropRowsWithGaps, fillFeatures, rowsOfSmallGroups, type FillRules } from './column-filling.ts';
import { keepHeldOut } from './kept-held-out.ts';
import { scaledPart } from './scaled-part.ts';
import { openSite, type HeldOutKeys, type OpenedSite, type SiteReading } from './site-opening.ts';
import { allows } from './site-policy.ts';
import { SiteRefused } from './site-refused.ts';
import { countPersons, countRowsByPerson, rowsOfPersonsIn, type Persons } from './site-split.ts';

export interface SiteParts {
  /** Under DP-SGD it may have `owners`, as `rowsOfPersonsIn` reads them, and each person's rows follow each other. */
  readonly train: Dataset;
  /** The test set, which may be empty. */
  readonly test: Dataset;
  /** With `wantsScoredRows`: the held-out rows behind a noised score, in the form of `train`. None if too few. */
  readonly scored?: Dataset;
  /** The person of each row of `test`. */
  readonly testedPersons?: Uint32Array;
  /** Only at a live site: see `keepHeldOut`. */
  readonly heldOutKeys?: HeldOutKeys | undefined;
  /** Only at a simulated site: see `keepHeldOut`. */
  readonly splitMark?: number | undefined;
  /** Whether a column identifies the persons. Otherwise each row counts as one. */
  readonly namesPersons: boolean;
  /** Whether `test` has enough persons for its metrics to leave the site. */
  readonly isTestReleasable: boolean;
  /** Whether each class of `test` has at least `groupMin` persons. */
  readonly areClassesReleasable: boolean;
  /** Set if persons are named. Any set of this many rows of `train` comes from at least `personsMin` persons. */
  readonly rowsMin?: number;
  /** Like `rowsMin`, for `groupMin` persons. It is left out if `groupMin` rows are enough. */
  readonly batchMin?: number;
  /** Sentences for the site's owner alone. */
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
}

/** `site` holds the site's files as a packed folder. Throws `SiteRefused`. */
export const readSite = (site: FolderEntry, reading: SiteReading): SiteParts =>
  refusingUnreadable(site, reading, () => makeParts(site, reading));

/** The count that a site states of its training set. Where DP-SGD protects persons, it would not hide that of rows. */
export const countUnits = (data: Dataset): number =>
  data.owners === undefined ? data.labels.length : rowsOfPersonsIn(data).length;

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
export const unfitRows = 'too few of its rows fit the scenario for its policy';

/** Throws `SiteRefused` if too much of the data does not fit what the scenario declares. */
export function refuseMisfits(site: FolderEntry, reading: SiteReading, { fitTests, warnings }: OpenedSite): void {
  const secret = secretKeyOf(site, reading);
  const reasons = fitTests.flatMap((test) => test(secret) ?? []);
  if (reasons.length > 0) refuseRows([...reasons, ...warnings]);
}

function makeParts(site: FolderEntry, reading: SiteReading): SiteParts {
  const { encoding, vocabulary, policy, treatsRowsSingly } = reading;
  const opened = openSite(site, reading);
  const { samples, columns, persons } = opened;
  const rules: FillRules = { policy, persons, treatsRowsSingly };
  const tooFew = (count: number): string => `${counted(count, 'person')}, and personsMin is ${policy.personsMin}`;
  const everyone = persons.ids?.length ?? samples.labels.length;
  if (everyone < policy.personsMin) refuseRows([`It has ${tooFew(everyone)}.`, ...opened.warnings]);
  refuseMisfits(site, reading, opened);

  const kept = keepHeldOut(chooseSplit(opened, reading, rules), opened, reading);
  const chosen = kept.split;
  const complete = {
    train: dropRowsWithGaps(chosen.train, columns, rules),
    test: dropRowsWithGaps(chosen.test, columns, rules),
  };
  const gaps = reportGaps(opened, { chosen, complete }, reading);
  if (gaps.isRefused) refuseRows(['The scenario has missing: refuse.', ...gaps.warnings]);
  const withRareValues = fillFeatures(columns, complete, rules);

  const rareClassRows = new Set(rowsOfRareClasses(opened, complete, rules));
  const keepUsable = (part: keyof Split): readonly number[] => {
    const usable = complete[part].filter((row) => opened.isLearnable(row) && !rareClassRows.has(row));
    return usable.length === chosen[part].length ? usable : withoutCover(usable, opened, rules);
  };
  const train = keepUsable('train');
  const test = keepUsable('test');
  const trained = countPersons(train, persons);
  const tested = countPersons(test, persons);

  const smallGroupReport = reportSmallGroups(withRareValues, [...rareClassRows], samples, reading);
  const warnings = [...opened.warnings, ...kept.warnings, ...gaps.warnings, ...smallGroupReport];
  if (trained < policy.personsMin) refuseRows([`It can train on ${tooFew(trained)}.`, ...warnings]);
  const isTestReleasable = tested >= policy.personsMin;
  const wantsTest = policy.heldOut !== 0 && reading.wantsAllRows !== true;
  if (wantsTest && !isTestReleasable) warnings.push(`It holds out ${tooFew(tested)}: no test figures leave it.`);

  const scale = (rows: readonly number[]): Dataset => scaledPart(samples, rows, encoding, vocabulary);
  const arrange = (rows: readonly number[], whole: readonly number[]): Dataset => {
    if (reading.drawsPersons !== true) return scale(rows);
    const { ordered, owners } = groupByPerson(rows, countPersons(whole, persons), persons);
    return { ...scale(ordered), ...(owners && { owners }) };
  };
  const isScored = test.length > 0 && mayReleaseScore(treatsRowsSingly === true ? chosen.test : test, reading, persons);
  const testedClasses = [...Map.groupBy(test, (row) => samples.labels[row]).values()];
  const personNotes =
    persons.ids === undefined
      ? []
      : [`It trains on ${counted(trained, 'person')}, and tests on ${counted(tested, 'other')}.`];
  return {
    train: arrange(train, chosen.train),
    test: scale(test),
    heldOutKeys: kept.heldOutKeys,
    splitMark: kept.splitMark,
    testedPersons: Uint32Array.from(test, persons.of),
    ...(isScored && { scored: arrange(test, chosen.test) }),
    ...(persons.ids && countRowsMin(train, rules)),
    namesPersons: persons.ids !== undefined,
    isTestReleasable,
    areClassesReleasable: testedClasses.every((rows) => countPersons(rows, persons) >= policy.groupMin),
    notes: [...personNotes, ...opened.notes],
    warnings,
  };
}

/**
 * Orders the usable rows of a part by person, and numbers the persons for `rowsOfPersonsIn`. `everyone` also counts the
 * persons without such a row. There are no `owners` if each of them is one usable row.
 */
function groupByPerson(
  rows: readonly number[],
  everyone: number,
  persons: Persons,
): { readonly ordered: readonly number[]; readonly owners?: Uint32Array } {
  if (persons.ids === undefined && rows.length === everyone) return { ordered: rows };
  const groups = [...Map.groupBy(rows, persons.of).values()];
  const withoutRows = everyone - groups.length;
  const owners = groups.flatMap((group, place) => group.map(() => withoutRows + place));
  return { ordered: groups.flat(), owners: Uint32Array.from(owners) };
}

/** Whether a noised score of these held-out rows is wanted, and may leave. */
const mayReleaseScore = (
  rows: readonly number[],
  { wantsScoredRows, policy }: SiteReading,
  persons: Persons,
): boolean =>
  wantsScoredRows === true && allows(policy.metrics, 'accuracy') && countPersons(rows, persons) >= policy.personsMin;

function countRowsMin(
  rows: readonly number[],
  { persons, policy }: FillRules,
): Pick<SiteParts, 'rowsMin' | 'batchMin'> {
  const largestFirst = [...countRowsByPerson(rows.map(persons.of)).values()].sort((a, b) => b - a);
  const countRowsNeeded = (least: number): number =>
    largestFirst.slice(0, least - 1).reduce((sum, count) => sum + count, 1);
  const batchMin = countRowsNeeded(policy.groupMin);
  return { rowsMin: countRowsNeeded(policy.personsMin), ...(batchMin > policy.groupMin && { batchMin }) };
}

function refuseRows(details: readonly string[]): never {
  throw new SiteRefused(unfitRows, details.join(' '));
}

/**
 * A key that the coordinator does not know. It follows from the site's files, so that a simulation of them draws the
 * same. Under `privacy` no row may change it, so it follows from the site's secret.
 */
function secretKeyOf(site: FolderEntry, { isPrivate, secret = new Uint8Array(), sha256 }: SiteReading): DrawKey {
  const bytes = isPrivate === true ? sha256(secret) : site.bytes;
  const hash = new ShortHash().begin().bytes(new DataView(bytes.buffer, bytes.byteOffset), 0, bytes.length);
  return numberedKey(seedKey(0, 0), hash.end());
}

function rowsOfRareClasses({ samples, isLearnable }: OpenedSite, { train, test }: Split, rules: FillRules): number[] {
  if (rules.treatsRowsSingly === true) return [];
  const learnable = { train: train.filter(isLearnable), test: test.filter(isLearnable) };
  return rowsOfSmallGroups(learnable, (row) => samples.labels[row]!, rules);
}

/**
 * The rows that two scenarios lose may be the same but for one person. So a part that has lost rows also gives up those
 * of other persons, at least `groupMin` and fewer than twice as many, as far as `personsMin` remain. The draw
 * follows from the remaining rows, which the coordinator does not know.
 */
function withoutCover(remaining: readonly number[], { hashRows }: OpenedSite, rules: FillRules): readonly number[] {
  const { policy, persons, treatsRowsSingly } = rules;
  if (treatsRowsSingly === true || policy.groupMin === 1) return remaining;

  const hashes = hashRows();
  const contentHash = remaining.reduce((hash, row) => hash.number(hashes[row]!), new ShortHash().begin());
  const key = numberedKey(seedKey(0, 0), contentHash.end());
  const candidates = [...new Set(remaining.map(persons.of))];
  const wanted = Math.floor(policy.groupMin * (1 + drawUniform(childKey(key, 'count'), 0)));
  const spare = Math.max(0, candidates.length - policy.personsMin);
  const order = permutation(candidates.length, streamOf(key));
  const drawn = new Set(Array.from(order.subarray(0, Math.min(wanted, spare)), (place) => candidates[place]));
  return remaining.filter((row) => !drawn.has(persons.of(row)));
}

/** The site's split, or all rows for training if the scenario may ask for that. Rows with gaps are still in it. */
function chooseSplit(opened: OpenedSite, reading: SiteReading, rules: FillRules): Split {
  const { policy, wantsAllRows, treatsRowsSingly } = reading;
  const { samples, columns, split, isLearnable } = opened;
  if (wantsAllRows !== true || samples.firstTested !== undefined || policy.heldOut !== undefined) return split;
  const all = { train: [...samples.labels.keys()], test: [] };
  if (treatsRowsSingly === true) return all;
  // A training on all rows differs from any other by the held-out persons.
  const differing = countPersons(dropRowsWithGaps(split.test, columns, rules).filter(isLearnable), rules.persons);
  return differing >= policy.personsMin ? all : split;
}

/** Warns of rows with missing values, and says whether they get the site refused, which only `missing: refuse` does. */
function reportGaps(
  { samples, columns, persons }: OpenedSite,
  { chosen, complete }: Readonly<Record<'chosen' | 'complete', Split>>,
  { options: { missing }, policy }: SiteReading,
): { readonly isRefused: boolean; readonly warnings: readonly string[] } {
  const rows = samples.labels.length;
  const isKept = new Uint8Array(rows);
  for (const part of [complete.train, complete.test]) for (const row of part) isKept[row] = 1;
  const lost = chosen.train.concat(chosen.test).filter((row) => isKept[row] === 0);
  const unfilled = columns.filter(({ fill, values }) => fill === undefined && values.includes(Number.NaN));
  const where = `gaps in ${fewOf(unfilled.map(({ name }) => name))}`;
  if (lost.length === 0) {
    const few = `Too few persons have ${where} to leave them out unnoticed, so usual values stand in for features. Rows without a label are left out.`;
    return { isRefused: false, warnings: unfilled.length === 0 ? [] : [few] };
  }

  const isRefused = missing === 'refuse' && countPersons(lost, persons) >= policy.personsMin;
  const remedy = missing === 'fill' ? '' : ' With training.missing: fill, gaps in features are filled.';
  return { isRefused, warnings: [`${lost.length} of ${rows} rows are left out for ${where}.${remedy}`] };
}

const heldOutNote = 'Such held-out rows are treated alike, so its figures can differ from those of its raw file.';

function reportSmallGroups(
  merged: readonly string[],
  rareClassRows: readonly number[],
  { labels, outputs }: OwnSamples,
  { policy: { groupMin } }: SiteReading,
): string[] {
  const classes = [...new Set(rareClassRows.map((row) => outputs[labels[row]!]!))];
  const few = `fewer persons than its groupMin of ${groupMin}`;
  return [
    ...(merged.length === 0 ? [] : [`In ${fewOf(merged)}, the usual value takes the place of those with ${few}.`]),
    ...(classes.length === 0 ? [] : [`Nothing is learned from classes with ${few}: ${fewOf(classes)}.`]),
    ...(merged.length + classes.length === 0 ? [] : [heldOutNote]),
  ];
}
