/** Rows of a table's text, by papaparse (RFC 4180), each with the line in which it begins. */
import Papa from 'papaparse';
import { DatasetRefused } from '../dataset.ts';

/** Field separators; `spaces` matches any number of consecutive spaces. */
export const separators = { comma: ',', semicolon: ';', tab: '\t', bar: '|', spaces: ' ' } as const;
export type Separator = keyof typeof separators;

export interface Row {
  /** From 1, as an editor counts. */
  readonly line: number;
  readonly fields: readonly string[];
}

/** Maximum row length; without it an unclosed quote would consume the rest of the file. */
export const rowCharactersMax = 8 * 1024 * 1024;
/** So much text is parsed at once. Its cells are then garbage before the collector would copy them. */
const partCharacters = 32 * 1024;
/** Parsing gives up after this many misplaced quotes in an unfinished row. */
const problemsMax = 100;

interface Parsed {
  readonly data: readonly (readonly string[])[];
  readonly errors: readonly { readonly message: string; readonly row?: number }[];
  readonly meta: { readonly cursor: number };
}

function parse(text: string, separator: Separator, isWhole: boolean): Parsed {
  return new Papa.Parser({ delimiter: separators[separator], newline: '\n' }).parse(text, 0, !isWhole) as Parsed;
}

/**
 * Collapses runs of whitespace, which does not change the meaning of a field. If spaces are the separator, lines are
 * trimmed too, except at the end of the chunk, where a space may precede a field of the next chunk. In text with
 * quotes, collapsing keeps papaparse from scanning all spaces after each quote.
 */
function singleSpaced(text: string, separator: Separator): string {
  if (separator === 'spaces') return text.replaceAll(/[^\S\n]+/gu, ' ').replaceAll(/^ | (?=\n)/gmu, '');
  return text.includes('"') ? text.replaceAll(separator === 'tab' ? /[^\S\n\t]{2,}/gu : /[^\S\n]{2,}/gu, ' ') : text;
}

function* cutIntoParts(pieces: Iterable<string>, nextLength: () => number): Generator<string> {
  for (let piece of pieces) {
    while (piece !== '') {
      const length = nextLength();
      yield piece.slice(0, length);
      piece = piece.slice(length);
    }
  }
}

/**
 * All rows, empty ones included. Throws `DatasetRefused`. `keepsSpaces` is for text that has been read without it:
 * with misplaced quotes, it takes quadratic time.
 */
export function* rowsOf(
  name: string,
  pieces: Iterable<string>,
  separator: Separator,
  { keepsSpaces = false, firstLine = 1 } = {},
): Generator<Row> {
  let line = firstLine;
  let rest = '';
  const read = function* (text: string, { isWhole }: { readonly isWhole: boolean }): Generator<Row> {
    const { data, errors, meta } = parse(text, separator, isWhole);
    const wrong = errors.find(({ row = 0 }) => row < data.length || errors.length > problemsMax);
    const hasQuotes = text.includes('"');
    for (const [index, fields] of data.entries()) {
      if (wrong !== undefined && (wrong.row ?? 0) === index) {
        throw new DatasetRefused(`${name}:${line}`, wrong.message.toLowerCase());
      }
      yield { line, fields };
      line += 1;
      if (hasQuotes) for (const field of fields) if (field.includes('\n')) line += field.split('\n').length - 1;
    }
    if (wrong !== undefined) throw new DatasetRefused(`${name}:${line}`, wrong.message.toLowerCase());
    rest = isWhole ? '' : text.slice(meta.cursor);
  };
  // An unfinished row is parsed again with each part, so the parts grow with it.
  for (const part of cutIntoParts(pieces, () => Math.max(partCharacters, rest.length))) {
    const text = rest + part;
    yield* read(keepsSpaces && separator !== 'spaces' ? text : singleSpaced(text, separator), { isWhole: false });
    if (rest.length > rowCharactersMax) {
      throw new DatasetRefused(
        `${name}:${line}`,
        'the row has no end within 8 million characters; a quote may be open',
      );
    }
  }
  const last = separator === 'spaces' ? rest.trimEnd() : rest;
  if (last !== '') yield* read(last, { isWhole: true });
}

/** Whether some fields hold only spaces. */
export const isBlank = (fields: readonly string[]): boolean =>
  fields.every((field) => field === '' || field.trim() === '');
