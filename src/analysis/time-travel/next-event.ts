/**
 * One step forward or back in a stored run: the next event of all nodes or of one, which is never a message that got
 * lost.
 */
import type { NodeId } from '../../kernel/ids.ts';
import { eventOrigins, eventsPerBlock } from '../../run/folder/event-format.ts';
import type { EventReader } from '../../run/folder/event-reader.ts';

const lost = eventOrigins.indexOf('lost');

/**
 * The sequence number of the next event after or before one, which need not be an event itself; undefined at the end.
 */
export function nextEvent(
  events: EventReader,
  from: number,
  direction: 'forward' | 'back',
  node?: NodeId,
): number | undefined {
  const wanted = node === undefined ? undefined : events.tail.nodes.indexOf(node);
  const step = direction === 'forward' ? 1 : -1;
  // Search forward from the first event after `from`, or backward from the last event before it.
  let place = direction === 'forward' ? events.firstFrom('sequence', from + 1) : events.firstFrom('sequence', from) - 1;
  for (; place >= 0 && place < events.length; place += step) {
    const block = events.block(Math.floor(place / eventsPerBlock));
    const row = place % eventsPerBlock;
    if (block.origin[row] !== lost && (wanted === undefined || block.node[row] === wanted)) return block.sequence[row]!;
  }
  return undefined;
}
