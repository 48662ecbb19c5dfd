/**
 * The bytes of a trace: file head, record layout, record kinds.
 *
 * A trace file is the magic text, a u32 length, the canonical bytes of the header, and then records to the
 * end of the file. All integers are little-endian. The writer is in trace.ts, the reader in trace-reader.ts;
 * both take every offset from here. Any change of these bytes needs a new format number; a golden test
 * compares them.
 *
 * A record: u32 length of what follows | u8 kind | u64 at (µs) | u64 sequence | u32 node | value.
 *
 * The writer makes format 3, and the reader also reads format 2. Format 3 names things by number: the arrival and the
 * fate of a frame carry the sequence number of the record that sent the frame, in place of their own. Some values are
 * also shorter (`expanded`).
 *
 * In both formats, a value may refer to large parts of earlier records in its segment (kernel/encoding/shared-parts),
 * and a record may end its segment early (`endsSegmentBit`).
 */
import { decode, encode, type Value, type ValueMap } from '../kernel/codec.ts';
import { equalBytes } from '../kernel/encoding/bytes.ts';
import type { NodeId } from '../kernel/ids.ts';

/** The formats that can be read. */
export type TraceFormat = 2 | 3;

/** The format that is written. */
const writtenFormat: TraceFormat = 3;

/** Records that are hashed together; the last segment of a trace may be shorter. */
export const recordsPerSegment = 4_096;

/** Added to the length of a record that ends its segment early, so that a segment of large values fits into memory. */
export const endsSegmentBit = 0x8000_0000;

/** The writer ends a segment early after the record with which it reaches this size. */
export const segmentBytesEnough = 128 * 1_048_576;

/** Record kinds. Trace files contain these numbers, so none may ever get a second meaning. */
export const recordKinds = Object.freeze({
  /** An input that a node received, with its stamp. */
  input: 1,
  /** The commands of one step without its `record` commands. */
  commands: 2,
  /** What happened to a frame. */
  frameFate: 3,
  /** A fault that had an effect. */
  faultHit: 4,
  /** An observation that a node made by `record`; it goes to the chain of observations. */
  observation: 5,
  /** Reserved in format 3: what a node asked of its vault, by handles and public values. Readers skip it. */
  vaultAct: 6,
  /** Reserved in format 3: the session under which a frame was sealed. Readers skip it. */
  sealedMessage: 7,
} as const);

export type RecordKindName = keyof typeof recordKinds;
export type RecordKind = (typeof recordKinds)[RecordKindName];

/** The two hash chains of a run. Observations have a separate chain, so that they do not change the trace hash. */
export type ChainName = 'trace' | 'observations';

/** The node index of a record that belongs to no node. */
export const worldNodeIndex = 0xffff_ffff;

/** Offsets inside a record, in bytes. `kind` is also the width of the length field. */
export const recordOffsets = Object.freeze({ kind: 4, at: 5, sequence: 13, node: 21, value: 25 } as const);

/** The largest record that a reader accepts. A restart restores a whole disk in one record. */
export const recordBytesMax = 1_536 * 1_048_576;

/** Largest header that a reader accepts. */
export const headerBytesMax = 64 * 1_048_576;

/** What identifies the run of a trace. */
export interface TraceHeader {
  /** The resolved scenario. */
  readonly scenario: Value;
  readonly seed: number;
  /** Node ids; records name a node by its index here. */
  readonly nodes: readonly NodeId[];
  /** Digests of the data files that were read, by name. */
  readonly data: ValueMap;
}

/** A trace that cannot be read, with the reason. `sequence` names the damaged record, if any. */
export class TraceRefused extends Error {
  static override readonly name = 'TraceRefused';
  override readonly name = 'TraceRefused';
  readonly sequence: number | undefined;

  constructor(message: string, sequence?: number) {
    super(message);
    this.sequence = sequence;
  }
}

const kindNames = new Map<number, RecordKindName>(
  Object.entries(recordKinds).map(([name, kind]) => [kind, name as RecordKindName]),
);

