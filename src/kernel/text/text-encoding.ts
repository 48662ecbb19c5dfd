/** Turns the bytes of a user's file into text. Also decodes the escapes of URLs. */

/** A large file is decoded in pieces of this size, so that its text is never in memory at once. */
const pieceBytes = 1024 * 1024;

/** Why a file is no text that can be trusted. */
export interface TextProblem {
  /** The end of a sentence about the file. */
  readonly message: string;
  readonly at?: { readonly line: number; readonly column: number };
}

export interface DecodedText {
  /** A name that TextDecoder knows. */
  readonly encoding: string;
  /** The text without its byte order mark. Bytes that do not fit the encoding are U+FFFD. */
  readonly text: string;
  /** The same text in pieces, for a large file. */
  readonly pieces: () => Iterable<string>;
  readonly problem: TextProblem | undefined;
}

/** A code page, or a clause that says why none was chosen. */
export type CodePageGuess = { readonly page: string } | { readonly whyNone: string };

/**
 * The text of a file in UTF-8, or in UTF-16 if it begins with a byte order mark or a Latin letter (YAML 1.2 §5.2).
 *
 * Older encodings can only be guessed, and a guess must not change what a scenario or a key means. So only tables pass
 * `guessCodePage`. It is never asked about valid UTF-8.
 */
export function decodeText(bytes: Uint8Array, guessCodePage?: () => CodePageGuess): DecodedText {
  const [first, second] = bytes;
  let encoding = 'UTF-8';
  if ((first === 0xff && second === 0xfe) || second === 0) encoding = 'UTF-16LE';
  if ((first === 0xfe && second === 0xff) || first === 0) encoding = 'UTF-16BE';

  const head = new TextDecoder(encoding).decode(bytes.subarray(0, 1_024));
  if (/^[^\r\n]*\0/u.test(head)) return decodedAs(bytes, encoding, { message: 'is not text' });
  if (findOddPiece(bytes, encoding) === undefined) return decodedAs(bytes, encoding);
  if (head.includes('\0')) {
    const lines = head.slice(0, head.indexOf('\0')).split(/\r\n?|\n/u);
    return decodedAs(bytes, encoding, {
      message: 'is not text',
      at: { line: lines.length, column: lines.at(-1)!.length + 1 },
    });
  }
  if (first === 0 || second === 0) return decodedAs(bytes, encoding, { message: 'is not text' });

  const guess = encoding === 'UTF-8' ? guessCodePage?.() : undefined;
  if (guess !== undefined && 'page' in guess) return decodedAs(bytes, guess.page, findOddByte(bytes, guess.page));
  return decodedAs(bytes, encoding, findOddByte(bytes, encoding, guess?.whyNone));
}

const decodedAs = (bytes: Uint8Array, encoding: string, problem?: TextProblem): DecodedText => ({
  encoding,
  problem,
  pieces: () => decodePieces(bytes, encoding),
  get text() {
    return [...decodePieces(bytes, encoding)].join('');
  },
});

/** The text of a file in UTF-8 or UTF-16. For any other file, throws `Refused` with the place of the first odd byte. */
export function requireText(
  file: string,
  bytes: Uint8Array,
  Refused: new (message: string, file: string) => Error,
): string {
  const { text, problem } = decodeText(bytes);
  if (problem === undefined) return text;
  const { at, message } = problem;
  throw new Refused(at === undefined ? `${file} ${message}` : `${file}:${at.line}:${at.column}: ${message}`, file);
}

/** Always streams, because some releases of Node otherwise read Windows-1252 as Latin-1, which has no € or “. */
export function* decodePieces(bytes: Uint8Array, encoding: string, { isStrict = false } = {}): Generator<string> {
  const decoder = new TextDecoder(encoding, { fatal: isStrict });
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    const piece = decoder.decode(bytes.subarray(at, at + pieceBytes), { stream: true });
    yield at + pieceBytes < bytes.length ? piece : piece + decoder.decode();
  }
}

/** A decoder reads a byte that a code page of Windows leaves undefined as an invisible control character. */
const hasUndefinedByte = (text: string, encoding: string): boolean =>
  encoding.startsWith('Windows-') && /[\x80-\x9f]/u.test(text);

/** The offset of the first piece that does not fit the encoding. */
function findOddPiece(bytes: Uint8Array, encoding: string): number | undefined {
  let offset = 0;
  try {
    for (const piece of decodePieces(bytes, encoding, { isStrict: true })) {
      if (hasUndefinedByte(piece, encoding)) return offset;
      offset += pieceBytes;
    }
    return undefined;
  } catch {
    return offset;
  }
}

/** Decodes the odd piece byte by byte, because a decoder does not say where it fails. */
function findOddByte(bytes: Uint8Array, encoding: string, remark?: string): TextProblem | undefined {
  const oddPiece = findOddPiece(bytes, encoding);
  if (oddPiece === undefined) return undefined;

  const decoder = new TextDecoder(encoding, { fatal: true });
  const at = { line: 1, column: 1 };
  let odd = 0;
  let lastLetter = '';
  try {
    for (let start = 0; start < bytes.length;) {
      const end = start + (start < oddPiece ? pieceBytes : 1);
      const text = decoder.decode(bytes.subarray(start, end), { stream: true });
      start = end;
      if (hasUndefinedByte(text, encoding)) break;
      if (text === '') continue;
      const lines = (lastLetter === '\r' ? text.replace(/^\n/u, '') : text).split(/\r\n?|\n/u);
      at.line += lines.length - 1;
      at.column = (lines.length > 1 ? 1 : at.column) + lines.at(-1)!.length;
      [odd, lastLetter] = [end, text.at(-1)!];
    }
  } catch {
    // `at` is now the place of the odd byte.
  }
  const found = [`the byte 0x${bytes[odd]!.toString(16).toUpperCase().padStart(2, '0')}`, remark ?? []]
    .flat()
    .join(', ');
  return { message: `is not ${encoding} text: found ${found}; save the file as UTF-8`, at };
}

/** Decodes the percent escapes of a part of a URL. Text with an invalid escape is taken literally. */
export function decodePercents(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
