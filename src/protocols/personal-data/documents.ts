/** What consent manifests and artifacts share: JSON documents with times in UTC, and a hash of their own content. */
import * as Schema from 'effect/Schema';
import { sha256Pure } from '../../crypto/digest.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { compareText } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';

const secondsPerDay = 86_400;

/**
 * Days from 1970 to the first of a month (H. Hinnant, "chrono-Compatible Low-Level Date Algorithms"). Month 13 is the
 * next January.
 */
function daysBefore(year: number, month: number): number {
  const [y, m] = month > 2 ? [year, month - 3] : [year - 1, month + 9];
  return (
    365 * y + Math.floor(y / 4) - Math.floor(y / 100) + Math.floor(y / 400) + Math.floor((153 * m + 2) / 5) - 719_468
  );
}

/** RFC 3339 in UTC, rounded down to seconds. Such texts are ordered like their times. `atUs` counts from 1970. */
export function timestampOf(atUs: Micros): string {
  const seconds = Math.floor(atUs / 1_000_000);
  const days = Math.floor(seconds / secondsPerDay);
  let year = 1968 + Math.floor(days / 365.25);
  let month = 1;
  while (daysBefore(year + 1, 1) <= days) year += 1;
  while (daysBefore(year, month + 1) <= days) month += 1;
  const rest = seconds - days * secondsPerDay;
  const [MM, DD, hh, mm, ss] = [
    month,
    days - daysBefore(year, month) + 1,
    Math.floor(rest / 3_600),
    Math.floor(rest / 60) % 60,
    rest % 60,
  ].map((number) => String(number).padStart(2, '0'));
  return `${year}-${MM}-${DD}T${hh}:${mm}:${ss}Z`;
}

const timestampForm = 'a time in UTC, such as 2026-03-01T12:00:00Z';

function isCalendarDay(text: string): boolean {
  const [year, month, day] = text.slice(0, 10).split('-').map(Number) as [number, number, number];
  return !(day > daysBefore(year, month + 1) - daysBefore(year, month));
}

export const Timestamp = Schema.String.check(
  Schema.isPattern(/^\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])T(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\dZ$/u, {
    expected: timestampForm,
  }),
  Schema.makeFilter(isCalendarDay, { expected: 'a day that its month has' }),
);

/** A day means its beginning in UTC. Any other text stays as it is. */
export const expandDay = (text: string): string => (text.length === 10 ? `${text}T00:00:00Z` : text);

const dayForm = 'a day or a time in UTC, such as 2030-01-31 or 2030-01-31T12:00:00Z';

/** A text that `expandDay` turns into a `Timestamp`. */
export const DayOrTimestamp = Schema.String.annotate({ expected: dayForm }).check(
  Schema.makeFilter((text: string) => Schema.is(Timestamp)(expandDay(text)), { expected: dayForm }),
);

export const nameForm = 'a name of 1 to 128 letters, digits and . _ : @ -';

/** The name of a person, a data product or a purpose. */
export const Name = Schema.String.annotate({ expected: nameForm }).check(
  Schema.isPattern(/^[A-Za-z0-9][A-Za-z0-9._:@-]{0,127}$/u, { expected: nameForm }),
);

/** RFC 8785: keys in order, and no white space. */
function canonicalJson(value: unknown): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(canonicalJson).join(',')}]`;
  const fields = Object.entries(value).sort(([a], [b]) => compareText(a, b));
  return `{${fields.map(([key, field]) => `${JSON.stringify(key)}:${canonicalJson(field)}`).join(',')}}`;
}

/** The canonical JSON of all fields but `hash`. */
export function hashedBytesOf(document: object): Uint8Array {
  const { hash: _, ...content } = document as { readonly hash?: string };
  return new TextEncoder().encode(canonicalJson(content));
}

/** The document with its `hash`: the SHA-256 of the canonical JSON of all other fields. */
export function withHash<Document extends object>(document: Document): Document & { readonly hash: string } {
  return { ...document, hash: toHex(sha256Pure(hashedBytesOf(document))) };
}

export const hasOwnHash = (document: { readonly hash: string }): boolean => withHash(document).hash === document.hash;
