/**
 * Formats the JSON values of snapshots and messages. Bytes arrive as `{"$bytes": hex}`, non-finite numbers as
 * `{"$number": "NaN"}`, and large values as digest and length (src/kernel/blobs.ts); all three are shown as leaves.
 */
import { withTimerNames } from '../../src/kernel/timer-names.ts';

export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };

type Branch = Exclude<Json, null | boolean | number | string>;

const textMax = 300;
const summaryMax = 64;

/** Whether a value has parts to be opened. */
export function isBranch(value: Json | undefined): value is Branch {
  return (
    typeof value === 'object' && value !== null && specialText(value) === undefined && Object.keys(value).length > 0
  );
}

/** The parts of a value by name; a list's are numbered. */
export function entriesOf(value: Branch): [string, Json][] {
  return Object.entries(value as Record<string, Json>);
}

function specialText(value: object): string | undefined {
  const { $bytes: bytes, $number: number, blob, bytes: length, ...rest } = value as Record<string, unknown>;
  if (typeof blob === 'string' && typeof length === 'number' && Object.keys(rest).length === 0) {
    return `blob ${blob.slice(0, 12)}… (${length.toLocaleString('en')} bytes)`;
  }
  if (typeof bytes === 'string') {
    return bytes.length <= 64 ? `0x${bytes}` : `0x${bytes.slice(0, 24)}… (${bytes.length / 2} bytes)`;
  }
  return typeof number === 'string' ? number : undefined;
}

/** A value without parts. */
export function leafText(value: Json | undefined): string {
  if (value === undefined) return '–';
  if (typeof value === 'object' && value !== null) return specialText(value) ?? (Array.isArray(value) ? '[]' : '{}');
  if (typeof value !== 'string') return String(value);
  return value.length > textMax ? `${value.slice(0, textMax)}… (${value.length} characters)` : value;
}

/** The beginning of a value in one line, for a branch that is closed. */
export function summaryText(value: Branch): string {
  if (Array.isArray(value)) return value.length === 1 ? '1 entry' : `${value.length} entries`;
  const parts = entriesOf(value).map(([key, inner]) => (isBranch(inner) ? key : `${key}: ${leafText(inner)}`));
  const text = withTimerNames(parts.join(', '));
  return text.length > summaryMax ? `${text.slice(0, summaryMax)}…` : text;
}
