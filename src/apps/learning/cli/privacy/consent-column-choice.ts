/** Chooses the columns of a table of consents: those that flags name, and those that leave no doubt by themselves. */
import { DatasetRefused } from '../../../../ml/data/dataset.ts';
import { fewOf } from '../../../../ml/data/own-samples.ts';
import { readYesOrNo } from '../../../../ml/data/persons/answers.ts';
import { meaningOfColumn, namesDenial } from '../../../../ml/data/persons/column-names.ts';
import {
  distinctCellsOf,
  findUnconsenting,
  judgeColumn,
  mayHoldRefusals,
  recognizeColumn,
  type Finding,
  type Polarity,
  type TextColumn,
} from '../../../../ml/data/persons/consent-columns.ts';
import { readEarliestTimes } from '../../../../ml/data/persons/dates.ts';
import { wordsOf } from '../../../../ml/data/split-names.ts';
import { columnNamed } from '../../../../ml/data/table/layout.ts';
import { quoted } from '../../../../ml/data/table/values.ts';
import { expandDay } from '../../../../protocols/personal-data/documents.ts';

/** The flags that name the table's columns, and the terms with which the other columns are compared. */
export interface ConsentColumns {
  readonly subjectColumn?: string;
  readonly consentColumn?: string;
  readonly withdrawalColumn?: string;
  readonly fromColumn?: string;
  readonly untilColumn?: string;
  readonly ignoreColumn?: readonly string[];
  readonly purpose?: string;
  readonly until?: string;
}

/** The columns that decide who gets a manifest, and for which time. */
export interface ChosenColumns {
  /** A person needs a yes in each of them. */
  readonly answers: readonly TextColumn[];
  readonly withdrawals: readonly TextColumn[];
  readonly starts: TextColumn | undefined;
  readonly ends: TextColumn | undefined;
  /** Lines for the user. */
  readonly notes: readonly string[];
}

const flagOf = { answers: '--consent-column', withdrawals: '--withdrawal-column' } as const;
const eitherFlag = '--consent-column if a yes means consent, with --withdrawal-column if a yes means the opposite';

/** The remedy names the flag under which the column keeps its sense. */
function describeDoubt({ column, polarity, unread }: Finding): string {
  const what = polarity === 'withdrawals' ? 'who has withdrawn or refused' : 'who does not consent';
  // Under --withdrawal-column, any other text is the reason for a withdrawal.
  const rewriting = unread === undefined || polarity === 'withdrawals' ? '' : 'write yes or no in its cells and ';
  const flag = polarity === undefined ? eitherFlag : flagOf[polarity];
  const remedy = `${rewriting}name it with ${flag}, or else with --ignore-column`;
  return `the column ${quoted(column.name)} may say ${what}, and is not used: ${remedy}`;
}

/** A flag of the wrong polarity would give manifests to exactly the persons who said no. */
function refuseInversion(file: string, column: TextColumn | undefined, polarity: Polarity): void {
  if (column === undefined || distinctCellsOf(column).every((text) => readYesOrNo(text) === 'unknown')) return;
  const meaning = meaningOfColumn(column.name);
  const named = `a yes in the column ${quoted(column.name)}`;
  if (polarity === 'answers' && meaning?.holds === 'withdrawals' && meaning.match !== 'otherUse') {
    throw new DatasetRefused(file, `${named} is no consent: name it with --withdrawal-column`);
  }
  if (polarity === 'withdrawals' && meaning?.holds === 'answers' && meaning.match === 'unambiguous') {
    throw new DatasetRefused(file, `${named} is a consent: name it with --consent-column`);
  }
}

/** Whether a column asks for a consent of its own, as `research_consent` does and `not_opted_out` does not. */
const asksConsent = ({ name }: TextColumn): boolean => meaningOfColumn(name)?.holds === 'answers' && !namesDenial(name);

function isApplied({ column, weight, unread }: Finding, flags: ConsentColumns): boolean {
  // With the flag, the user has said which of several questions is the one for these manifests.
  const isReplaced = flags.consentColumn !== undefined && asksConsent(column);
  return weight === 'certain' && unread === undefined && !isReplaced;
}

/** Whether a column that is not applied probably has a no to these manifests. */
function isLikelyNo({ column, weight }: Finding, hasAnswers: boolean, { purpose = '' }: ConsentColumns): boolean {
  if (hasAnswers && asksConsent(column)) return false;
  if (meaningOfColumn(column.name)?.match !== 'otherUse') return weight !== 'possible';
  // `marketing_opt_out` concerns these manifests if marketing is their purpose.
  return wordsOf(purpose).some((word) => wordsOf(column.name).includes(word));
}

/** Warns of plain answers under names that do not tell what a yes means. */
function describeUnexplained(columns: readonly TextColumn[]): string[] {
  const unnamed = columns.filter(({ name }) => (meaningOfColumn(name)?.holds ?? 'decisions') === 'decisions');
  const names = unnamed.filter(mayHoldRefusals).map(({ name }) => name);
  const remedy = `name the column with ${eitherFlag}, or else with --ignore-column`;
  return names.length === 0 ? [] : [`${fewOf(names)} may say who does not consent, and is not used: ${remedy}`];
}

