/** What the owner of a table says about its columns of consent, where their names or answers do not tell. */
import { DatasetRefused } from '../dataset.ts';
import { columnNamed } from '../table/layout.ts';
import { quoted } from '../table/values.ts';

/** YAML reads an answer such as 2 or true as no text. */
type WrittenAnswer = string | number | boolean;

/** The answers with which a person consents (`yes`) or does not (`no`), whichever way the question is put. */
export type DeclaredAnswers = { readonly yes?: readonly WrittenAnswer[]; readonly no?: readonly WrittenAnswer[] };

/** What the owner says about a column that is not ignored. */
export type DeclaredColumn = DeclaredAnswers & { readonly holdsEnds?: boolean };

/** By the name of a column. With `ignore` it says nothing about this consent, and with `until` its dates end it. */
export type ConsentDeclarations = { readonly [column: string]: 'ignore' | 'until' | DeclaredAnswers };

/**
 * The declarations by the place of their column among `names`. Throws `DatasetRefused` for a column that is not there,
 * because the refusals in the column that was meant would go unread.
 */
export function placeDeclarations(
  file: string,
  names: readonly string[],
  declarations: ConsentDeclarations = {},
): Map<number, 'ignore' | DeclaredColumn> {
  const placed = new Map<number, 'ignore' | DeclaredColumn>();
  for (const [name, declared] of Object.entries(declarations)) {
    const place = columnNamed(file, names, name);
    if (place < 0) throw new DatasetRefused(file, `there is no column ${quoted(name)} to read consents from or ignore`);
    if (placed.has(place)) throw new DatasetRefused(file, `the column ${quoted(name)} is declared twice: keep one`);
    placed.set(place, declared === 'until' ? { holdsEnds: true } : declared);
  }
  return placed;
}

/** Tells an owner how to declare a column in YAML. `place` continues "consentColumns", as "in policy.yaml" does. */
export const adviseOnKey = (place: string): string =>
  `Say what the answers mean with consentColumns: { COLUMN: { yes: [ANSWER], no: [ANSWER] } } ${place}, ` +
  'or write COLUMN: ignore there if the column is something else';

/** Tells an owner how to say that the dates of a column end the consents. Renaming also works in a command. */
export const adviceOnEnds: string =
  'If it has the days on which the consents end, write consentColumns: { COLUMN: until }, or rename it to consent_until.';

/** Tells an owner how to declare a column in a command. */
export const adviceOnFlags: string =
  'Say what the answers mean with --means-yes "COLUMN=ANSWER" and --means-no "COLUMN=ANSWER", ' +
  'or name the column with --ignore-column if it is something else';
