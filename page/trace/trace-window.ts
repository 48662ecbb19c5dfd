/**
 * The loaded events of a run: the server's columns, with indexes for drawing and stepping. An event's "place" is its
 * index in the columns; `placeOf` finds it from a sequence number. Times never decrease, so binary search finds a time.
 * An arrow is stored at its arrival, with the time and node of its sending.
 */
import { eventSources, type EventColumns } from '../../src/explorer/event-columns.ts';

/** The index that means "no such event". */
export const none = -1;

export interface TraceWindow {
  readonly columns: EventColumns;
  /** The time range that the events cover, in µs. */
  readonly fromUs: number;
  readonly toUs: number;
  /** The index of each event's cause; `none` if it has none, or the cause is not loaded. */
  readonly cause: Int32Array;
  /** For each block of events the earliest moment at which any of its messages was sent. */
  readonly earliestSent: Float64Array;
}

const blockEvents = 512;
const [message, lost] = [eventSources.indexOf('message'), eventSources.indexOf('lost')];

/** Whether the event is the arrival or loss of a message. */
export function isMessage({ source, cause }: EventColumns, place: number): boolean {
  return (source[place] === message || source[place] === lost) && cause[place]! >= 0;
}

/** Builds the indexes for the columns of a response. */
export function traceWindow(columns: EventColumns, fromUs: number, toUs: number): TraceWindow {
  const { count, event, cause, causeAtUs } = columns;
  const places = new Int32Array(count);
  const earliestSent = new Float64Array(Math.ceil(count / blockEvents)).fill(Infinity);
  for (let place = 0; place < count; place += 1) {
    places[place] = cause[place]! < 0 ? none : placeOf(event, cause[place]!);
    const block = Math.floor(place / blockEvents);
    if (isMessage(columns, place) && causeAtUs[place]! < earliestSent[block]!) earliestSent[block] = causeAtUs[place]!;
  }
  return { columns, fromUs, toUs, cause: places, earliestSent };
}

/** The first place whose value is not below `wanted`; the values never decrease. */
export function lowerBound(values: Float64Array, wanted: number): number {
  let low = 0;
  let high = values.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (values[middle]! < wanted) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The place of a sequence number, or `none`. */
export function placeOf(events: Float64Array, sequence: number): number {
  const place = lowerBound(events, sequence);
  return events[place] === sequence ? place : none;
}

/** Calls back for each message that ends at `from` or later and was sent before `until`, in order. */
export function forEachMessage(
  { columns, earliestSent }: TraceWindow,
  from: number,
  until: number,
  visit: (place: number) => void,
): void {
  const { count, atUs, causeAtUs } = columns;
  let place = lowerBound(atUs, from);
  while (place < count) {
    const block = Math.floor(place / blockEvents);
    const end = Math.min((block + 1) * blockEvents, count);
    if (earliestSent[block]! >= until) place = end;
    for (; place < end; place += 1) {
      if (isMessage(columns, place) && causeAtUs[place]! < until) visit(place);
    }
  }
}
