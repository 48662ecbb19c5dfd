/**
 * The text of a table file, in chunks: decompressed, decoded, and with normalised line endings.
 *
 * Spreadsheets write UTF-8 with and without a byte order mark, UTF-16, and Windows-1252. Anything but UTF-8 and UTF-16
 * is read as Windows-1252, which `encoding` reports. Chunks keep memory use low for large files.
 */
import { detectTextEncoding } from '../../../kernel/text/text-encoding.ts';
import { DatasetRefused, type NamedFile } from '../dataset.ts';

export type Encoding = 'UTF-8' | 'UTF-16' | 'Windows-1252';

export interface TableText {
  readonly encoding: Encoding;
  readonly packed: boolean;
  /** The text from its beginning; lines end in "\n" alone. */
  readonly pieces: () => Iterable<string>;
}

const pieceBytes = 1024 * 1024;
const lineFeed = 0x0a;
const carriageReturn = 0x0d;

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

/**
 * Opens the text of a file. With `isByLine`, only the lines that are not UTF-8 are read as Windows-1252, so that one row
 * cannot change the texts of the others. Throws `DatasetRefused` for what is not text.
 */
export function openText(file: NamedFile, gunzip: (bytes: Uint8Array) => Uint8Array, isByLine = false): TableText {
  const packed = beginsWith(file.bytes, [0x1f, 0x8b]); // RFC 1952 §2.3.1
  const bytes = packed ? unpacked(file, gunzip) : file.bytes;
  const known = foreign.find(([head]) => beginsWith(bytes, head));
  if (known !== undefined) throw new DatasetRefused(file.name, known[1]);
  const label = detectTextEncoding(bytes);
  if (label === 'windows-1252' && controlShare(bytes) > 0.01) throw new DatasetRefused(file.name, 'is not text');
  const encoding = label === 'utf-8' ? 'UTF-8' : label === 'windows-1252' ? 'Windows-1252' : 'UTF-16';
  if (isByLine && encoding !== 'UTF-16') return { encoding, packed, pieces: () => joinLines(decodeLines(bytes)) };
  // One stray byte would shift all the letters after it.
  if (isByLine && bytes.length % 2 === 1) throw new DatasetRefused(file.name, 'is damaged UTF-16: save it as UTF-8');
  return { encoding, packed, pieces: () => decoded(bytes, label) };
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

function* decodeLines(bytes: Uint8Array): Generator<string> {
  const [utf8, windows] = [new TextDecoder('utf-8', { fatal: true }), new TextDecoder('windows-1252')];
  const decode = (line: Uint8Array): string => {
    try {
      return utf8.decode(line);
    } catch {
      return windows.decode(line);
    }
  };
  for (let start = 0; start < bytes.length;) {
    let end = start;
    while (end < bytes.length && bytes[end] !== lineFeed && bytes[end] !== carriageReturn) end += 1;
    yield decode(bytes.subarray(start, end));
    start = end + (bytes[end] === carriageReturn && bytes[end + 1] === lineFeed ? 2 : 1);
  }
}

function unpacked({ name, bytes }: NamedFile, gunzip: (bytes: Uint8Array) => Uint8Array): Uint8Array {
  try {
    return gunzip(bytes);
  } catch {
    throw new DatasetRefused(name, 'the gzip file is damaged, or larger than 1 GiB when unpacked');
  }
}

/** The fraction of control characters in the first 4 KiB, not counting tab, line endings, form feed and escape. */
function controlShare(bytes: Uint8Array): number {
  const head = bytes.subarray(0, 4_096);
  const odd = head.reduce(
    (count, byte) => (byte < 0x20 && ![0x09, 0x0a, 0x0c, 0x0d, 0x1b].includes(byte) ? count + 1 : count),
    0,
  );
  return odd / Math.max(1, head.length);
}

function* decoded(bytes: Uint8Array, label: string): Generator<string> {
  const decoder = new TextDecoder(label); // It leaves a byte order mark out.
  let held = '';
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    const isLast = at + pieceBytes >= bytes.length;
    let text = held + decoder.decode(bytes.subarray(at, at + pieceBytes), { stream: !isLast });
    // Hold back a trailing CR: the next chunk may start with its LF.
    held = !isLast && text.endsWith('\r') ? '\r' : '';
    if (held !== '') text = text.slice(0, -1);
    yield text.includes('\r') ? text.replaceAll(/\r\n?/gu, '\n') : text;
  }
}
