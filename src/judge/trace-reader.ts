/**
 * Reads a stored trace, from any source.
 *
 * The bytes are untrusted: every length is checked against a bound before use, and damage becomes a
 * `TraceRefused` that names the sequence number. The reader holds one segment at a time, so a trace may be
 * larger than memory. It recomputes all hashes and never trusts stored ones.
 */
import { decode, decodeToShow, type Value } from '../kernel/codec.ts';
import { concatBytes, toHex } from '../kernel/encoding/bytes.ts';
import { withSharedParts } from '../kernel/encoding/shared-parts.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { Sha256 } from '../kernel/storage/blobs.ts';
import type { Micros } from '../kernel/time.ts';
import {
  TraceRefused,
  decodeHeader,
  endsSegmentBit,
  expanded,
  headerLength,
  preambleBytes,
  recordBytesMax,
  recordKindName,
  recordOffsets,
  recordsPerSegment,
  worldNodeIndex,
  type ChainName,
  type RecordKindName,
  type TraceFormat,
  type TraceHeader,
} from './trace-format.ts';

/** Random access to bytes, so that a trace need not fit into memory. */
export interface ByteSource {
  readonly length: number;
  /** The bytes at [offset, offset + length), fewer only at the end of the source. */
  read(offset: number, length: number): Uint8Array;
}

/** A source over bytes in memory. */
export function bytesSource(bytes: Uint8Array): ByteSource {
  return { length: bytes.length, read: (offset, length) => bytes.subarray(offset, offset + length) };
}

/** One record of a trace. */
export interface TraceRecord {
  /** Position in its chain, from 0; in the trace it is also the sequence number. */
  readonly position: number;
  readonly sequence: number;
  readonly at: Micros;
  /** Empty for records of the world itself. */
  readonly node: NodeId;
  readonly kind: RecordKindName;
  readonly value: Value;
  /** Of an arrival or a fate in a simulated run of format 3: the sequence number of the record that sent the frame. */
  readonly frame?: number;
}

/** A segment as the file has it. Bytes that do not form whole records are dropped, and the damage is reported. */
export interface RawSegment {
  /** Bytes of the whole records. */
  readonly bytes: Uint8Array;
  /** Where each record begins in `bytes`, and where the last one ends. */
  readonly bounds: readonly number[];
  /** Position of its first record in the chain. */
  readonly firstPosition: number;
  readonly damage?: TraceRefused;
}

/** Position and hashes of a segment. */
export interface SegmentEntry {
  readonly records: number;
  readonly bytes: number;
  /** SHA-256 of the segment's bytes, in hexadecimal. */
  readonly hash: string;
  /** The chain's hash up to and including this segment, in hexadecimal. */
  readonly chainHash: string;
}

/** The whole segments of a trace, and the damage that stopped the reading, where there is any. */
export interface TraceIndex {
  readonly segments: readonly SegmentEntry[];
  /** Offset of each segment in the file, and of the end of the last one. */
  readonly offsets: readonly number[];
  readonly records: number;
  /** Hash of the chain over the segments above, in hexadecimal. */
  readonly hash: string;
  readonly damage?: TraceRefused;
}

const windowBytes = 1_048_576;

// Reading these from the frozen object made V8 discard the optimized `parseRecord` again and again: 689 times in
// 240,000 events.
const {
  kind: kindOffset,
  at: atOffset,
  sequence: sequenceOffset,
  node: nodeOffset,
  value: valueOffset,
} = recordOffsets;

export class TraceReader {
  readonly header: TraceHeader;
  readonly chain: ChainName;
  readonly format: TraceFormat;
  /** Offset of the first record in the file, in bytes. */
  readonly recordsAt: number;
  readonly #source: ByteSource;
  readonly #sha256: Sha256;
  readonly #headerHash: Uint8Array;
  #index: TraceIndex | undefined;
  /** A view of the current segment, to read numbers from. */
  #current: { readonly bytes: Uint8Array; readonly view: DataView } | undefined;

  /** Reads the head of a trace. Throws `TraceRefused` for other files and other formats. */
  constructor(source: ByteSource, sha256: Sha256) {
    const length = headerLength(source.read(0, preambleBytes));
    const headerBytes = source.read(preambleBytes, length);
    if (headerBytes.length < length) throw new TraceRefused('the trace ends in the middle of its header');
    ({ header: this.header, chain: this.chain, format: this.format } = decodeHeader(headerBytes));
    this.#source = source;
    this.#sha256 = sha256;
    this.#headerHash = sha256(headerBytes);
    this.recordsAt = preambleBytes + length;
  }

  /** Reads the whole trace once and keeps the position of each segment. Never throws for damage. */
  index(): TraceIndex {
    this.#index ??= this.#readIndex();
    return this.#index;
  }

