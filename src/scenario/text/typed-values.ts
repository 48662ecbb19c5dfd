/**
 * Guesses what was meant by a value that the schema refuses. Each guess is a *reading*.
 *
 * The caller tries the readings against the schema. A *sure* reading is applied, because nothing else can be meant, and
 * any other is shown as advice. Nothing here knows what a key means.
 */
import { parseNodeId } from '../../kernel/ids.ts';
import type { SourceNode, SourceValue } from './source.ts';

export interface Reading {
  readonly value: SourceValue;
  readonly sure: boolean;
}

/** What a value may mean, the likeliest first. `isWord` says that one of a list of words is wanted. */
export function readingsOf(node: SourceNode, plain: SourceValue, isWord: boolean): Reading[] {
  const { written } = node;
  const readings =
    typeof plain === 'string'
      ? listTextReadings(plain, isWord)
      : typeof plain === 'number'
        ? listNumberReadings(plain, written ?? String(plain))
        : typeof plain === 'boolean'
          ? (plain ? ['on', 'yes', 'true'] : ['off', 'no', 'false']).map(sure)
          : plain === null
            ? [sure({}), sure([]), ...(written === undefined ? [] : [doubtful(written)])]
            : Array.isArray(plain)
              ? listSequenceReadings(plain as readonly SourceValue[])
              : listMapReadings(plain as Readonly<Record<string, SourceValue>>);
  // A number, a boolean or a list may be the beginning of a name or a sentence.
  const asText = plain === null || typeof plain === 'string' || written === undefined ? [] : [sure(written)];
  const seen = new Set([JSON.stringify(plain)]);
  return [...asText, ...readings].filter(({ value }) => {
    const text = JSON.stringify(value);
    return !seen.has(text) && seen.add(text) !== undefined;
  });
}

const sure = (value: SourceValue): Reading => ({ value, sure: true });
const doubtful = (value: SourceValue): Reading => ({ value, sure: false });

const isNumber = /^-?\d+(?:\.\d+)?$/u;

function listTextReadings(text: string, isWord: boolean): Reading[] {
  const signs = withPlainSigns(text);
  const united = withPlainUnits(signs);
  const numbers = withPlainNumbers(united);
  const texts = [signs, united, numbers.text];
  const scalars = texts.flatMap((one): SourceValue[] => (isNumber.test(one) ? [one, Number(one)] : [one]));
  const words = signs.toLowerCase();
  const truth = ['yes', 'on', 'true', 'y'].includes(words)
    ? [true]
    : ['no', 'off', 'false', 'n'].includes(words)
      ? [false]
      : [];
  const range = /^(\d+) *(?:-|\.{3}|to) *(\d+)$/u.exec(numbers.text);
  const items = signs
    .split(/ *[,;] */u)
    .filter((item) => item !== '')
    .map((item) => (/^\d+$/u.test(item) ? Number(item) : item));
  const slug = words.replaceAll(/[ _]+/gu, '-');
  return [
    ...scalars.map((value) => ({ value, sure: numbers.sure })),
    ...truth.map(sure),
    ...(range === null ? [] : [sure(`${range[1]}..${range[2]}`)]),
    { value: words, sure: isWord },
    ...[slug, words.replaceAll(/[ _]+/gu, ' ')].map(doubtful),
    ...flowOf(signs),
    ...nodesOf(items),
    sure(items),
  ];
}

/** Names where a selection is meant, and bytes a second where bits are. */
function nodesOf(items: readonly SourceValue[]): Reading[] {
  const [first] = items;
  if (typeof first !== 'string') return [];
  const bytes = /^(\d+(?:\.\d+)?) ?([kMG])B\/s$/u.exec(first);
  if (bytes !== null) return [doubtful(`${Number((Number(bytes[1]) * 8).toPrecision(12))} ${bytes[2]}bit/s`)];
  if (items.every((item) => parseNodeId(String(item)) !== undefined)) {
    return [sure(items.length === 1 ? { id: first } : { ids: items })];
  }
  return items.length === 1 && /^[a-z][a-z-]*$/u.test(first) ? [doubtful({ [first]: 'all' })] : [];
}

/** `profile: wan, loss: 1%` behind a key that wants keys and values. */
function flowOf(text: string): Reading[] {
  const pairs = text.split(/, */u).map((pair) => /^([\p{L}_][\p{L}\p{N}_.-]*): +([^:{}[\]]+)$/u.exec(pair));
  if (pairs.includes(null)) return [];
  return [
    sure(Object.fromEntries(pairs.map((pair) => [pair![1]!, isNumber.test(pair![2]!) ? Number(pair![2]) : pair![2]!]))),
  ];
}

/** A number without a unit; 0 means the same in every unit. */
function listNumberReadings(value: number, written: string): Reading[] {
  if (value === 0) return ['0s', '0%', '0 B', '0 bit/s', '0ppm', '0 FLOP/s'].map(sure);
  const share = value > 0 && value < 1 ? `${Number((value * 100).toPrecision(12))}%` : `${written}%`;
  const quantities = ['s', ' MiB', ' Mbit/s', 'ppm', ' GFLOP/s'].map((unit) => `${written}${unit}`);
  return [sure([value]), ...[share, ...quantities, `>= ${written}`].map(doubtful)];
}

