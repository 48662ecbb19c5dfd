/** Finds the persons whom the consent columns of a data table exclude. It serves sites, enrolments and data sets. */
import { counted } from '../../../kernel/text/plain-words.ts';
import { fewOf } from '../own-samples.ts';
import { quoted, visibleText } from '../table/values.ts';
import { readYesOrNo, type Answer } from './answers.ts';
import {
  countUnknown,
  distinctCellsOf,
  hasUnclearCodes,
  listUnknown,
  readRows,
  type TextColumn,
} from './column-answers.ts';
import type { ColumnMeaning } from './column-names.ts';
import {
  findPersons,
  judgeColumns,
  meaningOf,
  recognizeColumn,
  statesAgreement,
  type Finding,
} from './consent-columns.ts';
import { meansNoEnd, readEarliestTimes } from './dates.ts';
import { readQuestion } from './questions.ts';

/** A column of a data table. */
export interface DataColumn extends TextColumn {
  readonly isUsedByModel?: boolean;
  /** Set for a column that the model predicts. It says who chose it: the table's owner, or another node. */
  readonly labelChosenBy?: 'owner' | 'requester' | undefined;
}

/** The rules that apply to all columns of a table. */
export interface ScreeningRules {
  /** The name of the table, for a refusal. */
  readonly file?: string;
  /** Under `privacy`, a person's fate depends only on the header, the declarations and that person's own cells. */
  readonly isPrivate?: boolean;
  /** The day or time by which the beginnings and ends of consents are judged. */
  readonly at?: string | undefined;
  /** A sentence without its full stop, which says how the owner of this table declares a column. */
  readonly advice: string;
  /** What the warnings count. It is `row` if no column identifies the persons, and `person` by default. */
  readonly unit?: 'person' | 'row';
}

/** What the columns of a table of data say about its persons. */
export interface ScreenedRows {
  /** The persons whose rows must not be used. */
  readonly unconsenting: ReadonlySet<string>;
  /** Sentences that only the table's owner may see, because they quote cells. */
  readonly warnings: readonly string[];
}

/** What all columns of a table say together. */
export interface ScreenedTable extends ScreenedRows {
  /** The columns that choose the rows, and so are no features. */
  readonly questions: readonly string[];
  /** Whether the result depends on `at`. */
  readonly isDated: boolean;
}

const nobody: ReadonlySet<string> = new Set();
const warningOnly = (...warnings: readonly string[]): ScreenedRows => ({ unconsenting: nobody, warnings });

const namesThatApply = {
  answers: 'consent',
  withdrawals: 'consent_withdrawn',
  either: 'consent if a yes means consent, or to consent_withdrawn if a yes means the opposite',
} as const;

const describeUnknown = ({ unknown }: Finding, { unit }: ScreeningRules): string =>
  `Orrery cannot read these answers: ${listUnknown(unknown, unit)}.`;

/** As in "of 3 persons" or "in 3 rows". */
export const describeWho = (count: number, { unit = 'person' }: Pick<ScreeningRules, 'unit'>): string =>
  `${unit === 'row' ? 'in' : 'of'} ${counted(count, unit)}`;

function describeApplied(finding: Finding, rules: ScreeningRules): string {
  const { column, polarity, answers, persons, unknown } = finding;
  const why = polarity === 'answers' ? 'has no clear yes' : 'has a withdrawal';
  const effect = rules.unit === 'row' ? '. Such rows are left out' : ', whose rows are left out';
  const sentences = [`The column ${quoted(column.name)} ${why} ${describeWho(persons.size, rules)}${effect}.`];
  if (unknown.length > 0) sentences.push(describeUnknown(finding, rules));
  if (hasUnclearCodes(column, unknown)) {
    sentences.push('The code 1 counts as a yes, so check what it means in your form.');
  }
  const hasNoYes = polarity === 'answers' && !answers.includes('yes');
  if (unknown.length > 0 || hasNoYes) sentences.push(`${rules.advice}.`);
  return sentences.join(' ');
}

