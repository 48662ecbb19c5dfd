/**
 * Turns the files of one site into a training and a test set, in the encoding that all sites share.
 *
 * The coordinator chooses that encoding, and hears the counts and any refusal. So a few rows that do not fit it change
 * neither: else categories that leave out one age would show whether a patient has that age.
 */
import { childKey, drawUniform, numberedKey, seedKey, type DrawKey } from '../../../kernel/draws.ts';
import { ShortHash } from '../../../kernel/hashing/short-hash.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { permutation, streamOf } from '../../streams.ts';
import { DatasetRefused, type Dataset } from '../dataset.ts';
import { labelsOf } from '../labels.ts';
import { fewOf, type OwnSamples } from '../own-samples.ts';
import type { FolderEntry } from '../packed-folder.ts';
import type { Split } from '../splits.ts';
import { dropRowsWithGaps, fillFeatures, rowsOfSmallGroups, type FillRules } from './column-filling.ts';
import { scaledPart } from './scaled-part.ts';
import { openSite, type Misfits, type OpenedSite, type SiteReading } from './site-opening.ts';
import { allows } from './site-policy.ts';
import { SiteRefused } from './site-refused.ts';
import { countPersons, countRowsByPerson, type Persons } from './site-split.ts';

export interface SiteParts {
  /** Under DP-SGD with named persons it has `owners`, and each person's rows follow each other. */
  readonly train: Dataset;
  /** The test set, which may be empty. */
  readonly test: Dataset;
  /** With `wantsScoredRows`: the held-out rows behind a noised score, in the form of `train`. None if too few. */
  readonly scored?: Dataset;
  /** The person of each row of `test`. A copy of a row belongs to the person of its original. */
  readonly testedPersons?: Uint32Array;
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
export const countUnits = ({ owners, labels }: Dataset): number => (owners ? new Set(owners).size : labels.length);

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

function makeParts(site: FolderEntry, reading: SiteReading): SiteParts {
  const { encoding, vocabulary, policy, treatsRowsSingly } = reading;
  const opened = openSite(site, reading);
  const { samples, columns, persons } = opened;
  const rules: FillRules = { policy, persons, treatsRowsSingly };
  const secret = secretKeyOf(site);
  const tooFew = (count: number): string => `${counted(count, 'person')}, and personsMin is ${policy.personsMin}`;
  const everyone = persons.ids?.length ?? samples.labels.length;
  if (everyone < policy.personsMin) refuseRows([`It has ${tooFew(everyone)}.`, ...opened.warnings]);
  if (opened.misfits.some((misfits) => areMost(misfits, everyone, secret))) refuseRows(opened.warnings);

  const chosen = chooseSplit(opened, reading, rules);
  const split = {
    train: dropRowsWithGaps(chosen.train, columns, rules),
    test: dropRowsWithGaps(chosen.test, columns, rules),
  };
  const gaps = reportGaps(opened, split, reading);
  if (gaps.isRefused) refuseRows(['The scenario has missing: refuse.', ...gaps.warnings]);
  const withRareValues = fillFeatures(columns, split, rules);

  const rareClassRows = rowsOfRareClasses(opened, split, rules);
  const coverRows = (['train', 'test'] as const).flatMap((part) =>
    split[part].length < chosen[part].length ? drawCoverForGaps(split[part], secret, rules) : [],
  );
  const unusable = new Set([...rareClassRows, ...coverRows]);
  const isUsable = (row: number): boolean => opened.isLearnable(row) && !unusable.has(row);
  const trained = countPersons(split.train.filter(isUsable), persons);
  const tested = countPersons(split.test.filter(isUsable), persons);

  const smallGroupReport = reportSmallGroups(withRareValues, rareClassRows, samples, reading);
  const warnings = [...opened.warnings, ...gaps.warnings, ...smallGroupReport];
  if (trained < policy.personsMin) refuseRows([`It can train on ${tooFew(trained)}.`, ...warnings]);
  const isTestReleasable = tested >= policy.personsMin;
  const wantsTest = policy.heldOut !== 0 && reading.wantsAllRows !== true;
  if (wantsTest && !isTestReleasable) warnings.push(`It holds out ${tooFew(tested)}: no test figures leave it.`);

  const source = treatsRowsSingly === true ? withDrawnLabels(opened, reading) : samples;
  const isByPerson = reading.splitsByContent === true && persons.ids !== undefined;
  const arrange = (rows: readonly number[]): { readonly rows: readonly number[]; readonly data: Dataset } => {
    const ordered = isByPerson ? rows.toSorted((a, b) => persons.of(a) - persons.of(b)) : rows;
    const owners = isByPerson && { owners: Uint32Array.from(ordered, persons.of) };
    const filled = treatsRowsSingly === true ? ordered : withCopies(ordered, isUsable);
    return { rows: filled, data: { ...scaledPart(source, filled, encoding, vocabulary), ...owners } };
  };
  const train = arrange(split.train);
  const scored = chooseScoredRows(chosen.train, split.test, isUsable, reading, persons);
  const test = treatsRowsSingly === true ? split.test.filter(isUsable) : withCopies(split.test, isUsable);
  const testedClasses = [...Map.groupBy(split.test.filter(isUsable), (row) => samples.labels[row]).values()];
  const personNotes =
    persons.ids === undefined ? [] : [`These are of ${counted(trained, 'person')} and ${tested} others.`];
  return {
    train: train.data,
    test: scaledPart(source, test, encoding, vocabulary),
    testedPersons: Uint32Array.from(test, persons.of),
    ...(scored && { scored: arrange(scored).data }),
    ...(persons.ids && countRowsMin(train.rows, rules)),
    isTestReleasable,
    areClassesReleasable: testedClasses.every((rows) => countPersons(rows, persons) >= policy.groupMin),
    notes: [...personNotes, ...opened.notes],
    warnings,
  };
}

/**
 * The held-out rows behind a noised score; undefined if none may leave. A site's own test file may have persons who are
 * also trained on. They are left out, because they would pay twice.
 */
function chooseScoredRows(
  train: readonly number[],
  test: readonly number[],
  isUsable: (row: number) => boolean,
  { wantsScoredRows, treatsRowsSingly, policy }: SiteReading,
  persons: Persons,
): readonly number[] | undefined {
  if (wantsScoredRows !== true || !allows(policy.metrics, 'accuracy')) return undefined;
  const trained = new Set(train.map(persons.of));
  const rows = test.filter((row) => !trained.has(persons.of(row)));
  // Where noise protects each row, no row's class may decide whether there is a score.
  const counting = treatsRowsSingly === true ? rows : rows.filter(isUsable);
  return countPersons(counting, persons) >= policy.personsMin ? rows : undefined;
}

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

/** A key that the coordinator does not know, and that is the same in a simulation of these files. */
function secretKeyOf({ bytes }: FolderEntry): DrawKey {
  const hash = new ShortHash().begin().bytes(new DataView(bytes.buffer, bytes.byteOffset), 0, bytes.length);
  return numberedKey(seedKey(0, 0), hash.end());
}

/**
 * The limit is from a half to nine tenths, and drawn for each declaration. The coordinator could move the share of
 * misfits to a known limit, where one row decides.
 */
const areMost = ({ count, declared }: Misfits, persons: number, secret: DrawKey): boolean =>
  count > persons * (0.5 + 0.4 * drawUniform(childKey(secret, JSON.stringify(declared)), 0));

function rowsOfRareClasses({ samples, isLearnable }: OpenedSite, { train, test }: Split, rules: FillRules): number[] {
  if (rules.treatsRowsSingly === true) return [];
  const learnable = { train: train.filter(isLearnable), test: test.filter(isLearnable) };
  return rowsOfSmallGroups(learnable, (row) => samples.labels[row]!, rules);
}

/**
 * Two columns may have the same gaps but for one person. So a part that has lost rows to gaps also gives up those of
 * `groupMin` other persons, who are drawn again for each set of remaining rows.
 */
function drawCoverForGaps(remaining: readonly number[], secret: DrawKey, rules: FillRules): number[] {
  const { policy, persons, treatsRowsSingly } = rules;
  if (treatsRowsSingly === true || policy.groupMin === 1) return [];

  const rowsHash = remaining.reduce((hash, row) => hash.word(row), new ShortHash().begin());
  const candidates = [...new Set(remaining.map(persons.of))];
  const order = permutation(candidates.length, streamOf(numberedKey(secret, rowsHash.end())));
  const drawn = new Set(Array.from(order.subarray(0, policy.groupMin), (place) => candidates[place]));
  return remaining.filter((row) => drawn.has(persons.of(row)));
}

/** The site's split, or all rows for training if the scenario may ask for that. Rows with gaps are still in it. */
function chooseSplit(opened: OpenedSite, { policy, wantsAllRows }: SiteReading, rules: FillRules): Split {
  const { samples, columns, split, isLearnable } = opened;
  if (wantsAllRows !== true || samples.firstTested !== undefined || policy.heldOut !== undefined) return split;
  // A training on all rows differs from any other by the held-out persons.
  const differing = countPersons(dropRowsWithGaps(split.test, columns, rules).filter(isLearnable), rules.persons);
  return differing >= policy.personsMin ? { train: [...samples.labels.keys()], test: [] } : split;
}

/** Warns of rows with missing values, and says whether they get the site refused, which only `missing: refuse` does. */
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
    const few = `Too few persons have ${where} to leave them out unnoticed, so usual values or other rows stand in.`;
    return { isRefused: false, warnings: unfilled.length === 0 ? [] : [few] };
  }

  const isRefused = missing === 'refuse' && countPersons(lost, persons) >= policy.personsMin;
  const remedy = missing === 'fill' ? '' : ' With training.missing: fill, gaps in features are filled.';
  return { isRefused, warnings: [`${lost.length} of ${rows} rows are left out for ${where}.${remedy}`] };
}

