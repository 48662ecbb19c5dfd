/**
 * Parses a table cell as a number, a string or a missing value.
 *
 * People write 1234.5 as 1,234.5 or 1.234,5, as 1 234,5 or 1'234.5, with a currency sign or a percent sign. Which of
 * comma and point is the decimal mark is decided for a whole file (table-files.ts), never per cell.
 */
import { truncated } from '../../../kernel/text/plain-words.ts';

/** The decimal mark of a file. */
export type Decimal = 'point' | 'comma';

/** An integer or decimal number with an optional exponent and no thousands separators. */
const plainForm = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/u;
/**
 * Numbers with digit grouping, by decimal mark; Indian groups have two digits except for the last. The first group does
 * not begin with 0, because 0.123 is a fraction in every file.
 */
const groupForms = {
  point: /^([+-]?)([1-9]\d{0,2}(?:,\d{2,3})*,\d{3}|[1-9]\d{0,2}(?:'\d{3})+|[1-9]\d{0,2}(?: \d{3})+)((?:\.\d*)?)$/u,
  comma: /^([+-]?)([1-9]\d{0,2}(?:\.\d{3})+|[1-9]\d{0,2}(?:'\d{3})+|[1-9]\d{0,2}(?: \d{3})+)((?:,\d*)?)$/u,
} as const;

/**
 * Larger integers may lose digits as doubles, so they are kept as strings; they are identifiers, such as article
 * numbers.
 */
const wholeMax = 1e15;

/** Parses a number without grouping, currency or percent signs; NaN for anything else. */
export function plainNumber(text: string, decimal: Decimal): number {
  const written = decimal === 'comma' && text.includes(',') ? text.replace(',', '.') : text;
  if (decimal === 'comma' && text.includes('.')) return Number.NaN;
  const value = plainForm.test(written) ? Number(written) : Number.NaN;
  return Number.isFinite(Math.fround(value)) ? value : Number.NaN;
}

/** Parses a human-formatted number; NaN if the cell is not a number or is too large for float32. */
export function writtenNumber(cell: string, decimal: Decimal): number {
  // Most texts begin with a letter, and no number does.
  if (/^[A-Za-z]/u.test(cell)) return Number.NaN;
  let text = /^[\u0020-\u007e]*$/u.test(cell)
    ? cell.trim()
    : cell.normalize('NFKC').trim().replaceAll(/[−–]/gu, '-').replaceAll(/[’`]/gu, "'");
  const plain = plainNumber(text, decimal);
  if (!Number.isNaN(plain)) return plain;
  const isNegative = /^\(.*\)$/u.test(text); // as accountants write it
  if (isNegative) text = text.slice(1, -1);
  const isPercent = text.endsWith('%');
  text = (isPercent ? text.slice(0, -1) : text)
    .replace(/^([+-]?)\p{Sc} ?/u, '$1')
    .replace(/ ?\p{Sc}$/u, '')
    .trim();
  const groups = groupForms[decimal].exec(text);
  if (groups !== null) text = groups[1]! + groups[2]!.replaceAll(/[ ,.']/gu, '') + groups[3]!;
  const value = plainNumber(text, decimal);
  return (isNegative ? -value : value) / (isPercent ? 100 : 1);
}

/** The decimal mark that a cell implies; `either` if it is ambiguous (1.234), undefined if it gives no evidence. */
export function decimalShownBy(cell: string): Decimal | 'either' | undefined {
  const text = cell.trim();
  if (!/[.,]/u.test(text)) return undefined;
  const point = writtenNumber(text, 'point');
  const comma = writtenNumber(text, 'comma');
  if (Number.isNaN(point)) return Number.isNaN(comma) ? undefined : 'comma';
  return Number.isNaN(comma) ? 'point' : 'either';
}

/** Missing-value markers used by pandas, R, databases, spreadsheets and data set archives. */
const missingMarks = new Set([
  '',
  '?',
  'NA',
  'N/A',
  'n/a',
  'N.A.',
  'n.a.',
  'NaN',
  'nan',
  'NAN',
  '-nan',
  '-NaN',
  'null',
  'NULL',
  'Null',
  '<NA>',
  '\\N',
  '#NA',
  '#N/A',
  '#DIV/0!',
  '#VALUE!',
  '#REF!',
  '#NAME?',
  '#NUM!',
  '#NULL!',
]);
/** Markers that mean a missing value in a numeric column, but may be real values in a text column. */
const weakMarks = new Set(['-', '--', '–', '—', '.', '..', '*', 'None', 'none', 'NONE']);

export const isMissing = (text: string): boolean => missingMarks.has(text);
export const isWeaklyMissing = (text: string): boolean => weakMarks.has(text);

/** Invisible text: terminal colour codes; control characters, soft hyphens, zero-width spaces and direction marks. */
const colour = /\p{Cc}\[[\d;]*m/gu;
const invisible = /[\p{Cc}\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff]/gu;

/**
 * Normalises a string so that strings that look alike are equal: Unicode NFC, trimmed, single spaces, no invisible
 * characters.
 */
export function visibleText(cell: string): string {
  if (/^[!-~]*$/u.test(cell)) return cell;
  return cell.normalize('NFC').replaceAll(colour, '').replaceAll(/\s+/gu, ' ').replaceAll(invisible, '').trim();
}

/** Normalises a category name; equal numbers, such as 1, 01 and 1.0, give the same name. */
export function categoryText(cell: string, decimal: Decimal): string {
  const text = visibleText(cell);
  const value = plainNumber(text, decimal);
  return Number.isNaN(value) || /\d{16}/u.test(text) || Math.abs(value) >= wholeMax
    ? text
    : String(value === 0 ? 0 : value);
}

/** Common formats of dates and times. */
const dateForms = [
  /^\d{4}[-/.]\d{1,2}[-/.]\d{1,2}(?:[ T].*)?$/u,
  /^\d{1,2}[-/.]\d{1,2}[-/.](?:\d{4}|\d{2})(?:[ T].*)?$/u,
  /^\d{1,2}:\d{2}(?::\d{2}(?:[.,]\d+)?)?(?: ?[APap]\.?[Mm]\.?)?$/u,
  /^(?:\p{L}+,? )?\d{1,2}(?:st|nd|rd|th|\.)?[ -]\p{L}{3,}\.?,?[ -]\d{2,4}(?: .*)?$/u,
  /^(?:\p{L}+,? )?\p{L}{3,}\.? \d{1,2}(?:st|nd|rd|th)?,? \d{4}(?: .*)?$/u,
] as const;

export const isDate = (text: string): boolean => dateForms.some((form) => form.test(text));

/** Longer strings from a file are truncated in messages. */
const quotedMax = 40;
export const quoted = (text: string): string =>
  JSON.stringify(text.length > quotedMax ? `${truncated(text, quotedMax)}…` : text);

/** 1 to 10^15. */
const powersOfTen = Float64Array.from({ length: 16 }, (_, power) => Number(`1e${power}`));

/**
 * Fast parser for the most common number format: a sign, up to 15 digits and one decimal mark; NaN for anything else.
 * Its digits and the power of ten that divides them are exact, so that the quotient is the nearest double (W. D.
 * Clinger, "How to read floating point numbers accurately", PLDI 1990). It takes a third of the time of the engine's
 * own parser.
 */
export function quickNumber(cell: string, mark: number): number {
  const { length } = cell;
  const sign = cell.charCodeAt(0) === 0x2d ? 1 : 0;
  if (length === sign || length > 16 + sign) return Number.NaN;
  let digits = 0;
  let markAt = -1;
  for (let at = sign; at < length; at += 1) {
    const code = cell.charCodeAt(at);
    if (code >= 0x30 && code <= 0x39) digits = digits * 10 + code - 0x30;
    else if (code === mark && markAt < 0 && length > sign + 1) markAt = at;
    else return Number.NaN;
  }
  if (markAt < 0) return length > 15 + sign ? Number.NaN : sign === 1 ? -digits : digits;
  const value = digits / powersOfTen[length - markAt - 1]!;
  return sign === 1 ? -value : value;
}
