/**
 * How far the AUC that follows from groups of scores may be from the AUC of the rows themselves.
 *
 * A group states only the mean and the deviation of its scores, and many arrangements of its rows have those. The
 * margin tries the most uneven arrangements of each group, and sees how many pairs change their order. It adds these
 * errors by their squares, as independent errors add. Equal groups of different sites have been merged by then, and so
 * count as erring together.
 *
 * The margin is an estimate on the safe side, and no proven bound. A bound must assume that all groups err in the same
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

/** The rows that have a lower score, and half of those that have this one. */
const rankAmong = ({ placed }: ClassRows, score: number): number =>
  placed.reduce((rank, [other, rows]) => rank + (rows * (1 + Math.sign(score - other))) / 2, 0);

const sumRanks = (placed: readonly ScoreGroup[], others: ClassRows): number =>
  addUp(placed.map(([score, rows]) => rows * rankAmong(others, score)));

/** The two scores that give a group its mean and its deviation, if `lowerRows` of its rows have the lower one. */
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

/** By how many pairs the arrangement of a group's rows may change the wins. `placed` is the assumed arrangement. */
function estimateErrorOfSpread(group: ScoreGroup, placed: readonly ScoreGroup[], others: ClassRows): number {
  const [, rows] = group;
  const assumed = sumRanks(placed, others);
  const arrangements = [1, Math.floor(rows / 2), rows - 1].map((lowerRows) => splitInTwo(group, lowerRows));
  const change = Math.max(...arrangements.map((arranged) => Math.abs(sumRanks(arranged, others) - assumed)));
  // The rows of two groups may also pass each other only when both move.
  const overlaps = others.groups.filter((other) => mayOverlap(group, other)).length;
  return Math.sqrt(change * change + overlaps / 2);
}

/**
 * A group of two persons states no deviation. Its scores lie between the neighbouring groups of its site, which are
 * about as many places away as there are `sites`. Undefined if the class has too few groups to tell.
 */
function assumeDeviationOfPair({ groups }: ClassRows, place: number, sites: number): number | undefined {
  const [score] = groups[place]!;
  const neighbours = [groups[place - sites], groups[place + sites]].filter((group) => group !== undefined);
  return neighbours.length === 0 ? undefined : Math.max(...neighbours.map(([other]) => Math.abs(other - score)));
}

/** The most pairs that the absorbed rows of a tie can change. Their scores lie before the next tie of their class. */
function boundErrorOfTie([score, rows]: ScoreGroup, own: ClassRows, others: ClassRows, sites: number): number {
  const tiedScores = listTiedScores(own.groups);
  const below = tiedScores.findLast((other) => other < score) ?? -Infinity;
  const above = tiedScores.find((other) => other > score) ?? Infinity;
  const rank = rankAmong(others, score);
  const passedRows = Math.max(rank - rankAmong(others, below), rankAmong(others, above) - rank);
  return countAbsorbedRowsMax(rows, sites) * passedRows;
}

/** Under `groupMin: 1` most groups have one row, and a group of two is a tie. Under `groupMin: 2` most have two. */
function mayPairsDiffer(groups: readonly ScoreGroup[]): boolean {
  const countOfSize = (size: number): number => groups.filter(([, rows]) => rows === size).length;
  return countOfSize(2) > countOfSize(1);
}

/** The error of each group of one class, in pairs. */
function listErrors(own: ClassRows, others: ClassRows, sites: number, tiedScores: readonly number[]): number[] {
  const arePairsInDoubt = mayPairsDiffer([...own.groups, ...others.groups]);
  return own.groups.map((group, place) => {
    const [score, rows, deviation] = group;
    if (rows === 1) return 0;
    if (deviation > 0) return safetyFactor * estimateErrorOfSpread(group, placeRows(group, tiedScores), others);
    if (rows > 2 || !arePairsInDoubt) return boundErrorOfTie(group, own, others, sites);

    const assumed = assumeDeviationOfPair(own, place, sites);
    if (assumed === undefined) return countGroupedRows(others.groups);
    return safetyFactor * estimateErrorOfSpread([score, rows, assumed], [group], others);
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
