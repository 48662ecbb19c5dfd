/** Judges the columns that say when consents begin and end. */
import { visibleText } from '../table/values.ts';
import { readYesOrNo } from './answers.ts';
import { distinctCellsOf, type AnswerReader, type TextColumn } from './column-answers.ts';
import { namesOtherUse, namesQuantity } from './column-names.ts';
import { applyColumn, isDay, meaningOf, type Finding } from './consent-columns.ts';
import { inferDateOrder, meansNoEnd, readPossibleTimes } from './dates.ts';
import { kindOfWord, splitName } from './name-words.ts';

/** What the dates in one column say. Its `persons` have a consent that does not hold on the given day. */
export interface DateFinding extends Finding {
  readonly dates: 'starts' | 'ends';
  /** The later days on which a consent begins or ends. */
  readonly comingDays: readonly string[];
}

type DatedHead = Omit<TextColumn, 'cells'>;

const wordsOfHead = ({ name, question }: DatedHead): string[] => splitName(question ?? name);

const endingPhrase = /\b(?:(?:runs?|ran) out|due|renew(?:als?)?|lapses?|(?:valid|good) (?:to|for)|lauft ab|frist)\b/u;
/** A word for a beginning, or the date of the consent itself, as in `consent_form_date` and `date_of_consent`. */
const beginningPhrase =
  /\b(?:signed|signature|given|obtained|granted|received|consented|erteilt|unterschrieben)\b|^(?:date|datum) (?:of|de|du|der) |\b(?:consent|form|permission|einwilligung) (?:date|day|datum|time|timestamp|dt)\b/u;

const namesEnding = (words: readonly string[]): boolean =>
  words.some((word) => kindOfWord(word) === 'expiry') || endingPhrase.test(words.join(' '));

const namesBeginning = (words: readonly string[]): boolean =>
  words.some((word) => kindOfWord(word) === 'start') || beginningPhrase.test(words.join(' '));

const namesConsent = (words: readonly string[]): boolean =>
  words.some((word) => kindOfWord(word) === 'consent' || word === 'permission');

/** Whether a name such as `consent_version` or `consent_witness` describes a consent, and says nothing of its period. */
const namesDetail = (words: readonly string[]): boolean =>
  words.some((word) => word !== 'by' && ['detail', 'record'].includes(kindOfWord(word)));

/**
 * What the dates of a column may be, if it has any. Under a name such as `consent_review` they may be either. A name
 * such as `renewal_due` counts only in a table that `hasConsents`.
 */
export function datesOf(
  column: DatedHead,
  { hasConsents }: { readonly hasConsents: boolean },
): readonly DateFinding['dates'][] {
  const { holds, match } = meaningOf(column) ?? {};
  const isDeclared = column.declared !== undefined;
  const isOfOtherUse = holds === undefined ? namesOtherUse(column.name) : match === 'otherUse';
  if (holds === 'withdrawals' || (isOfOtherUse && !isDeclared)) return [];
  if (holds === 'ends') return ['ends'];

  const words = wordsOfHead(column);
  const isOfConsent = isDeclared || namesConsent(words);
  if (namesEnding(words) && (isOfConsent || (hasConsents && !namesQuantity(words)))) return ['ends'];
  if (!isDeclared && (match === 'description' || (holds === undefined && namesDetail(words)))) return [];

  // A day is a yes to a question such as `consent`, so it is the day of that yes.
  const isQuestion = holds === 'answers' && (match === 'unambiguous' || match === 'qualified');
  const namesValidity = words.some((word) => kindOfWord(word) === 'validity');
  if (isQuestion && !namesValidity) return ['starts'];
  if (!isOfConsent && holds !== 'starts') return [];
  if (namesBeginning(words) || (holds === 'starts' && match === 'unambiguous' && !namesValidity)) return ['starts'];
  return isOfConsent || hasConsents ? ['ends', 'starts'] : [];
}

/** Whether the name or the owner leaves no doubt that the dates of a column are of this kind. */
function isSureOf(column: TextColumn, dates: DateFinding['dates']): boolean {
  const { holds, match } = meaningOf(column) ?? {};
  if (holds === dates) return column.declared !== undefined || match !== 'ambiguous';
  return dates === 'starts' && holds === 'answers' && kindOfWord(splitName(column.name).at(-1) ?? '') === 'start';
}

/** Whether a column has a cell that is a date. */
export const hasDates = (column: TextColumn): boolean =>
  distinctCellsOf(column).some((text) => readPossibleTimes(text).length > 0);

/** The table around a column of dates. */
export interface DateContext {
  /** The id of each row's person. */
  readonly persons: readonly string[];
  /** Whether a person's fate must depend on no other person's cells. */
  readonly isPrivate: boolean;
  /** A day such as 2030-01-31, or a time on it. */
  readonly at: string;
}

/**
 * Finds the persons whose consent has lapsed or not begun. A consent covers its first day, and not its last. Where day
 * and month could be confused, the reading counts that makes the consent shorter.
 */
export function judgeDates(column: TextColumn, dates: DateFinding['dates'], context: DateContext): DateFinding {
  const { persons, isPrivate, at } = context;
  const isSure = isSureOf(column, dates);
  const order = isPrivate ? undefined : inferDateOrder(distinctCellsOf(column));

  const dayOf = (cell: string): string | undefined =>
    readPossibleTimes(visibleText(cell), order)
      .at(dates === 'starts' ? -1 : 0)
      ?.slice(0, 10);
  const days = new Map(Array.from(new Set(column.cells), (cell) => [cell, dayOf(cell ?? '')]));
  const isComing = (day: string | undefined): boolean => day !== undefined && day > at.slice(0, 10);

  const readStart: AnswerReader = (cell) => (isComing(days.get(cell)) ? 'no' : undefined);
  const readEnd: AnswerReader = (cell) => {
    if (days.get(cell) !== undefined) return isComing(days.get(cell)) ? undefined : 'no';
    if (readYesOrNo(cell) === 'blank' || meansNoEnd(visibleText(cell))) return undefined;
    return isSure || isDay(cell) ? 'unknown' : undefined;
  };
  const found = applyColumn(column, 'withdrawals', persons, dates === 'starts' ? readStart : readEnd);
  const comingDays = [...days.values()].filter((day): day is string => isComing(day));
  return { ...found, dates, comingDays, weight: isSure ? 'certain' : 'doubtful', isOfSingleCells: dates === 'starts' };
}
