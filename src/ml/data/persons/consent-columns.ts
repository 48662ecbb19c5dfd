/**
 * Judges who consents by the columns of a table. `privacy consent`, enrolments, `consent.tables`, sites and data sets
 * all call this, so that one table leaves out the same persons everywhere.
 *
 * Each cell is read by itself, under the name of its column. Only `readTogether` and `isAskedByCells` look at a whole
 * column, to settle what its name leaves open. Under `privacy` neither decides about a person.
 */
import { isNumber } from '../table/layout.ts';
import { isDate, visibleText } from '../table/values.ts';
import { foldCell, isStatement, readAnswer, readExplicitAnswer, readWithdrawal, readYesOrNo } from './answers.ts';
import {
  countCells,
  countUnknown,
  distinctCellsOf,
  readRows,
  type AnswerReader,
  type RowAnswers,
  type TextColumn,
  type UnknownAnswers,
} from './column-answers.ts';
import { meaningOfColumn, namesDenial, namesOtherUse, namesRemarks, type ColumnMeaning } from './column-names.ts';
import { isSerialDate } from './dates.ts';
import { readRefusal, refusesThisUse, statesConsent } from './refusals.ts';
import { spellingKeyOf } from './spelling.ts';

/** A yes means consent among `answers`, and the opposite among `withdrawals`. */
export type Polarity = 'answers' | 'withdrawals';

/**
 * What a column's header suggests, unless its owner has declared it as `until`. The question of an export comes first,
 * because its name may be only `Q1`.
 */
export function meaningOf({ name, question, declared }: Omit<TextColumn, 'cells'>): ColumnMeaning | undefined {
  if (declared?.holdsEnds === true) return { holds: 'ends', match: 'unambiguous' };
  return (question === undefined ? undefined : meaningOfColumn(question)) ?? meaningOfColumn(name);
}

/** Whether a cell is a date, also as a serial number of Excel. */
export const isDay = (cell: string): boolean => isDate(visibleText(cell)) || isSerialDate(cell);

/** The persons of these rows, also under the other spellings of their ids. `persons` has the id of each row. */
export function findPersons(persons: readonly string[], isChosen: (row: number) => boolean): Set<string> {
  const keys = new Set(persons.filter((_, row) => isChosen(row)).map(spellingKeyOf));
  return new Set(keys.size === 0 ? [] : persons.filter((person) => keys.has(spellingKeyOf(person))));
}

/**
 * One no, withdrawal or unknown word outweighs any yes. A blank cell says nothing, but among answers a person needs a
 * yes in some row.
 */
function findUnconsenting(answers: RowAnswers, polarity: Polarity, persons: readonly string[]): Set<string> {
  const hasRefusal = answers.includes('no') || answers.includes('unknown');
  const isRefusal = (row: number): boolean => answers[row] === 'no' || answers[row] === 'unknown';
  const refusing = hasRefusal ? findPersons(persons, isRefusal) : new Set<string>();
  if (polarity === 'withdrawals' || !answers.includes('blank')) return refusing;

  const agreeing = new Set(persons.filter((_, row) => answers[row] === 'yes'));
  const silent = persons.filter((person, row) => answers[row] === 'blank' && !agreeing.has(person));
  return new Set([...refusing, ...silent]);
}

/** What one column says about the persons of its table. */
export interface Finding {
  readonly column: TextColumn;
  /** Undefined if the name does not tell what a yes means. */
  readonly polarity: Polarity | undefined;
  /**
   * A `certain` column leaves its `persons` out. Under a `doubtful` one they may have said no, and only the table's
   * owner can tell. A column such as `marketing_consent` concerns an `otherUse`. Under `privacy`, a question that only
   * its cells show is `undeclared`, and refuses the table.
   */
  readonly weight: 'certain' | 'doubtful' | 'otherUse' | 'undeclared';
  /** Set if only cells such as "opted out" count, and the column is otherwise data. */
  readonly isOfSingleCells?: boolean;
  readonly answers: RowAnswers;
  /** The persons who do not consent if the column is about this consent. */
  readonly persons: ReadonlySet<string>;
  readonly unknown: UnknownAnswers;
}

