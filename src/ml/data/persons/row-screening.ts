/** Applies the columns about consent in a table whose purpose is data: at a site, in an enrolment, or in a rehearsal. */
import { counted } from '../../../kernel/text/plain-words.ts';
import { quoted, visibleText } from '../table/values.ts';
import type { ColumnMeaning } from './column-names.ts';
import {
  distinctCellsOf,
  findPersons,
  judgeColumn,
  recognizeColumn,
  type Finding,
  type TextColumn,
} from './consent-columns.ts';
import { meansNoEnd, readEarliestTimes } from './dates.ts';

/** A column of a table of data. One that the model uses, as its label or as a feature, leaves nobody out. */
export type DataColumn = TextColumn & { readonly isUsedByModel?: boolean };

/** What the columns of a table of data say about its persons. */
export interface ScreenedRows {
  /** The persons whose rows must not be used. */
  readonly unconsenting: ReadonlySet<string>;
  /** Sentences for the table's owner. */
  readonly warnings: readonly string[];
}

const nobody: ReadonlySet<string> = new Set();
const warningOnly = (...warnings: readonly string[]): ScreenedRows => ({ unconsenting: nobody, warnings });

const namesThatApply = {
  answers: 'consent',
  withdrawals: 'consent_withdrawn',
  either: 'consent if a yes means consent, or to consent_withdrawn if a yes means the opposite',
} as const;

function applyFinding({ column, polarity, weight, persons, unread }: Finding): ScreenedRows {
  const named = `The column ${quoted(column.name)}`;
  const who = counted(persons.size, 'person');
  const cell = unread === '' ? 'is empty' : `has cells such as ${quoted(unread ?? '')}, which are neither yes nor no`;
  const ofUnread = `${named} ${cell}, and so it leaves out nobody${persons.size > 0 ? ' else' : ''}. Write yes or no.`;
  if (persons.size === 0) return unread === undefined ? warningOnly() : warningOnly(ofUnread);

  if (weight === 'certain') {
    const why = polarity === 'answers' ? 'has no clear yes' : 'has a withdrawal';
    const ofLeftOut = `${named} ${why} of ${who}, whose rows are left out.`;
    return { unconsenting: persons, warnings: unread === undefined ? [ofLeftOut] : [ofLeftOut, ofUnread] };
  }
  const doubt = polarity === undefined ? 'may say who consents' : `may mean that there is no consent of ${who}`;
  const rewriting = unread === undefined ? '' : 'write yes or no in its cells, and ';
  const remedy = `To apply it, ${rewriting}rename it to ${namesThatApply[polarity ?? 'either']}`;
  return warningOnly(`${named} ${doubt}, but it is not applied. ${remedy}.`);
}

function applyEnds(
  column: TextColumn,
  { match }: ColumnMeaning,
  persons: readonly string[],
  at?: string,
): ScreenedRows {
  const named = `The column ${quoted(column.name)}`;
  const texts = distinctCellsOf(column);
  const ends = readEarliestTimes(texts);
  const isApplied = match === 'unambiguous';
  const unread = texts.find((text) => isApplied && !ends.has(text) && !meansNoEnd(text));
  const ofUnread = unread === undefined ? [] : [`${named} has cells such as ${quoted(unread)}, which end no consent.`];
  if (ends.size === 0) return warningOnly(...ofUnread);

  const renaming = 'To apply it, rename it to consent_until';
  if (at === undefined) {
    const first = `the first on ${[...ends.values()].sort()[0]!.slice(0, 10)}`;
    if (!isApplied) return warningOnly(`${named} may end consents, ${first}, but it is not applied. ${renaming}.`);
    const unchecked = 'A run reads no clock, so it also trains on those that have lapsed';
    const remedy = 'Write the day of the training as training.consent.date';
    return warningOnly(`${named} ends consents, ${first}. ${unchecked}. ${remedy}.`, ...ofUnread);
  }

  const lapsed = findPersons(persons, (row) => {
    const end = ends.get(visibleText(column.cells[row] ?? ''));
    return end !== undefined && end <= at;
  });
  if (lapsed.size === 0) return warningOnly(...ofUnread);
  const what = `the consent of ${counted(lapsed.size, 'person')} has lapsed by ${at.slice(0, 10)}`;
  if (!isApplied) return warningOnly(`${named} may mean that ${what}, but it is not applied. ${renaming}.`);
  return { unconsenting: lapsed, warnings: [`${named} says that ${what}. Their rows are left out.`, ...ofUnread] };
}

function screenColumn(column: TextColumn, persons: readonly string[], at: string | undefined): ScreenedRows {
  const meaning = recognizeColumn(column);
  const finding = judgeColumn(column, persons);
  const { unconsenting, warnings } =
    meaning?.holds === 'ends' ? applyEnds(column, meaning, persons, at) : warningOnly();
  if (finding !== undefined) {
    const applied = applyFinding(finding);
    return {
      unconsenting: new Set([...unconsenting, ...applied.unconsenting]),
      warnings: [...warnings, ...applied.warnings],
    };
  }
  if (meaning?.holds !== 'starts' || meaning.match !== 'unambiguous') return { unconsenting, warnings };
  return warningOnly(`The column ${quoted(column.name)} seems to say when the consents began, which is not judged.`);
}

/**
 * Only a column with an unambiguous name leaves persons out, since one such as `withdrawn` may be a finding. The owner
 * is told of the others. `persons` has the id of each row, and `at` is the time by which the ends of consents are judged.
 */
export function screenRows(columns: readonly DataColumn[], persons: readonly string[], at?: string): ScreenedRows {
  const unconsenting = new Set<string>();
  const warnings: string[] = [];
  for (const column of columns) {
    const screened = screenColumn(column, persons, at);
    if (column.isUsedByModel !== true) {
      for (const person of screened.unconsenting) unconsenting.add(person);
      warnings.push(...screened.warnings);
    } else if (screened.unconsenting.size > 0) {
      const effect = `The model uses the column ${quoted(column.name)}, so it is data and leaves out nobody`;
      warnings.push(`${effect}. If it says who consents to this training, take it out of the model's columns.`);
    }
  }
  return { unconsenting, warnings };
}
