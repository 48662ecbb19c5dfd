/**
 * Finds the persons whom the columns of a data table exclude. It is the one screen of sites, enrolments and data sets.
 *
 * A column that may or may not be about consent refuses the table, until its owner declares it. Under `privacy`, one
 * person's cell must not refuse a table. There only a name or the cells of many can do so, and a doubtful cell leaves
 * its person out.
 */
import { ConsentDateMissing } from '../../../kernel/consent-date.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { DatasetRefused } from '../dataset.ts';
import { quoted, visibleText } from '../table/values.ts';
import { readYesOrNo } from './answers.ts';
import { distinctCellsOf, hasUnclearCodes, listUnknown, type TextColumn } from './column-answers.ts';
import {
  applyColumn,
  findRefusing,
  isPlainQuestion,
  judgeColumns,
  meaningOf,
  type Finding,
} from './consent-columns.ts';
import { datesOf, hasDates, judgeDates, type DateFinding } from './consent-dates.ts';
import { adviceOnEnds } from './declarations.ts';
import { readRefusal } from './refusals.ts';

/** A column of a data table. */
export interface DataColumn extends TextColumn {
  /** Set for a column that the model predicts. It says who chose it: the table's owner, another node, or Orrery. */
  readonly labelChosenBy?: 'owner' | 'requester' | 'guess' | undefined;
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
  /** The columns that choose the rows, and so are no features. */
  readonly questions: readonly string[];
  /** The first day after `at` on which a consent ends or begins, so that the result may change. */
  readonly changesOn: string | undefined;
}

/** Under `privacy`, the cells of this many persons and this share of them can refuse a table. */
const manyPersonsMin = 5;
const manyShareMin = 0.1;

type AnyFinding = Finding & Partial<Pick<DateFinding, 'dates' | 'comingDays'>>;

/** As in "of 3 persons" or "in 3 rows". */
const describeWho = (count: number, { unit = 'person' }: Pick<ScreeningRules, 'unit'>): string =>
  `${unit === 'row' ? 'in' : 'of'} ${counted(count, unit)}`;

/** What a column has, as in "a withdrawal". */
function describeContent({ column, polarity, answers, isOfSingleCells }: Finding): string {
  if (isOfSingleCells === true) return `a cell such as ${quoted(visibleText(column.cells[answers.indexOf('no')]!))}`;
  return polarity === 'withdrawals' ? 'a withdrawal' : 'no clear yes';
}

function describeFinding(finding: AnyFinding, rules: ScreeningRules): string {
  const { column, persons, dates } = finding;
  const who = describeWho(persons.size, rules);
  if (dates === undefined) return `column ${quoted(column.name)} has ${describeContent(finding)} ${who}`;
  const fault = dates === 'ends' ? 'has lapsed by' : 'begins after';
  const says = finding.weight === 'certain' ? 'says' : 'may say';
  return `column ${quoted(column.name)} ${says} that the consent ${who} ${fault} ${rules.at?.slice(0, 10)}`;
}

function describeUnknown({ column, unknown, dates }: AnyFinding, { unit }: ScreeningRules): string[] {
  if (unknown.length === 0) return [];
  const listed = listUnknown(unknown, unit);
  if (dates !== undefined) return [`That includes cells that are no dates: ${listed}. Write a day such as 2030-01-31.`];
  const codeNotes = hasUnclearCodes(column, unknown)
    ? ['The code 1 counts as a yes, so check what it means in your form.']
    : [];
  return [`Orrery cannot read these answers: ${listed}.`, ...codeNotes];
}

function describeApplied(finding: AnyFinding, rules: ScreeningRules): string {
  const { column, polarity, weight, answers, unknown, dates } = finding;
  const ofPersons = dates === undefined ? ', whose rows are left out' : '. Their rows are left out';
  const effect = rules.unit === 'row' ? '. Such rows are left out' : ofPersons;
  const hasNoYes = polarity === 'answers' && !answers.includes('yes');
  const isInferred =
    weight === 'doubtful' || (column.declared === undefined && meaningOf(column)?.match !== 'unambiguous');
  const needsAdvice = unknown.length > 0 || hasNoYes || isInferred;
  return [
    `The ${describeFinding(finding, rules)}${effect}.`,
    ...describeUnknown(finding, rules),
    ...(needsAdvice ? [`${rules.advice}.`] : []),
  ].join(' ');
}

