/**
 * A folder of data as one file, so that it has one digest and is stored, replayed and compared like any data file.
 *
 * Images are in it as pixels and Parquet files as typed tables, so a stored run does not depend on a decoder.
 * Layout: "ORDF", u32 version, u32 length of the index, the index as JSON, the contents.
 */
import * as Schema from 'effect/Schema';
import { DatasetRefused, type NamedFile } from './dataset.ts';
import type { ImageSize } from './own-options.ts';
import { isTypedTable } from './table/typed-table.ts';

/** A file by its path in the folder. */
export interface FolderEntry extends NamedFile {
  /** Set for an image, whose bytes are its pixels: one plane if it is grey, otherwise three. */
  readonly size?: ImageSize;
  /** Set for an image whose values have two bytes each, the low one first. */
  readonly bits?: 16;
  /** Why the file cannot be read or decoded. */
  readonly problem?: string;
  /** Why a file of a site seems not to belong to its table. */
  readonly aside?: string;
}

const markOf = (version: number): readonly number[] => [0x4f, 0x52, 0x44, 0x46, version, 0, 0, 0];
const lengthAt = 8;
const indexAt = 12;

/** A folder has the first version that can express it, and so keeps its digest. */
function chooseFormatVersion(entries: readonly FolderEntry[]): number {
  if (entries.some(({ bytes, size, aside }) => aside !== undefined || (!size && isTypedTable(bytes)))) return 3;
  return entries.some(({ bits }) => bits === 16) ? 2 : 1;
}

/** Packs a folder into one byte array: a version mark, the length of a JSON index, the index, and each file's bytes. */
export function packFolder(entries: readonly FolderEntry[]): Uint8Array {
  const index = new TextEncoder().encode(
    JSON.stringify(entries.map((entry) => ({ ...entry, bytes: entry.bytes.length }))),
  );
  const parts = [index, ...entries.map(({ bytes }) => bytes)];
  const packed = new Uint8Array(parts.reduce((sum, { length }) => sum + length, indexAt));
  packed.set(markOf(chooseFormatVersion(entries)));
  new DataView(packed.buffer).setUint32(lengthAt, index.length, true);
  let at = indexAt;
  for (const part of parts) {
    packed.set(part, at);
    at += part.length;
  }
  return packed;
}

/** The entries, without copying them. Throws `DatasetRefused`. */
export function unpackFolder({ name, bytes }: NamedFile): readonly FolderEntry[] {
  const damaged = new DatasetRefused(name, 'this stored copy of a folder is damaged, or of a later version of Orrery');
  const isKnown = [1, 2, 3].some((version) => markOf(version).every((byte, index) => bytes[index] === byte));
  if (bytes.length < indexAt || !isKnown) throw damaged;
  let at = indexAt + new DataView(bytes.buffer, bytes.byteOffset).getUint32(lengthAt, true);
  const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0));
  const size = Schema.optionalKey(Schema.Struct({ height: Count, width: Count }));
  const bits = Schema.optionalKey(Schema.Literal(16));
  const problem = Schema.optionalKey(Schema.String);
  const Entry = Schema.Struct({ name: Schema.String, bytes: Count, size, bits, problem, aside: problem });
  let index: readonly (typeof Entry.Type)[];
  try {
    index = Schema.decodeUnknownSync(Schema.Array(Entry))(
      JSON.parse(new TextDecoder().decode(bytes.subarray(indexAt, at))),
    );
  } catch {
    throw damaged;
  }
  const entries = index.map((entry) => ({ ...entry, bytes: bytes.subarray(at, (at += entry.bytes)) }));
  const isWhole = index.every(
    (one) =>
      one.size === undefined || [1, 3].includes((8 * one.bytes) / ((one.bits ?? 8) * one.size.height * one.size.width)),
  );
  if (at !== bytes.length || !isWhole) throw damaged;
  return entries;
}