  #readIndex(): TraceIndex {
    const segments: SegmentEntry[] = [];
    const offsets = [this.recordsAt];
    let offset = this.recordsAt;
    let records = 0;
    let chainHash = this.#headerHash;
    let damage: TraceRefused | undefined;
    while (offset < this.#source.length && damage === undefined) {
      const segment = this.readSegment(offset, records);
      damage = segment.damage;
      if (damage !== undefined) break;
      const hash = this.#sha256(segment.bytes);
      chainHash = this.#sha256(concatBytes(chainHash, hash));
      const count = segment.bounds.length - 1;
      segments.push({ records: count, bytes: segment.bytes.length, hash: toHex(hash), chainHash: toHex(chainHash) });
      records += count;
      offset += segment.bytes.length;
      offsets.push(offset);
    }
    return { segments, offsets, records, hash: toHex(chainHash), ...(damage === undefined ? {} : { damage }) };
  }

  /**
   * Splits the segment at a byte offset into records; `firstPosition` is the position of its first record,
   * `bytes` its length where it is known.
   */
  readSegment(offset: number, firstPosition: number, bytes = windowBytes): RawSegment {
    const rest = this.#source.length - offset;
    for (let wanted = Math.min(bytes, rest); ; wanted = Math.min(wanted * 2, rest)) {
      const segment = frameRecords(this.#source.read(offset, wanted), firstPosition, wanted === rest);
      if (segment !== undefined) return segment;
    }
  }

  /** Every record in order. Throws `TraceRefused` at the first one that is damaged; `toShow` as in `parseRecord`. */
  *records(toShow = false): Generator<TraceRecord, void, undefined> {
    let offset = this.recordsAt;
    let position = 0;
    let bytes = windowBytes;
    while (offset < this.#source.length) {
      const segment = this.readSegment(offset, position, bytes);
      // Segments have as many records each, and so nearly the same size.
      bytes = Math.ceil(segment.bytes.length * 1.25) + 1;
      for (let index = 0; index + 1 < segment.bounds.length; index += 1) {
        yield this.parseRecord(segment, index, toShow);
      }
      if (segment.damage !== undefined) throw segment.damage;
      position += segment.bounds.length - 1;
      offset += segment.bytes.length;
    }
  }

  #viewOf(bytes: Uint8Array): DataView {
    if (this.#current?.bytes !== bytes) {
      this.#current = { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length) };
    }
    return this.#current.view;
  }

  /**
   * Record `index` of a segment. Throws `TraceRefused` for a record that no writer could have written.
   * `toShow` accepts values whose encoding is not canonical: for a trace that was checked against its hashes
   * and is only displayed.
   */
  parseRecord(segment: RawSegment, index: number, toShow = false): TraceRecord {
    const start = segment.bounds[index]!;
    const view = this.#viewOf(segment.bytes);
    const position = segment.firstPosition + index;
    const kind = recordKindName(view.getUint8(start + kindOffset), this.format);
    const chainOfKind = kind === 'observation' ? 'observations' : 'trace';
    if (kind === undefined || chainOfKind !== this.chain) {
      throw this.#refusal(position, 'has a kind that does not belong there');
    }
    const at = readInteger(view, start + atOffset);
    const sequence = readInteger(view, start + sequenceOffset);
    if (at === undefined) throw this.#refusal(position, 'has an impossible time');
    const namesFrame = this.format === 3 && kind !== 'observation' && sequence !== undefined && sequence < position;
    if (sequence === undefined || (this.chain === 'trace' && sequence !== position && !namesFrame)) {
      throw this.#refusal(position, 'has a sequence number out of order');
    }
    const nodeIndex = view.getUint32(start + nodeOffset, true);
    const node = nodeIndex === worldNodeIndex ? '' : this.header.nodes[nodeIndex];
    if (node === undefined) throw this.#refusal(position, 'names a node that the header does not list');
    const written = valueIn(segment.bytes, start + valueOffset, segment.bounds[index + 1]!, toShow);
    if (written === undefined) throw this.#refusal(position, 'holds a value that is not canonical');
    const value = this.format === 2 ? written : expanded(kind, written, this.header.nodes);
    if (value === undefined) throw this.#refusal(position, 'names a peer or a timer that does not exist');
    if (namesFrame) return { position, sequence: position, at, node, kind, value, frame: sequence };
    return { position, sequence, at, node, kind, value };
  }

  #refusal(position: number, what: string): TraceRefused {
    return new TraceRefused(`record ${position} of the ${this.chain} ${what}`, position);
  }
}

function valueIn(segment: Uint8Array, start: number, end: number, toShow: boolean): Value | undefined {
  const value = (toShow ? decodeToShow : decode)(segment, start, end);
  if (value !== undefined) return value;
  return decode(withSharedParts(segment.subarray(start, end), start, recordBytesMax, bytesSource(segment).read));
}

/** A u64 that is a safe integer; undefined when it is larger than 2^53 − 1. */
function readInteger(view: DataView, offset: number): number | undefined {
  const value = view.getUint32(offset + 4, true) * 0x1_0000_0000 + view.getUint32(offset, true);
  return Number.isSafeInteger(value) ? value : undefined;
}

/** Splits bytes into at most a segment's records; undefined when more bytes must be read first. */
function frameRecords(bytes: Uint8Array, firstPosition: number, isRest: boolean): RawSegment | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const bounds = [0];
  let start = 0;
  while (start < bytes.length && bounds.length <= recordsPerSegment) {
    const position = firstPosition + bounds.length - 1;
    const whole = bytes.length - start >= kindOffset;
    const field = whole ? view.getUint32(start, true) : 0;
    const length = field & ~endsSegmentBit;
    const wrong = whole && (length < valueOffset - kindOffset || length > recordBytesMax);
    const end = start + kindOffset + length;
    if (wrong || !whole || end > bytes.length) {
      if (!wrong && !isRest) return undefined;
      const what = wrong
        ? `record ${position} announces ${length} bytes`
        : `it ends in the middle of record ${position}`;
      return { bytes: bytes.subarray(0, start), bounds, firstPosition, damage: new TraceRefused(what, position) };
    }
    bounds.push(end);
    if (field !== length) return { bytes: bytes.subarray(0, end), bounds, firstPosition };
    start = end;
  }
  if (bounds.length <= recordsPerSegment && !isRest) return undefined;
  return { bytes: bytes.subarray(0, start), bounds, firstPosition };
}
