/**
 * Runs membership inference and gradient inversion on what an aggregator saw of some workers, and scores both against
 * their true rows.
 *
 * The fields of `leakage-measured`:
 * - `auc`: probability that a victim's row scores above a stranger. Without a leak: 0.5.
 * - `tpr`: share of the victims' rows that is found while at most 1 % of the strangers are accused. Without a leak:
 *   0.01.
 * - `advantage`: largest difference of both shares at any threshold. Without a leak: a little above 0.
 * - `similarity`: mean absolute correlation of a row with its best reconstruction. Without a leak: `control`.
 * - `recovered`: share of rows with a correlation of 0.95 or more. Without a leak: 0.
 * - `baseline`: `similarity` with public rows in place of the reconstructions, one for one while they last.
 * - `control`: `similarity` of strangers with the same reconstructions.
 * - `rows`: how many rows of victims were scored.
 */
import type { Dataset } from '../data/dataset.ts';
import type { Network } from '../models/network.ts';
import { rowsOf, type Row, type View } from './first-layer.ts';
import { bestMatches, reconstruct, recoveredFrom } from './inversion.ts';
import { commonBasis, membershipLeak, membershipScores, type MembershipLeak } from './membership.ts';

export interface Victim {
  /** Gives the candidates of membership and the truth for scoring. No attack learns which rows are of it. */
  readonly shard: Dataset;
  /** At least one. */
  readonly views: readonly View[];
}

export type Leakage = MembershipLeak & {
  /** How many of the victims' rows were scored, and as many strangers. */
  readonly rows: number;
  /** The mean correlation of a row with its best reconstruction. */
  readonly similarity: number;
  /** The share of rows that were recovered. */
  readonly recovered: number;
  /**
   * `similarity` without any leak: public rows take the place of the reconstructions, one for one as far as they go.
   */
  readonly baseline: number;
  /** `similarity` of strangers with the same reconstructions. */
  readonly control: number;
};

/** How many rows of each victim are scored. */
export const rowsPerVictim = 50;
const commonDirections = 128;

const meanOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;
const inputsOf = (rows: readonly Row[]): Float64Array[] => rows.map(({ inputs }) => inputs);
const indicesBelow = (count: number): number[] => Array.from({ length: count }, (_, index) => index);

/**
 * Pairs rows of a shard with strangers of the same label, so that labels tell nothing. It takes those out of `unused`.
 */
function pairsOf(
  shard: Dataset,
  test: Dataset,
  unused: ReadonlyMap<number, number[]>,
): { members: Row[]; strangers: Row[] } {
  const members: number[] = [];
  const strangers: number[] = [];
  for (let row = 0; row < shard.labels.length && members.length < rowsPerVictim; row += 1) {
    const stranger = unused.get(shard.labels[row]!)?.pop();
    if (stranger === undefined) continue;
    members.push(row);
    strangers.push(stranger);
  }
  return { members: rowsOf(shard, members), strangers: rowsOf(test, strangers) };
}

/**
 * No worker has a row of `test`. Every third one is public, and the attacks may use it; the others are the strangers.
 * Null if no row has a stranger of its label.
 */
export function measureLeakage(network: Network, victims: readonly Victim[], test: Dataset): Leakage | null {
  const indices = indicesBelow(test.labels.length);
  const publicRows = rowsOf(
    test,
    indices.filter((index) => index % 3 === 0),
  );
  const unused = Map.groupBy(
    indices.filter((index) => index % 3 !== 0),
    (index) => test.labels[index]!,
  );
  const common = commonBasis(publicRows, commonDirections);
  const results = victims.map(({ shard, views }) => {
    const { members, strangers } = pairsOf(shard, test, unused);
    const candidates = [...members, ...strangers];
    const scores = membershipScores(network, views, candidates, common);
    const guesses = views.flatMap(({ update }) => reconstruct(network, update));
    const matches = bestMatches(guesses, inputsOf(candidates));
    const baseline = bestMatches(inputsOf(publicRows.slice(0, guesses.length)), inputsOf(members));
    const strangerScores = scores.splice(members.length);
    const control = matches.splice(members.length);
    return { members: scores, strangers: strangerScores, matches, control, baseline };
  });
  const all = (key: keyof (typeof results)[number]): number[] => results.flatMap((result) => result[key]);
  const matches = all('matches');
  if (matches.length === 0) return null;
  return {
    ...membershipLeak(all('members'), all('strangers')),
    rows: matches.length,
    similarity: meanOf(matches),
    recovered: meanOf(matches.map((match) => Number(match >= recoveredFrom))),
    baseline: meanOf(all('baseline')),
    control: meanOf(all('control')),
  };
}
