/** Dates for chat templates, formatted as Python's `strftime` does for a time without a zone, in the C locale. */
import { refuse } from './refused.ts';

/** `month` and `day` count from 1, and `weekday` from 0 for Sunday. */
export type LocalTime = Readonly<Record<'year' | 'month' | 'day' | 'weekday' | 'hour' | 'minute' | 'second', number>>;

/** The time in the prompts of scenarios. Llama 3's templates use this date where they have no clock. */
export const scenarioTime: LocalTime = { year: 2024, month: 7, day: 26, weekday: 5, hour: 0, minute: 0, second: 0 };

const months = 'January February March April May June July August September October November December'.split(' ');
const weekdays = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ');
const daysBeforeMonth = [0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334];

const shorthands: Readonly<Record<string, string>> = {
  c: '%a %b %e %T %Y',
  D: '%m/%d/%y',
  F: '%Y-%m-%d',
  h: '%b',
  r: '%I:%M:%S %p',
  R: '%H:%M',
  T: '%H:%M:%S',
  x: '%D',
  X: '%T',
};

function fieldsOf({ year, month, day, weekday, hour, minute, second }: LocalTime): Readonly<Record<string, string>> {
  const padNumber = (number: number, width = 2, filler = '0'): string => String(number).padStart(width, filler);
  const isLeapYear = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0);
  const dayOfYear = daysBeforeMonth[month - 1]! + day + (isLeapYear && month > 2 ? 1 : 0);
  const week = (daysSinceItsStart: number): string => padNumber(Math.floor((dayOfYear + 6 - daysSinceItsStart) / 7));
  const monthName = months[month - 1]!;
  const dayName = weekdays[weekday]!;
  return {
    Y: String(year),
    y: padNumber(year % 100),
    m: padNumber(month),
    B: monthName,
    b: monthName.slice(0, 3),
    d: padNumber(day),
    e: padNumber(day, 2, ' '),
    j: padNumber(dayOfYear, 3),
    U: week(weekday),
    W: week((weekday + 6) % 7),
    A: dayName,
    a: dayName.slice(0, 3),
    w: String(weekday),
    u: String(weekday || 7),
    H: padNumber(hour),
    I: padNumber(hour % 12 || 12),
    p: hour < 12 ? 'AM' : 'PM',
    M: padNumber(minute),
    S: padNumber(second),
    f: '000000',
    z: '',
    Z: '',
    n: '\n',
    t: '\t',
    '%': '%',
  };
}

/** Formats a time for a chat template. Throws `LanguageModelRefused` for a directive that is not supported. */
export function strftime(format: string, time: LocalTime): string {
  const fields = fieldsOf(time);
  return format.replaceAll(/%(-?)([A-Za-z%])/gu, (directive, unpadded: string, letter: string) => {
    const shorthand = shorthands[letter];
    if (shorthand !== undefined) return strftime(shorthand, time);
    const text =
      fields[letter] ?? refuse(`the chat template calls strftime_now with ${directive}, which is not supported`);
    return unpadded === '' ? text : text.replace(/^[0 ]+(?=\d)/u, '');
  });
}
