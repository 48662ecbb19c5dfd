/** Reads the days and times of consents, as spreadsheets and databases of any country write them. */
import { isoTextOf } from '../../../kernel/time.ts';

/** Whether the day or the month comes first in a date such as 01/02/2030. */
export type DateOrder = 'dmy' | 'mdy';

const monthNames = 'january february march april may june july august september october november december'.split(' ');

const timeForm = /[ T](\d\d?):(\d\d)(?::(\d\d)(?:\.\d+)?)? ?([ap]m)? ?(?:Z|UTC|([+-]\d\d)(?::?(\d\d))?)?$/iu;
const yearLastForm = /^(\d\d?)([-/.]) ?(\d\d?)\2 ?(\d{4})$/u;

const twoDigits = (number: number | string): string => String(number).padStart(2, '0');

/** The number of an English month by at least three letters; 0 for any other word. */
const monthOf = (word: string): number => monthNames.findIndex((name) => name.startsWith(word.toLowerCase())) + 1;

/** The only order in which a date with the year last can be read. Dates with dots always begin with the day. */
function orderShownBy(day: string): DateOrder | undefined {
  const [, first, mark, second] = yearLastForm.exec(day) ?? [];
  if (Number(first) > 12 || mark === '.') return 'dmy';
  return Number(second) > 12 ? 'mdy' : undefined;
}

/** The order that the dates of a table show, unless they show none or both. */
export function inferDateOrder(cells: readonly string[]): DateOrder | undefined {
  const days = cells.map((cell) => cell.replace(timeForm, '')).filter((day) => !day.includes('.'));
  const shown = new Set(days.flatMap((day) => orderShownBy(day) ?? []));
  return shown.size === 1 ? [...shown][0] : undefined;
}

/** How to read the dates of one table. An order that the user has `stated` holds for all dates with the year last. */
export interface DateReading {
  readonly stated: DateOrder | undefined;
  readonly inferred: DateOrder | undefined;
}

type DayParts = readonly [year: string, month: string | number, day: string];

function splitDay(text: string, { stated, inferred }: DateReading): DayParts | 'twoDays' | undefined {
  const yearFirst = /^(\d{4})[-/.](\d\d?)[-/.](\d\d?)$/u.exec(text) ?? /^(\d{4})(\d\d)(\d\d)$/u.exec(text);
  if (yearFirst !== null) return [yearFirst[1]!, yearFirst[2]!, yearFirst[3]!];
  const dayAndName = /^(\d\d?)\.?[ -]([a-z]{3,})\.?,?[ -](\d{4})$/iu.exec(text);
  if (dayAndName !== null) return [dayAndName[3]!, monthOf(dayAndName[2]!), dayAndName[1]!];
  const nameAndDay = /^([a-z]{3,})\.? (\d\d?),? (\d{4})$/iu.exec(text);
  if (nameAndDay !== null) return [nameAndDay[3]!, monthOf(nameAndDay[1]!), nameAndDay[2]!];

  const [, first, , second, year] = yearLastForm.exec(text) ?? [];
  if (first === undefined || second === undefined || year === undefined) return undefined;
  const order = stated ?? orderShownBy(text) ?? inferred;
  if (order === undefined && Number(first) !== Number(second)) return 'twoDays';
  return order === 'mdy' ? [year, first, second] : [year, second, first];
}

/** A time as a cell gives it. `local` has the form 2030-01-31T12:00:00Z, but need not be in the calendar. */
export interface WrittenTime {
  readonly local: string;
  readonly offsetMinutes: number;
}

/** Excel's serial number of 1970-01-01. From March 1900 on, such a number counts the days since 1899-12-30. */
const serialOf1970 = 25_569;
/** The serial number of 1990-01-01. A lower number is more likely a year, or a day as R or Stata count it. */
const serialMin = 32_874;
const serialForm = /^(\d{5}|2958465)(?:[.,](\d+))?$/u;
const secondsPerDay = 86_400;

/** Whether a cell is a number such as 45658, which Excel writes for a date in a cell without the format of one. */
export const isSerialDate = (cell: string): boolean => Number(serialForm.exec(cell)?.[1]) >= serialMin;

/** The fraction of a serial date is the time of day. */
function readSerialDate(cell: string): WrittenTime {
  const seconds = Math.round((Number(cell.replace(',', '.')) - serialOf1970) * secondsPerDay);
  return { local: `${isoTextOf(1_000 * seconds).slice(0, 19)}Z`, offsetMinutes: 0 };
}

/** A day means its beginning. Gives `twoDays` if day and month could be confused, and undefined for an unknown form. */
export function readWrittenTime(cell: string, reading: DateReading): WrittenTime | 'twoDays' | undefined {
  if (isSerialDate(cell)) return readSerialDate(cell);
  const parts = splitDay(cell.replace(timeForm, ''), reading);
  if (parts === undefined || parts === 'twoDays') return parts;

  const [, hour = '0', minute = '00', second = '00', half, zoneHours = '0', zoneMinutes = '0'] =
    timeForm.exec(cell) ?? [];
  const afternoon = half?.toLowerCase() === 'pm' ? 12 : 0;
  const hourOfDay = half === undefined ? hour : (Number(hour) % 12) + afternoon;
  return {
    local: `${parts.map(twoDigits).join('-')}T${twoDigits(hourOfDay)}:${minute}:${second}Z`,
    offsetMinutes: 60 * Number(zoneHours) + (zoneHours.startsWith('-') ? -1 : 1) * Number(zoneMinutes),
  };
}

const calendarDay = /^[1-9]\d{3}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])T/u;

/**
 * The local times that a text can mean, the earliest first. There are two if day and month could be confused and no
 * `order` is known, and none if the text is no date.
 */
export function readPossibleTimes(text: string, order?: DateOrder): string[] {
  const orders = order === undefined ? (['dmy', 'mdy'] as const) : [order];
  const readings = orders.map((inferred) => readWrittenTime(text, { stated: undefined, inferred }));
  const locals = readings.flatMap((time) => (typeof time === 'object' ? time.local : []));
  return [...new Set(locals)].filter((local) => calendarDay.test(local)).sort();
}

/** Whether a cell among the ends of consents says that there is none. */
export const meansNoEnd = (cell: string): boolean => /^(?:never|none|unlimited|indefinite(?:ly)?|[-–—]+)$/iu.test(cell);
