/**
 * `events`: receiver, kind and cause of each input, a few bytes an event, so that a run can be
 * drawn without reading its trace.
 *
 * The file is a head of 16 bytes, blocks of `eventsPerBlock` events (the last one may have fewer), and a tail. A block
 * holds its events column by column, in the order of `EventBlock`, as little-endian numbers. The tail is JSON
 * (`EventTail`), then its length as u32 and the magic text once more: a file without it belongs to a run that never
 * ended.
 */
import * as Schema from 'effect/Schema';

/** The number of the format described above. */
export const eventFormat = 2;

export const eventsPerBlock = 8_192;

/** Bytes of the head: the magic text, and the format as u32. */
export const eventHeadBytes = 16;

/** Bytes of one event. */
export const eventRowBytes = 3 * 8 + 4 + 2 + 1;

export const eventMagic = 'orrevent';

/** Bytes after the tail's JSON: the JSON's length, and the magic text. */
export const eventEndBytes = 4 + eventMagic.length;

/** The largest tail that a reader accepts. */
export const eventTailBytesMax = 64 * 1_048_576;

/** Maximum number of node starts, of node ends and of changes of labels that are listed; later ones are omitted. */
export const livesMax = 100_000;

/** The tail lists this many calls. */
export const listedCallsMax = 10_000;

export const CallOutcome = Schema.Literals(['answered', 'declined', 'unknown']);

const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0));

/** What is known of the whole run. */
export const EventTail = Schema.Struct({
  events: Count,
  /** In order of first appearance; the columns refer to nodes and kinds by index. */
  nodes: Schema.Array(Schema.String),
  kinds: Schema.Array(Schema.String),
  /** What each fault struck, by its id. */
  hits: Schema.Array(
    Schema.Struct({
      fault: Schema.String,
      count: Count,
      firstUs: Count,
      lastUs: Count,
      nodes: Schema.Array(Schema.String),
    }),
  ),
  /** When incarnations of nodes began. */
  starts: Schema.Array(Schema.Struct({ node: Schema.String, at: Count })),
  /** When incarnations ended, and how: `leave`, `kill`, `powerOff`. */
  ends: Schema.Array(Schema.Struct({ node: Schema.String, at: Count, how: Schema.String })),
  /** When nodes gained and lost labels, if any did. */
  labels: Schema.optionalKey(
    Schema.Array(Schema.Struct({ node: Schema.String, at: Count, label: Schema.String, isGained: Schema.Boolean })),
  ),
  /** The scenario's calls, if it made any. `endAt` is null for one that has not ended. */
  calls: Schema.optionalKey(
    Schema.Array(
      Schema.Struct({
        node: Schema.String,
        at: Count,
        endAt: Schema.NullOr(Count),
        words: Schema.String,
        outcome: CallOutcome,
      }),
    ),
  ),
});
export type EventTail = typeof EventTail.Type;

/**
 * How an event came about. `lost` is not an input: it marks a message that never arrived, at the time it was dropped.
 */
export const eventOrigins = ['world', 'message', 'timer', 'save', 'task', 'start', 'lost'] as const;
export type EventOrigin = (typeof eventOrigins)[number];

/** The value of `cause` for an event without one. */
export const noCause = -1;

/** Kinds are numbered in 16 bits; kinds beyond this limit share the last number. */
export const kindsMax = 65_535;

/** Some events of a run, column by column. */
export interface EventBlock {
  readonly count: number;
  /** Number of the record in the trace. */
  readonly sequence: Float64Array;
  /** µs of true time. */
  readonly at: Float64Array;
  /** Sequence number of the event whose step sent, armed or asked for it; `noCause` where there is none. */
  readonly cause: Float64Array;
  /** Index in the tail's list of nodes. */
  readonly node: Uint32Array;
  /** Index in the tail's list of kinds. */
  readonly kind: Uint16Array;
  /** Index in `eventOrigins`. */
  readonly origin: Uint8Array;
}

/** The columns of `count` events as views of a buffer, which begins with them. */
export function eventBlockOf(buffer: ArrayBuffer, count: number): EventBlock {
  return {
    count,
    sequence: new Float64Array(buffer, 0, count),
    at: new Float64Array(buffer, 8 * count, count),
    cause: new Float64Array(buffer, 16 * count, count),
    node: new Uint32Array(buffer, 24 * count, count),
    kind: new Uint16Array(buffer, 28 * count, count),
    origin: new Uint8Array(buffer, 30 * count, count),
  };
}

/** Fates after which a frame is still in transit; any other fate drops it. */
export const passingFates: ReadonlySet<string> = new Set([
  'retransmitted',
  'stalled',
  'held',
  'altered',
  'reordered',
  'duplicated',
]);