/** The column that ends the consents without a flag, and warnings of the others. `cellsOf` gives the cells that count. */
function chooseEnds(
  file: string,
  columns: readonly TextColumn[],
  cellsOf: (column: TextColumn) => TextColumn['cells'],
  { until }: ConsentColumns,
): { readonly ends: TextColumn | undefined; readonly doubts: readonly string[] } {
  const dated = columns.flatMap((column) => {
    const meaning = recognizeColumn(column);
    if (meaning?.holds !== 'ends') return [];
    const texts = distinctCellsOf({ ...column, cells: cellsOf(column) });
    return { column, match: meaning.match, times: [...readEarliestTimes(texts).values()] };
  });
  const unambiguous = dated.filter(({ match, times }) => match === 'unambiguous' && times.length > 0);
  const ends = unambiguous.length === 1 ? unambiguous[0]!.column : undefined;

  const others = dated.filter(({ column }) => column !== ends);
  const doubts = others.map(({ column, match, times }) => {
    const remedy = 'name it with --until-column, or else with --ignore-column';
    const doubt = `the column ${quoted(column.name)} may say when a consent ends, and is not used: ${remedy}`;
    const endsEarlier = times.some((time) => until === undefined || time < expandDay(until));
    if (ends === undefined && match !== 'otherUse' && endsEarlier) throw new DatasetRefused(file, doubt);
    return doubt;
  });
  return { ends, doubts };
}

function describeUnusedStarts(columns: readonly TextColumn[]): string[] {
  const names = columns.filter((column) => recognizeColumn(column)?.holds === 'starts').map(({ name }) => name);
  const remedy = 'name the column with --from-column, or else with --ignore-column';
  return names.length === 0 ? [] : [`${fewOf(names)} may say when a consent begins, and is not used: ${remedy}`];
}

/** The column `label` is what a model predicts, and so it is data. */
const isLabel = ({ name }: TextColumn): boolean => name.trim().toLowerCase() === 'label';

/** `columns` are all but that of the subjects, and `subjects` has the id of each row. Throws `DatasetRefused`. */
export function chooseColumns(
  file: string,
  columns: readonly TextColumn[],
  subjects: readonly string[],
  flags: ConsentColumns,
): ChosenColumns {
  const names = columns.map(({ name }) => name);
  const flagged = new Set<TextColumn>();
  const take = (name: string | undefined): TextColumn | undefined => {
    if (name === undefined) return undefined;
    const column = columns[columnNamed(file, names, name)];
    if (column === undefined) throw new DatasetRefused(file, `there is no column ${quoted(name)}`);
    flagged.add(column);
    return column;
  };
  const named = { answers: take(flags.consentColumn), withdrawals: take(flags.withdrawalColumn) };
  const starts = take(flags.fromColumn);
  const namedEnds = take(flags.untilColumn);
  for (const name of flags.ignoreColumn ?? []) take(name);
  refuseInversion(file, named.answers, 'answers');
  refuseInversion(file, named.withdrawals, 'withdrawals');

  const unflagged = columns.filter((column) => !flagged.has(column) && !isLabel(column));
  const findings = unflagged.flatMap((column) => judgeColumn(column, subjects) ?? []);
  const applied = findings.filter((finding) => isApplied(finding, flags));
  const columnsOf = (polarity: Polarity): TextColumn[] => [
    ...(named[polarity] === undefined ? [] : [named[polarity]]),
    ...applied.filter((finding) => finding.polarity === polarity).map(({ column }) => column),
  ];
  const answers = columnsOf('answers');
  const withdrawals = columnsOf('withdrawals');
  const leftOut = new Set([
    ...answers.flatMap((column) => [...findUnconsenting(column, 'answers', subjects)]),
    ...withdrawals.flatMap((column) => [...findUnconsenting(column, 'withdrawals', subjects)]),
  ]);

  // A doubt about persons who get no manifest anyway cannot make the result wrong.
  const concernsManifest = ({ persons }: Finding): boolean => [...persons].some((person) => !leftOut.has(person));
  const unapplied = findings.filter((finding) => !applied.includes(finding));
  const likely = unapplied.find((one) => concernsManifest(one) && isLikelyNo(one, answers.length > 0, flags));
  if (likely !== undefined) throw new DatasetRefused(file, describeDoubt(likely));

  const ofConsenting = ({ cells }: TextColumn): TextColumn['cells'] =>
    cells.filter((_, row) => !leftOut.has(subjects[row]!));
  const found = chooseEnds(file, namedEnds === undefined ? unflagged : [], ofConsenting, flags);
  const unjudged = unflagged.filter((column) => findings.every((finding) => finding.column !== column));
  const doubts = [
    ...unapplied.filter((finding) => concernsManifest(finding) || finding.unread !== undefined).map(describeDoubt),
    ...(answers.length === 0 ? describeUnexplained(unjudged) : []),
    ...(starts === undefined ? describeUnusedStarts(unflagged) : []),
    ...found.doubts,
  ];

  const describeUse = ({ name }: TextColumn, flag: string): string =>
    `${file}: the column ${quoted(name)} counts as ${flag}, unless --ignore-column names it.`;
  const notes = [
    ...applied.map(({ column, polarity }) => describeUse(column, flagOf[polarity!])),
    ...(found.ends === undefined ? [] : [describeUse(found.ends, '--until-column')]),
    ...doubts.map((doubt) => `warning: ${file}: ${doubt}.`),
  ];
  return { answers, withdrawals, starts, ends: namedEnds ?? found.ends, notes };
}
