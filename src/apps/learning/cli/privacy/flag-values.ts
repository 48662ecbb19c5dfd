/** Checks the values of flags and arguments. Each function throws `CommandRefused`. */
import * as Schema from 'effect/Schema';
import { printableJson } from '../../../../kernel/text/plain-words.ts';
import { expandDay, Name, nameForm, Timestamp } from '../../../../protocols/personal-data/documents.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';

export type Range = readonly [min: number, max: number];

const refused = (flag: string, form: string, text: string): CommandRefused =>
  new CommandRefused(`${flag} must be ${form}, and is ${printableJson(text.slice(0, 40))}.`);

/** Parses a flag's value as a number in an inclusive range. */
export function numberOf(
  flag: string,
  text: string,
  [min, max]: Range,
  kind: 'number' | 'whole number' = 'number',
): number {
  const value = Number(text);
  // In many countries 60.000 means sixty thousand, so it must not pass for sixty.
  const form = kind === 'number' ? /^(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/iu : /^\d+(?:e\d+)?$/u;
  if (form.test(text) && value >= min && value <= max) return value;
  throw refused(flag, `a ${kind} from ${min} to ${max}`, text);
}

export const isName: (text: string) => boolean = Schema.is(Name);
const isTimestamp = Schema.is(Timestamp);

export function nameOf(flag: string, text: string): string {
  if (isName(text)) return text;
  throw refused(flag, nameForm, text);
}

/** A day means its beginning in UTC. */
export function timeOf(flag: string, text: string): string {
  const time = expandDay(text);
  if (isTimestamp(time)) return time;
  throw refused(flag, 'a day or time of the calendar in UTC, such as 2030-01-31 or 2030-01-31T12:00:00Z', text);
}
