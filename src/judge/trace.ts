/**
 * Writes the trace of a run and its hash.
 *
 * Two hash chains are kept: the trace (inputs, commands, frame fates, fault hits), whose last hash names the
 * run, and the observations, so that what nodes `record` does not change that hash. h(0) = SHA-256(header),
 * h(i+1) = SHA-256(h(i) ‖ SHA-256(segment i)). The writer holds one unfinished segment of each chain and
 * the hashes of the others; finished ones go to `onSegment`. It writes no file.
 *
 * The chain of segments lets bisection find the first difference of two traces. Each command has its own record, so
 * that a message is encoded once for both its sending and its arrival.
 */
import { assert, InvariantViolation } from '../kernel/assert.ts';
import type { Value } from '../kernel/codec.ts';
import { concatBytes, toHex } from '../kernel/encoding/bytes.ts';
import { CanonicalWriter } from '../kernel/encoding/canonical-writer.ts';
import { partBytesMin, shareParts } from '../kernel/encoding/shared-parts.ts';
import { murmur128 } from '../kernel/hashing/murmur.ts';
import type { Sha256 } from '../kernel/storage/blobs.ts';
import type { Micros } from '../kernel/time.ts';
import {
  encodeHeader,
  endsSegmentBit,
  fileHead,
  recordKinds,
  recordOffsets,
  recordsPerSegment,
  segmentBytesEnough,
  type ChainName,
  type RecordKind,
  type TraceHeader,
} from './trace-format.ts';

/** A finished segment. `bytes` is a view of the writer's buffer and valid during the call only. */
export interface TraceSegment {
  readonly chain: ChainName;
  /** Counted from 0. */
  readonly index: number;
  readonly records: number;
  readonly bytes: Uint8Array;
  /** SHA-256 of `bytes`. */
  readonly hash: Uint8Array;
  /** The chain's hash up to and including this segment. */
  readonly chainHash: Uint8Array;
}

export interface TraceWriterOptions {
  readonly header: TraceHeader;
  readonly sha256: Sha256;
  /**
   * With `fingerprint` the same chains are made with a hash of 128 bits that is not cryptographic. Such a trace is
   * never stored.
   */
  readonly digest?: 'sha256' | 'fingerprint' | undefined;
  readonly onSegment?: (segment: TraceSegment) => void;
}

/** The hashes of a finished trace, in hexadecimal. */
export interface TraceHashes {
  readonly trace: string;
  readonly observations: string;
  /** Records of the trace, observations not counted. */
  readonly records: number;
}

const noBytes = new Uint8Array(0);
const twoTo32 = 0x1_0000_0000;
// Constants of this module are compiled into its code, where those of another one are read at each use.
const { kind: kindAt, at: timeAt, sequence: sequenceAt, node: nodeAt, value: valueAt } = recordOffsets;
const observationKind = recordKinds.observation;
const segmentRecords = recordsPerSegment;

/** The buffers of finished chains, for the next run: growing new ones took 2 % of a hunt. */
const spareWriters: CanonicalWriter[] = [];
const spareWritersMax = 2;
const spareBytesMax = 4 * 1_048_576;
const noWriter = new CanonicalWriter();

/** One hash chain with its unfinished segment. */
class SegmentChain {
  readonly name: ChainName;
  readonly #digest: Sha256;
  readonly #onSegment: ((segment: TraceSegment) => void) | undefined;
  /** The unfinished segment. */
  #records = spareWriters.pop() ?? new CanonicalWriter();
  /**
   * Its length up to its last whole record. Bytes after that belong to a record that is being written, or
   * whose writing threw.
   */
  #end = 0;
  #count = 0;
  /** The position of the unfinished segment's first record, and the offsets of its large parts by their hashes. */
  #first = 0;
  #parts = new Map<string, number>();
  #hash: Uint8Array;
  /** A hash chain like `#hash`, which starts from a fixed value instead of the header's hash. */
  #bareHash: Uint8Array;
  readonly #headerHash: Uint8Array;
  /** Hashes of the finished segments, from which the chain follows under any header. */
  #segments: Uint8Array[] = [];

