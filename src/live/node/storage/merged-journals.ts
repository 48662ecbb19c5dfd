/**
 * Merges the journals of all nodes of a run into one sequence, in order of time.
 *
 * The nodes of one machine share a clock, so that an effect never comes before its cause. Memory holds only
 * one entry of each life.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import type { JournalEntry } from '../host/journal-entry.ts';
import { readJournal, type JournalEnd } from './journal-reader.ts';
import { countLives, journalPath } from './journals.ts';

/** An entry with its node and life. */
export interface PlacedEntry {
  readonly node: NodeId;
  readonly incarnation: number;
  readonly entry: JournalEntry;
}

/** The entries of one life, in order; an incomplete last entry is omitted. Returns how the journal ended. */
export function* entriesOf(
  folder: string,
  node: NodeId,
  incarnation: number,
): Generator<PlacedEntry, JournalEnd, undefined> {
  const journal = readJournal(journalPath(folder, incarnation));
  for (;;) {
    const next = journal.next();
    if (next.done === true) return next.value;
    yield { node, incarnation, entry: next.value as unknown as JournalEntry };
  }
}

/** Nodes that have a folder under `folder`, in id order. */
export function journaledNodes(folder: string): readonly NodeId[] {
  return inIdOrder(
    readdirSync(folder, { withFileTypes: true })
      .filter((one) => one.isDirectory())
      .map(({ name }) => name),
  );
}

/** Called with the end of each life's journal. */
export type JournalEnded = (node: NodeId, incarnation: number, end: JournalEnd) => void;

/** All entries of all nodes under `folder`, by time, and in id order for equal times. */
export function* mergedJournals(folder: string, ended: JournalEnded = () => {}): Generator<PlacedEntry> {
  const heads: { next: PlacedEntry; readonly rest: Generator<PlacedEntry, JournalEnd, undefined> }[] = [];
  for (const node of journaledNodes(folder)) {
    const path = join(folder, node);
    for (let life = 0; life < countLives(path); life += 1) {
      const rest = entriesOf(path, node, life);
      const first = rest.next();
      if (first.done === true) ended(node, life, first.value);
      else heads.push({ next: first.value, rest });
    }
  }
  while (heads.length > 0) {
    let earliest = 0;
    for (let index = 1; index < heads.length; index += 1) {
      if (heads[index]!.next.entry.at < heads[earliest]!.next.entry.at) earliest = index;
    }
    const head = heads[earliest]!;
    yield head.next;
    const following = head.rest.next();
    if (following.done === true) {
      heads.splice(earliest, 1);
      ended(head.next.node, head.next.incarnation, following.value);
    } else head.next = following.value;
  }
}
