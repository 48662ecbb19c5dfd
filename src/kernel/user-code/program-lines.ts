/**
 * The kinds of observation for programs' output, and helpers that clean up logged lines for readers and for a search.
 */
import type { Value, ValueMap } from '../codec.ts';

/** The observation of a line that a program has logged. */
export const logKind = 'program-log';
/** The observation of a wait that only the simulation has caused. */
export const limitedKind = 'program-limited';
/** The observation of a query that waits for a lock of its own program's idle transaction. */
export const blockedKind = 'program-blocked';
/** The property that forbids the crashes which a restart policy tolerates. */
export const noCrashName = 'no program crashes';

/** A logged line without a terminal's colour codes. NestJS prints them even into a pipe. */
export const withoutColours = (line: string): string => line.replaceAll(/\p{Cc}\[[\d;]*m/gu, '');

const shapeWordsMax = 6;
const shapeLettersMax = 512;

/** The first words of a text that have no digits, so that `leader of term 7` and `leader of term 8` are alike. */
export function lineTemplateOf(text: string): string {
  const words = text.slice(0, shapeLettersMax).match(/[\p{L}\d_-]+/gu) ?? [];
  return words
    .filter((word) => !/\d/u.test(word))
    .slice(0, shapeWordsMax)
    .join(' ');
}

const levelPattern = /^(?:[1-6]0|trace|debug|verbose|info|warn|error|fatal)$/iu;
/** Milliseconds since 1970, or the same in the form of ISO 8601. */
const wallTimePattern = /^(?:\d{13}$|\d{4}-\d\d-\d\d[T ]\d\d:)/u;

const fits = (pattern: RegExp, value: Value | undefined): boolean =>
  typeof value !== 'object' && pattern.test(String(value));

/**
 * Splits a printed object into the program's own fields, and the fields that a logger such as pino adds to every line.
 */
export function separateLoggerFields(data: ValueMap): { readonly own: ValueMap; readonly ofLogger: ValueMap } {
  const { level, pid, hostname } = data;
  const levels = fits(levelPattern, level) ? ['level'] : [];
  const times = ['time', 'timestamp'].filter((name) => fits(wallTimePattern, data[name]));
  const origin = typeof pid === 'number' && typeof hostname === 'string' ? ['pid', 'hostname'] : [];
  // A level or a time alone is probably the program's own field.
  if (origin.length === 0 && (levels.length === 0 || times.length === 0)) return { own: data, ofLogger: {} };
  const added = new Set([...levels, ...times, ...origin]);
  const partOf = (isAdded: boolean): ValueMap =>
    Object.fromEntries(Object.entries(data).filter(([name]) => added.has(name) === isAdded));
  return { own: partOf(false), ofLogger: partOf(true) };
}

/** The program's own fields in a line that a logger has written as JSON; undefined for any other line. */
export function loggedFieldsIn(line: string): ValueMap | undefined {
  if (!line.startsWith('{"')) return undefined;
  try {
    const data = JSON.parse(line) as ValueMap;
    const { own } = separateLoggerFields(data);
    return own === data ? undefined : own;
  } catch {
    return undefined; // The line only begins like JSON, or has been cut.
  }
}
