/**
 * Tabulates the factor with which each update entered a model, beside the factors in the run without faults. The size
 * of the table depends on neither the number of rounds nor the number of learners.
 */
import type { Contribution, ModelContents } from '../../../authoring/protocols/model-contents.ts';
import { compareNodeIds, inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { formatFactor, type ContentsRow, type ContentsTable } from '../../results/contents-table.ts';

/** How many characters of a terminal's line the columns of learners may take. */
const columnLettersMax = 66;
/** The widths of a factor such as `0.00123`, and of the space between two columns. */
const widths = { factor: 7, gap: 2 };
/**
 * How many differing rows are shown: the `latest` rows, and among the earlier rows those with the `largest` difference.
 */
const shownRows = { latest: 3, largest: 3 };
const remarksMax = 4;

type ByLearner = ReadonlyMap<NodeId, Contribution>;

/** The contributions of one round to the model of the failing run, and to the model of the run without faults. */
interface Round {
  readonly round: number;
  readonly failing: ByLearner;
  readonly faultFree: ByLearner;
  /** The size of the difference, for each learner whose two contributions differ. */
  readonly differences: ReadonlyMap<NodeId, number>;
}

/** The table of `model`. `message` is that of the finding, and the learners that it names always get a column. */
export function tabulateContents(
  model: ModelContents,
  withoutFaults: ModelContents | undefined,
  message: string,
): ContentsTable {
  const rounds = pairRounds(model, withoutFaults ?? model);
  const allLearners = new Set([
    ...model.learners,
    ...rounds.flatMap(({ failing, faultFree }) => [...failing.keys(), ...faultFree.keys()]),
  ]);
  const learners = chooseLearners([...allLearners], rounds, message);
  const otherLearnerCount = allLearners.size - learners.length;

  const factorsOf = (contributions: ByLearner): number[] => {
    const rest = [...contributions.values()].filter(({ learner }) => !learners.includes(learner));
    return [
      ...learners.map((learner) => contributions.get(learner)?.factor ?? 0),
      ...(otherLearnerCount > 0 ? [sumFactors(rest)] : []),
      sumFactors([...contributions.values()]),
    ];
  };
  const rows = rounds.map(({ round, failing, faultFree, differences }) => ({
    firstRound: round,
    lastRound: round,
    differingRounds: Number(differences.size > 0),
    factors: factorsOf(failing),
    withoutFaults: differences.size > 0 ? factorsOf(faultFree) : null,
  }));
  return {
    model: model.name,
    isCompared: withoutFaults !== undefined,
    columns: [...learners, ...(otherLearnerCount > 0 ? [counted(otherLearnerCount, 'other')] : []), 'sum'],
    rows: foldRows(joinRepeatedRows(rows), rounds),
    notes: [
      ...listRemarks(rounds, withoutFaults === undefined),
      ...describeFirstWeights(model, withoutFaults),
      ...new Set([...model.caveats, ...(withoutFaults?.caveats ?? [])]),
    ],
  };
}

const sumFactors = (contributions: readonly Contribution[]): number =>
  contributions.reduce((sum, { factor }) => sum + factor, 0);

/** Two factors are equal if they are printed the same, or differ only by a rounding error. */
const areEqual = (a: number, b: number): boolean => Math.abs(a - b) < 1e-9 || formatFactor(a) === formatFactor(b);

/**
 * A factor that is too large counts twice as much as one that is too small, because a lost message lowers a factor even
 * in a sound protocol.
 */
const weighDifference = (failing: number, faultFree: number): number =>
  Math.max(failing - faultFree, (faultFree - failing) / 2);

function pairRounds(model: ModelContents, other: ModelContents): Round[] {
  const modelByRound = Map.groupBy(model.contributions, ({ round }) => round);
  const otherByRound = Map.groupBy(other.contributions, ({ round }) => round);
  const byLearner = (contributions: readonly Contribution[] = []): ByLearner =>
    new Map(contributions.map((contribution) => [contribution.learner, contribution]));
  const rounds = [...new Set([...modelByRound.keys(), ...otherByRound.keys()])].sort((a, b) => a - b);
  const firstWholeRound = Math.max(model.firstWholeRound ?? 0, other.firstWholeRound ?? 0);
  return rounds
    .filter((round) => round >= firstWholeRound)
    .map((round) => {
      const [failing, faultFree] = [byLearner(modelByRound.get(round)), byLearner(otherByRound.get(round))];
      const differences = new Map<NodeId, number>();
      for (const learner of new Set([...failing.keys(), ...faultFree.keys()])) {
        const [factor, faultFreeFactor] = [failing.get(learner)?.factor ?? 0, faultFree.get(learner)?.factor ?? 0];
        if (isRemarkable(failing.get(learner), faultFree)) differences.set(learner, Math.abs(factor));
        else if (!areEqual(factor, faultFreeFactor)) differences.set(learner, weighDifference(factor, faultFreeFactor));
      }
      return { round, failing, faultFree, differences };
    });
}

/** Whether a contribution has a remark that the same learner's contribution to the other model lacks. */
function isRemarkable(contribution: Contribution | undefined, faultFree: ByLearner): boolean {
  return contribution?.remark !== undefined && contribution.remark !== faultFree.get(contribution.learner)?.remark;
}

/**
 * The learners that get a column: all if they fit, and otherwise first the learners that the finding names, then the
 * learners that differ most.
 */
function chooseLearners(allLearners: readonly NodeId[], rounds: readonly Round[], message: string): NodeId[] {
  const width = allLearners.reduce((most, { length }) => Math.max(most, length), widths.factor) + widths.gap;
  const columnsMax = Math.max(2, Math.floor(columnLettersMax / width));
  if (allLearners.length <= columnsMax) return inIdOrder(allLearners);

  const scores = new Map(allLearners.map((learner) => [learner, 0]));
  for (const { differences } of rounds) {
    for (const [learner, size] of differences) scores.set(learner, Math.max(scores.get(learner)!, size));
  }
  for (const word of message.split(/[^a-z0-9-]+/u)) if (scores.has(word)) scores.set(word, Number.MAX_VALUE);
  const ranked = allLearners.toSorted((a, b) => scores.get(b)! - scores.get(a)! || compareNodeIds(a, b));
  return inIdOrder(ranked.slice(0, columnsMax - 1));
}

/** Joins consecutive rounds whose factors are printed the same into one row. */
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

/** Keeps the last row and a few differing rows, and folds each stretch between them into one row without factors. */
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
function listRemarks(rounds: readonly Round[], lacksComparison: boolean): string[] {
  const remarks = rounds.flatMap(({ failing, faultFree }) =>
    [...failing.values()]
      .filter((contribution) => isRemarkable(contribution, lacksComparison ? new Map() : faultFree))
      .map(({ round, learner, remark }) => `The update of ${learner} in round ${round} ${remark!}.`),
  );
  const hidden = remarks.length - remarksMax;
  return [...remarks.slice(-remarksMax), ...(hidden > 0 ? [`Earlier updates with such a remark: ${hidden}.`] : [])];
}

function describeFirstWeights({ firstWeights }: ModelContents, withoutFaults: ModelContents | undefined): string[] {
  const faultFreeFactor = withoutFaults?.firstWeights ?? firstWeights;
  // The expected factors need no note: a model contains the first weights once, and an update does not contain them.
  if ([0, 1].some((whole) => areEqual(firstWeights, whole) && areEqual(faultFreeFactor, whole))) return [];
  const comparison = withoutFaults === undefined ? '' : `, and ${formatFactor(faultFreeFactor)} without faults`;
  return [`The first weights have the factor ${formatFactor(firstWeights)}${comparison}.`];
}
