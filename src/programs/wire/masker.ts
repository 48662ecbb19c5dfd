/**
 * Masks credentials in everything that is shown of a run. Traces keep the credentials, because a replay needs every
 * byte.
 */
import { counted } from '../../kernel/text/plain-words.ts';
import { findCredentials, isHarmless, isSecretName, type Range } from './credentials.ts';
import { bytesOfLatin1, latin1Of } from './reading.ts';

/** The text that replaces a credential of any length. */
export const mask = '***';

/** A shorter secret is not masked, because it cannot be distinguished from other text. */
const secretLengthMin = 4;
/** A shorter secret is masked only where it is a whole word. */
const distinctLengthMin = 8;
/** The beginning of a secret is masked even without an ellipsis, if it has at least this length. */
const cutLengthMin = 16;
/** How many bytes around a range are searched too, so that the name of a field before the range is found. */
const contextBytes = 16_384;

/** A secret as it is written plainly, in a URL, in JSON, HTML and quotes, and in UTF-8 that is read byte by byte. */
const listSpellings = (secret: string): string[] => [
  secret,
  encodeURIComponent(secret.toWellFormed()),
  JSON.stringify(secret).slice(1, -1),
  secret.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;'),
  secret.replaceAll("'", "''"),
  secret.replaceAll("'", String.raw`'\''`),
  latin1Of(new TextEncoder().encode(secret)),
];

/** The ranges in which a text contains a secret, or the beginning of a secret that was truncated. */
function findSecret(text: string, secret: string): Range[] {
  const ranges: Range[] = [];
  const beginning = secret.slice(0, secretLengthMin);
  for (let start = text.indexOf(beginning); start >= 0; start = text.indexOf(beginning, start + 1)) {
    let end = start;
    while (end < text.length && text[end] === secret[end - start]) end += 1;

    const isComplete = end - start >= Math.min(secret.length, cutLengthMin) || text[end] === '…';
    const isWord = !/[a-z\d]/iu.test(`${text[start - 1] ?? ''}${text[end] ?? ''}`);
    if (isComplete && (isWord || secret.length >= distinctLengthMin)) ranges.push([start, end]);
  }
  return ranges;
}

/** Whether a secret is an ordinary word, which Orrery's own output may use as a key, a column or a name. */
const isPlainWord = (secret: string): boolean => /^(?:[A-Za-z][a-z]{0,14}|[A-Z]{1,15})$/u.test(secret);

/** Whether a secret is *distinct*: it is neither a number, nor so short that texts contain it by chance. */
export function isDistinct(secret: string): boolean {
  if (/^[\d.]{0,17}$/u.test(secret)) return false;
  return secret.length >= distinctLengthMin || /^(?=.*\d).{6}/u.test(secret);
}

function replaceRanges(text: string, ranges: readonly Range[], [from, to]: Range): string {
  const overlapping = ranges.filter(([start, end]) => start < to && end > from).sort(([a], [b]) => a - b);
  let masked = '';
  let position = from;
  for (const [start, end] of overlapping) {
    if (start > position || masked === '') masked += text.slice(position, start) + mask;
    position = Math.max(position, end);
  }
  return masked + text.slice(position, to);
}

/** Masks everything that looks like a credential, and every occurrence of the given secrets. */
export class Masker {
  /** The secrets as they were given. */
  readonly secrets: readonly string[];
  readonly #spellings: readonly string[];
  readonly #distinctSpellings: readonly string[];

  constructor(secrets: readonly string[] = []) {
    this.secrets = [...new Set(secrets.filter(({ length }) => length >= secretLengthMin))];
    this.#spellings = [...new Set(this.secrets.flatMap(listSpellings))];
    const distinct = this.secrets.filter((secret) => isDistinct(secret) && !isPlainWord(secret));
    this.#distinctSpellings = [...new Set(distinct.flatMap(listSpellings))];
  }

  /** A masker that knows further secrets. */
  with(secrets: readonly string[]): Masker {
    return new Masker([...this.secrets, ...secrets]);
  }

  /** The spellings of all given secrets, or only of the secrets that do not occur in a text by chance. */
  listSpellings(which: 'all' | 'distinct'): readonly string[] {
    return which === 'all' ? this.#spellings : this.#distinctSpellings;
  }

  /** The credentials in a text that are recognized by a field's name or by their form. */
  listCredentialsIn(text: string): string[] {
    return findCredentials(text)
      .map((range) => text.slice(...range))
      .filter(isDistinct);
  }

  /** Masks a text, or returns a masked range of it. A credential that is only partly in the range is masked too. */
  maskText(text: string, range: Range = [0, text.length]): string {
    const secretRanges = this.#spellings.flatMap((secret) => findSecret(text, secret));
    return replaceRanges(text, [...findCredentials(text), ...secretRanges], range);
  }

  /** Masks only the given secrets that are distinct, so that JSON, HTML and commands keep their syntax. */
  maskKnown(text: string): string {
    const secretRanges = this.#distinctSpellings.flatMap((secret) => findSecret(text, secret));
    return replaceRanges(text, secretRanges, [0, text.length]);
  }

  /** Returns a masked range of a byte stream. */
  maskBytes(stream: Uint8Array, [from, to]: Range): Uint8Array {
    const first = Math.max(0, from - contextBytes);
    const context = latin1Of(stream.subarray(first, to + contextBytes));
    return bytesOfLatin1(this.maskText(context, [from - first, to - first]));
  }

  /**
   * A copy of plain data with all its texts masked, and with a mask for each secret field. Byte strings are replaced by
   * their length.
   */
  maskValue<Data>(value: Data): Data {
    if (typeof value === 'string') return this.maskText(value) as Data;
    if (value instanceof Uint8Array) return counted(value.length, 'byte') as Data;
    if (Array.isArray(value)) return value.map((item: unknown) => this.maskValue(item)) as Data;
    if (Object.prototype.toString.call(value) !== '[object Object]') return value;

    const fields = Object.entries(value as object).map(([name, part]: [string, unknown]) => {
      const isNested = typeof part === 'object' && part !== null;
      const isSecret = isSecretName(name) && (isNested || !isHarmless(name, String(part)));
      const isNameSecret = name.length >= distinctLengthMin && !isPlainWord(name) && this.#spellings.includes(name);
      return [isNameSecret ? mask : name, isSecret ? mask : this.maskValue(part)];
    });
    return Object.fromEntries(fields) as Data;
  }
}
