/**
 * Judges who consents by the columns of a table. `privacy consent`, enrolments, `consent.tables` and sites all call
 * this, so that one table leaves out the same persons everywhere.
 */
import { counted } from '../../../kernel/text/plain-words.ts';
import { isDate, quoted, visibleText } from '../table/values.ts';
import { isWithdrawal, readAnswer, type Answer } from './answers.ts';
import { meaningOfColumn, type ColumnMeaning } from './column-names.ts';
import { spellingKeyOf } from './spelling.ts';

/** The cells of a column, one for each row. A cell is undefined if the file of its row lacks the column. */
export interface TextColumn {
  readonly name: string;
  readonly cells: readonly (string | undefined)[];
}

/** A column that says something about consent. */
export type ConsentColumn = TextColumn & ColumnMeaning;

/** The different texts of a column that are not blank. */
export function distinctCellsOf({ cells }: TextColumn): string[] {
  return [...new Set(cells)].flatMap((cell) =>
    cell === undefined || readAnswer(cell) === 'blank' ? [] : visibleText(cell),
  );
}

/** The column with its meaning, if both its name and its cells suggest one. */
export function recognizeColumn(column: TextColumn): ConsentColumn[] {
  const meaning = meaningOfColumn(column.name);
  if (meaning === undefined) return [];
  if (meaning.holds !== 'answers') return [{ ...column, ...meaning }];

  const texts = distinctCellsOf(column);
  if (texts.length > 0 && texts.every(isDate)) return [{ ...column, ...meaning, holds: 'starts' }];
  const hasAnswers = texts.some((text) => readAnswer(text) !== 'unknown');
  return meaning.match === 'certain' || hasAnswers ? [{ ...column, ...meaning }] : [];
}

/**
 * The persons who do not consent by a column of answers or withdrawals. `persons` has the id of each row.
 *
 * One no, withdrawal or unknown word outweighs any yes, also under another spelling of the id. A blank cell says
 * nothing, but a person needs a yes in some row.
 */
export function findUnconsenting(column: ConsentColumn, persons: readonly string[]): Set<string> {
  const readWithdrawal = (cell: string): Answer => (isWithdrawal(cell) ? 'no' : 'yes');
  const read = column.holds === 'withdrawals' ? readWithdrawal : readAnswer;
  const answers = new Map(Array.from(new Set(column.cells), (cell) => [cell, cell === undefined ? cell : read(cell)]));
  const asked = new Set<string>();
  const agreeing = new Set<string>();
  const refusedKeys = new Set<string>();
  for (const [row, person] of persons.entries()) {
    const answer = answers.get(column.cells[row]);
    if (answer === undefined) continue;
    asked.add(person);
    if (answer === 'yes') agreeing.add(person);
    else if (answer !== 'blank') refusedKeys.add(spellingKeyOf(person));
  }

  const lacksYes = (person: string): boolean => asked.has(person) && !agreeing.has(person);
  return new Set([...new Set(persons)].filter((person) => lacksYes(person) || refusedKeys.has(spellingKeyOf(person))));
}

/** What the columns of a table of data say about its persons. */
export interface ScreenedRows {
  /** The persons whose rows must not be used. */
  readonly unconsenting: ReadonlySet<string>;
  /** Sentences for the table's owner. */
  readonly warnings: readonly string[];
}

/**
 * Screens a table whose purpose is data and not consent. Only a column with a certain name leaves persons out there,
 * since one such as `withdrawn` may be a finding. The owner is told of the others.
 */
export function screenRows(columns: readonly TextColumn[], persons: readonly string[]): ScreenedRows {
  const unconsenting = new Set<string>();
  const warnings: string[] = [];
  for (const column of columns.flatMap(recognizeColumn)) {
    const named = `The column ${quoted(column.name)}`;
    if (column.holds === 'starts' || column.holds === 'ends') {
      const isOfConsent = column.match !== 'likely';
      if (isOfConsent) warnings.push(`${named} seems to date the consents, and dates among the rows are not judged.`);
      continue;
    }

    const found = findUnconsenting(column, persons);
    if (found.size === 0) continue;
    const who = counted(found.size, 'person');
    if (column.match === 'certain') {
      for (const person of found) unconsenting.add(person);
      const why = column.holds === 'answers' ? 'has no clear yes' : 'has a withdrawal';
      warnings.push(`${named} ${why} of ${who}, whose rows are left out.`);
    } else {
      const name = column.holds === 'answers' ? 'consent' : 'consent_withdrawn';
      const remedy = `To leave their rows out, rename it to ${name}`;
      warnings.push(`${named} may mean that there is no consent of ${who}, but it is not applied. ${remedy}.`);
    }
  }
  return { unconsenting, warnings };
}