const isMap = (value: SourceValue): boolean => typeof value === 'object' && value !== null && !Array.isArray(value);

/** A list where keys and values are meant, or one value alone. */
function listSequenceReadings(items: readonly SourceValue[]): Reading[] {
  const entries = items.filter(isMap).flatMap((item) => Object.entries(item as object) as [string, SourceValue][]);
  const isWhole =
    items.length > 0 && items.every(isMap) && new Set(entries.map(([key]) => key)).size === entries.length;
  return [...(isWhole ? [sure(Object.fromEntries(entries))] : []), ...(items.length === 1 ? [sure(items[0]!)] : [])];
}

/** Keys and values where a list is meant: an item for each key, items by their ids, or one item. */
function listMapReadings(map: Readonly<Record<string, SourceValue>>): Reading[] {
  const entries = Object.entries(map);
  const named = entries.map(([id, value]) => (isMap(value) ? { id, ...(value as object) } : null));
  return [
    sure(entries.map(([key, value]) => ({ [key]: value }))),
    ...(named.includes(null) ? [] : [sure(named)]),
    sure([map]),
  ];
}

/** One form of signs that look alike: widths, dashes, spaces, comparisons; typographic quotes around a text go. */
function withPlainSigns(text: string): string {
  return text
    .normalize('NFKC')
    .replaceAll(/[\u2010-\u2015\u2212]/gu, '-')
    .replaceAll(/≥|=>/gu, '>=')
    .replaceAll(/≤|=</gu, '<=')
    .replaceAll(/\s+/gu, ' ')
    .trim()
    .replace(/^[“„‟"'«‘‚](.*)[”“"'»’‘]$/u, '$1')
    .trim();
}

/** Spellings of units that can mean no other one, in small letters. */
const unitSpellings: readonly (readonly [unit: string, spellings: RegExp])[] = [
  ['us', /^(?:[µμ]s|usecs?|microseconds?|micros|us)$/u],
  ['ms', /^(?:msecs?|milliseconds?|millis|ms)$/u],
  ['s', /^(?:secs?|seconds?|s)$/u],
  ['m', /^(?:mins?|minutes?)$/u],
  ['h', /^(?:hrs?|hours?|h)$/u],
  ['%', /^(?:percent|per cent|pct)$/u],
  ['ppm', /^ppm$/u],
  ['GiB', /^gib$/u],
  ['MiB', /^mib$/u],
  ['KiB', /^kib$/u],
  ['B', /^bytes?$/u],
  ['Gbit/s', /^(?:gbps|gbit|gbit\/s|gbit\/sec)$/u],
  ['Mbit/s', /^(?:mbps|mbit|mbit\/s|mbit\/sec)$/u],
  ['kbit/s', /^(?:kbps|kbit|kbit\/s|kbit\/sec)$/u],
  ['TFLOP/s', /^tflop(?:s|\/s|s\/s)$/u],
  ['GFLOP/s', /^gflop(?:s|\/s|s\/s)$/u],
  ['MFLOP/s', /^mflop(?:s|\/s|s\/s)$/u],
];

/** The same text with units as scenarios have them: `2 sec` → `2s`. */
function withPlainUnits(text: string): string {
  return text.replaceAll(/(?<=\d) *(per cent|[\p{L}µμ]+(?:\/[a-z]+)?)/giu, (whole, spelling: string) => {
    const unit = unitSpellings.find(([, spellings]) => spellings.test(spelling.toLowerCase()))?.[0];
    return unit === undefined ? whole : /^[A-Z]|\//u.test(unit) ? ` ${unit}` : unit;
  });
}

/**
 * The same text with numbers as programs write them: decimal points, and no sign between thousands. `1,000` may be a
 * thousand or one with three decimals, so it is not sure.
 */
function withPlainNumbers(text: string): { readonly text: string; readonly sure: boolean } {
  let isSure = true;
  const plain = text.replaceAll(/(?<!\d)\d+(?:[.,'_ ]\d+)+/gu, (number) => {
    const signs = [...new Set(number.replaceAll(/\d/gu, ''))];
    const last = number.replaceAll(/\d/gu, '').at(-1)!;
    const whole = number.slice(0, number.lastIndexOf(last));
    const fraction = number.slice(number.lastIndexOf(last) + 1);
    const isGrouped = (digits: string): boolean => /^[1-9]\d{0,2}(?:[.,'_ ]\d{3})+$/u.test(digits);
    const digits = (grouped: string): string => grouped.replaceAll(/\D/gu, '');
    if (signs.length === 1 && number.replaceAll(/\d/gu, '').length === 1 && (last === ',' || last === '.')) {
      if (last === '.') return number;
      if (isGrouped(number)) isSure = false;
      return isGrouped(number) ? digits(number) : `${whole}.${fraction}`;
    }
    if (signs.length === 1) return isGrouped(number) ? digits(number) : number;
    return signs.length === 2 && (last === ',' || last === '.') && isGrouped(whole)
      ? `${digits(whole)}.${fraction}`
      : number;
  });
  return { text: plain, sure: isSure };
}