function applyFinding(finding: Finding, rules: ScreeningRules): ScreenedRows {
  const { column, polarity, weight, persons, unknown } = finding;
  if (persons.size === 0) return warningOnly();
  if (weight === 'certain') return { unconsenting: persons, warnings: [describeApplied(finding, rules)] };

  const who = describeWho(persons.size, rules);
  const doubt = polarity === undefined ? 'may say who consents' : `may mean that there is no consent ${who}`;
  const renaming = `To apply it, rename it to ${namesThatApply[polarity ?? 'either']}.`;
  const remedy = unknown.length === 0 ? renaming : `${describeUnknown(finding, rules)} ${rules.advice}.`;
  return warningOnly(`The column ${quoted(column.name)} ${doubt}, but it is not applied. ${remedy}`);
}

function applyEnds(
  column: TextColumn,
  { match }: ColumnMeaning,
  persons: readonly string[],
  rules: ScreeningRules,
): ScreenedRows {
  const { at, advice, unit } = rules;
  const subject = `The column ${quoted(column.name)}`;
  const ends = readEarliestTimes(distinctCellsOf(column));
  const isApplied = match === 'unambiguous' || column.declared !== undefined;
  const answers = readRows(column, (cell): Answer => {
    const end = ends.get(visibleText(cell));
    if (end !== undefined) return at !== undefined && end <= at ? 'no' : 'blank';
    return readYesOrNo(cell) === 'blank' || meansNoEnd(visibleText(cell)) ? 'blank' : 'unknown';
  });
  const unknown = isApplied ? countUnknown(column, answers, persons) : [];
  const unread = `${subject} has cells that are no dates: ${listUnknown(unknown, unit)}.`;
  const effect = at === undefined ? 'Wherever the ends of consents are judged, these' : 'These';
  const unreadNotes =
    unknown.length === 0
      ? []
      : [`${unread} ${effect} ${unit ?? 'person'}s are left out. Write a day such as 2030-01-31. ${advice}.`];

  const renaming = 'To apply it, rename it to consent_until';
  if (at === undefined) {
    if (ends.size === 0) return warningOnly(...unreadNotes);
    const first = `the first on ${[...ends.values()].sort()[0]!.slice(0, 10)}`;
    if (!isApplied) return warningOnly(`${subject} may end consents, ${first}, but it is not applied. ${renaming}.`);
    const unchecked = 'A run reads no clock, so it also trains on those that have lapsed';
    const remedy = 'Write the day of the training as training.consent.date';
    return warningOnly(`${subject} ends consents, ${first}. ${unchecked}. ${remedy}.`, ...unreadNotes);
  }

  const lapsed = findPersons(persons, (row) => answers[row] === 'no');
  const what = `the consent ${describeWho(lapsed.size, rules)} has lapsed by ${at.slice(0, 10)}`;
  if (!isApplied) {
    return lapsed.size === 0
      ? warningOnly()
      : warningOnly(`${subject} may mean that ${what}, but it is not applied. ${renaming}.`);
  }
  const lapsedNotes =
    lapsed.size === 0 ? [] : [`${subject} says that ${what}. ${unit === 'row' ? 'Such' : 'Their'} rows are left out.`];
  const unconsenting = findPersons(persons, (row) => answers[row] === 'no' || answers[row] === 'unknown');
  return { unconsenting, warnings: [...lapsedNotes, ...unreadNotes] };
}

/** Applies the `findings` of one column, and any expiry dates in that column. */
function screenColumn(
  column: TextColumn,
  findings: readonly Finding[],
  persons: readonly string[],
  rules: ScreeningRules,
): ScreenedRows[] {
  const meaning = recognizeColumn(column);
  const appliedFindings = findings.map((finding) => applyFinding(finding, rules));
  if (meaning?.holds === 'ends') return [applyEnds(column, meaning, persons, rules), ...appliedFindings];
  const hasStarts = meaning?.holds === 'starts' && (meaning.match === 'unambiguous' || meaning.match === 'mention');
  if (!hasStarts || findings.length > 0) return appliedFindings;
  return [warningOnly(`The column ${quoted(column.name)} seems to say when the consents began, which is not judged.`)];
}

