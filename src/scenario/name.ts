/** The name of a scenario, which may be in any script, and the names that are derived from it. */
import * as Schema from 'effect/Schema';
import { hashOfText } from '../kernel/hashing/short-hash.ts';
import { truncated } from '../kernel/text/plain-words.ts';

const nameLengthMax = 80;
/**
 * A file's name may have 255 bytes, and must leave room for a seed, a digest or an extension after the scenario's name.
 */
const nameBytesMax = 180;

/** The part of the rule that concerns ASCII. It enters the JSON Schema, whose readers may not know `\p{…}`. */
const dashedWords = /^[^ -/:-`{-~]+(?:-[^ -/:-`{-~]+)*$/u;

/** Letters, digits and marks; the joiners of Persian and Indic scripts; the dots of Catalan, Japanese and Tibetan. */
const wordCharacters = /^[\p{L}\p{N}](?:[\p{L}\p{N}\p{M}·・་-]|\p{Join_Control})*$/u;

const isLowerCaseName = (name: string): boolean => wordCharacters.test(name) && name === name.toLowerCase();
const fitsFileName = (name: string): boolean => new TextEncoder().encode(name).length <= nameBytesMax;

const expected = 'a name in lower case with dashes';

/** The name of a scenario or study. It is kept as it was written, without Unicode normalization. */
export const ScenarioName = Schema.String.check(
  Schema.isPattern(dashedWords, { expected }).abort(),
  Schema.isMaxLength(nameLengthMax).abort(),
  Schema.makeFilter(isLowerCaseName, { expected }),
  Schema.makeFilter(fitsFileName, { expected: `a name of at most ${nameBytesMax} bytes in UTF-8` }),
);

/** Whether two names are equal, even if one has `ö` as one character and the other as `o` and a mark. */
export const isSameName = (one: string, other: string): boolean => one.normalize() === other.normalize();

/** Appends an ending such as `-shrunk`, and shortens the name as far as a valid one needs. */
export function appendToName(name: string, ending: string): string {
  let start = truncated(name, nameLengthMax - ending.length);
  while (!fitsFileName(start + ending) || start.endsWith('-')) start = truncated(start, start.length - 1);
  return start + ending;
}

/**
 * Converts a name for places that take only ASCII: DNS labels, and trainings in the frozen node API. An ASCII name is
 * returned unchanged. Any other name becomes its Latin letters and a hash, within `lengthMax`. Deployments are
 * identified by the result, so this function must never change.
 */
export function toAsciiName(name: string, lengthMax: number = nameLengthMax): string {
  if (/^[ -~]*$/u.test(name)) return name;
  const hash = hashOfText(name.normalize()).toString(16).padStart(8, '0').slice(-8);
  // The way through upper case turns ß into ss.
  const unmarked = name.normalize('NFKD').toUpperCase().toLowerCase().replaceAll(/\p{M}/gu, '');
  const words = unmarked.match(/[a-z][a-z\d]*/gu) ?? ['scenario'];
  const start = words.join('-').slice(0, lengthMax - hash.length - 1);
  return `${start.replace(/-$/u, '')}-${hash}`;
}
