/**
 * The trace of a run on disk: `trace` and `observations` with their segment tables.
 *
 * Segments arrive from the judge's writer as views that are valid during the call, and go straight into batches, so
 * memory use does not grow with the run. A table's last line is written when the run is over; a table without one
 * belongs to a run that never ended.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { segmentLine, segmentTableEnd, segmentTableHead } from '../../judge/segment-table.ts';
import type { ChainName } from '../../judge/trace-format.ts';
import type { ByteSource } from '../../judge/trace-reader.ts';
import type { TraceSegment } from '../../judge/trace.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { BatchFile } from '../../platform/batch-file.ts';
import { orRefuse } from '../../platform/refused.ts';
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
