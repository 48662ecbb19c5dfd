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

interface KeptSplit {
  readonly split: Split;
  /** The keys of its held-out persons or rows, for `heldOutSoFar` of a later reading. */
  readonly heldOutKeys?: HeldOutKeys;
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
  // They held out a fixed number of persons under `privacy` too.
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

/** Takes those rows out of the test set on which the model may have trained. They are in neither part. */
export function keepHeldOut(split: Split, opened: OpenedSite, reading: SiteReading): KeptSplit {
  const { secret, heldOutSoFar = {}, startsPersonal } = reading;
  // A simulated site never changes.
  if (secret === undefined) return { split, warnings: [] };

  const keyOf = makeKeyFinder(opened, secret);
  const keepListed = (rows: readonly number[], listed: HeldOutKeys['always']): readonly number[] => {
    if (listed === undefined) return rows;
    if (listed === 'unrecorded') return isSplitAsBefore(opened, reading) ? rows : [];
    const allowed = new Set(listed);
    return rows.filter((row) => allowed.has(keyOf(row)));
  };
  const neverTrained = keepListed(split.test, heldOutSoFar.always);
  // An owner who gives test data of their own may replace them between two trainings.
  const continuesModel = startsPersonal === true && opened.samples.firstTested === undefined;
  const unseen = continuesModel ? withSafeDifference(split.test, neverTrained, opened.persons, reading) : split.test;
  const test = keepListed(unseen, heldOutSoFar.inTraining);

  const lost = split.test.length - test.length;
  const cause =
    unseen.length < split.test.length
      ? 'for the model of start. A training without start scores on all held-out rows.'
      : 'earlier in this training. Its next training without start scores on all held-out rows.';
  const warning = `It scores the model without ${counted(lost, 'held-out row')}, because it may have trained on them ${cause}`;
  const keysOf = (rows: readonly number[]): number[] => [...new Set(rows.map(keyOf))];
  return {
    split: { train: split.train, test },
    heldOutKeys: { inTraining: keysOf(test), always: keysOf(neverTrained) },
    warnings: lost === 0 ? [] : [warning],
  };
}
