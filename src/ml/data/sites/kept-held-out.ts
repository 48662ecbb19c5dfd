/**
 * Keeps a live site from scoring a model on rows that it has trained that model on.
 *
 * Without `privacy`, a site holds out a fixed share, so one row's side depends on the other rows. An erasure, a new
 * export or another policy can therefore move a row from training to testing while a training is under way, or
 * before a further training that starts from its model.
 */
import { ShortHash } from '../../../kernel/hashing/short-hash.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { personKeyOf } from '../persons/person-column.ts';
import type { Split } from '../splits.ts';
import type { HeldOutKeys, OpenedSite, SiteReading } from './site-opening.ts';
import { countPersons, type Persons } from './site-split.ts';
import { carryOver, divideKeys, type TrainingHistory } from './training-history.ts';

interface KeptSplit {
  readonly split: Split;
  /** What `heldOutSoFar` of a later reading is, once the site has trained on this split. */
  readonly heldOutKeys?: HeldOutKeys;
  /** Only at a simulated site that draws held-out rows: names them, by their places among its rows. */
  readonly splitMark?: number | undefined;
  readonly warnings: readonly string[];
}

/** Gives the key of a row's person, or else of its cells. The site's secret keeps others from testing a guess of those. */
function makeKeyFinder({ persons: { ids, of }, hashRows }: OpenedSite, secret: Uint8Array): (row: number) => number {
  const hash = new ShortHash();
  const salt = new DataView(secret.buffer, secret.byteOffset);
  const hashes = ids === undefined ? hashRows() : [];
  return (row) => {
    const salted = hash.begin().bytes(salt, 0, secret.length);
    return (ids === undefined ? salted.number(hashes[row]!) : salted.text(personKeyOf(ids[of(row)]) ?? '')).end();
  };
}

/** Orrery 0.5.0 and earlier versions split by rows unless the policy named `person`, and left out fewer rows. */
function isSplitAsBefore({ samples, persons, hasLeftOutRows }: OpenedSite, reading: SiteReading): boolean {
  if (samples.firstTested !== undefined) return true;
  // Under `privacy`, those versions held out a fixed number of persons, whereas each person's own rank decides now.
  if (reading.splitsSingly === true) return false;
  const namesPerson = reading.policy.person !== undefined;
  const groupsRowsAnew = !namesPerson && (persons.ids?.length ?? Infinity) < samples.labels.length;
  return !groupsRowsAnew && hasLeftOutRows !== true;
}

/**
 * The coordinator chooses `start`, so it could score one model on all held-out rows and on the kept ones. If the two
 * differ at all, they therefore differ by `personsMin` persons. Noise hides a smaller difference by itself.
 */
function withSafeDifference(
  all: readonly number[],
  kept: readonly number[],
  persons: Persons,
  { policy, treatsRowsSingly }: SiteReading,
): readonly number[] {
  if (kept.length === all.length || treatsRowsSingly === true) return kept;
  const keptMax = Math.max(0, countPersons(all, persons) - policy.personsMin);
  const staying = new Set([...new Set(kept.map(persons.of))].slice(0, keptMax));
  return kept.filter((row) => staying.has(persons.of(row)));
}

/** The site's history for the keys of this reading, before it trains on them. */
function findHistory(present: ReadonlySet<number>, opened: OpenedSite, reading: SiteReading): TrainingHistory {
  const { history } = reading.heldOutSoFar ?? {};
  if (typeof history === 'object') {
    const judgesSingly = reading.splitsSingly === true || reading.treatsRowsSingly === true;
    return carryOver(history, present, { areRows: opened.persons.ids === undefined, judgesSingly });
  }
  const mayHaveTrainedOnAll = history === 'unrecorded' && !isSplitAsBefore(opened, reading);
  return { ...divideKeys(present, () => mayHaveTrainedOnAll), departedGroups: [] };
}

function describeLoss(rows: number, isForStart: boolean): string {
  const cause = isForStart
    ? 'The model that training.start names may have been trained on them.'
    : 'It may have trained on them earlier in this training.';
  const remedy = 'A new training without training.start is scored on all held-out rows.';
  return `It leaves ${counted(rows, 'held-out row')} out of its scores. ${cause} ${remedy}`;
}

function markSplit({ test }: Split, { samples: { labels, firstTested } }: OpenedSite): number | undefined {
  if (firstTested !== undefined || test.length === 0) return undefined;
  const hash = new ShortHash().begin();
  // The labels change if the same files give other rows, as when a consent has lapsed.
  for (const label of labels) hash.word(label);
  for (const row of test) hash.word(row);
  return hash.end();
}

/** Takes those rows out of the test set on which the model may have trained. They are in neither part. */
export function keepHeldOut(split: Split, opened: OpenedSite, reading: SiteReading): KeptSplit {
  const { secret, heldOutSoFar: { inTraining } = {}, startsPersonal } = reading;
  // A simulated site has no folder for a record, so the model's file names the split.
  if (secret === undefined) return { split, splitMark: markSplit(split, opened), warnings: [] };

  const keys = Array.from(opened.samples.labels.keys(), makeKeyFinder(opened, secret));
  const keysOf = (rows: readonly number[]): Set<number> => new Set(rows.map((row) => keys[row]!));
  const present = new Set(keys);
  const history = findHistory(present, opened, reading);
  const trainedBefore = new Set(history.trained);
  const neverTrained = split.test.filter((row) => !trainedBefore.has(keys[row]!));
  // An owner who gives test data of their own may replace them between two trainings.
  const continuesModel = startsPersonal === true && opened.samples.firstTested === undefined;
  const unseen = continuesModel ? withSafeDifference(split.test, neverTrained, opened.persons, reading) : split.test;

  const keepHeldThroughout = (rows: readonly number[]): readonly number[] => {
    if (inTraining === undefined) return rows;
    if (inTraining === 'unrecorded') return isSplitAsBefore(opened, reading) ? rows : [];
    const allowed = new Set(inTraining);
    return rows.filter((row) => allowed.has(keys[row]!));
  };
  const test = keepHeldThroughout(unseen);

  // Equal rows share a key, and may be in both parts. A held-out one stays held out when the site reads them again.
  const trainedNow = keysOf(split.train).difference(keysOf(split.test));
  const divided = divideKeys(present, (key) => trainedBefore.has(key) || trainedNow.has(key));
  const lost = split.test.length - test.length;
  return {
    split: { train: split.train, test },
    heldOutKeys: { inTraining: [...keysOf(test)], history: { ...history, ...divided } },
    warnings: lost === 0 ? [] : [describeLoss(lost, unseen.length < split.test.length)],
  };
}
