/** Random access to the records of a stored trace by sequence number. Segments are read on demand and cached. */
import { TraceRefused, recordsPerSegment } from '../../judge/trace-format.ts';
import type { RawSegment, TraceRecord } from '../../judge/trace-reader.ts';
import type { Input } from '../../kernel/contract.ts';
import type { StoredTrace } from '../../run/folder/open.ts';
import { TracedInputs } from '../../run/traced-input.ts';

/** Maximum number of cached segments: half a million records. A segment of a training run takes up to a megabyte. */
const segmentsMax = 128;

export class TraceRecords {
  readonly length: number;
  readonly #trace: StoredTrace;
  /** Where each segment lies in the file. */
  readonly #offsets: readonly number[];
  readonly #segments = new Map<number, RawSegment>();
  readonly #inputs: TracedInputs;

  constructor(trace: StoredTrace) {
    this.#trace = trace;
    this.#inputs = new TracedInputs(trace.reader.header);
    this.length = trace.table.records;
    let offset = trace.reader.recordsAt;
    this.#offsets = trace.table.segments.map(({ bytes }) => (offset += bytes) - bytes);
  }

  /** Segment `index`, which has the records from `index * recordsPerSegment` on. */
  segment(index: number): RawSegment {
    const segment = this.#segments.get(index) ?? this.#read(index);
    this.#segments.delete(index);
    this.#segments.set(index, segment);
    if (this.#segments.size > segmentsMax) this.#segments.delete(this.#segments.keys().next().value!);
    return segment;
  }

  #read(index: number): RawSegment {
    const { reader, table } = this.#trace;
    return reader.readSegment(this.#offsets[index]!, index * recordsPerSegment, table.segments[index]!.bytes);
  }

  /** The record of a number. Throws `TraceRefused` where it is damaged or missing. */
  record(sequence: number): TraceRecord {
    if (sequence >= this.length) {
      throw new TraceRefused(`the trace has ${this.length} records, and none with number ${sequence}`, sequence);
    }
    const segment = this.segment(Math.floor(sequence / recordsPerSegment));
    const place = sequence % recordsPerSegment;
    if (place + 1 < segment.bounds.length) return this.#trace.reader.parseRecord(segment, place);
    throw segment.damage ?? new TraceRefused(`record ${sequence} is missing`, sequence);
  }

  /** The input stored in the record with this sequence number. */
  input(sequence: number): Input {
    return this.#inputs.of(this.record(sequence));
  }

  /** The records after a step's input that belong to it: all up to the next input. */
  *afterInput(sequence: number): Generator<TraceRecord, void, undefined> {
    for (let next = sequence + 1; next < this.length; next += 1) {
      const record = this.record(next);
      if (record.kind === 'input') return;
      yield record;
    }
  }
}
