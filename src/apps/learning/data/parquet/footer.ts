/** Reads the footer of a Parquet file, and refuses one that claims too much before any page is decoded. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { parquetMetadata, type FileMetaData } from 'hyparquet';
import { groupDigits, printable, truncated } from '../../../../kernel/text/plain-words.ts';
import { samplesMax } from '../../../../ml/data/dataset.ts';
import { cellsMax } from '../../../../ml/data/table/cells.ts';
import { checkThrift } from './thrift-bounds.ts';

/** Says why a file cannot be read as Parquet, in words that follow "because". */
export class ParquetRefused extends Error {
  static override readonly name = 'ParquetRefused';
  override readonly name = 'ParquetRefused';
}

/** Runs a step of decoding. The library tells of damaged bytes by any error, so each becomes a `ParquetRefused`. */
export function refuseDamage<Result>(decode: () => Result): Result {
  try {
    return decode();
  } catch (error) {
    if (error instanceof ParquetRefused) throw error;
    const detail = printable(truncated((error as Error).message, 200));
    throw new ParquetRefused(`it is damaged, encrypted or of another format (${detail})`);
  }
}

/** The size of a table, or of one of its files. */
export interface Extent {
  readonly rows: number;
  readonly values: number;
}

/** Throws `ParquetRefused` for more rows or values than a table may have. The message begins with `subject`. */
export function requireExtent({ rows, values }: Extent, subject: string = 'it has'): void {
  if (rows > samplesMax) {
    throw new ParquetRefused(`${subject} ${groupDigits(rows)} rows, and a table may have ${groupDigits(samplesMax)}`);
  }
  if (values > cellsMax) {
    throw new ParquetRefused(`${subject} ${groupDigits(values)} values, and a table may have ${groupDigits(cellsMax)}`);
  }
}

const footerBytesMax = 32 * 1024 * 1024;
/** A file ends with the length of its footer and the mark "PAR1". */
const tailBytes = 8;
const hasEndMark = (bytes: Uint8Array): boolean =>
  bytes.length >= tailBytes && Buffer.from(bytes.subarray(-4)).toString('latin1') === 'PAR1';

function extentOf({ num_rows: stated, row_groups: groups }: FileMetaData): Extent {
  const sumOf = (counts: readonly bigint[]): number => {
    if (counts.some((count) => !(count >= 0))) throw new Error('its footer has a negative count');
    return counts.reduce((sum, count) => sum + Number(count), 0);
  };
  const rows = sumOf(groups.map((group) => group.num_rows));
  const values = sumOf(groups.flatMap(({ columns }) => columns.map((chunk) => chunk.meta_data?.num_values ?? 0n)));
  requireExtent({ rows: Math.max(rows, Number(stated)), values });
  return { rows, values };
}

export interface Footer extends Extent {
  readonly metadata: FileMetaData;
}

/** `bytes` are the file, or its end. Throws `ParquetRefused`. */
export function parseFooter(bytes: Uint8Array): Footer {
  return refuseDamage(() => {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    if (!hasEndMark(bytes)) throw new Error('it does not end in PAR1');
    checkThrift(view, bytes.length - tailBytes - view.getUint32(bytes.length - tailBytes, true));

    const metadata = parquetMetadata(bytes, { geoparquet: false });
    return { metadata, ...extentOf(metadata) };
  });
}

/** Reads nothing but the footer. Throws `ParquetRefused`, and the errors of the file system. */
export function readExtent(path: string): Extent {
  const file = openSync(path, 'r');
  try {
    const { size } = fstatSync(file);
    const readEnd = (length: number): Buffer => {
      const bytes = Buffer.alloc(Math.min(length, size));
      readSync(file, bytes, 0, bytes.length, size - bytes.length);
      return bytes;
    };

    const tail = readEnd(tailBytes);
    const footerBytes = hasEndMark(tail) ? tail.readUInt32LE(0) : 0;
    if (footerBytes > footerBytesMax) {
      throw new ParquetRefused('its footer is larger than 32 MiB: write larger row groups');
    }
    const { rows, values } = parseFooter(readEnd(footerBytes + tailBytes));
    return { rows, values };
  } finally {
    closeSync(file);
  }
}
