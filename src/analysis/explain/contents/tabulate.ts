/** Compares what two models consist of, in a table whose size depends on neither the rounds nor the learners. */
import type { Contribution, ModelContents } from '../../../authoring/protocols/model-contents.ts';
import { compareNodeIds, inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { formatFactor, type ContentsRow, type ContentsTable } from '../../results/contents-table.ts';

/** The letters of a terminal's line that the columns of learners may take. */
const columnLettersMax = 66;
/** The letters of a factor such as `0.00123`, and of the space between two columns. */
const letters = { factor: 7, gap: 2 };
/** How many differing rows are shown: the `latest` ones, and among the others those with the `largest` difference. */
const shownRows = { latest: 3, largest: 3 };
const remarksMax = 4;

type ByLearner = ReadonlyMap<NodeId, Contribution>;

/** One round of both models. */
interface Round {
  readonly round: number;
  readonly here: ByLearner;
  readonly there: ByLearner;
  /** By learner whose contributions differ, how much they do. */
  readonly differences: ReadonlyMap<NodeId, number>;
}

/** The table of `model`. `message` is that of the finding, and the learners that it names always get a column. */
export function tabulateContents(
  model: ModelContents,
  withoutFaults: ModelContents | undefined,
  message: string,
): ContentsTable {
  const rounds = pairRounds(model, withoutFaults ?? model);
  const all = new Set([...model.learners, ...rounds.flatMap(({ here, there }) => [...here.keys(), ...there.keys()])]);
  const learners = chooseLearners([...all], rounds, message);
  const others = all.size - learners.length;

  const factorsOf = (contributions: ByLearner): number[] => {
    const rest = [...contributions.values()].filter(({ learner }) => !learners.includes(learner));
    return [
      ...learners.map((learner) => contributions.get(learner)?.factor ?? 0),
      ...(others > 0 ? [sumFactors(rest)] : []),
      sumFactors([...contributions.values()]),
    ];
  };
  const rows = rounds.map(({ round, here, there, differences }) => ({
    firstRound: round,
    lastRound: round,
    differingRounds: Number(differences.size > 0),
    factors: factorsOf(here),
    withoutFaults: differences.size > 0 ? factorsOf(there) : null,
  }));
  return {
    model: model.name,
    isCompared: withoutFaults !== undefined,
    columns: [...learners, ...(others > 0 ? [counted(others, 'other')] : []), 'sum'],
    rows: foldRows(joinRepeatedRows(rows), rounds),
    notes: [
      ...listRemarks(rounds, withoutFaults === undefined),
      ...describeFirstWeights(model, withoutFaults),
      ...new Set([...model.caveats, ...(withoutFaults?.caveats ?? [])]),
    ],
  };
}

const sumFactors = (some: readonly Contribution[]): number => some.reduce((sum, { factor }) => sum + factor, 0);

/** Two factors are equal if they read the same, or if only the errors of rounding part them. */
const areEqual = (a: number, b: number): boolean => Math.abs(a - b) < 1e-9 || formatFactor(a) === formatFactor(b);

/** A surplus weighs more than a lack, because any lost message leaves a lack, also in a sound protocol. */
const weighDifference = (here: number, there: number): number => Math.max(here - there, (there - here) / 2);

function pairRounds(model: ModelContents, other: ModelContents): Round[] {
  const [ofModel, ofOther] = [model, other].map(({ contributions }) => Map.groupBy(contributions, (one) => one.round));
  const byLearner = (some: readonly Contribution[] = []): ByLearner => new Map(some.map((one) => [one.learner, one]));
  const rounds = [...new Set([...ofModel!.keys(), ...ofOther!.keys()])].sort((a, b) => a - b);
  const firstWholeRound = Math.max(model.firstWholeRound ?? 0, other.firstWholeRound ?? 0);
  return rounds
    .filter((round) => round >= firstWholeRound)
    .map((round) => {
      const [here, there] = [byLearner(ofModel!.get(round)), byLearner(ofOther!.get(round))];
      const differences = new Map<NodeId, number>();
      for (const learner of new Set([...here.keys(), ...there.keys()])) {
        const [factor, usual] = [here.get(learner)?.factor ?? 0, there.get(learner)?.factor ?? 0];
        if (isRemarkable(here.get(learner), there)) differences.set(learner, Math.abs(factor));
        else if (!areEqual(factor, usual)) differences.set(learner, weighDifference(factor, usual));
      }
      return { round, here, there, differences };
    });
}

/** Whether a contribution has a remark that the same learner's in the other model lacks. */
function isRemarkable(one: Contribution | undefined, there: ByLearner): boolean {
  return one?.remark !== undefined && one.remark !== there.get(one.learner)?.remark;
}

/** All learners if they fit; otherwise those that the finding names, and then those that differ most. */
function chooseLearners(all: readonly NodeId[], rounds: readonly Round[], message: string): NodeId[] {
  const width = all.reduce((most, { length }) => Math.max(most, length), letters.factor) + letters.gap;
  const columnsMax = Math.max(2, Math.floor(columnLettersMax / width));
  if (all.length <= columnsMax) return inIdOrder(all);

  const scores = new Map(all.map((learner) => [learner, 0]));
  for (const { differences } of rounds) {
    for (const [learner, size] of differences) scores.set(learner, Math.max(scores.get(learner)!, size));
  }
  for (const word of message.split(/[^a-z0-9-]+/u)) if (scores.has(word)) scores.set(word, Number.MAX_VALUE);
  const ranked = all.toSorted((a, b) => scores.get(b)! - scores.get(a)! || compareNodeIds(a, b));
  return inIdOrder(ranked.slice(0, columnsMax - 1));
}

/** Makes one row of consecutive rounds that read the same. */
function joinRepeatedRows(rows: readonly ContentsRow[]): ContentsRow[] {
  const textOf = ({ factors, withoutFaults }: ContentsRow): string =>
    JSON.stringify([factors?.map(formatFactor), withoutFaults?.map(formatFactor)]);
  const joined: ContentsRow[] = [];
  for (const row of rows) {
    const last = joined.at(-1);
    const repeats = last?.lastRound === row.firstRound - 1 && textOf(last) === textOf(row);
    joined.push(repeats ? extendRow(joined.pop()!, row) : row);
  }
  return joined;
}

function extendRow(row: ContentsRow, { lastRound, differingRounds }: ContentsRow): ContentsRow {
  return { ...row, lastRound, differingRounds: row.differingRounds + differingRounds };
}

/** Keeps the last row and a few that differ, and makes one row of each stretch between them. */
function foldRows(rows: readonly ContentsRow[], rounds: readonly Round[]): ContentsRow[] {
  const sizes = new Map(rounds.map(({ round, differences }) => [round, Math.max(0, ...differences.values())]));
  const sizeOf = ({ firstRound }: ContentsRow): number => sizes.get(firstRound)!;
  const differing = rows.filter(({ differingRounds }) => differingRounds > 0);
  const earlier = differing.slice(0, -shownRows.latest).sort((a, b) => sizeOf(a) - sizeOf(b));
  const latest = (differing.length > 0 ? differing : rows).slice(-shownRows.latest);
  const shown = new Set([...latest, ...earlier.slice(-shownRows.largest), rows.at(-1)]);

  const folded: ContentsRow[] = [];
  for (const row of rows) {
    const last = folded.at(-1);
    const startsRow = last === undefined || shown.has(last) || shown.has(row);
    folded.push(startsRow ? row : { ...extendRow(folded.pop()!, row), factors: null, withoutFaults: null });
  }
  return folded;
}

/** The latest remarks. A remark that also applies to the model without faults is left out. */
function listRemarks(rounds: readonly Round[], isAlone: boolean): string[] {
  const remarks = rounds.flatMap(({ here, there }) =>
    [...here.values()]
      .filter((one) => isRemarkable(one, isAlone ? new Map() : there))
      .map(({ round, learner, remark }) => `The update of ${learner} in round ${round} ${remark!}.`),
  );
  const hidden = remarks.length - remarksMax;
  return [...remarks.slice(-remarksMax), ...(hidden > 0 ? [`Earlier updates with such a remark: ${hidden}.`] : [])];
}

function describeFirstWeights({ firstWeights }: ModelContents, withoutFaults: ModelContents | undefined): string[] {
  const usual = withoutFaults?.firstWeights ?? firstWeights;
  // A model holds the first weights once, and an update does not hold them.
  if ([0, 1].some((whole) => areEqual(firstWeights, whole) && areEqual(usual, whole))) return [];
  const comparison = withoutFaults === undefined ? '' : `, and ${formatFactor(usual)} without faults`;
  return [`The first weights have the factor ${formatFactor(firstWeights)}${comparison}.`];
}
