/**
 * The records of a member's disk, other than its checkpoints: term and vote, and the log.
 *
 * Term and vote alternate between two slots, so that a torn write leaves the previous version. Each entry of the log is
 * a record of its own that also names the term before it: a chain, so that a leftover of a replaced tail is never taken
 * for the continuation of what replaced it.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { withConfiguration } from './configurations.ts';
import type { LogContents } from './contents.ts';
import type { Checkpoint, CrashVector, Entry, HeldEntry, LogEnd, RaftState } from './member.ts';
import { termAt } from './rules.ts';
import { change, store, type RaftStep } from './step.ts';

const voteSlots = ['vote-even', 'vote-odd'] as const;

/** What must survive a crash besides the log (Figure 2, persistent state), and what recovery needs (returning.ts). */
export type VoteRecord = {
  readonly sequence: number;
  readonly term: number;
  readonly votedFor: NodeId | null;
  readonly returning: boolean;
  readonly mustReach: LogEnd | null;
  readonly crashVector: CrashVector;
};

/** An entry on disk, with the user's fields beside these. */
export type LogRecord = Entry & { readonly previousTerm: number };

export function isVoteKey(key: string): boolean {
  return key.startsWith('vote-');
}

export function logKey(index: number): string {
  return `log/${String(index).padStart(12, '0')}`;
}

/** The index that a record of the log stands for; undefined for other records. */
export function indexOfLogKey(key: string): number | undefined {
  return key.startsWith('log/') ? Number(key.slice('log/'.length)) : undefined;
}

/** Saves the current term and vote. */
export function storeVote(step: RaftStep): void {
  const { state } = step;
  const sequence = state.voteSequence + 1;
  const { term, votedFor, mustReach, crashVector } = state;
  const record: VoteRecord = {
    sequence,
    term,
    votedFor,
    returning: state.standing === 'returning',
    mustReach,
    crashVector,
  };
  change(step, { voteSequence: sequence });
  store(step, voteSlots[sequence % voteSlots.length]!, record as Value);
}

/** The newest term and vote on a disk; undefined when there is none. */
export function newestVote(records: ValueMap): VoteRecord | undefined {
  const found = voteSlots.flatMap((slot) =>
    records[slot] === undefined ? [] : [records[slot] as unknown as VoteRecord],
  );
  return found.sort((a, b) => b.sequence - a.sequence)[0];
}

/** Saves an entry that the member has verified. */
export function storeEntry(step: RaftStep, entry: HeldEntry): void {
  const { index, term } = entry;
  const record: LogRecord = {
    index,
    term,
    previousTerm: termAt(step.state, index - 1) ?? 0,
    ...step.contents.saved(entry),
  };
  store(step, logKey(index), withConfiguration(record, entry.configuration) as unknown as Value);
}

/** The entries of a disk that follow a checkpoint without a gap and in one chain of terms. */
export function storedLog(
  records: ValueMap,
  checkpoint: Checkpoint,
  contents: Pick<LogContents, 'restored'>,
): readonly HeldEntry[] {
  const log: HeldEntry[] = [];
  let previousTerm = checkpoint.term;
  for (let index = checkpoint.index + 1; ; index += 1) {
    const record = records[logKey(index)] as (ValueMap & LogRecord) | undefined;
    if (record === undefined || record.previousTerm !== previousTerm) return log;
    const { term } = record;
    const entry = { ...contents.restored(record), index, term, verified: true, stored: true };
    log.push(withConfiguration(entry, record.configuration));
    previousTerm = term;
  }
}

/** The keys of log records on disk that are not entries of `state`. */
export function leftoverKeys(records: ValueMap, state: RaftState): readonly string[] {
  const kept = new Set(state.log.map(({ index }) => logKey(index)));
  return Object.keys(records)
    .filter((key) => indexOfLogKey(key) !== undefined && !kept.has(key))
    .sort();
}
