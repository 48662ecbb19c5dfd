/**
 * The history of a live run's calls, in the format of a node's journal.
 *
 * The process that makes the calls writes it: a call before it is sent, and its end after the answer has arrived. So
 * no kill loses a call, no node's clock has a part in their order, and no call looks shorter than it was.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { readJournal } from '../../live/node/storage/journal-reader.ts';
import { mergedJournals, type JournalEnded, type PlacedEntry } from '../../live/node/storage/merged-journals.ts';

/** An observation, placed as if the called node had made it. */
export type CallEntry = {
  readonly node: NodeId;
  readonly incarnation: number;
  readonly entry: { readonly entry: 'observed'; readonly at: Micros; readonly kind: string; readonly data: ValueMap };
};

/** The path of the journal of calls, beside the folders of the nodes in `place`. */
export const callJournalIn = (place: string): string => join(place, 'calls.journal');

export const callEntryOf = (stored: Value): CallEntry => stored as CallEntry;

/** The journals of the nodes and that of the calls, in order of time. A call comes before what it causes. */
export function* journalsWithCalls(place: string, ended?: JournalEnded): Generator<PlacedEntry> {
  const entries = mergedJournals(place, ended);
  if (!existsSync(callJournalIn(place))) return yield* entries;
  const calls = readJournal(callJournalIn(place));
  let next = calls.next();
  function* callsUntil(at: Micros): Generator<CallEntry> {
    for (; next.done !== true && callEntryOf(next.value).entry.at <= at; next = calls.next()) {
      yield callEntryOf(next.value);
    }
  }
  for (const placed of entries) {
    yield* callsUntil(placed.entry.at);
    yield placed;
  }
  yield* callsUntil(Infinity);
  if (next.done === true) ended?.('', 0, next.value);
}