/** The day or the version of a consent shows that there is one. */
const readConsent: AnswerReader = (cell) =>
  isDay(cell) || /^(?:v|ver|version)\.? ?\d[\d.]*$/iu.test(cell) ? 'yes' : readAnswer(cell);

const readerOf = (polarity: Polarity): AnswerReader => (polarity === 'answers' ? readConsent : readWithdrawal);

/** Judges a column that is known to be about this consent. `persons` has the id of each row. */
export function applyColumn(
  column: TextColumn,
  polarity: Polarity,
  persons: readonly string[],
  read: AnswerReader = readerOf(polarity),
): Finding {
  const answers = readRows(column, read);
  const unknown = countUnknown(column, answers, persons);
  return {
    column,
    polarity,
    weight: 'certain',
    answers,
    persons: findUnconsenting(answers, polarity, persons),
    unknown,
  };
}

/** What the judgement of a column needs to know of its table. */
interface TableContext {
  /** The id of each row's person. */
  readonly persons: readonly string[];
  /** Whether a person's fate must depend on no other person's cells. */
  readonly isPrivate: boolean;
  /** Whether the table has a column that unambiguously asks for consent. */
  readonly hasPlainQuestion: boolean;
}

const doubt = (finding: Finding): Finding => ({ ...finding, weight: 'doubtful' });

/** Finds the persons who have a cell that passes a test. All other cells say nothing. */
export function findRefusing(
  column: TextColumn,
  persons: readonly string[],
  refuses: (cell: string) => boolean,
): Finding {
  const found = applyColumn(column, 'withdrawals', persons, (cell) => (refuses(cell) ? 'no' : undefined));
  return { ...found, isOfSingleCells: true };
}

/** A column with more different texts has names or remarks, and not the options of a question. */
const optionsMax = 8;
/** Codes stand for a yes, a no and perhaps a missing answer. More different numbers are amounts or a scale. */
const codesMax = 3;
const scaleWord = /strongly|somewhat|neutral|neither|undecided|\beher\b|teils|plutôt/iu;

/** What the different texts of a column are. With `scale`, they are amounts or degrees of agreement. */
function readTogether(column: TextColumn): 'scale' | 'answers' | 'options' | 'remarks' {
  const texts = distinctCellsOf(column);
  const numbers = texts.filter((text) => isNumber(text) && !isDay(text));
  if (numbers.length > codesMax || texts.some((text) => scaleWord.test(text))) return 'scale';

  // Without a 0 beside it, a 1 may be the number of a form.
  const hasZero = numbers.some((text) => readYesOrNo(text) === 'no');
  const answers = texts.filter((text) => readConsent(text) !== 'unknown' && (hasZero || !numbers.includes(text)));
  if (2 * answers.length > texts.length) return 'answers';
  return texts.length <= optionsMax ? 'options' : 'remarks';
}

/** A single "I consent" among remarks makes no question of them. This share of the rows does. */
const statingShareMin = 0.2;

/** Whether cells such as "I consent" show that a column asks for consent, whatever its name. */
function isAskedByCells(column: TextColumn): boolean {
  const stating = countCells(column, statesConsent);
  return stating > 0 && stating >= statingShareMin * countCells(column, () => true);
}

/** In a small table one person has a large share of the rows, and under `privacy` no person may refuse a table. */
const isStatedBySeveral = ({ cells }: TextColumn, persons: readonly string[]): boolean =>
  new Set(persons.filter((_, row) => statesConsent(visibleText(cells[row] ?? '')))).size > 1;

/** Whether a column has a plain yes or no among a few options. */
const holdsYesOrNo = (column: TextColumn): boolean =>
  ['answers', 'options'].includes(readTogether(column)) &&
  distinctCellsOf(column).some((text) => readYesOrNo(text) !== 'unknown');

/** Whether "I do not agree" is an opinion in this column, and no answer to a question for consent. */
function holdsOpinions(column: TextColumn, isPrivate: boolean): boolean {
  if (/\bagree (?:that|with)\b/iu.test(column.question ?? column.name)) return true;
  return !isPrivate && ['scale', 'remarks'].includes(readTogether(column));
}

