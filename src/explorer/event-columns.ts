/**
 * The binary format of events and their density, column by column, from which the diagram is drawn.
 *
 * Both sides use this file: the server writes, and the page reads without copying. All numbers are
 * little-endian, like the typed arrays of every browser's machine. It imports nothing, so that a page can
 * bundle it.
 */

/**
 * The type of an event for its node. `lost` is not an input: it is a message that never arrived, at the time when
 * it was lost.
 */
export const eventSources = ['world', 'message', 'timer', 'save', 'task', 'start', 'lost'] as const;

/** Events in the order of their sequence numbers. Each column has `count` entries. */
export interface EventColumns {
  readonly count: number;
  /** Number of events in the whole range; more than `count` where a limit applied. */
  readonly total: number;
  /** Sequence numbers. */
  readonly event: Float64Array;
  readonly atUs: Float64Array;
  /** The event whose step sent, armed or requested this one; -1 where there is none. */
  readonly cause: Float64Array;
  /** The time of the cause, so that an arrow can be drawn that begins outside of the range. */
  readonly causeAtUs: Float64Array;
  /** Index in the run's list of nodes. */
  readonly node: Uint32Array;
  /** The node of the cause: for a message, its sender. Not valid where there is no cause. */
  readonly causeNode: Uint32Array;
  /** Index in the run's list of kinds. */
  readonly kind: Uint16Array;
  /** Index in `eventSources`. */
  readonly source: Uint8Array;
}

/** The value in the column of causes for an event without one. */
export const noCause = -1;

/** The number of events of each node in each interval of time. */
export interface Density {
  readonly fromUs: number;
  readonly toUs: number;
  readonly nodes: number;
  readonly buckets: number;
  /** By node, then by bucket: entry `node * buckets + bucket`. */
  readonly counts: Uint32Array;
}

const headBytes = 16;
const eventBytes = 4 * 8 + 2 * 4 + 2 + 1;

/** Allocates room for `count` events in one buffer; the caller fills the columns. */
export function eventColumnsFor(
  count: number,
  total: number,
): { readonly bytes: Uint8Array<ArrayBuffer>; readonly columns: EventColumns } {
  const buffer = new ArrayBuffer(headBytes + count * eventBytes);
  new Float64Array(buffer, 0, 2).set([count, total]);
  return { bytes: new Uint8Array(buffer), columns: decodeEvents(buffer) };
}

/** The columns of an answer to `events`, as views of its bytes. */
export function decodeEvents(buffer: ArrayBuffer): EventColumns {
  const [count, total] = new Float64Array(buffer, 0, 2) as unknown as [number, number];
  let offset = headBytes;
  const next = (width: number): number => {
    const at = offset;
    offset += width * count;
    return at;
  };
  return {
    count,
    total,
    event: new Float64Array(buffer, next(8), count),
    atUs: new Float64Array(buffer, next(8), count),
    cause: new Float64Array(buffer, next(8), count),
    causeAtUs: new Float64Array(buffer, next(8), count),
    node: new Uint32Array(buffer, next(4), count),
    causeNode: new Uint32Array(buffer, next(4), count),
    kind: new Uint16Array(buffer, next(2), count),
    source: new Uint8Array(buffer, next(1), count),
  };
}

const densityHeadBytes = 32;

/** Maximum number of counts in one answer, nodes times buckets: 16 MB. */
export const densityCountsMax = 4_000_000;

/** Allocates room for a density; the caller fills in the counts. */
export function densityFor({ fromUs, toUs, nodes, buckets }: Omit<Density, 'counts'>): {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly density: Density;
} {
  const buffer = new ArrayBuffer(densityHeadBytes + nodes * buckets * 4);
  new Float64Array(buffer, 0, 4).set([fromUs, toUs, nodes, buckets]);
  return { bytes: new Uint8Array(buffer), density: decodeDensity(buffer) };
}

/** The density of an answer to `density`, as a view of its bytes. */
export function decodeDensity(buffer: ArrayBuffer): Density {
  const [fromUs, toUs, nodes, buckets] = new Float64Array(buffer, 0, 4) as unknown as [number, number, number, number];
  return { fromUs, toUs, nodes, buckets, counts: new Uint32Array(buffer, densityHeadBytes, nodes * buckets) };
}
