/** Fills the columns of event data for the diagram from a run's file of events. */
import { eventsPerBlock, type EventBlock } from '../run/folder/event-format.ts';
import type { EventReader } from '../run/folder/event-reader.ts';
import { densityFor, eventColumnsFor, noCause, type EventColumns } from './event-columns.ts';
import type { ShownRun } from './shown-run.ts';

/** A part of a run, both ends included; a missing end has no bound. */
export interface Range {
  readonly fromUs?: number;
  readonly toUs?: number;
  /** Sequence numbers. */
  readonly from?: number;
  readonly to?: number;
}

/** The positions of the first event of a range and of the first one after it. */
function placesOf(events: EventReader, { fromUs, toUs, from, to }: Range): readonly [number, number] {
  const first = Math.max(
    fromUs === undefined ? 0 : events.firstFrom('at', fromUs),
    from === undefined ? 0 : events.firstFrom('sequence', from),
  );
  const end = Math.min(
    toUs === undefined ? events.length : events.firstFrom('at', toUs + 1),
    to === undefined ? events.length : events.firstFrom('sequence', to + 1),
  );
  return [first, Math.max(first, end)];
}

/** The first events of a range, at most `limit`. */
export function eventBytes({ events, nodePlaces }: ShownRun, range: Range, limit: number): Uint8Array<ArrayBuffer> {
  const [first, end] = placesOf(events, range);
  const count = Math.min(limit, end - first);
  const { bytes, columns } = eventColumnsFor(count, end - first);
  for (let done = 0; done < count;) {
    const place = first + done;
    const block = events.block(Math.floor(place / eventsPerBlock));
    const row = place % eventsPerBlock;
    const rows = Math.min(count - done, block.count - row);
    copyRows(block, row, rows, columns, done);
    for (let index = done; index < done + rows; index += 1) columns.node[index] = nodePlaces[columns.node[index]!]!;
    done += rows;
  }
  addCauses(events, nodePlaces, columns);
  return bytes;
}

function copyRows(block: EventBlock, from: number, rows: number, columns: EventColumns, to: number): void {
  const part = <Column extends { subarray(begin: number, end: number): Column }>(column: Column): Column =>
    column.subarray(from, from + rows);
  columns.event.set(part(block.sequence), to);
  columns.atUs.set(part(block.at), to);
  columns.cause.set(part(block.cause), to);
  columns.node.set(part(block.node), to);
  columns.kind.set(part(block.kind), to);
  columns.source.set(part(block.origin), to);
}

/** Looks up the time and node of each cause. */
function addCauses(
  events: EventReader,
  nodePlaces: Uint32Array,
  { count, cause, causeAtUs, causeNode }: EventColumns,
): void {
  // Backwards, because most causes lie just before their events, often in the block that is already loaded.
  for (let index = count - 1; index >= 0; index -= 1) {
    const place = cause[index] === noCause ? undefined : events.placeOf(cause[index]!);
    if (place === undefined) {
      cause[index] = noCause;
      continue;
    }
    const block = events.block(Math.floor(place / eventsPerBlock));
    causeAtUs[index] = block.at[place % eventsPerBlock]!;
    causeNode[index] = nodePlaces[block.node[place % eventsPerBlock]!]!;
  }
}

/** Number of blocks that are counted before other requests get a turn. */
const blocksPerTurn = 200;

/** The number of events of each node in each of `buckets` equal intervals of time. */
export async function densityBytes(
  { events, nodes, nodePlaces }: ShownRun,
  fromUs: number,
  toUs: number,
  buckets: number,
): Promise<Uint8Array<ArrayBuffer>> {
  const { bytes, density } = densityFor({ fromUs, toUs, nodes: nodes.length, buckets });
  const [first, end] = placesOf(events, { fromUs, toUs });
  const perUs = buckets / (toUs - fromUs + 1);
  for (let place = first; place < end;) {
    const index = Math.floor(place / eventsPerBlock);
    const block = events.block(index);
    const begin = place % eventsPerBlock;
    const rows = Math.min(block.count, begin + end - place);
    for (let row = begin; row < rows; row += 1) {
      const bucket = Math.floor((block.at[row]! - fromUs) * perUs);
      density.counts[nodePlaces[block.node[row]!]! * buckets + bucket]! += 1;
    }
    place += rows - begin;
    if (index % blocksPerTurn === 0) await new Promise((done) => setTimeout(done));
  }
  return bytes;
}
