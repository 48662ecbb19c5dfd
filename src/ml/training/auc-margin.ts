/**
 * Estimates how far the AUC that is computed from groups of scores may be from the AUC of the individual rows.
 *
 * A group states only the mean and the deviation of its scores, and many arrangements of its rows fit these two
 * numbers. The estimate tries the most uneven arrangements of each group, and counts the pairs of rows that change
 * their order. It adds these errors in quadrature, as independent errors. Equal groups of different sites have already
 * been merged, so their errors count as correlated.
 *
 * The margin is a conservative estimate, not a proven bound. A bound must assume that all groups err in the same
 * direction, and is then more than twenty times the usual error.
 */
import { addUp } from './held-out-sums.ts';
import {
  countAbsorbedRowsMax,
  countGroupedRows,
  countPairs,
  listTiedScores,
  placeRows,
  type ScoreGroup,
  type ScoreGroups,
} from './score-groups.ts';

/** The margin is this multiple of the combined error, because similar groups may err in the same direction. */
const safetyFactor = 3;

/** The rows of one class, as groups in the order of their scores, and as they are placed for the AUC. */
type ClassRows = { readonly groups: readonly ScoreGroup[]; readonly placed: readonly ScoreGroup[] };

/** The number of rows with a lower score, plus half the number of rows with an equal score. */
const rankAmong = ({ placed }: ClassRows, score: number): number =>
  placed.reduce((rank, [other, rows]) => rank + (rows * (1 + Math.sign(score - other))) / 2, 0);

const sumRanks = (placed: readonly ScoreGroup[], otherClass: ClassRows): number =>
  addUp(placed.map(([score, rows]) => rows * rankAmong(otherClass, score)));

/** Splits a group into two scores that have the group's mean and deviation. `lowerRows` rows get the lower score. */
function splitInTwo([score, rows, deviation]: ScoreGroup, lowerRows: number): ScoreGroup[] {
  const upperRows = rows - lowerRows;
  return [
    [score - deviation * Math.sqrt(upperRows / lowerRows), lowerRows, 0],
    [score + deviation * Math.sqrt(lowerRows / upperRows), upperRows, 0],
  ];
}

/** No score of a group is further from its mean than this (Samuelson's inequality). */
const reachOf = ([, rows, deviation]: ScoreGroup): number => deviation * Math.sqrt(rows - 1);

const mayOverlap = (first: ScoreGroup, second: ScoreGroup): boolean =>
  Math.abs(first[0] - second[0]) <= reachOf(first) + reachOf(second);

/**
 * How many pairs may change their order with the arrangement of a group's rows. `placed` is the assumed arrangement.
 */
function estimateErrorOfSpread(group: ScoreGroup, placed: readonly ScoreGroup[], otherClass: ClassRows): number {
  const [, rows] = group;
  const assumed = sumRanks(placed, otherClass);
  const arrangements = [1, Math.floor(rows / 2), rows - 1].map((lowerRows) => splitInTwo(group, lowerRows));
  const change = Math.max(...arrangements.map((arranged) => Math.abs(sumRanks(arranged, otherClass) - assumed)));
  // Rows of two overlapping groups may also change their order only when both groups are rearranged.
  const overlaps = otherClass.groups.filter((other) => mayOverlap(group, other)).length;
  return Math.sqrt(change * change + overlaps / 2);
}

/**
 * Estimates the deviation of a group of two persons, which states none. The group's scores lie between the neighbouring
 * groups of its site, which are about `sites` places away in the merged list. Returns undefined if the class has too
 * few groups.
 */
function assumeDeviationOfPair({ groups }: ClassRows, place: number, sites: number): number | undefined {
  const [score] = groups[place]!;
  const neighbours = [groups[place - sites], groups[place + sites]].filter((group) => group !== undefined);
  return neighbours.length === 0 ? undefined : Math.max(...neighbours.map(([other]) => Math.abs(other - score)));
}

/** The most pairs that the absorbed rows of a tie can change. Their scores lie before the next tie of their class. */
function boundErrorOfTie(
  [score, rows]: ScoreGroup,
  thisClass: ClassRows,
  otherClass: ClassRows,
  sites: number,
): number {
  const tiedScores = listTiedScores(thisClass.groups);
  const below = tiedScores.findLast((other) => other < score) ?? -Infinity;
  const above = tiedScores.find((other) => other > score) ?? Infinity;
  const rank = rankAmong(otherClass, score);
  const passedRows = Math.max(rank - rankAmong(otherClass, below), rankAmong(otherClass, above) - rank);
  return countAbsorbedRowsMax(rows, sites) * passedRows;
}

/**
 * Whether a group of two rows may hold different scores. Under `groupMin: 1` most groups have one row, and a group of
 * two is a tie. Under `groupMin: 2` most groups have two rows.
 */
function mayPairsDiffer(groups: readonly ScoreGroup[]): boolean {
  const countOfSize = (size: number): number => groups.filter(([, rows]) => rows === size).length;
  return countOfSize(2) > countOfSize(1);
}

/** The error of each group of one class, in pairs. */
function listErrors(
  thisClass: ClassRows,
  otherClass: ClassRows,
  sites: number,
  tiedScores: readonly number[],
): number[] {
  const arePairsInDoubt = mayPairsDiffer([...thisClass.groups, ...otherClass.groups]);
  return thisClass.groups.map((group, place) => {
    const [score, rows, deviation] = group;
    if (rows === 1) return 0;
    if (deviation > 0) return safetyFactor * estimateErrorOfSpread(group, placeRows(group, tiedScores), otherClass);
    if (rows > 2 || !arePairsInDoubt) return boundErrorOfTie(group, thisClass, otherClass, sites);

    const assumed = assumeDeviationOfPair(thisClass, place, sites);
    if (assumed === undefined) return countGroupedRows(otherClass.groups);
    return safetyFactor * estimateErrorOfSpread([score, rows, assumed], [group], otherClass);
  });
}

/** The margin of `computeAuc`. It is 0 for one site, which counts its own pairs exactly. Both classes must have rows. */
export function estimateAucMargin(joined: ScoreGroups): number {
  const { sites } = joined;
  if (sites === 1) return 0;

  const tiedScores = listTiedScores([...joined.negatives, ...joined.positives]);
  const place = (groups: readonly ScoreGroup[]): ClassRows => ({
    groups,
    placed: groups.flatMap((group) => placeRows(group, tiedScores)),
  });
  const negatives = place(joined.negatives);
  const positives = place(joined.positives);
  const errors = [
    ...listErrors(negatives, positives, sites, tiedScores),
    ...listErrors(positives, negatives, sites, tiedScores),
  ];
  return Math.min(1, Math.sqrt(addUp(errors.map((error) => error * error))) / countPairs(joined));
}
