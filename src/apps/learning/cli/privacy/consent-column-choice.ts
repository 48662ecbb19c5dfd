/** Chooses the columns of a table of consents: those that flags name, and those whose own names leave little doubt. */
import { DatasetRefused } from '../../../../ml/data/dataset.ts';
import { fewOf } from '../../../../ml/data/own-samples.ts';
import { readAnswer } from '../../../../ml/data/persons/answers.ts';
import { meaningOfColumn } from '../../../../ml/data/persons/column-names.ts';
import {
  distinctCellsOf,
  recognizeColumn,
  type ConsentColumn,
  type TextColumn,
} from '../../../../ml/data/persons/consent-columns.ts';
import { columnNamed } from '../../../../ml/data/table/layout.ts';
import { isDate, quoted } from '../../../../ml/data/table/values.ts';

/** The flags that name the table's columns. */
export interface ConsentColumns {
  readonly subjectColumn?: string;
  readonly consentColumn?: string;
  readonly withdrawalColumn?: string;
  readonly fromColumn?: string;
  readonly untilColumn?: string;
  readonly ignoreColumn?: readonly string[];
}

/** The columns that decide who gets a manifest, and for which time. */
export interface ChosenColumns {
  /** Undefined if all persons count as consenting. */
  readonly answers: ConsentColumn | undefined;
  readonly withdrawals: readonly ConsentColumn[];
  readonly starts: TextColumn | undefined;
  readonly ends: TextColumn | undefined;
  /** Lines for the user. */
  readonly notes: readonly string[];
}

function chooseAnswers(file: string, recognized: readonly ConsentColumn[]): ConsentColumn | undefined {
  const candidates = recognized.filter(({ holds }) => holds === 'answers');
  const certain = candidates.filter(({ match }) => match === 'certain');
  const best = certain.length > 0 ? certain : candidates;
  const doubtful = best.filter(({ cells }) => cells.some((cell) => readAnswer(cell!) !== 'yes'));
  if (best.length === 1 || doubtful.length === 0) return best[0];
  const names = fewOf(best.map(({ name }) => name));
  throw new DatasetRefused(file, `the columns ${names} could each say who consents: name one with --consent-column`);
}

/** Whether a column of any name could hold consents that were not given. */
function mayHoldRefusals(column: TextColumn): boolean {
  const answers = distinctCellsOf(column).map(readAnswer);
  const known = answers.filter((answer) => answer !== 'unknown');
  const isAllYes = column.cells.every((cell) => readAnswer(cell!) === 'yes');
  return 2 * known.length > answers.length && !isAllYes;
}

/** A table with nothing but ids, dates and one column of yes and no holds no data, so that column must be explained. */
function refuseLoneAnswers(file: string, unused: readonly TextColumn[]): void {
  const [column, ...others] = unused.filter((one) => !distinctCellsOf(one).every(isDate));
  if (column === undefined || others.length > 0 || !mayHoldRefusals(column)) return;
  const remedy = 'name it with --consent-column, --withdrawal-column or --ignore-column';
  throw new DatasetRefused(file, `the column ${quoted(column.name)} has answers to an unknown question: ${remedy}`);
}

/** Whether a column, such as `status`, has a word that says more than no. */
const mentionsWithdrawals = (column: TextColumn): boolean =>
  distinctCellsOf(column).some((text) => text.length < 40 && meaningOfColumn(text)?.holds === 'withdrawals');

