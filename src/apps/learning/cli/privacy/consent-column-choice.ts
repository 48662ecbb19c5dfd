/**
 * Chooses the columns that are applied in a table of consents: the columns that flags name, and the columns whose
 * meaning is unambiguous.
 */
import { DatasetRefused } from '../../../../ml/data/dataset.ts';
import { fewOf } from '../../../../ml/data/own-samples.ts';
import { readYesOrNo } from '../../../../ml/data/persons/answers.ts';
import {
  distinctCellsOf,
  hasUnclearCodes,
  listUnknown,
  readRows,
  type TextColumn,
} from '../../../../ml/data/persons/column-answers.ts';
import {
  applyColumn,
  asksConsent,
  judgeColumns,
  meaningOf,
  type Finding,
  type Polarity,
} from '../../../../ml/data/persons/consent-columns.ts';
import { datesOf, hasDates, judgeDates } from '../../../../ml/data/persons/consent-dates.ts';
import { inferDateOrder, meansNoEnd, readPossibleTimes } from '../../../../ml/data/persons/dates.ts';
import { adviceOnFlags, placeDeclarations } from '../../../../ml/data/persons/declarations.ts';
import { wordsOf } from '../../../../ml/data/split-names.ts';
import { columnNamed } from '../../../../ml/data/table/layout.ts';
import { quoted } from '../../../../ml/data/table/values.ts';
import { expandDay } from '../../../../protocols/personal-data/documents.ts';
import { readDeclarations, type DeclarationFlags } from '../consent-flags.ts';

/** The flags that name the table's columns, and the terms with which the other columns are compared. */
export interface ConsentColumns extends DeclarationFlags {
  readonly subjectColumn?: string;
  readonly consentColumn?: string;
  readonly withdrawalColumn?: string;
  readonly fromColumn?: string;
  readonly untilColumn?: string;
  readonly purpose?: string;
  readonly until?: string;
  /** The present time. */
  readonly at?: string;
}

/** The columns that decide who gets a manifest, and for which time. */
export interface ChosenColumns {
  /** The findings that are applied. Each excludes its `persons`. */
  readonly applied: readonly Finding[];
  readonly starts: TextColumn | undefined;
  readonly ends: TextColumn | undefined;
  /** Lines for the user. */
  readonly notes: readonly string[];
}

const flagOf = { answers: '--consent-column', withdrawals: '--withdrawal-column' } as const;
const eitherFlag = '--consent-column if a yes means consent, with --withdrawal-column if a yes means the opposite';

/** Describes a doubtful column. The remedy names the flag that matches the column's polarity. */
function describeDoubt({ column, unknown, ...finding }: Finding): string {
  // The other cells of a column such as `status` are no reasons for a withdrawal.
  const polarity = finding.isOfSingleCells === true ? 'answers' : finding.polarity;
  const what = polarity === 'withdrawals' ? 'who has withdrawn or refused' : 'who does not consent';
  // Under --withdrawal-column, any other text is the reason for a withdrawal.
  const isUnread = unknown.length > 0 && polarity !== 'withdrawals';
  const unreadNote = isUnread ? `. Orrery cannot read these answers: ${listUnknown(unknown)}. ${adviceOnFlags}` : '';
  const flag = polarity === undefined ? eitherFlag : flagOf[polarity];
  const remedy = `name it with ${flag}, or else with --ignore-column${unreadNote}`;
  return `the column ${quoted(column.name)} may say ${what}, and is not used: ${remedy}`;
}

/** A flag of the wrong polarity would give manifests to exactly the persons who said no. */
function refuseInversion(file: string, column: TextColumn | undefined, polarity: Polarity): void {
  if (column === undefined || column.declared !== undefined) return;
  if (distinctCellsOf(column).every((text) => readYesOrNo(text) === 'unknown')) return;
  const meaning = meaningOf(column);
  const subject = `a yes in the column ${quoted(column.name)}`;
  if (polarity === 'answers' && meaning?.holds === 'withdrawals' && meaning.match !== 'otherUse') {
    throw new DatasetRefused(file, `${subject} is no consent: name it with --withdrawal-column`);
  }
  if (polarity === 'withdrawals' && meaning?.holds === 'answers' && meaning.match === 'unambiguous') {
    throw new DatasetRefused(file, `${subject} is a consent: name it with --consent-column`);
  }
}

function isApplied({ column, weight, isOfSingleCells }: Finding, flags: ConsentColumns): boolean {
  // With `--consent-column`, the user has said which of several questions applies to these manifests.
  const isReplaced = flags.consentColumn !== undefined && column.declared === undefined && asksConsent(column);
  return weight === 'certain' && (isOfSingleCells === true || !isReplaced);
}

