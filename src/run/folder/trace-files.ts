/**
 * The trace of a run on disk: `trace` and `observations` with their segment tables.
 *
 * Segments arrive from the judge's writer as views that are valid during the call, and go straight into batches, so
 * memory use does not grow with the run. A table's last line is written when the run is over; a table without one
 * belongs to a run that never ended.
 *
 * The sources below read these files, the events and the journal, also where a long run has compressed them.
 */
import { closeSync, existsSync, fstatSync, openSync, readSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { segmentLine, segmentTableEnd, segmentTableHead } from '../../judge/segment-table.ts';
import type { ChainName } from '../../judge/trace-format.ts';
import type { ByteSource } from '../../judge/trace-reader.ts';
import type { TraceSegment } from '../../judge/trace.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { BatchFile } from '../../platform/batch-file.ts';
import { FolderRefused, orRefuse } from '../../platform/refused.ts';
import type { EventSource } from './event-reader.ts';
import type { PartOfTrace } from './progress-file.ts';

/** Names of the two files of a chain inside a run folder. */
export const traceFileNames: Readonly<Record<ChainName, { readonly records: string; readonly segments: string }>> = {
  trace: { records: 'trace', segments: 'trace.segments' },
  observations: { records: 'observations', segments: 'observations.segments' },
};

/** Writes one chain. */
export class TraceFiles {
  readonly #records: BatchFile;
  readonly #segments: BatchFile;
  #count = 0;
  #hash: Uint8Array = new Uint8Array(32);
  #closed = false;

  /** `head` is what the judge's writer gives as `fileHead(chain)`. */
  constructor(pathOf: (name: string) => string, chain: ChainName, head: Uint8Array) {
    // The records hold every input, so they are as private as the journal.
    this.#records = new BatchFile(pathOf(traceFileNames[chain].records), 0o600);
    this.#records.append(head);
    this.#segments = new BatchFile(pathOf(traceFileNames[chain].segments));
    this.#segments.appendText(segmentTableHead);
  }

  append(segment: TraceSegment): void {
    this.#records.append(segment.bytes);
    this.#segments.appendText(segmentLine(segment));
    this.#count += segment.records;
    this.#hash = segment.chainHash;
  }

  /** The part that is readable so far, with the records of the unfinished segment. */
  soFar(unfinished: TraceSegment | undefined): PartOfTrace {
    const line = unfinished === undefined ? '' : segmentLine(unfinished);
    const end = segmentTableEnd(this.#count + (unfinished?.records ?? 0), toHex(unfinished?.chainHash ?? this.#hash));
    return {
      records: { bytes: this.#records.flush(), ending: unfinished?.bytes ?? new Uint8Array(0) },
      segments: { bytes: this.#segments.flush(), ending: Buffer.from(line + end) },
    };
  }

  /** Ends the table with the hash of the finished chain, in hexadecimal. */
  close(hash: string): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#segments.appendText(segmentTableEnd(this.#count, hash));
    this.#records.close();
    this.#segments.close();
  }

  abandon(): void {
    this.#records.abandon();
    this.#segments.abandon();
  }
}

/** Called with the offset of each read as a fraction of the file, from 0 to 1: the progress of a sequential reader. */
export type ReadingWatch = (share: number) => void;

/** Random access to a file; `close` it when nothing is read any more. */
export class FileSource implements ByteSource {
  readonly path: string;
  readonly length: number;
  readonly #file: number;
  readonly #onRead: ReadingWatch | undefined;

  constructor(path: string, onRead?: ReadingWatch) {
    this.path = path;
    this.#onRead = onRead;
    this.#file = orRefuse('read', path, () => openSync(path, 'r'));
    this.length = fstatSync(this.#file).size;
  }

  read(offset: number, length: number): Uint8Array {
    const bytes = new Uint8Array(Math.max(0, Math.min(length, this.length - offset)));
    let done = 0;
    while (done < bytes.length) {
      const missing = bytes.length - done;
      const count = orRefuse('read', this.path, () => readSync(this.#file, bytes, done, missing, offset + done));
      if (count === 0) break; // The file was truncated while it was being read.
      done += count;
    }
    this.#onRead?.(offset / this.length);
    return bytes.subarray(0, done);
  }

  close(): void {
    closeSync(this.#file);
  }
}

/**
 * The format of a compressed file of a run, which compress.ts writes.
 *
 * It is a series of gzip members (RFC 1952), so `gunzip` gives the plain file. Each member holds `blockBytes` bytes,
 * and the last one the rest. A member's extra field has its own length, so a reader finds any block without unpacking
 * others.
 */
export const compressedFormat = {
  number: 1,
  suffix: '.gz',
  blockBytes: 1_048_576,
  /** A member begins with these bytes: gzip's header, and that of an extra subfield `OR` of five bytes. */
  mark: Uint8Array.of(0x1f, 0x8b, 8, 4, 0, 0, 0, 0, 0, 255, 9, 0, 0x4f, 0x52, 5, 0),
  /**
   * Offsets in a member: of the number of the format as u8, of the member's length as u32, and of its deflated data.
   */
  numberAt: 16,
  lengthAt: 17,
  dataAt: 21,
} as const;

/** A member ends with the CRC and the length of its block, each as u32. */
const memberEndBytes = 8;
const cachedBlocksMax = 4;

const asBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

/** Random access to the plain bytes of a compressed file. */
class CompressedSource implements EventSource {
  readonly path: string;
  readonly length: number;
  readonly #file: FileSource;
  readonly #onRead: ReadingWatch | undefined;
  /** Where each member begins, and where the last one ends. */
  readonly #bounds: number[] = [0];
  /** The blocks that were unpacked last, by their index. */
  readonly #blocks = new Map<number, Uint8Array>();

  constructor(path: string, onRead?: ReadingWatch) {
    this.path = path;
    this.#onRead = onRead;
    this.#file = new FileSource(path);
    try {
      this.length = this.#findMembers();
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** Notes the bounds of all members, and returns the length of the plain file. */
  #findMembers(): number {
    const file = this.#file;
    let end = 0;
    do {
      end += this.#readMemberLength(end);
      this.#bounds.push(end);
    } while (end < file.length);
    if (end > file.length) throw this.#refusal('it is truncated');

    const lastBlockBytes = asBuffer(file.read(end - 4, 4)).readUInt32LE();
    if (lastBlockBytes > compressedFormat.blockBytes) throw this.#refusal('it is damaged');
    return (this.#bounds.length - 2) * compressedFormat.blockBytes + lastBlockBytes;
  }

  #readMemberLength(offset: number): number {
    const { number, mark, numberAt, lengthAt, dataAt, blockBytes } = compressedFormat;
    const head = asBuffer(this.#file.read(offset, dataAt));
    if (head.length < dataAt) throw this.#refusal('it is truncated');
    if (!head.subarray(0, mark.length).equals(mark)) {
      throw this.#refusal(offset === 0 ? 'Orrery has not compressed it, so unpack it with gunzip' : 'it is damaged');
    }
    if (head[numberAt] !== number) {
      throw this.#refusal(`it has format ${head[numberAt]}, and this version reads format ${number}`);
    }
    const length = head.readUInt32LE(lengthAt);
    if (length < dataAt + memberEndBytes || length > 2 * blockBytes) throw this.#refusal('it is damaged');
    return length;
  }

  read(offset: number, length: number): Uint8Array {
    const { blockBytes } = compressedFormat;
    const bytes = new Uint8Array(Math.max(0, Math.min(length, this.length - offset)));
    let done = 0;
    while (done < bytes.length) {
      const start = (offset + done) % blockBytes;
      const piece = this.#blockOf(Math.floor((offset + done) / blockBytes)).subarray(
        start,
        start + bytes.length - done,
      );
      bytes.set(piece, done);
      done += piece.length;
    }
    this.#onRead?.(offset / this.length);
    return bytes;
  }

  #blockOf(index: number): Uint8Array {
    const block = this.#blocks.get(index) ?? this.#unpack(index);
    this.#blocks.delete(index);
    this.#blocks.set(index, block);
    if (this.#blocks.size > cachedBlocksMax) this.#blocks.delete(this.#blocks.keys().next().value!);
    return block;
  }

  #unpack(index: number): Uint8Array {
    const { blockBytes } = compressedFormat;
    const start = this.#bounds[index]!;
    const member = this.#file.read(start, this.#bounds[index + 1]! - start);
    const damage = `it is damaged after byte ${start}`;
    let block: Uint8Array;
    try {
      block = gunzipSync(member, { maxOutputLength: blockBytes });
    } catch (error) {
      throw this.#refusal(damage, error);
    }
    if (block.length !== Math.min(blockBytes, this.length - index * blockBytes)) throw this.#refusal(damage);
    return block;
  }

  #refusal(reason: string, cause?: unknown): FolderRefused {
    return new FolderRefused(`cannot use ${this.path}: ${reason}`, this.path, cause);
  }

  close(): void {
    this.#file.close();
  }
}

/** The path of a run's file, or that of its compressed form if only that exists. */
export function locateRunFile(path: string): string {
  const compressed = path + compressedFormat.suffix;
  return !existsSync(path) && existsSync(compressed) ? compressed : path;
}

/** Opens a file of a run in the form in which it exists. Throws `FolderRefused`. */
export function openRunFile(path: string, onRead?: ReadingWatch): EventSource {
  const located = locateRunFile(path);
  if (located.endsWith(compressedFormat.suffix)) return new CompressedSource(located, onRead);
  return new FileSource(located, onRead);
}