/** Tells of the unused columns that could mean that a manifest is wrong. */
function warnOfUnused(file: string, unused: readonly TextColumn[], chosen: Omit<ChosenColumns, 'notes'>): string[] {
  const recognized = unused.flatMap(recognizeColumn);
  const holding = (what: ConsentColumn['holds']): TextColumn[] => recognized.filter(({ holds }) => holds === what);
  const warn = (columns: readonly TextColumn[], what: string, flag: string): string[] => {
    if (columns.length === 0) return [];
    const names = fewOf([...new Set(columns.map(({ name }) => name))]);
    const remedy = `name the column with ${flag}, or else with --ignore-column`;
    return [`warning: ${file}: ${names} may say ${what}, and is not used: ${remedy}.`];
  };
  return [
    ...warn(chosen.answers ? [] : unused.filter(mayHoldRefusals), 'who does not consent', '--consent-column'),
    ...warn(
      [...holding('withdrawals'), ...unused.filter(mentionsWithdrawals)],
      'who has withdrawn',
      '--withdrawal-column',
    ),
    ...warn(chosen.starts ? [] : holding('starts'), 'when a consent begins', '--from-column'),
    ...warn(chosen.ends ? [] : holding('ends'), 'when a consent ends', '--until-column'),
  ];
}

/** `columns` are all but that of the subjects. Throws `DatasetRefused`. */
export function chooseColumns(file: string, columns: readonly TextColumn[], flags: ConsentColumns): ChosenColumns {
  const names = columns.map(({ name }) => name);
  const flagged = new Set<string>();
  const take = (name: string | undefined): TextColumn | undefined => {
    if (name === undefined) return undefined;
    const column = columns[columnNamed(file, names, name)];
    if (column === undefined) throw new DatasetRefused(file, `there is no column ${quoted(name)}`);
    flagged.add(column.name);
    return column;
  };
  const takeAs = (holds: ConsentColumn['holds'], name: string | undefined): ConsentColumn | undefined => {
    const column = take(name);
    return column && { ...column, holds, match: 'certain' };
  };

  const namedAnswers = takeAs('answers', flags.consentColumn);
  const namedWithdrawals = takeAs('withdrawals', flags.withdrawalColumn);
  const starts = take(flags.fromColumn);
  const namedEnds = take(flags.untilColumn);
  for (const name of flags.ignoreColumn ?? []) take(name);
  const meaning = namedAnswers && meaningOfColumn(namedAnswers.name);
  if (namedAnswers && meaning?.holds === 'withdrawals' && meaning.match !== 'partial') {
    const remedy = 'name it with --withdrawal-column';
    throw new DatasetRefused(file, `a yes in the column ${quoted(namedAnswers.name)} is no consent: ${remedy}`);
  }

  const recognized = columns.filter(({ name }) => !flagged.has(name)).flatMap(recognizeColumn);
  const answers = namedAnswers ?? chooseAnswers(file, recognized);
  // Beside a named column of answers, one such as `marketing_opt_out` probably concerns another use.
  const applicable = recognized.filter(({ match }) => match !== 'partial' || namedAnswers === undefined);
  const foundWithdrawals = applicable.filter(({ holds }) => holds === 'withdrawals');
  const foundEnds = applicable.filter((one) => one.holds === 'ends' && distinctCellsOf(one).some(isDate));
  const ends = namedEnds ?? (foundEnds.length === 1 ? foundEnds[0] : undefined);
  const withdrawals = namedWithdrawals ? [namedWithdrawals, ...foundWithdrawals] : foundWithdrawals;
  const chosen = { answers, withdrawals, starts, ends };

  const uses = new Map([
    [answers?.name, '--consent-column'],
    [ends?.name, '--until-column'],
    ...withdrawals.map(({ name }) => [name, '--withdrawal-column'] as const),
  ]);
  const unflagged = columns.filter(({ name }) => !flagged.has(name));
  const ofFound = unflagged
    .filter(({ name }) => uses.has(name))
    .map(
      ({ name }) => `${file}: the column ${quoted(name)} counts as ${uses.get(name)}, unless --ignore-column names it.`,
    );
  const unused = unflagged.filter(({ name }) => !uses.has(name));
  if (answers === undefined) refuseLoneAnswers(file, unused);
  return { ...chosen, notes: [...ofFound, ...warnOfUnused(file, unused, chosen)] };
}
