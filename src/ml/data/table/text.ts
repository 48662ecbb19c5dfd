/** The text of a table file: decompressed, decoded and with normalised line endings, in pieces that keep memory low. */
import { decodeText } from '../../../kernel/text/text-encoding.ts';
import { DatasetRefused, type NamedFile } from '../dataset.ts';
import { guessCodePage, type CodePageClues } from './code-page.ts';

export interface TableText {
  readonly encoding: string;
  readonly packed: boolean;
  /** The text from its beginning; lines end in "\n" alone. */
  readonly pieces: () => Iterable<string>;
}

const pieceBytes = 1024 * 1024;

/** Magic bytes of formats that are often mistaken for CSV, each with advice. */
const foreign: readonly (readonly [readonly number[], string])[] = [
  [[0x50, 0x4b, 0x03, 0x04], 'is a workbook or a ZIP archive, not text: save the sheet as CSV'],
  [[0xd0, 0xcf, 0x11, 0xe0], 'is an Excel workbook, not text: save the sheet as CSV'],
  [[0x50, 0x41, 0x52, 0x31], 'is a Parquet file, not text: name it as parquet:FILE'],
  [[0x25, 0x50, 0x44, 0x46], 'is a PDF document, not text: save the table as CSV'],
  [[0x89, 0x48, 0x44, 0x46], 'is an HDF5 file, not text: write it as CSV'],
  [[0x42, 0x5a, 0x68], 'is packed with bzip2: unpack it, or pack it with gzip'],
  [[0xfd, 0x37, 0x7a, 0x58], 'is packed with xz: unpack it, or pack it with gzip'],
  [[0x28, 0xb5, 0x2f, 0xfd], 'is packed with zstd: unpack it, or pack it with gzip'],
];

const beginsWith = (bytes: Uint8Array, head: readonly number[]): boolean =>
  head.every((byte, index) => bytes[index] === byte);

/** Opens the text of a file. Throws `DatasetRefused` for what is not text, or has a byte that does not fit the rest. */
export function openText(file: NamedFile & CodePageClues, gunzip: (bytes: Uint8Array) => Uint8Array): TableText {
  const packed = beginsWith(file.bytes, [0x1f, 0x8b]); // RFC 1952 §2.3.1
  const bytes = packed ? unpackFile(file, gunzip) : file.bytes;
  const known = foreign.find(([head]) => beginsWith(bytes, head));
  if (known !== undefined) throw new DatasetRefused(file.name, known[1]);
  const { encoding, pieces, problem } = decodeText(bytes, () => guessCodePage(bytes, file));
  if (problem === undefined) return { encoding, packed, pieces: () => withLineFeeds(pieces()) };
  throw new DatasetRefused(problem.at === undefined ? file.name : `${file.name}:${problem.at.line}`, problem.message);
}

/** Ends each line, and joins them into pieces. */
export function* joinLines(lines: Iterable<string>): Generator<string> {
  let piece = '';
  for (const line of lines) {
    piece += `${line}\n`;
    if (piece.length < pieceBytes) continue;
    yield piece;
    piece = '';
  }
  yield piece;
}

function unpackFile({ name, bytes }: NamedFile, gunzip: (bytes: Uint8Array) => Uint8Array): Uint8Array {
  try {
    return gunzip(bytes);
  } catch {
    throw new DatasetRefused(name, 'the gzip file is damaged, or larger than 1 GiB when unpacked');
  }
}

function* withLineFeeds(pieces: Iterable<string>): Generator<string> {
  let endsInReturn = false;
  for (const piece of pieces) {
    // A piece may end between a CR and its LF.
    const text = endsInReturn && piece.startsWith('\n') ? piece.slice(1) : piece;
    endsInReturn = piece.endsWith('\r');
    yield text.includes('\r') ? text.replaceAll(/\r\n?/gu, '\n') : text;
  }
}
