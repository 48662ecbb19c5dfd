/**
 * Counts events by node and pixel column, for time ranges with too many events to draw. A column's intensity is the
 * logarithm of its count, so that one event among thousands is still visible.
 */
import type { EventColumns } from '../../src/explorer/event-columns.ts';
import { lowerBound } from '../trace/trace-window.ts';
import type { TimeView } from './time-scale.ts';

/** Counts by node, then by column: entry `node * columns + column`. */
export interface Counts {
  readonly columns: number;
  readonly counts: Uint32Array;
}

/** Counts the visible events of a view in one pass, which is fast enough for every frame. */
export function countEvents(
  events: EventColumns,
  mask: Uint8Array,
  nodes: number,
  { from, to }: TimeView,
  columns: number,
): Counts {
  const counts = new Uint32Array(nodes * columns);
  const { atUs, node } = events;
  const scale = columns / (to - from);
  const end = lowerBound(atUs, to);
  for (let place = lowerBound(atUs, from); place < end; place += 1) {
    if (mask[place] === 0) continue;
    const column = Math.min(columns - 1, ((atUs[place]! - from) * scale) | 0);
    counts[node[place]! * columns + column]! += 1;
  }
  return { columns, counts };
}

/** Strength of a count between 0 and 1, on a scale that ends at 32 events. */
export function strengthOf(count: number): number {
  return count === 0 ? 0 : Math.min(1, 0.3 + (0.7 * Math.log2(count)) / 5);
}
