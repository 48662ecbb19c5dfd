/**
 * The interface for logs, metrics and traces of a live node.
 *
 * A watcher receives every entry of the journal, so that it can show nothing that the journal lacks.
 */
import type { JournalEntry } from './journal-entry.ts';

export interface NodeWatcher {
  /** Called for each written entry. It belongs to the journal and must not be changed. */
  readonly wrote: (entry: JournalEntry) => void;
  /** Called when the step of the last input is over and its effects were carried out. */
  readonly settled: () => void;
}

export const unwatched: NodeWatcher = { wrote: () => {}, settled: () => {} };

/** One watcher for a list, which may still grow. */
export function joinWatchers(watchers: readonly NodeWatcher[]): NodeWatcher {
  return {
    wrote: (entry) => {
      for (const watcher of watchers) watcher.wrote(entry);
    },
    settled: () => {
      for (const watcher of watchers) watcher.settled();
    },
  };
}
