/**
 * Keeps a live site from scoring a model on rows that it has trained that model on.
 *
 * Without `privacy`, a site holds out a fixed share, so one row's side depends on the other rows. An erasure, a new
 * export or another policy can therefore move a row from training to testing while a training is under way.
 */
import { ShortHash } from '../../../kernel/hashing/short-hash.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { personKeyOf } from '../persons/person-column.ts';
import type { Split } from '../splits.ts';
import type { OpenedSite, SiteReading } from './site-opening.ts';

interface KeptSplit {
  readonly split: Split;
  /** The keys of its held-out persons or rows, for `heldOutSoFar` of a later reading. */
  readonly heldOutKeys?: readonly number[];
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
function isSplitAsBefore({ samples, persons, hasLeftOutRows }: OpenedSite, { policy }: SiteReading): boolean {
  if (samples.firstTested !== undefined) return true;
  const groupsRowsAnew = policy.person === undefined && (persons.ids?.length ?? Infinity) < samples.labels.length;
  return !groupsRowsAnew && hasLeftOutRows !== true;
}

/** Takes those rows out of the test set that have not been held out throughout the training. They are in neither part. */
export function keepHeldOut(split: Split, opened: OpenedSite, reading: SiteReading): KeptSplit {
  const { secret, heldOutSoFar, splitsSingly } = reading;
  // A simulated site never changes, and under `privacy` a person's side depends on no other person.
  if (secret === undefined || splitsSingly === true) return { split, warnings: [] };

  const keyOf = makeKeyFinder(opened, secret);
  const earlier = heldOutSoFar === 'unrecorded' ? (isSplitAsBefore(opened, reading) ? undefined : []) : heldOutSoFar;
  const allowed = earlier && new Set(earlier);
  const test = split.test.filter((row) => allowed?.has(keyOf(row)) ?? true);
  const lost = split.test.length - test.length;
  const warning =
    `It scores the model without ${counted(lost, 'held-out row')}, because it may have trained on them earlier in this ` +
    'training. Its next training scores on all held-out rows.';
  return {
    split: { train: split.train, test },
    heldOutKeys: [...new Set(test.map(keyOf))],
    warnings: lost === 0 ? [] : [warning],
  };
}
