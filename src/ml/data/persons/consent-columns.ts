/**
 * Judges who consents by the columns of a table. `privacy consent`, enrolments, `consent.tables` and sites all call
 * this, so that one table leaves out the same persons everywhere.
 */
import { isDate, visibleText } from '../table/values.ts';
import { readAnswer, readDecision, readWithdrawal, readYesOrNo, type Answer } from './answers.ts';
import { meaningOfColumn, type ColumnMeaning } from './column-names.ts';
import { spellingKeyOf } from './spelling.ts';

/** The cells of a column, one for each row. A cell is undefined if the file of its row lacks the column. */
export interface TextColumn {
  readonly name: string;
  readonly cells: readonly (string | undefined)[];
}

/** A yes means consent among `answers`, and the opposite among `withdrawals`. */
export type Polarity = 'answers' | 'withdrawals';

/** The different texts of a column that are not blank. */
export function distinctCellsOf({ cells }: TextColumn): string[] {
  return [...new Set(cells)].flatMap((cell) =>
    cell === undefined || readYesOrNo(cell) === 'blank' ? [] : visibleText(cell),
  );
}

/** The meaning of a column's name, unless its cells show that it has the dates of consents and no answers. */
export function recognizeColumn(column: TextColumn): ColumnMeaning | undefined {
  const meaning = meaningOfColumn(column.name);
  if (meaning?.holds !== 'answers') return meaning;
  const texts = distinctCellsOf(column);
  return texts.length > 0 && texts.every(isDate) ? { ...meaning, holds: 'starts' } : meaning;
}

/** Whether the person of each row consents. Undefined for a row that says nothing and needs no yes. */
type RowAnswers = readonly (Answer | undefined)[];

function readRows({ cells }: TextColumn, read: (cell: string) => Answer): RowAnswers {
  const answers = new Map(Array.from(new Set(cells), (cell) => [cell, cell === undefined ? cell : read(cell)]));
  return cells.map((cell) => answers.get(cell));
}

const readerOf = (polarity: Polarity): typeof readAnswer => (polarity === 'answers' ? readAnswer : readWithdrawal);

/** The persons of these rows, also under the other spellings of their ids. `persons` has the id of each row. */
export function findPersons(persons: readonly string[], isChosen: (row: number) => boolean): Set<string> {
  const keys = new Set(persons.filter((_, row) => isChosen(row)).map(spellingKeyOf));
  return new Set(keys.size === 0 ? [] : [...new Set(persons)].filter((person) => keys.has(spellingKeyOf(person))));
}

/**
 * The persons who do not consent by a column of answers or withdrawals. `persons` has the id of each row.
 *
 * One no, withdrawal or unknown word outweighs any yes. A blank cell says nothing, but among answers a person needs a
 * yes in some row.
 */
export function findUnconsenting(column: TextColumn, polarity: Polarity, persons: readonly string[]): Set<string> {
  const answers = readRows(column, readerOf(polarity));
  const refusing = findPersons(persons, (row) => answers[row] === 'no' || answers[row] === 'unknown');
  if (polarity === 'withdrawals') return refusing;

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
   * A `certain` column leaves its `persons` out. Under a `likely` one they have probably said no, but only the table's
   * owner can tell. A `possible` one is probably about something else.
   */
  readonly weight: 'certain' | 'likely' | 'possible';
  /** The persons who do not consent if the column is about this consent. */
  readonly persons: ReadonlySet<string>;
  /** A cell that keeps the column from being read as answers. It is empty if all cells are. */
  readonly unread?: string;
}

/**
 * Whether the column shows how it writes a consent. Only then does another word, such as "pending", mean that there is
 * none. Otherwise that word may be the very one for a consent.
 */
function showsConsent(answers: RowAnswers, polarity: Polarity): boolean {
  if (answers.includes('yes')) return true;
  const cells = answers.filter((answer) => answer !== undefined);
  return polarity === 'withdrawals' && 2 * cells.filter((answer) => answer === 'blank').length >= cells.length;
}