const isData = ({ isUsedByModel, labelChosenBy, declared }: DataColumn): boolean =>
  (isUsedByModel === true || labelChosenBy !== undefined) && declared === undefined;

/**
 * A note for a column that would exclude persons, but does not because the model uses it. `findings` belong to that
 * column.
 */
function describeData(
  column: DataColumn,
  findings: readonly Finding[],
  persons: readonly string[],
  rules: ScreeningRules,
): string[] {
  if (screenColumn(column, findings, persons, rules).every(({ unconsenting }) => unconsenting.size === 0)) return [];
  const effect = `The model uses the column ${quoted(column.name)}, so it is data and leaves out nobody.`;
  const unknownNotes = findings
    .filter(({ unknown }) => unknown.length > 0)
    .map((finding) => describeUnknown(finding, rules));
  const remedy = "If it says who consents to this training, take it out of the model's columns.";
  return [[effect, ...unknownNotes, remedy].join(' ')];
}

/** Whether some persons say no in a column that may ask for consent, or may be an item of a questionnaire. */
function mayBeOpinion({ column, weight, persons }: Finding): boolean {
  if (weight === 'certain' || persons.size === 0) return false;
  if (meaningOf(column) === undefined) return distinctCellsOf(column).some(statesAgreement);
  const question = readQuestion(column.question ?? column.name);
  return typeof question === 'object' && question.match === 'ambiguous';
}

/** A questionnaire has many such columns, so they share one warning. */
function describeOpinions(findings: readonly Finding[], rules: ScreeningRules): string[] {
  if (findings.length === 0) return [];
  const who = describeWho(new Set(findings.flatMap(({ persons }) => [...persons])).size, rules);
  const names = fewOf(findings.map(({ column }) => column.name));
  const [columns, pronoun] = findings.length === 1 ? ['column', 'it'] : ['columns', 'one of them'];
  const effect = 'That may be an opinion, so their rows are used';
  return [
    `The ${columns} ${names} may mean that there is no consent ${who}. ${effect}. Check whether ${pronoun} asks for consent. ${rules.advice}.`,
  ];
}

/**
 * Finds the persons to exclude. Only a column that clearly asks for consent excludes persons, since a column such as
 * `withdrawn` may be ordinary data. The owner is warned of the doubtful columns. `persons` has the person's id for each
 * row.
 */
export function screenRows(
  columns: readonly DataColumn[],
  persons: readonly string[],
  rules: ScreeningRules,
): ScreenedTable {
  const judged = columns.filter((column) => !isData(column));
  const allFindings = [
    ...judgeColumns(judged, persons),
    ...columns.filter(isData).flatMap((column) => judgeColumns([column], persons)),
  ];
  const opinions = allFindings.filter(mayBeOpinion);
  const findingsByColumn = Map.groupBy(
    allFindings.filter((finding) => !opinions.includes(finding)),
    ({ column }) => column,
  );
  const screened = judged.flatMap((column) => screenColumn(column, findingsByColumn.get(column) ?? [], persons, rules));
  const dataNotes = columns
    .filter(isData)
    .flatMap((column) => describeData(column, findingsByColumn.get(column) ?? [], persons, rules));
  return {
    questions: allFindings.filter(({ weight }) => weight === 'certain').map(({ column }) => column.name),
    isDated: judged.some((column) => recognizeColumn(column)?.holds === 'ends'),
    unconsenting: new Set(screened.flatMap(({ unconsenting }) => [...unconsenting])),
    warnings: [...screened.flatMap(({ warnings }) => warnings), ...dataNotes, ...describeOpinions(opinions, rules)],
  };
}