/** Judges a column whose name does not ask for consent, such as `notes`, `status` or `Q7`. */
function judgeConsentCells(column: TextColumn, { persons, isPrivate }: TableContext): Finding[] {
  if (namesOtherUse(column.question ?? column.name)) {
    // Under `newsletter`, "I do not consent" answers that question. Under `treatment`, "withdrew consent" does not.
    const refuses = (cell: string): boolean =>
      (readRefusal(cell) === 'ofConsent' && !isStatement(cell)) || refusesThisUse(cell);
    return [findRefusing(column, persons, refuses)];
  }
  if (isAskedByCells(column)) {
    const asked = applyColumn(column, 'answers', persons);
    if (!isPrivate) return [asked];
    if (isStatedBySeveral(column, persons)) return [{ ...asked, weight: 'undeclared' }];
  }

  const isStatus = meaningOf(column) !== undefined;
  const isOfOpinions = !isStatus && holdsOpinions(column, isPrivate);
  // Under `privacy`, the other cells must not decide whether "refused" is an answer.
  const mayHoldAnswers = isStatus || isPrivate || holdsYesOrNo(column);
  const weigh = (cell: string): Finding['weight'] | undefined => {
    const kind = readRefusal(cell);
    if (kind === 'ofConsent' || kind === 'ofUse') return 'certain';
    if (kind === 'withdrawn') return isStatus || namesRemarks(column.name) ? 'certain' : 'doubtful';
    if (kind === 'statement') return isOfOpinions ? undefined : 'doubtful';
    return kind === 'word' && mayHoldAnswers ? 'doubtful' : undefined;
  };
  return [
    findRefusing(column, persons, (cell) => weigh(cell) === 'certain'),
    doubt(findRefusing(column, persons, (cell) => weigh(cell) === 'doubtful')),
  ];
}

const isClearNo = (cell: string): boolean => readAnswer(cell) === 'no' || readRefusal(cell) !== undefined;

/** Judges a column such as `consent_form`, which may ask for a consent or describe one. */
function judgeMention(column: TextColumn, table: TableContext): Finding[] {
  const { persons, isPrivate, hasPlainQuestion } = table;
  const refusals = findRefusing(column, persons, isClearNo);
  if (hasPlainQuestion) return [doubt(refusals)];

  const asked = applyColumn(column, 'answers', persons);
  const content = isPrivate ? 'answers' : readTogether(column);
  if (content === 'answers') return [asked];
  if (content === 'scale') return judgeConsentCells(column, table);
  const tellsPersonsApart = new Set(column.cells).size > 1;
  return content === 'options' && tellsPersonsApart ? [refusals, doubt(asked)] : [refusals];
}

/** Judges a column under whose name a yes would be a consent, although the name leaves a doubt. */
function judgeAnswers(column: TextColumn, { match }: ColumnMeaning, table: TableContext): Finding[] {
  const { persons, isPrivate, hasPlainQuestion } = table;
  if (match === 'description') return judgeConsentCells(column, table);
  if (match === 'mention') return judgeMention(column, table);

  const asked = applyColumn(column, 'answers', persons);
  if (match === 'qualified') {
    // Beside a plain question, a column such as `parental_consent` need not concern every person.
    const isNoYes = (cell: string): boolean => !['yes', 'blank'].includes(readConsent(cell)!);
    return [hasPlainQuestion ? doubt(findRefusing(column, persons, isNoYes)) : asked];
  }
  if (isPrivate) return [doubt(asked)];
  if (isAskedByCells(column)) return [asked];
  const mayAsk = ['answers', 'options'].includes(readTogether(column)) && distinctCellsOf(column).length > 0;
  return mayAsk ? [doubt(asked)] : judgeConsentCells(column, table);
}

/** A name such as `withdrawn` may also stand above amounts of money. Forms use the code 2 for a yes or a no. */
const readWithdrawalOrAmount: AnswerReader = (cell) => {
  if (isSerialDate(cell) || foldCell(cell) === 'x') return 'no';
  const answer = readWithdrawal(cell);
  return answer === 'unknown' && isNumber(cell) && !/^2(?:[.,]0+)?$/u.test(cell) ? undefined : answer;
};

