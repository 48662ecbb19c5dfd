/**
 * Reads the file of events (event-format.ts) block by block, however large it is.
 *
 * Events are found by index, counted from 0, or by bisection over sequence numbers or times, both of which only grow.
 * The most recently used blocks are cached.
 */
import * as Schema from 'effect/Schema';
import type { ByteSource } from '../../judge/trace-reader.ts';
import { assert } from '../../kernel/assert.ts';
import { partitionPoint } from '../../kernel/collections/binary-search.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { FolderRefused } from '../../platform/refused.ts';
import {
  eventBlockOf,
  eventEndBytes,
  eventFormat,
  eventHeadBytes,
  eventMagic,
  eventOrigins,
  eventRowBytes,
  eventsPerBlock,
  EventTail,
  eventTailBytesMax,
  noCause,
  type EventBlock,
  type EventOrigin,
} from './event-format.ts';

/** One decoded event. */
export interface StoredEvent {
  /** Its index in the file. */
  readonly place: number;
  readonly sequence: number;
  readonly at: Micros;
  readonly node: NodeId;
  /** A message kind, a timer's event type, or the type of a host event. */
  readonly kind: string;
  readonly origin: EventOrigin;
  /** Sequence number of the event that caused it; null where none did. */
  readonly cause: number | null;
}

/** Where a list of events lies: a file, or the memory of a page. */
export interface EventSource extends ByteSource {
  /** The name used in messages. */
  readonly path: string;
  close(): void;
}

const decodeTail = Schema.decodeUnknownSync(EventTail);

/** Maximum number of cached blocks: 65 MB. */
const blocksMax = 256;

export class EventReader {
  readonly length: number;
  readonly tail: EventTail;
  readonly #source: EventSource;
  readonly #blocks = new Map<number, EventBlock>();
  /** The most recently used block, which is usually the next one requested. */
  #latest: { readonly index: number; readonly block: EventBlock } | undefined;

  /** Reads the end of the list. Throws `FolderRefused` for an invalid or incomplete list, and closes it then. */
  constructor(source: EventSource) {
    this.#source = source;
    try {
      this.tail = readTail(source);
      this.length = this.tail.events;
    } catch (error) {
      source.close();
      throw error;
    }
  }

  get blocks(): number {
    return Math.ceil(this.length / eventsPerBlock);
  }

  /** Block `index`, whose first event is at `index * eventsPerBlock`. */
  block(index: number): EventBlock {
    if (this.#latest?.index === index) return this.#latest.block;
    const block = this.#blockOf(index);
    this.#latest = { index, block };
    return block;
  }

  #blockOf(index: number): EventBlock {
    const known = this.#blocks.get(index);
    const count = Math.min(eventsPerBlock, this.length - index * eventsPerBlock);
    const block =
      known ??
      eventBlockOf(this.#read(eventHeadBytes + index * eventsPerBlock * eventRowBytes, count * eventRowBytes), count);
    this.#blocks.delete(index);
    this.#blocks.set(index, block);
    if (this.#blocks.size > blocksMax) this.#blocks.delete(this.#blocks.keys().next().value!);
    return block;
  }

  #read(offset: number, length: number): ArrayBuffer {
    const bytes = this.#source.read(offset, length);
    if (bytes.length < length) {
      throw new FolderRefused(`${this.#source.path} was cut short while it was read`, this.#source.path);
    }
    return bytes.buffer as ArrayBuffer;
  }

  /** The event at an index. */
  at(place: number): StoredEvent {
    assert(place >= 0 && place < this.length, () => `there is no event at place ${place} of ${this.length}`);
    const block = this.block(Math.floor(place / eventsPerBlock));
    const row = place % eventsPerBlock;
    const cause = block.cause[row]!;
    return {
      place,
      sequence: block.sequence[row]!,
      at: block.at[row]!,
      node: this.tail.nodes[block.node[row]!] ?? '',
      kind: this.tail.kinds[block.kind[row]!] ?? '',
      origin: eventOrigins[block.origin[row]!] ?? 'world',
      cause: cause === noCause ? null : cause,
    };
  }

  /** The index of an event; undefined where the record of that number is not an event. */
  placeOf(sequence: number): number | undefined {
    const place = this.#nearby(sequence) ?? this.firstFrom('sequence', sequence);
    if (place >= this.length) return undefined;
    return this.block(Math.floor(place / eventsPerBlock)).sequence[place % eventsPerBlock] === sequence
      ? place
      : undefined;
  }

  /** A shortcut for `firstFrom` when the number lies in the most recently used block. */
  #nearby(sequence: number): number | undefined {
    if (this.#latest === undefined) return undefined;
    const { index, block } = this.#latest;
    const isThere = block.sequence[0]! <= sequence && sequence <= block.sequence[block.count - 1]!;
    return isThere ? index * eventsPerBlock + firstNotBelow(block.sequence, sequence) : undefined;
  }

  /** The index of the first event whose number or time is not below a value; `length` where there is none. */
  firstFrom(column: 'sequence' | 'at', value: number): number {
    const first = partitionPoint(this.blocks, (index) => this.block(index)[column].at(-1)! < value);
    if (first === this.blocks) return this.length;
    return first * eventsPerBlock + firstNotBelow(this.block(first)[column], value);
  }

  close(): void {
    this.#blocks.clear();
    this.#source.close();
  }
}

/** The index of the first element of an ascending array that is not below `value`. */
function firstNotBelow(numbers: Float64Array, value: number): number {
  return partitionPoint(numbers.length, (index) => numbers[index]! < value);
}

const text = new TextDecoder();

function readTail(source: EventSource): EventTail {
  const { path, length } = source;
  const refuse = (what: string): FolderRefused => new FolderRefused(`cannot use ${path}: ${what}`, path);
  const head = source.read(0, eventHeadBytes);
  if (head.length < eventHeadBytes || text.decode(head.subarray(0, eventMagic.length)) !== eventMagic) {
    throw refuse('it holds no events');
  }
  const format = numberAt(head, eventMagic.length);
  if (format !== eventFormat) {
    throw refuse(`it has format ${format} and this version reads ${eventFormat}; run it again`);
  }
  const end = source.read(length - eventEndBytes, eventEndBytes);
  if (text.decode(end.subarray(4)) !== eventMagic) throw refuse('it is truncated');
  const tailBytes = numberAt(end, 0);
  if (tailBytes > eventTailBytesMax) throw refuse(`it announces names of ${tailBytes} bytes`);
  const tail = tailOf(text.decode(source.read(length - eventEndBytes - tailBytes, tailBytes)));
  const whole =
    tail === undefined ? undefined : eventHeadBytes + tail.events * eventRowBytes + tailBytes + eventEndBytes;
  if (tail === undefined || whole !== length) throw refuse('it is damaged');
  return tail;
}

/** The u32 at an offset. */
function numberAt(bytes: Uint8Array, offset: number): number {
  return new DataView(bytes.buffer, bytes.byteOffset).getUint32(offset, true);
}

function tailOf(json: string): EventTail | undefined {
  try {
    return decodeTail(JSON.parse(json));
  } catch {
    return undefined; // The caller reports it, with the path.
  }
}