  constructor(name: ChainName, options: TraceWriterOptions) {
    this.name = name;
    this.#digest = options.digest === 'fingerprint' ? murmur128 : options.sha256;
    this.#onSegment = options.onSegment;
    this.#headerHash = this.#digest(encodeHeader(options.header, name));
    this.#hash = this.#headerHash;
    this.#bareHash = this.#digest(noBytes);
  }

  get count(): number {
    return this.#count;
  }

  get hash(): Uint8Array {
    return this.#hash;
  }

  get bareHash(): Uint8Array {
    return this.#bareHash;
  }

  /** Begins a record; the caller writes its value into the returned writer. */
  open(kind: RecordKind, at: Micros, sequence: number, node: number): CanonicalWriter {
    const records = this.#records;
    const start = this.#end; // Nothing is ever taken from the writer, so lengths are offsets.
    const { numbers } = records;
    numbers.setUint8(start + kindAt, kind);
    numbers.setUint32(start + timeAt, at, true);
    numbers.setUint32(start + timeAt + 4, at < twoTo32 ? 0 : at / twoTo32, true);
    numbers.setUint32(start + sequenceAt, sequence, true);
    numbers.setUint32(start + sequenceAt + 4, sequence < twoTo32 ? 0 : sequence / twoTo32, true);
    numbers.setUint32(start + nodeAt, node, true);
    records.end = start + valueAt;
    return records;
  }

