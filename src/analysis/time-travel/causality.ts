/**
 * The causal past and future of an event, by Lamport's relation ("Time, Clocks, and the Ordering of Events in a
 * Distributed System", CACM 21(7), 1978), over the steps of a stored run.
 *
 * One sweep over the events gives each side. Backwards, an event belongs to the past when its own node has a later
 * event in the past, or when it caused an event in the past; the forward sweep is symmetric. So nothing is kept but the
 * answer, and events arrive in order.
 */
import { eventOrigins, eventsPerBlock, noCause, type EventBlock } from '../../run/folder/event-format.ts';
import type { EventReader, StoredEvent } from '../../run/folder/event-reader.ts';

export interface Side {
  /** Sequence numbers, the nearest first. */
  readonly events: readonly number[];
  /** False where the limit ended the search. */
  readonly isWhole: boolean;
}

const lost = eventOrigins.indexOf('lost');

/** Events that happened before this one. */
export function pastOf(events: EventReader, { place, node, cause, origin }: StoredEvent, limit: number): Side {
  const found: number[] = [];
  const causes = new Set<number>(cause === null ? [] : [cause]);
  // A lost message is not causally related to its receiver's steps.
  const nodes = new Set<number>(origin === 'lost' ? [] : [events.tail.nodes.indexOf(node)]);
  for (const { block, row } of rowsBefore(events, place)) {
    const sequence = block.sequence[row]!;
    if (block.origin[row] === lost || !(nodes.has(block.node[row]!) || causes.has(sequence))) continue;
    if (found.length === limit) return { events: found, isWhole: false };
    found.push(sequence);
    nodes.add(block.node[row]!);
    if (block.cause[row] !== noCause) causes.add(block.cause[row]!);
  }
  return { events: found, isWhole: true };
}

/** Events that this one happened before, lost messages among them. */
export function futureOf(events: EventReader, { place, node, sequence, origin }: StoredEvent, limit: number): Side {
  const found: number[] = [];
  if (origin === 'lost') return { events: found, isWhole: true };
  const known = new Set<number>([sequence]);
  const nodes = new Set<number>([events.tail.nodes.indexOf(node)]);
  for (const { block, row } of rowsAfter(events, place)) {
    const isLost = block.origin[row] === lost;
    if (!(known.has(block.cause[row]!) || (!isLost && nodes.has(block.node[row]!)))) continue;
    if (found.length === limit) return { events: found, isWhole: false };
    found.push(block.sequence[row]!);
    if (isLost) continue;
    known.add(block.sequence[row]!);
    nodes.add(block.node[row]!);
  }
  return { events: found, isWhole: true };
}

interface Row {
  block: EventBlock;
  row: number;
}

/** One object serves all rows, since there may be millions. */
function* rowsBefore(events: EventReader, place: number): Generator<Row> {
  const at: Row = { block: events.block(Math.floor(place / eventsPerBlock)), row: place % eventsPerBlock };
  for (let next = place - 1; next >= 0; next -= 1) {
    at.row = next % eventsPerBlock;
    if (at.row === eventsPerBlock - 1) at.block = events.block(Math.floor(next / eventsPerBlock));
    yield at;
  }
}

function* rowsAfter(events: EventReader, place: number): Generator<Row> {
  const at: Row = { block: events.block(Math.floor(place / eventsPerBlock)), row: place % eventsPerBlock };
  for (let next = place + 1; next < events.length; next += 1) {
    at.row = next % eventsPerBlock;
    if (at.row === 0) at.block = events.block(Math.floor(next / eventsPerBlock));
    yield at;
  }
}
