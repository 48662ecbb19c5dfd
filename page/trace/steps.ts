/** Steps through the visible events. */
import { none, type TraceWindow } from './trace-window.ts';

export type Direction = 1 | -1;

/** The next shown event from a place, on one node where one is given; `none` where there is no more. */
export function nextShown(
  { columns }: TraceWindow,
  mask: Uint8Array,
  from: number,
  direction: Direction,
  node?: number,
): number {
  for (let place = from + direction; place >= 0 && place < columns.count; place += direction) {
    if (mask[place] === 1 && (node === undefined || columns.node[place] === node)) return place;
  }
  return none;
}

/**
 * The shown event nearest to a moment on a node's line, no further away than `reach` µs; `none` where there is none.
 */
export function nearestShown(
  { columns }: TraceWindow,
  mask: Uint8Array,
  node: number,
  at: number,
  begin: number,
  reach: number,
): number {
  let [found, distance] = [none, reach];
  for (let place = begin; place < columns.count && columns.atUs[place]! <= at + reach; place += 1) {
    if (mask[place] === 0 || columns.node[place] !== node) continue;
    const away = Math.abs(columns.atUs[place]! - at);
    if (away <= distance) [found, distance] = [place, away];
  }
  return found;
}
