/** Turns a date in a table of consents into the time of a manifest. */
import { DatasetRefused } from '../../../../ml/data/dataset.ts';
import { readWrittenTime, type DateReading } from '../../../../ml/data/persons/dates.ts';
import { quoted } from '../../../../ml/data/table/values.ts';
import { timestampOf } from '../../../../protocols/personal-data/documents.ts';
import { timeOf } from './flag-values.ts';

/** The time in UTC. A day means its beginning. Throws `DatasetRefused` or `CommandRefused`. */
export function readTableTime(where: string, cell: string, reading: DateReading): string {
  const written = readWrittenTime(cell, reading);
  if (written === undefined) return timeOf(`${where}: the time`, cell);
  if (written === 'twoDays') {
    const remedy = 'give --date-order dmy if the day comes first, or --date-order mdy if the month does';
    throw new DatasetRefused(where, `${quoted(cell)} could be either of two days: ${remedy}`);
  }

  const { offsetMinutes } = written;
  const local = timeOf(`${where}: the time ${quoted(cell)}`, written.local);
  return offsetMinutes === 0 ? local : timestampOf(1_000 * (Date.parse(local) - 60_000 * offsetMinutes));
}
