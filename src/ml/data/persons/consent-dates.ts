/** Judges the columns that say when consents begin and end. */
import { visibleText } from '../table/values.ts';
import { readYesOrNo } from './answers.ts';
import { distinctCellsOf, type AnswerReader, type TextColumn } from './column-answers.ts';
import { applyColumn, isDay, meaningOf, type Finding } from './consent-columns.ts';
import { inferDateOrder, meansNoEnd, readPossibleTimes } from './dates.ts';
import { kindOfWord, splitName } from './name-words.ts';

/** What the dates in one column say. Its `persons` have a consent that does not hold on the given day. */
export interface DateFinding extends Finding {
  readonly dates: 'starts' | 'ends';
  /** The later days on which a consent begins or ends. */
  readonly comingDays: readonly string[];
}

/** Whether the dates of a column, if it has any, begin or end consents. A day under `consent` is a beginning. */
export function datesOf(column: TextColumn): DateFinding['dates'] | undefined {
  const { holds, match } = meaningOf(column) ?? {};
  if (column.declared !== undefined && holds !== 'withdrawals') return holds === 'ends' ? 'ends' : 'starts';
  if (match === 'otherUse' || match === 'description') return undefined;
  if (holds === 'answers') return match === 'ambiguous' ? undefined : 'starts';
  return holds === 'starts' || holds === 'ends' ? holds : undefined;
}

/** Whether a name tells what its dates are. A later day under `consent` or `consent_renewal` may also be an end. */
function namesDates(column: TextColumn): boolean {
  const { holds, match } = meaningOf(column) ?? {};
  return holds === 'answers' ? kindOfWord(splitName(column.name).at(-1) ?? '') === 'start' : match !== 'ambiguous';
}

/** Whether the judgement of a column depends on the date. */
export const hasDates = (column: TextColumn): boolean =>
  datesOf(column) !== undefined && distinctCellsOf(column).some((text) => readPossibleTimes(text).length > 0);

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
export function judgeDates(column: TextColumn, { persons, isPrivate, at }: DateContext): DateFinding[] {
  const dates = datesOf(column);
  if (dates === undefined) return [];
  const isSure = column.declared !== undefined || namesDates(column);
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
  return [
    { ...found, dates, comingDays, weight: isSure ? 'certain' : 'doubtful', isOfSingleCells: dates === 'starts' },
  ];
}
