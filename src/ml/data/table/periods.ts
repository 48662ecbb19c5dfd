/** Names a pandas Period, which is stored as its ordinal: the count of such periods since 1970. */
import { isoTextOf } from '../../../kernel/time.ts';

const dayMs = 86_400_000;
const weekdays = ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT'];

const dayText = (days: number): string => isoTextOf(days * dayMs).slice(0, 10);
const timeText = (ms: number, length: number): string => isoTextOf(ms).slice(0, length).replace('T', ' ');

function partOfYear(ordinal: number, parts: number, separator: string): string {
  const years = Math.floor(ordinal / parts);
  return `${1970 + years}${separator}${String(ordinal - years * parts + 1).padStart(String(parts).length, '0')}`;
}

function weekText(ordinal: number, lastWeekday: string): string {
  const lastDay = 7 * ordinal - 4 + weekdays.indexOf(lastWeekday);
  return `${dayText(lastDay - 6)}/${dayText(lastDay)}`;
}

/** As pandas prints it, for a frequency such as `M` or `Q-DEC`. One below a second keeps its ordinal. */
export function periodText(ordinal: number, frequency: string): string {
  const [unit, end = 'SUN'] = frequency.replace(/^\d+/u, '').split('-');
  if (unit === 'Y' || unit === 'A') return String(1970 + ordinal);
  if (unit === 'Q') return partOfYear(ordinal, 4, 'Q');
  if (unit === 'M') return partOfYear(ordinal, 12, '-');
  if (unit === 'W') return weekText(ordinal, end);
  if (unit === 'D') return dayText(ordinal);
  if (unit === 'B') return dayText(ordinal + 2 * Math.floor((ordinal + 3) / 5));
  if (unit === 'h' || unit === 'H') return timeText(3_600_000 * ordinal, 16);
  if (unit === 'min' || unit === 'T') return timeText(60_000 * ordinal, 16);
  return unit === 's' || unit === 'S' ? timeText(1_000 * ordinal, 19) : String(ordinal);
}
