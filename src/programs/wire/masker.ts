/** Replaces credentials in what is shown of programs. Traces keep them, because a replay needs every byte. */
import { counted } from '../../kernel/plain-words.ts';
import { findCredentials, isHarmless, isSecretName, type Range } from './credentials.ts';
import { bytesOfLatin1, latin1Of } from './reading.ts';

/** Stands for a credential of any length. */
export const mask = '***';

/** A shorter secret cannot be told from other text. */
const secretLengthMin = 4;
/** A shorter secret is masked only where it is a whole word. */
const distinctLengthMin = 8;
/** The name of a field is sought so far before a range of bytes. */
const contextBytes = 16_384;

/** A secret as it is written plainly, in a URL, in JSON, and in UTF-8 that is read byte by byte. */
const listSpellings = (secret: string): string[] => [
  secret,
  encodeURIComponent(secret.toWellFormed()),
  JSON.stringify(secret).slice(1, -1),
  latin1Of(new TextEncoder().encode(secret)),
];

/** Where a text has a secret, or its beginning before an ellipsis. */
function findSecret(text: string, secret: string): Range[] {
  const found: Range[] = [];
  const beginning = secret.slice(0, secretLengthMin);
  for (let start = text.indexOf(beginning); start >= 0; start = text.indexOf(beginning, start + 1)) {
    let end = start;
    while (end < text.length && text[end] === secret[end - start]) end += 1;

    const isComplete = end - start === secret.length || text[end] === '…';
    const isWord = !/[a-z\d]/iu.test(`${text[start - 1] ?? ''}${text[end] ?? ''}`);
    if (isComplete && (isWord || secret.length >= distinctLengthMin)) found.push([start, end]);
  }
  return found;
}

/** Masks what looks like a credential, and the given secrets wherever they stand. */
export class Masker {
  readonly #secrets: readonly string[];

  constructor(secrets: readonly string[] = []) {
    this.#secrets = [...new Set(secrets.filter(({ length }) => length >= secretLengthMin).flatMap(listSpellings))];
  }

  /** A text, or a range of it. A credential that lies only partly in the range is masked too. */
  maskText(text: string, [from, to]: Range = [0, text.length]): string {
    const ranges = [...findCredentials(text), ...this.#secrets.flatMap((secret) => findSecret(text, secret))]
      .filter(([start, end]) => start < to && end > from)
      .sort(([a], [b]) => a - b);

    let shown = '';
    let position = from;
    for (const [start, end] of ranges) {
      if (start > position || shown === '') shown += text.slice(position, start) + mask;
      position = Math.max(position, end);
    }
    return shown + text.slice(position, to);
  }

  /** A range of a stream. */
  maskBytes(stream: Uint8Array, [from, to]: Range): Uint8Array {
    const first = Math.max(0, from - contextBytes);
    const context = latin1Of(stream.subarray(first, to + contextBytes));
    return bytesOfLatin1(this.maskText(context, [from - first, to - first]));
  }

  /** A copy of plain data with all its texts masked, and with a mask for each secret field. Bytes become their number. */
  maskValue<Data>(value: Data): Data {
    if (typeof value === 'string') return this.maskText(value) as Data;
    if (value instanceof Uint8Array) return counted(value.length, 'byte') as Data;
    if (Array.isArray(value)) return value.map((item: unknown) => this.maskValue(item)) as Data;
    if (Object.prototype.toString.call(value) !== '[object Object]') return value;

    const fields = Object.entries(value as object).map(([name, part]: [string, unknown]) => {
      const isNested = typeof part === 'object' && part !== null;
      const isSecret = isSecretName(name) && (isNested || !isHarmless(name, String(part)));
      const isNameSecret = name.length >= distinctLengthMin && this.#secrets.includes(name);
      return [isNameSecret ? mask : name, isSecret ? mask : this.maskValue(part)];
    });
    return Object.fromEntries(fields) as Data;
  }
}