/** Warnings on the answers that exclude persons because they cannot be read. Throws `DatasetRefused`. */
function describeUnknown(file: string, { column, polarity, answers, unknown }: Finding): string[] {
  const subject = `the column ${quoted(column.name)}`;
  if (polarity === 'answers' && hasUnclearCodes(column, unknown)) {
    throw new DatasetRefused(file, `${subject} has the codes 1 and 2, and either could be the yes. ${adviceOnFlags}`);
  }
  if (unknown.length > 0) {
    const effect = `Orrery cannot read these answers in ${subject}, so their persons are left out`;
    return [`${effect}: ${listUnknown(unknown)}. ${adviceOnFlags}`];
  }
  const needsYes = polarity === 'answers' && answers.includes('blank') && !answers.includes('yes');
  return needsYes ? [`nobody has a yes in ${subject}. ${adviceOnFlags}`] : [];
}

/** Whether a column that is not applied may contain a refusal that concerns these manifests. */
function isLikelyNo({ column, weight }: Finding, { consentColumn, purpose = '' }: ConsentColumns): boolean {
  if (weight !== 'otherUse') return consentColumn === undefined || !asksConsent(column);
  // `marketing_opt_out` concerns these manifests if marketing is their purpose.
  return wordsOf(purpose).some((word) => wordsOf(column.name).includes(word));
}

/** Whether a column has plain answers, of which some would be a no under one polarity or the other. */
function mayHoldRefusals(column: TextColumn): boolean {
  const answers = distinctCellsOf(column).map(readYesOrNo);
  const isOfAnswers = 2 * answers.filter((answer) => answer !== 'unknown').length > answers.length;
  return isOfAnswers && readRows(column, readYesOrNo).some((answer) => answer !== 'yes');
}

/** Warns of columns with yes and no whose names do not say what a yes means. */
function describeUnexplained(columns: readonly TextColumn[]): string[] {
  const unnamed = columns.filter((column) => (meaningOf(column)?.holds ?? 'decisions') === 'decisions');
  const names = unnamed.filter(mayHoldRefusals).map(({ name }) => name);
  const remedy = `name the column with ${eitherFlag}, or else with --ignore-column`;
  return names.length === 0 ? [] : [`${fewOf(names)} may say who does not consent, and is not used: ${remedy}`];
}

/**
 * Chooses the column that ends the consents if no flag names it, and warns of other such columns. `cellsOf` gives the
 * cells that count.
 */
function chooseEnds(
  file: string,
  columns: readonly TextColumn[],
  cellsOf: (column: TextColumn) => TextColumn['cells'],
  { until }: ConsentColumns,
): { readonly ends: TextColumn | undefined; readonly doubts: readonly string[] } {
  const dated = columns.flatMap((column) => {
    const named = meaningOf(column);
    const mayEnd = datesOf(column, { hasConsents: true }).includes('ends') && hasDates(column);
    if (named?.holds !== 'ends' && !mayEnd) return [];
    const texts = distinctCellsOf({ ...column, cells: cellsOf(column) });
    const isSure = column.declared !== undefined || named?.match === 'qualified';
    const matchOfEnds = isSure ? 'unambiguous' : named?.match;
    const match = named?.holds === 'ends' ? matchOfEnds : 'ambiguous';
    const order = inferDateOrder(texts);
    const times = texts.flatMap((text) => readPossibleTimes(text, order)[0] ?? []);
    return { column, match, hasEnds: !texts.every(meansNoEnd), times };
  });
  const unambiguous = dated.filter(({ match, hasEnds }) => match === 'unambiguous' && hasEnds);
  const ends = unambiguous.length === 1 ? unambiguous[0]!.column : undefined;

  const unusedColumns = dated.filter(({ column }) => column !== ends);
  const doubts = unusedColumns.map(({ column, match, hasEnds, times }) => {
    const remedy = 'name it with --until-column, or else with --ignore-column';
    const doubt = `the column ${quoted(column.name)} may say when a consent ends, and is not used: ${remedy}`;
    const endsEarlier = times.some((time) => until === undefined || time < expandDay(until));
    const isUnread = match === 'unambiguous' && hasEnds && times.length === 0;
    if (match !== 'otherUse' && (endsEarlier || isUnread)) throw new DatasetRefused(file, doubt);
    return doubt;
  });
  return { ends, doubts };
}

/** Warns of the columns of beginnings that no flag names. It refuses one in which a consent has not begun yet. */
function checkUnusedStarts(
  file: string,
  columns: readonly TextColumn[],
  persons: readonly string[],
  { at }: ConsentColumns,
): string[] {
  const dated = columns.filter(
    (column) => datesOf(column, { hasConsents: true }).includes('starts') && hasDates(column),
  );
  if (dated.length === 0) return [];

  const remedy = 'name the column with --from-column, or else with --ignore-column';
  const doubt = `${fewOf(dated.map(({ name }) => name))} may say when a consent begins, and is not used: ${remedy}`;
  const findings =
    at === undefined ? [] : dated.map((column) => judgeDates(column, 'starts', { persons, isPrivate: false, at }));
  if (findings.some((finding) => finding.persons.size > 0)) throw new DatasetRefused(file, doubt);
  return [doubt];
}

