/** Reads the days and times in a table of consents, as spreadsheets and databases of any country write them. */
import { DatasetRefused } from '../../../../ml/data/dataset.ts';
import { quoted } from '../../../../ml/data/table/values.ts';
import { timestampOf } from '../../../../protocols/personal-data/documents.ts';
import { timeOf } from './flag-values.ts';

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

/** Undefined for an unknown form. Throws `DatasetRefused` if day and month could be confused. */
function splitDay(where: string, text: string, { stated, inferred }: DateReading): DayParts | undefined {
  const yearFirst = /^(\d{4})[-/.](\d\d?)[-/.](\d\d?)$/u.exec(text) ?? /^(\d{4})(\d\d)(\d\d)$/u.exec(text);
  if (yearFirst !== null) return [yearFirst[1]!, yearFirst[2]!, yearFirst[3]!];
  const dayAndName = /^(\d\d?)\.?[ -]([a-z]{3,})\.?,?[ -](\d{4})$/iu.exec(text);
  if (dayAndName !== null) return [dayAndName[3]!, monthOf(dayAndName[2]!), dayAndName[1]!];
  const nameAndDay = /^([a-z]{3,})\.? (\d\d?),? (\d{4})$/iu.exec(text);
  if (nameAndDay !== null) return [nameAndDay[3]!, monthOf(nameAndDay[1]!), nameAndDay[2]!];

  const [, first, , second, year] = yearLastForm.exec(text) ?? [];
  if (first === undefined || second === undefined || year === undefined) return undefined;
  const order = stated ?? orderShownBy(text) ?? inferred;
  if (order === undefined && Number(first) !== Number(second)) {
    const remedy = 'give --date-order dmy if the day comes first, or --date-order mdy if the month does';
    throw new DatasetRefused(where, `${quoted(text)} could be either of two days: ${remedy}`);
  }
  return order === 'mdy' ? [year, first, second] : [year, second, first];
}

/** The time in UTC. A day means its beginning. Throws `DatasetRefused` or `CommandRefused`. */
export function readTableTime(where: string, cell: string, reading: DateReading): string {
  const parts = splitDay(where, cell.replace(timeForm, ''), reading);
  if (parts === undefined) return timeOf(`${where}: the time`, cell);

  const [, hour = '0', minute = '00', second = '00', half, zoneHours = '0', zoneMinutes = '0'] =
    timeForm.exec(cell) ?? [];
  const afternoon = half?.toLowerCase() === 'pm' ? 12 : 0;
  const hourOfDay = half === undefined ? hour : (Number(hour) % 12) + afternoon;
  const written = `${parts.map(twoDigits).join('-')}T${twoDigits(hourOfDay)}:${minute}:${second}Z`;
  const local = timeOf(`${where}: the time ${quoted(cell)}`, written);

  const offsetMinutes = 60 * Number(zoneHours) + (zoneHours.startsWith('-') ? -1 : 1) * Number(zoneMinutes);
  return offsetMinutes === 0 ? local : timestampOf(1_000 * (Date.parse(local) - 60_000 * offsetMinutes));
}