function judgeUnambiguous(column: TextColumn, polarity: Polarity, persons: readonly string[]): Finding {
  const read = readerOf(polarity);
  const answers = readRows(column, read);
  const texts = distinctCellsOf(column);
  const unread = texts.length === 0 ? '' : texts.find((text) => read(text) === 'unknown');
  if (unread === undefined || showsConsent(answers, polarity)) {
    return { column, polarity, weight: 'certain', persons: findUnconsenting(column, polarity, persons) };
  }
  const refusing = findPersons(persons, (row) => answers[row] === 'no');
  return { column, polarity, weight: refusing.size > 0 ? 'certain' : 'possible', persons: refusing, unread };
}

/** Whether most of the different texts of a column are answers. */
function hasAnswers(column: TextColumn, read: typeof readAnswer): boolean {
  const answers = distinctCellsOf(column).map(read);
  return 2 * answers.filter((answer) => answer !== 'unknown').length > answers.length;
}

function judgeAmbiguous(
  column: TextColumn,
  polarity: Polarity,
  { match }: ColumnMeaning,
  persons: readonly string[],
): Finding | undefined {
  const read = readerOf(polarity);
  const texts = distinctCellsOf(column);
  const isOfAnswers = hasAnswers(column, read);
  const saysNo = texts.some((text) => read(text) === 'no');
  if (polarity === 'answers' && !isOfAnswers && !saysNo) return undefined;

  const found = findUnconsenting(column, polarity, persons);
  if (found.size === 0) return undefined;
  const unread = texts.find((text) => read(text) === 'unknown');
  const weight = isOfAnswers && match === 'ambiguous' ? 'likely' : 'possible';
  return { column, polarity, weight, persons: found, ...(unread !== undefined && { unread }) };
}

/** Judges a column whose name does not tell what a yes means, by cells such as "declined". */
function judgeDecisions(
  column: TextColumn,
  meaning: ColumnMeaning | undefined,
  persons: readonly string[],
): Finding | undefined {
  const texts = distinctCellsOf(column);
  const decisions = texts.filter((text) => readDecision(text) !== 'unknown');
  if (decisions.every((text) => readDecision(text) === 'yes')) {
    const isOfConsent = meaning?.holds === 'decisions' && /consent|opt.*out/iu.test(column.name);
    if (!isOfConsent || !hasAnswers(column, readYesOrNo)) return undefined;
    return { column, polarity: undefined, weight: 'possible', persons: new Set(persons) };
  }

  const answers = readRows(column, readDecision);
  const unread = texts.find((text) => readAnswer(text) === 'unknown');
  const namesConsent = decisions.some((text) => /consent|opt/iu.test(text));
  const isLikely = meaning?.match !== 'otherUse' && (meaning?.holds === 'decisions' || namesConsent);
  return {
    column,
    polarity: 'answers',
    weight: isLikely ? 'likely' : 'possible',
    persons: findPersons(persons, (row) => answers[row] === 'no'),
    ...(unread !== undefined && { unread }),
  };
}

/**
 * Judges a column that no flag names and no model uses. It is `certain` only if its name is unambiguous and its cells
 * are answers. Undefined if it says nothing about who consents. `persons` has the id of each row.
 */
export function judgeColumn(column: TextColumn, persons: readonly string[]): Finding | undefined {
  const meaning = recognizeColumn(column);
  const polarity = meaning?.holds;
  if (meaning === undefined || (polarity !== 'answers' && polarity !== 'withdrawals')) {
    return judgeDecisions(column, meaning, persons);
  }
  if (meaning.match === 'unambiguous') return judgeUnambiguous(column, polarity, persons);
  return judgeAmbiguous(column, polarity, meaning, persons);
}

/** Whether a column has plain answers, of which some would be a no under one polarity or the other. */
export function mayHoldRefusals(column: TextColumn): boolean {
  return hasAnswers(column, readYesOrNo) && readRows(column, readYesOrNo).some((answer) => answer !== 'yes');
}