  /** Ends the record. */
  close(): void {
    if (this.#records.end - this.#end > partBytesMin) this.#share();
    const { numbers, end } = this.#records;
    const length = end - this.#end - kindAt;
    const endsEarly = end >= segmentBytesEnough;
    numbers.setUint32(this.#end, endsEarly ? length + endsSegmentBit : length, true);
    this.#end = end;
    this.#count += 1;
    if (this.#count - this.#first === segmentRecords || endsEarly) this.#closeSegment();
  }

  #share(): void {
    const segment = this.#records.view();
    const start = this.#end + valueAt;
    const read = (offset: number, length: number): Uint8Array => segment.subarray(offset, offset + length);
    this.#records.cutTo(start + shareParts(segment.subarray(start), start, this.#parts, read));
  }

  /** The records since the last finished segment, as the segment that they would form if the chain ended here. */
  unfinished(): TraceSegment | undefined {
    if (this.#end === 0) return undefined;
    const bytes = this.#records.cutTo(this.#end).view();
    const hash = this.#digest(bytes);
    const records = this.#count - this.#first;
    const index = this.#segments.length;
    return { chain: this.name, index, records, bytes, hash, chainHash: this.#digest(concatBytes(this.#hash, hash)) };
  }

  #closeSegment(): void {
    const segment = this.unfinished()!;
    this.#hash = segment.chainHash;
    this.#segments.push(new Uint8Array(segment.hash));
    this.#bareHash = this.#digest(concatBytes(this.#bareHash, segment.hash));
    this.#records.begin();
    this.#end = 0;
    this.#first = this.#count;
    this.#parts.clear();
    this.#onSegment?.(segment);
  }

  finish(): void {
    if (this.#end > 0) this.#closeSegment();
    if (this.#records === noWriter) return;
    if (spareWriters.length < spareWritersMax && this.#records.numbers.byteLength <= spareBytesMax) {
      spareWriters.unshift(this.#records);
    }
    this.#records = noWriter;
  }

  save(): Value {
    return {
      count: this.#count,
      first: this.#first,
      parts: [...this.#parts],
      segments: [...this.#segments],
      unfinished: this.#records.cutTo(this.#end).view().slice(),
    };
  }

  load(saved: Value): void {
    const {
      count,
      first: position,
      parts,
      segments,
      unfinished,
    } = saved as {
      count: number;
      first: number;
      parts: [string, number][];
      segments: Uint8Array[];
      unfinished: Uint8Array;
    };
    const chainFrom = (first: Uint8Array): Uint8Array =>
      segments.reduce((chain, hash) => this.#digest(concatBytes(chain, hash)), first);
    this.#count = count;
    this.#first = position;
    this.#parts = new Map(parts);
    this.#segments = [...segments];
    this.#hash = chainFrom(this.#headerHash);
    this.#bareHash = chainFrom(this.#digest(noBytes));
    if (this.#records === noWriter) this.#records = new CanonicalWriter();
    this.#end = this.#records.begin().written(unfinished).length;
  }
}

/** Takes a run's records in order and hashes them. */
export class TraceWriter {
  readonly kinds = recordKinds;
  readonly #header: TraceHeader;
  readonly #trace: SegmentChain;
  readonly #observations: SegmentChain;
  /** Whether the record that is being written is an observation. */
  #isObservation = false;
  #finished = false;

  constructor(options: TraceWriterOptions) {
    this.#header = options.header;
    this.#trace = new SegmentChain('trace', options);
    this.#observations = new SegmentChain('observations', options);
  }

  /** The sequence number that the next record of the trace gets; the first one is 0. */
  get sequence(): number {
    return this.#trace.count;
  }

  /** The first bytes of a chain's file, before its segments. */
  fileHead(chain: ChainName): Uint8Array {
    return fileHead(encodeHeader(this.#header, chain));
  }

  /** The records of a chain that are in no finished segment yet, as one segment; undefined where there are none. */
  unfinished(chain: ChainName): TraceSegment | undefined {
    return (chain === 'trace' ? this.#trace : this.#observations).unfinished();
  }

  /**
   * Begins a record; the caller writes its canonical value into the returned writer and then calls `close`.
   * `at` is true time in whole µs, `node` an index of the header's node list (or `worldNodeIndex`). An
   * observation gets the sequence number of the trace's last record, which is the step that made it.
   * `frame` is the sequence number of the record that sent the frame which this record is about.
   */
  open(kind: RecordKind, at: Micros, node: number, frame?: number): CanonicalWriter {
    if (this.#finished) throw new InvariantViolation('a finished trace takes no more records');
    const sequence = frame ?? this.#trace.count;
    const isObservation = (this.#isObservation = kind === observationKind);
    return (isObservation ? this.#observations : this.#trace).open(
      kind,
      at,
      isObservation ? Math.max(sequence - 1, 0) : sequence,
      node,
    );
  }

  /** Ends the record that `open` began. Large parts that the segment already has are not repeated. */
  close(): void {
    (this.#isObservation ? this.#observations : this.#trace).close();
  }

  /** Adds a record from its canonical bytes, which may change after the call. */
  append(kind: RecordKind, at: Micros, node: number, bytes: Uint8Array): void {
    this.open(kind, at, node).written(bytes);
    this.close();
  }

  /** Closes the last segments, however short, and returns the hashes. */
  finish(): TraceHashes {
    if (!this.#finished) {
      this.#trace.finish();
      this.#observations.finish();
      this.#finished = true;
    }
    return {
      trace: toHex(this.#trace.hash),
      observations: toHex(this.#observations.hash),
      records: this.#trace.count,
    };
  }

  /**
   * The hash of the finished trace without its header, in hexadecimal. It covers only what happened: two
   * scenarios with the same hash differ only in settings that the run never read.
   */
  get hashWithoutHeader(): string {
    assert(this.#finished, 'a trace has its last hash when it is finished');
    return toHex(this.#trace.bareHash);
  }

  /** The state that later hashes depend on, also within a segment, for a checkpoint. */
  save(): Value {
    assert(!this.#finished, 'a finished trace has nothing to continue');
    const trace = this.#trace.save();
    const observations = this.#observations.save();
    return { trace, observations };
  }

  /**
   * Continues where `save` was called, under this writer's header and with the same digest. It does not repeat earlier
   * segments.
   */
  load(saved: Value): void {
    const { trace, observations } = saved as { trace: Value; observations: Value };
    this.#trace.load(trace);
    this.#observations.load(observations);
    this.#finished = false;
  }
}
