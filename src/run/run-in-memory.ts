/**
 * The recorder that keeps a run in memory, in the same bytes as a run folder, so that one reader serves both.
 *
 * A page has no folders, and displays what it simulates immediately.
 */
import { contradiction } from '../judge/segment-table.ts';
import type { ChainName } from '../judge/trace-format.ts';
import { TraceReader, type SegmentEntry } from '../judge/trace-reader.ts';
import type { TraceSegment } from '../judge/trace.ts';
import { present } from '../kernel/assert.ts';
import { toHex } from '../kernel/encoding/bytes.ts';
import type { Sha256 } from '../kernel/storage/blobs.ts';
import { EventReader, type EventSource } from './folder/event-reader.ts';
import { EventWriter, type EventSink } from './folder/event-writer.ts';
import type { StoredTrace } from './folder/open.ts';
import type { VerdictFile } from './folder/verdict-file.ts';
import { JoinedBytes } from './joined-bytes.ts';
import type { RunRecorder, TraceUnderWay } from './recorder.ts';

interface Chain {
  readonly bytes: MemoryBytes;
  readonly segments: SegmentEntry[];
}

export class RunInMemory implements RunRecorder {
  readonly #sha256: Sha256;
  readonly #bytesMax: number;
  readonly #full: () => void;
  readonly #chains = new Map<ChainName, Chain>();
  readonly #events = new MemoryBytes('the events of this run');
  #trace: TraceUnderWay | undefined;
  #writer: EventWriter | undefined;
  #bytes = 0;
  #verdict: VerdictFile | undefined;

  /** `full` is called when the trace exceeds `bytesMax`, and must stop further writing. */
  constructor(sha256: Sha256, bytesMax: number, full: () => void) {
    this.#sha256 = sha256;
    this.#bytesMax = bytesMax;
    this.#full = full;
  }

  openTrace(trace: TraceUnderWay): void {
    this.#trace = trace;
    for (const name of ['trace', 'observations'] as const) {
      const chain = { bytes: new MemoryBytes(`the ${name} of this run`), segments: [] };
      chain.bytes.append(trace.fileHead(name));
      this.#chains.set(name, chain);
    }
  }

  appendSegment(segment: TraceSegment): void {
    const chain = present(this.#chains.get(segment.chain), `the open chain ${segment.chain}`);
    chain.bytes.append(segment.bytes);
    chain.segments.push(entryOf(segment));
    this.#bytes += segment.bytes.length;
    if (this.#bytes > this.#bytesMax) this.#full();
  }

  /** The trace has every input, too. */
  appendInput(): void {}
  observe(): void {}
  writeScenario(): void {}
  writeModel(): void {}

  witness(lastSequence: () => number): EventWriter {
    return (this.#writer = new EventWriter(this.#events, lastSequence));
  }

  finish(verdict: VerdictFile): void {
    this.#verdict = verdict;
  }

  abandon(): void {
    this.#events.abandon();
    for (const { bytes } of this.#chains.values()) bytes.abandon();
  }

  /** How the run ended. */
  get verdict(): VerdictFile {
    return present(this.#verdict, 'the end of the run');
  }

  /** The events so far. */
  events(): EventReader {
    const ending = present(this.#writer, 'the list of events').ending();
    return new EventReader(new JoinedBytes(this.#events, this.#events.length, ending));
  }

  /** The records of a chain so far. */
  chain(name: ChainName): StoredTrace {
    const { bytes, segments: finished } = present(this.#chains.get(name), `the chain ${name}`);
    const unfinished = this.#trace?.unfinished(name);
    const segments = unfinished === undefined ? [...finished] : [...finished, entryOf(unfinished)];
    const reader = new TraceReader(
      new JoinedBytes(bytes, bytes.length, unfinished?.bytes.slice() ?? new Uint8Array(0)),
      this.#sha256,
    );
    const records = segments.reduce((sum, segment) => sum + segment.records, 0);
    const table = { segments, records, hash: segments.at(-1)?.chainHash ?? '' };
    return { reader, table, verify: () => contradiction(table, reader.index()) };
  }
}

function entryOf({ records, bytes, hash, chainHash }: TraceSegment): SegmentEntry {
  return { records, bytes: bytes.length, hash: toHex(hash), chainHash: toHex(chainHash) };
}

// An append-only byte store in memory, used instead of a file. It is chunked, so that growing copies nothing.

const pieceBytes = 1_048_576;

export class MemoryBytes implements EventSource, EventSink {
  readonly path: string;
  #pieces: Uint8Array[] = [];
  #length = 0;

  /** `path` is the name used in messages. */
  constructor(path: string) {
    this.path = path;
  }

  get length(): number {
    return this.#length;
  }

  append(bytes: Uint8Array): void {
    for (let done = 0; done < bytes.length;) {
      const place = this.#length % pieceBytes;
      if (place === 0) this.#pieces.push(new Uint8Array(pieceBytes));
      const part = bytes.subarray(done, done + pieceBytes - place);
      this.#pieces.at(-1)!.set(part, place);
      this.#length += part.length;
      done += part.length;
    }
  }

  /** A copy, since readers take views of what they are given. */
  read(offset: number, length: number): Uint8Array {
    const bytes = new Uint8Array(Math.max(0, Math.min(length, this.#length - offset)));
    for (let done = 0; done < bytes.length;) {
      const place = (offset + done) % pieceBytes;
      const part = this.#pieces[Math.floor((offset + done) / pieceBytes)]!.subarray(place, place + bytes.length - done);
      bytes.set(part, done);
      done += part.length;
    }
    return bytes;
  }

  close(): void {}

  abandon(): void {
    this.#pieces = [];
    this.#length = 0;
  }
}