const heldOutNote = 'Such held-out rows are replaced too, so its figures can differ from those of its raw file.';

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

const substituteKey = childKey(seedKey(0, 0), 'substitute at a site');

/** A copy of another row takes the place of each unusable one, so that their number stays. */
function withCopies(rows: readonly number[], isUsable: (row: number) => boolean): readonly number[] {
  const usable = rows.filter(isUsable);
  if (usable.length === 0) return [];
  return rows.map((row) =>
    isUsable(row) ? row : usable[Math.floor(drawUniform(substituteKey, 0, row) * usable.length)]!,
  );
}

/** Under DP-SGD no row may count twice. A row that cannot be learned gets a random class, or the declared means. */
function withDrawnLabels({ samples, isLearnable, persons }: OpenedSite, { encoding }: SiteReading): OwnSamples {
  const { classes, labels, readTargets } = samples;
  if (readTargets === undefined) {
    // A row's place depends on how many rows the persons before it have.
    const drawForRow = (row: number): number =>
      persons.ids === undefined
        ? drawUniform(substituteKey, 0, row)
        : drawUniform(childKey(substituteKey, persons.ids[persons.of(row)]!), 0);
    const labelOf = (row: number): number => (isLearnable(row) ? labels[row]! : Math.floor(drawForRow(row) * classes));
    return { ...samples, labels: labelsOf(classes, [...labels.keys()], labelOf) };
  }
  const means = encoding.targets?.means ?? Array<number>(classes).fill(0);
  return { ...samples, readTargets: (row, into) => (isLearnable(row) ? readTargets(row, into) : into.set(means)) };
}