/** Judges a column under whose name a yes would be a withdrawal, although the name leaves a doubt. */
function judgeWithdrawals(column: TextColumn, { match }: ColumnMeaning, table: TableContext): Finding[] {
  const { persons, isPrivate } = table;
  if (!isPrivate && readTogether(column) === 'scale') return judgeConsentCells(column, table);

  const clear = applyColumn(column, 'withdrawals', persons, (cell) => {
    const answer = readWithdrawalOrAmount(cell);
    return answer === 'unknown' ? undefined : answer;
  });
  if (match === 'mention') return [doubt(clear)];
  const all = doubt(applyColumn(column, 'withdrawals', persons, readWithdrawalOrAmount));
  return match === 'qualified' ? [clear, all] : [all];
}

/** Judges a column whose name leaves no doubt, or that its owner has declared. */
function applyByName(column: TextColumn, meaning: ColumnMeaning | undefined, persons: readonly string[]): Finding {
  if (meaning?.holds === 'withdrawals') return applyColumn(column, 'withdrawals', persons);
  const isYesUnclear = meaning?.holds === 'decisions' && meaning.match === 'unambiguous';
  return applyColumn(column, 'answers', persons, isYesUnclear ? readExplicitAnswer : readConsent);
}

function judgeConsentColumn(column: TextColumn, table: TableContext): Finding[] {
  const { persons } = table;
  const meaning = meaningOf(column);
  // Nobody could declare every remark that is no refusal.
  const isOfRemarks = meaning === undefined && namesRemarks(column.name) && column.declared?.yes === undefined;
  if (isOfRemarks) return judgeConsentCells(column, table);
  if (column.declared !== undefined && meaning?.holds !== 'ends') return [applyByName(column, meaning, persons)];
  if (meaning === undefined || meaning.holds === 'starts' || meaning.holds === 'ends') {
    return judgeConsentCells(column, table);
  }

  if (meaning.match === 'unambiguous') return [applyByName(column, meaning, persons)];
  if (meaning.match === 'otherUse') {
    const ofOtherUse: Finding = { ...applyByName(column, meaning, persons), weight: 'otherUse' };
    return [ofOtherUse, findRefusing(column, persons, refusesThisUse)];
  }
  if (meaning.holds === 'answers') return judgeAnswers(column, meaning, table);
  if (meaning.holds === 'withdrawals') return judgeWithdrawals(column, meaning, table);
  if (meaning.match === 'mention') return judgeConsentCells(column, table);

  // Under a name such as `opt_out_revoked`, a yes and a no may both be a refusal.
  return [{ ...doubt(applyColumn(column, 'answers', persons, readExplicitAnswer)), polarity: undefined }];
}

/** Whether a column asks for a consent of its own, as `research_consent` does and `not_opted_out` does not. */
export function asksConsent(column: TextColumn): boolean {
  const { holds, match } = meaningOf(column) ?? {};
  if (holds === 'decisions') return match === 'unambiguous';
  return holds === 'answers' && !namesDenial(column.name);
}

/** Whether a column's name asks for this consent, and for nothing else. */
export const isPlainQuestion = (column: TextColumn): boolean =>
  asksConsent(column) && meaningOf(column)?.match === 'unambiguous';

/**
 * Judges the answers in these columns, but not their dates. A column that is plainly data gives no finding. `persons`
 * has the id of each row.
 */
export function judgeColumns(columns: readonly TextColumn[], persons: readonly string[], isPrivate = false): Finding[] {
  const table = { persons, isPrivate, hasPlainQuestion: columns.some(isPlainQuestion) };
  const isQuestion = ({ weight, isOfSingleCells }: Finding): boolean =>
    weight === 'undeclared' || (weight === 'certain' && isOfSingleCells !== true);
  return columns
    .flatMap((column) => judgeConsentColumn(column, table))
    .filter((finding) => finding.persons.size > 0 || isQuestion(finding));
}