/** The column `label` is what a model predicts, and so holds data, not consents. */
const isLabel = ({ name }: TextColumn): boolean => name.trim().toLowerCase() === 'label';

/** The columns that the flags do not ignore, each with the answers that they declare. Throws `DatasetRefused`. */
function declareColumns(file: string, columns: readonly TextColumn[], flags: ConsentColumns): TextColumn[] {
  const names = columns.map(({ name }) => name);
  const placed = placeDeclarations(file, names, readDeclarations(flags));
  return columns.flatMap((column, place) => {
    const declared = placed.get(place);
    return declared === 'ignore' ? [] : { ...column, declared };
  });
}

/**
 * Decides which columns are applied. `all` has every column except the subjects' column, and `subjects` has the id of
 * each row. Throws `DatasetRefused`.
 */
export function chooseColumns(
  file: string,
  all: readonly TextColumn[],
  subjects: readonly string[],
  flags: ConsentColumns,
): ChosenColumns {
  const names = all.map(({ name }) => name);
  const columns = declareColumns(file, all, flags);
  const flagged = new Set<TextColumn>();
  const takeFlaggedColumn = (name: string | undefined): TextColumn | undefined => {
    if (name === undefined) return undefined;
    const written = all[columnNamed(file, names, name)];
    if (written === undefined) throw new DatasetRefused(file, `there is no column ${quoted(name)}`);
    const column = columns.find((candidate) => candidate.name === written.name) ?? written;
    flagged.add(column);
    return column;
  };
  const flaggedByPolarity = {
    answers: takeFlaggedColumn(flags.consentColumn),
    withdrawals: takeFlaggedColumn(flags.withdrawalColumn),
  };
  const starts = takeFlaggedColumn(flags.fromColumn);
  const namedEnds = takeFlaggedColumn(flags.untilColumn);
  const appliedByFlag = (['answers', 'withdrawals'] as const).flatMap((polarity) => {
    const column = flaggedByPolarity[polarity];
    refuseInversion(file, column, polarity);
    return column === undefined ? [] : applyColumn(column, polarity, subjects);
  });

  const unflagged = columns.filter(
    (column) => !flagged.has(column) && (!isLabel(column) || column.declared !== undefined),
  );
  const findings = judgeColumns(unflagged, subjects);
  const appliedWithoutFlag = findings.filter((finding) => isApplied(finding, flags));
  const applied = [...appliedByFlag, ...appliedWithoutFlag];
  const leftOut = new Set(applied.flatMap(({ persons }) => [...persons]));
  const hasAnswers = applied.some(({ polarity }) => polarity === 'answers');

  // A doubt about persons who get no manifest anyway cannot make the result wrong.
  const concernsManifest = ({ persons }: Finding): boolean => [...persons].some((person) => !leftOut.has(person));
  const unapplied = findings.filter((finding) => !applied.includes(finding));
  const likelyRefusal = unapplied.find((finding) => concernsManifest(finding) && isLikelyNo(finding, flags));
  if (likelyRefusal !== undefined) throw new DatasetRefused(file, describeDoubt(likelyRefusal));

  const listConsentingCells = ({ cells }: TextColumn): TextColumn['cells'] =>
    cells.filter((_, row) => !leftOut.has(subjects[row]!));
  const chosenEnds = chooseEnds(file, namedEnds === undefined ? unflagged : [], listConsentingCells, flags);
  const unjudged = unflagged.filter((column) => findings.every((finding) => finding.column !== column));
  const doubts = [
    ...applied.flatMap((finding) => describeUnknown(file, finding)),
    ...unapplied.filter(concernsManifest).map(describeDoubt),
    ...(hasAnswers ? [] : describeUnexplained(unjudged)),
    ...(starts === undefined ? checkUnusedStarts(file, unflagged, subjects, flags) : []),
    ...chosenEnds.doubts,
  ];

  const describeUse = ({ name }: TextColumn, flag: string): string =>
    `${file}: the column ${quoted(name)} counts as ${flag}, unless --ignore-column names it.`;
  const notes = [
    ...appliedWithoutFlag.map(({ column, polarity, isOfSingleCells }) =>
      isOfSingleCells === true
        ? `${file}: the refusals in the column ${quoted(column.name)} count, unless --ignore-column names it.`
        : describeUse(column, flagOf[polarity!]),
    ),
    ...(chosenEnds.ends === undefined ? [] : [describeUse(chosenEnds.ends, '--until-column')]),
    ...doubts.map((doubt) => `warning: ${file}: ${doubt}.`),
  ];
  return { applied, starts, ends: namedEnds ?? chosenEnds.ends, notes };
}
