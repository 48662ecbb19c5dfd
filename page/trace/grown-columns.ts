/** Appends new events to the columns of a growing run. The new events start with the last one already loaded. */
import { eventColumnsFor, type EventColumns } from '../../src/explorer/event-columns.ts';

/** Whether the new events continue the loaded ones; otherwise they belong to another run. */
export function continues(held: EventColumns, more: EventColumns): boolean {
  const last = held.count - 1;
  if (last < 0) return true;
  return (
    more.count > 0 &&
    (['event', 'atUs', 'node', 'kind', 'source'] as const).every((name) => held[name][last] === more[name][0])
  );
}

export function grownColumns(held: EventColumns, more: EventColumns): EventColumns {
  const before = Math.max(0, held.count - 1);
  const { columns } = eventColumnsFor(before + more.count, before + more.total);
  for (const name of ['event', 'atUs', 'cause', 'causeAtUs', 'node', 'causeNode', 'kind', 'source'] as const) {
    columns[name].set(held[name].subarray(0, before));
    columns[name].set(more[name], before);
  }
  return columns;
}