function refuse({ file = 'the table', advice }: ScreeningRules, ...sentences: readonly string[]): never {
  throw new DatasetRefused(file, [...sentences, advice].join(' '));
}

/** Only the owner can make a column data by predicting it. Another node could otherwise get at the refusers. */
const isOwnersLabel = ({ labelChosenBy, declared }: DataColumn): boolean =>
  labelChosenBy === 'owner' && declared === undefined;

const isOthersLabel = ({ labelChosenBy, declared }: DataColumn): boolean =>
  labelChosenBy !== undefined && labelChosenBy !== 'owner' && declared === undefined;

function isNamedForConsent(column: TextColumn): boolean {
  const { holds, match } = meaningOf(column) ?? {};
  return match === 'unambiguous' || match === 'qualified' || (match === 'mention' && holds === 'answers');
}

/** The owner's label is data, whatever its name. Only a cell such as "withdrew consent" counts in it. */
function judgeOwnersLabel(column: TextColumn, persons: readonly string[]): Finding[] {
  if (isNamedForConsent(column)) return [];
  const refusals = findRefusing(column, persons, (cell) => readRefusal(cell) === 'ofConsent');
  return refusals.persons.size === 0 ? [] : [refusals];
}

function refuseLabel({ name }: TextColumn, rules: ScreeningRules): never {
  refuse(rules, `the column ${quoted(name)} is to be predicted, but it may say who consents to a training.`);
}

/** Under a name such as `agreed`, leaving out every no could halve the data, and no cell may decide. */
function refuseAmbiguousName(column: TextColumn, rules: ScreeningRules): void {
  const { holds, match } = meaningOf(column) ?? {};
  if (match !== 'ambiguous' || holds === 'starts' || column.declared !== undefined) return;
  const problem = `the column ${quoted(column.name)} may say who consents, and under privacy its cells must not decide that.`;
  refuse(rules, problem, ...(holds === 'ends' ? [adviceOnEnds] : []));
}

/** Where nothing else says who consents, a person without a `consent_date` may never have consented. */
function doubtMissingStart(column: TextColumn, persons: readonly string[], isPrivate: boolean): Finding[] {
  const { holds, match } = meaningOf(column) ?? {};
  if (holds !== 'starts' || match !== 'unambiguous' || column.declared !== undefined) return [];
  if (!isPrivate && distinctCellsOf(column).length === 0) return [];
  const found = applyColumn(column, 'answers', persons, (cell) => (readYesOrNo(cell) === 'blank' ? 'blank' : 'yes'));
  return [{ ...found, weight: 'doubtful' }];
}

/** Judges the dates in these columns, beside the findings on their `answers`. Throws `ConsentDateMissing`. */
function judgeAllDates(
  columns: readonly TextColumn[],
  answers: readonly Finding[],
  persons: readonly string[],
  { isPrivate = false, at, file = 'the table' }: ScreeningRules,
): DateFinding[] {
  const hasConsents =
    answers.some(({ weight, isOfSingleCells }) => weight === 'certain' && isOfSingleCells !== true) ||
    columns.some(isNamedForConsent);
  return columns.flatMap((column) =>
    datesOf(column, { hasConsents }).map((dates) => {
      if (at === undefined && hasDates(column)) throw new ConsentDateMissing(file);
      return judgeDates(column, dates, { persons, isPrivate, at: at ?? '' });
    }),
  );
}

