/**
 * The rows that a site holds out for evaluation.
 *
 * The coordinator has no say in them. If its seed, share, label or columns moved a single person from one part to the
 * other, the difference between the losses of two trainings would be that person's.
 */
import { childKey, numberedKey, seedKey } from '../../../kernel/draws.ts';
import { concatBytes } from '../../../kernel/encoding/bytes.ts';
import { permutation, streamOf } from '../../streams.ts';
import type { Dataset } from '../dataset.ts';
import type { OwnSamples } from '../own-samples.ts';
import type { Split } from '../splits.ts';
import type { SitePolicy } from './site-policy.ts';

/** To whom the rows of a site belong. */
export interface Persons {
  /** The number of a row's person. */
  readonly of: (row: number) => number;
  /** The ids of the persons, by their numbers. Undefined where each row is a person. */
  readonly ids?: readonly string[];
}

export const onePersonEachRow: Persons = { of: (row) => row };

export function countPersons(rows: readonly number[], persons: Persons): number {
  return persons.ids === undefined ? rows.length : new Set(rows.map(persons.of)).size;
}

/** How many rows each person has, in the order of their first rows. */
export function countRowsByPerson(personOfRow: Iterable<number>): Map<number, number> {
  const counts = new Map<number, number>();
  for (const person of personOfRow) counts.set(person, (counts.get(person) ?? 0) + 1);
  return counts;
}

/**
 * How many rows each person has in a site's set for DP-SGD. The persons are numbered from 0, and those without a usable
 * row come first. They count like the others, because a count without them would tell of their values.
 */
export function rowsOfPersonsIn({ owners, labels }: Dataset): number[] {
  const withoutRows = Array<number>(owners?.[0] ?? 0).fill(0);
  return [...withoutRows, ...countRowsByPerson(owners ?? labels.keys()).values()];
}

export interface SplitRules {
  readonly policy: SitePolicy;
  /** Set under `privacy`, and for the evaluation of a private model. No person's side then depends on another person. */
  readonly splitsSingly?: boolean;
  /** Bytes that only a live site knows, and that do not depend on its rows. A simulated site has none. */
  readonly secret?: Uint8Array | undefined;
  readonly sha256: (bytes: Uint8Array) => Uint8Array;
}

const usualShare = 0.2;
const splitKey = childKey(seedKey(1, 0), 'held out at a site');

/**
 * The site's own test data, or else a share of its persons. `hashRows` must not depend on the scenario. The test rows of
 * a person who is also trained on are in neither part, because the model would score them too well.
 */
export function splitSite(
  { labels, firstTested }: OwnSamples,
  persons: Persons,
  hashRows: () => readonly number[],
  rules: SplitRules,
): Split {
  const rows = [...labels.keys()];
  if (firstTested !== undefined) {
    const train = rows.slice(0, firstTested);
    const trained = new Set(train.map(persons.of));
    return { train, test: rows.slice(firstTested).filter((row) => !trained.has(persons.of(row))) };
  }
  if (rules.policy.heldOut === 0) return { train: rows, test: [] };

  const heldOut = new Set(
    rules.splitsSingly === true ? holdOutSingly(persons, hashRows, rules) : holdOutByCount(persons, rows.length, rules),
  );
  const isHeldOut = (row: number): boolean => heldOut.has(persons.of(row));
  return { train: rows.filter((row) => !isHeldOut(row)), test: rows.filter(isHeldOut) };
}

/** Holds out a fixed number of persons. Ids decide if the policy names their column, or if one has several rows. */
function holdOutByCount({ ids }: Persons, rows: number, rules: SplitRules): Iterable<number> {
  const isById = ids !== undefined && (ids.length < rows || rules.policy.person !== undefined);
  const ranked = isById ? orderPersons(ids, rules) : permutation(rows, streamOf(numberedKey(splitKey, 0)));
  return ranked.slice(0, heldOutCount(ranked.length, rules.policy));
}

/** Holds out each person whose own rank is below the share. With a fixed number, one person could push another out. */
function holdOutSingly({ ids }: Persons, hashRows: () => readonly number[], rules: SplitRules): number[] {
  const { heldOut = usualShare } = rules.policy;
  const ranks = ids === undefined ? ranksByContent(hashRows(), rules) : ranksById(ids, rules);
  return [...ranks.keys()].filter((person) => ranks[person]! < heldOut);
}

/** Both parts have enough persons for a release. A site holds out nothing if that takes more than a third of them. */
export function heldOutCount(persons: number, { heldOut = usualShare, personsMin }: SitePolicy): number {
  if (heldOut === 0 || persons < 3 * personsMin) return 0;
  return Math.min(persons - personsMin, Math.max(personsMin, Math.round(heldOut * persons)));
}

/** The places of these persons, in the order in which they are held out. */
export function orderPersons(ids: readonly string[], rules: Pick<SplitRules, 'sha256'>): number[] {
  const ranks = ranksById(ids, rules);
  return [...ranks.keys()].sort((a, b) => ranks[a]! - ranks[b]!);
}

/** The first six bytes of a digest, as a fraction from 0 to 1. */
const rankOf = (digest: Uint8Array): number =>
  digest.subarray(0, 6).reduceRight((rank, byte) => (rank + byte) / 256, 0);

const encoder = new TextEncoder();

/** A rank follows from the id's SHA-256, so that an owner can compute the split in any language. */
const ranksById = (ids: readonly string[], { sha256 }: Pick<SplitRules, 'sha256'>): Float64Array =>
  Float64Array.from(ids, (id) => rankOf(sha256(encoder.encode(id))));

/**
 * A rank follows from the row's content, because a row's place depends on the rows before it. It also follows from the
 * site's secret. Otherwise the sizes of the two parts would tell which of two guesses at a row is right.
 *
 * Equal rows get different ranks, or they would all be held out together. One more of them adds one row to one part,
 * and changes nothing else.
 */
function ranksByContent(hashes: readonly number[], { secret = new Uint8Array(), sha256 }: SplitRules): Float64Array {
  const copies = new Map<number, number>();
  return Float64Array.from(hashes, (hash) => {
    const copy = (copies.get(hash) ?? 0) + 1;
    copies.set(hash, copy);
    return rankOf(sha256(concatBytes(secret, encoder.encode(`${hash} ${copy}`))));
  });
}