/** The name of a record kind; undefined when this format has no such number. */
export function recordKindName(kind: number, format: TraceFormat): RecordKindName | undefined {
  return format === 2 && kind > recordKinds.observation ? undefined : kindNames.get(kind);
}

/**
 * Converts a value of format 3, in place, to format 2, which is the form that readers get. Format 3 gives a peer by its
 * index, writes `['cancel', id]`, and omits the event of an `arm` if it equals the id. The result is undefined for a
 * malformed value, such as an index that names no node of the header.
 */
export function expanded(kind: RecordKindName, value: Value, nodes: readonly NodeId[]): Value | undefined {
  if (!Array.isArray(value)) return value;
  const parts = value as (Value | undefined)[];
  const command = kind === 'commands' ? parts[0] : undefined;
  if (command === 'cancel') return parts.length === 2 ? { id: parts[1]!, type: command } : undefined;
  if (command === 'arm' && parts.length === 4) parts.push(parts[1]);
  if (command !== 'send' && kind !== 'input') return value;
  const place = kind === 'input' ? 3 : 1;
  const peer = parts[place];
  return typeof peer === 'number' && (parts[place] = nodes[peer]) === undefined ? undefined : value;
}

const magic = Uint8Array.of(0x6f, 0x72, 0x72, 0x74, 0x72, 0x61, 0x63, 0x65); // "orrtrace" in ASCII

/** Bytes of magic and length field, before the header's canonical bytes. */
export const preambleBytes = magic.length + 4;

/** Canonical bytes of a header; the hash chain begins with their SHA-256. */
export function encodeHeader(header: TraceHeader, chain: ChainName): Uint8Array {
  const { scenario, seed, nodes, data } = header;
  return encode({ format: writtenFormat, chain, scenario, seed, nodes, data });
}

/** The bytes of a trace file before its first record. */
export function fileHead(headerBytes: Uint8Array): Uint8Array {
  const head = new Uint8Array(preambleBytes + headerBytes.length);
  head.set(magic);
  new DataView(head.buffer).setUint32(magic.length, headerBytes.length, true);
  head.set(headerBytes, preambleBytes);
  return head;
}

/** A run whose files have another format than this code reads. The caller can tell the user how to open it. */
export class TraceOfOtherFormat extends TraceRefused {
  constructor(format: string) {
    super(`the trace has format ${format}; this version reads formats 2 and 3`);
  }
}

/** Length of the header that a preamble announces, in bytes. Throws `TraceRefused`. */
export function headerLength(preamble: Uint8Array): number {
  if (preamble.length < magic.length || !equalBytes(preamble.subarray(0, magic.length), magic)) {
    throw new TraceRefused('this is not a trace: it does not begin with "orrtrace"');
  }
  if (preamble.length < preambleBytes) throw new TraceRefused('the trace ends before the length of its header');
  const length = new DataView(preamble.buffer, preamble.byteOffset).getUint32(magic.length, true);
  if (length > headerBytesMax) throw new TraceRefused(`the trace announces a header of ${length} bytes`);
  return length;
}

/** The header of a trace and the chain that it opens. Throws `TraceRefused`. */
export function decodeHeader(bytes: Uint8Array): { header: TraceHeader; chain: ChainName; format: TraceFormat } {
  const value = decode(bytes);
  if (typeof value !== 'object' || value === null || Array.isArray(value) || value instanceof Uint8Array) {
    throw new TraceRefused('the header of the trace is damaged');
  }
  const { format, chain, scenario, seed, nodes, data } = value as ValueMap;
  if (format !== 2 && format !== 3) {
    throw new TraceOfOtherFormat(String(format));
  }
  const complete =
    (chain === 'trace' || chain === 'observations') &&
    scenario !== undefined &&
    typeof seed === 'number' &&
    Array.isArray(nodes) &&
    nodes.every((node) => typeof node === 'string') &&
    typeof data === 'object' &&
    data !== null;
  if (!complete) throw new TraceRefused('the header of the trace lacks a chain, scenario, seed, nodes or data');
  return { header: { scenario, seed, nodes: nodes as NodeId[], data: data as ValueMap }, chain, format };
}