/** Throws `DatasetRefused` and `ConsentDateMissing`. */
function judgeTable(all: readonly DataColumn[], persons: readonly string[], rules: ScreeningRules): AnyFinding[] {
  const { isPrivate = false } = rules;
  const columns = all.filter((column) => !isOwnersLabel(column));
  const askingLabel = columns.filter(isOthersLabel).find(isNamedForConsent);
  if (askingLabel !== undefined) refuseLabel(askingLabel, rules);
  if (isPrivate) for (const column of columns) refuseAmbiguousName(column, rules);

  const isAsked = columns.some(isPlainQuestion);
  const answers = judgeColumns(columns, persons, isPrivate);
  return [
    ...all.filter(isOwnersLabel).flatMap((column) => judgeOwnersLabel(column, persons)),
    ...answers,
    ...judgeAllDates(columns, answers, persons, rules),
    ...(isAsked ? [] : columns.flatMap((column) => doubtMissingStart(column, persons, isPrivate))),
  ];
}

const personsOf = (findings: readonly Finding[]): Set<string> =>
  new Set(findings.flatMap(({ persons }) => [...persons]));

const areMany = (count: number, persons: readonly string[]): boolean =>
  count >= Math.max(manyPersonsMin, manyShareMin * new Set(persons).size);

/** Under `privacy`, a stray 2 only leaves its person out. So many persons with an unread code show a form's coding. */
function isCodeOfForm({ unknown }: Finding, persons: readonly string[]): boolean {
  const [, count = 0] = unknown[0] ?? [];
  return areMany(count, persons);
}

/**
 * Finds the persons to exclude. `persons` has the person's id for each row. Throws `DatasetRefused`, and
 * `ConsentDateMissing` if the result depends on a day that is not given.
 */
export function screenRows(
  columns: readonly DataColumn[],
  persons: readonly string[],
  rules: ScreeningRules,
): ScreenedRows {
  const findings = judgeTable(columns, persons, rules);
  const undeclared = findings.find(({ weight }) => weight === 'undeclared');
  if (undeclared !== undefined) {
    const problem = `the answers in the column ${quoted(undeclared.column.name)} show that it asks for consent`;
    refuse(rules, `${problem}, and under privacy its cells must not decide that.`);
  }

  const certain = findings.filter(({ weight }) => weight === 'certain');
  const surelyLeftOut = personsOf(certain);
  // A doubt about persons who are left out anyway cannot make the result wrong.
  const concernsOthers = (finding: Finding): boolean =>
    [...finding.persons].some((person) => !surelyLeftOut.has(person));
  const doubts = findings.filter((finding) => finding.weight === 'doubtful' && concernsOthers(finding));
  // If the dates of many are doubtful, leaving them out could keep exactly those whose consent has lapsed.
  const stops = ({ dates, persons: doubted }: AnyFinding): boolean =>
    rules.isPrivate !== true || (dates !== undefined && areMany(doubted.size, persons));
  const doubt = doubts.find(stops);
  if (doubt !== undefined) {
    const question = 'Only its owner can tell whether that concerns the consent to a training.';
    const remedies = [...describeUnknown(doubt, rules), ...(doubt.dates === undefined ? [] : [adviceOnEnds])];
    refuse(rules, `the ${describeFinding(doubt, rules)}.`, question, ...remedies);
  }
  // Leaving out so many would remove a class that may be ordinary data.
  const ofLabel = doubts.find((finding) => isOthersLabel(finding.column) && areMany(finding.persons.size, persons));
  if (ofLabel !== undefined) refuseLabel(ofLabel.column, rules);

  const coded = certain.find(
    ({ column, polarity, unknown }) => polarity === 'answers' && hasUnclearCodes(column, unknown),
  );
  if (coded !== undefined && (rules.isPrivate !== true || isCodeOfForm(coded, persons))) {
    refuse(rules, `the column ${quoted(coded.column.name)} has the codes 1 and 2, and either could be the yes.`);
  }

  const applied = [...certain, ...doubts];
  const questions = certain.filter(({ isOfSingleCells }) => isOfSingleCells !== true);
  return {
    unconsenting: personsOf(applied),
    warnings: applied.filter((finding) => finding.persons.size > 0).map((finding) => describeApplied(finding, rules)),
    questions: [...new Set(questions.map(({ column }) => column.name))],
    changesOn: findings.flatMap(({ comingDays = [] }) => comingDays).sort()[0],
  };
}
