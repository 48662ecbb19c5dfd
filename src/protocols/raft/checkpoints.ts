/**
 * Checkpoints (Raft's snapshots, §7): the committed state up to an entry, which replaces the entries.
 *
 * A member periodically writes its own checkpoint, and installs the leader's when the leader has discarded entries that
 * the member lacks (Figure 13). A member's own checkpoint replaces the log once it is completely on disk. The leader's
 * checkpoint replaces the log in memory at once. Until that checkpoint is on disk, the member acknowledges nothing
 * based on it, and keeps the records that it makes obsolete.
 *
 * On disk a checkpoint is a header and rows in separate records. Checkpoints alternate between two slots, and the
 * header is written once all rows are on disk. Every record carries the version and index of its checkpoint, and a
 * header is valid only with all its rows, so an interrupted write is never mistaken for a checkpoint and never damages
 * the previous checkpoint.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { acknowledge, advanceCommit, noteReached } from './commitment.ts';
import { changedConfigurationAt, followConfiguration, withConfiguration } from './configurations.ts';
import type { LogContents } from './contents.ts';
import { logKey } from './disk-records.ts';
import type { Checkpoint, HeldEntry, SavingCheckpoint } from './member.ts';
import { acknowledgedIndex, termAt } from './rules.ts';
import { change, note, store, type RaftStep } from './step.ts';

type RowsRecord = { readonly version: number; readonly index: number; readonly rows: Value };
type HeaderRecord = Checkpoint & ValueMap & { readonly version: number; readonly chunks: number };

/** A complete checkpoint as a disk holds it. */
export type StoredCheckpoint<State extends Checkpoint = Checkpoint> = {
  readonly version: number;
  readonly checkpoint: State;
};

const slots = ['checkpoint-even', 'checkpoint-odd'] as const;

/** The key prefix of the slot that a version is written to. */
export function slotOf(version: number): string {
  return `${slots[version % slots.length]!}/`;
}

export function headerKey(version: number): string {
  return `${slotOf(version)}header`;
}

const rowsKey = (version: number, place: number): string => `${slotOf(version)}${String(place).padStart(3, '0')}`;

/** The records of a checkpoint other than its header, by key. */
export function rowsRecords(
  checkpoint: Checkpoint,
  version: number,
  contents: LogContents,
): readonly (readonly [string, Value])[] {
  const { index } = checkpoint;
  return contents.split(checkpoint).rows.map((rows, place) => [rowsKey(version, place), { version, index, rows }]);
}

export function headerRecord(checkpoint: Checkpoint, version: number, contents: LogContents): Value {
  const { index, term } = checkpoint;
  const { header, rows } = contents.split(checkpoint);
  return withConfiguration({ ...header, index, term, version, chunks: rows.length }, checkpoint.configuration);
}

/** The complete checkpoints of a disk. */
export function completeCheckpoints(records: ValueMap, contents: LogContents): readonly StoredCheckpoint[] {
  return slots.flatMap((_, slot) => {
    const storedCheckpoint = checkpointIn(records, slot, contents);
    return storedCheckpoint === undefined ? [] : [storedCheckpoint];
  });
}

/**
 * The checkpoint in one slot, whose number is the parity of its versions; undefined unless all its records are there.
 */
function checkpointIn(records: ValueMap, slot: number, contents: LogContents): StoredCheckpoint | undefined {
  const header = records[headerKey(slot)] as HeaderRecord | undefined;
  if (header === undefined) return undefined;
  const { version, chunks, index, term } = header;
  const rows: Value[] = [];
  for (let place = 0; place < chunks; place += 1) {
    const record = records[rowsKey(slot, place)] as RowsRecord | undefined;
    if (record === undefined || record.version !== version || record.index !== index) return undefined;
    rows.push(record.rows);
  }
  const checkpoint = contents.joined({ index, term }, { header, rows });
  return { version, checkpoint: withConfiguration(checkpoint, header.configuration) };
}

/** The checkpoint to restore from; undefined if the list is empty. */
export function newestCheckpoint(checkpoints: readonly StoredCheckpoint[]): StoredCheckpoint | undefined {
  return [...checkpoints].sort((a, b) => b.checkpoint.index - a.checkpoint.index || b.version - a.version)[0];
}

/**
 * Writes a checkpoint of what this member has applied. Does nothing while another checkpoint is being saved, or if this
 * checkpoint is beyond the commit index or not newer than the current checkpoint.
 */
export function saveCheckpoint(step: RaftStep, checkpoint: Checkpoint): void {
  const { state } = step;
  const { index } = checkpoint;
  if (state.savingCheckpoint !== null || index <= state.checkpoint.index || index > state.commitIndex) return;
  const withMembers = withConfiguration(checkpoint, changedConfigurationAt(state, index));
  beginSaving(step, withMembers, null, keysOf(state.log.filter((entry) => entry.index <= index)));
}

/** Replaces this member's committed state with the leader's checkpoint (Figure 13, receiver 5 to 8). */
export function installCheckpoint(step: RaftStep, checkpoint: Checkpoint, from: NodeId): void {
  const { state } = step;
  const { index, term } = checkpoint;
  if (index <= state.commitIndex) return;
  // Receiver 6: if the log has the checkpoint's last entry, keep the entries after it. Receiver 7: otherwise discard
  // the log.
  const keptEntries = termAt(state, index) === term ? state.log.filter((entry) => entry.index > index) : [];
  const obsolete = keysOf(state.log.filter((entry) => entry.index <= index));
  const discardedEntries = state.log.filter((entry) => entry.index > index && keptEntries.length === 0);
  const alreadyObsolete = state.savingCheckpoint?.obsolete ?? [];
  change(step, { checkpoint, log: keptEntries, commitIndex: index });
  followConfiguration(step);
  for (const key of keysOf(discardedEntries)) store(step, key, null);
  beginSaving(step, checkpoint, from, [...new Set([...alreadyObsolete, ...obsolete])].sort());
}

/** The keys of the records of the entries that were saved. */
const keysOf = (entries: readonly HeldEntry[]): readonly string[] =>
  entries.filter(({ verified }) => verified).map(({ index }) => logKey(index));

function beginSaving(step: RaftStep, checkpoint: Checkpoint, from: NodeId | null, obsolete: readonly string[]): void {
  const version = step.state.checkpointVersion + 1;
  const rows = rowsRecords(checkpoint, version, step.contents);
  change(step, {
    savingCheckpoint: { checkpoint, missing: rows.map(([key]) => key), from, obsolete },
    // Abandon any checkpoint that was being written to this slot.
    owedSaves: step.state.owedSaves.filter(({ key }) => !key.startsWith(slotOf(version))),
  });
  for (const [key, value] of rows) store(step, key, value);
  if (rows.length === 0) storeHeader(step, checkpoint);
}

function storeHeader(step: RaftStep, checkpoint: Checkpoint): void {
  const version = step.state.checkpointVersion + 1;
  store(step, headerKey(version), headerRecord(checkpoint, version, step.contents));
}

/** Continues saving a checkpoint once one of its records is on disk. */
export function takeCheckpointRecord(step: RaftStep, key: string): void {
  const saving = step.state.savingCheckpoint;
  if (saving === null) return;
  if (key === headerKey(step.state.checkpointVersion + 1)) return finishSaving(step, saving);
  const missing = saving.missing.filter((other) => other !== key);
  change(step, { savingCheckpoint: { ...saving, missing } });
  if (missing.length === 0 && saving.missing.length > 0) storeHeader(step, saving.checkpoint);
}

function finishSaving(step: RaftStep, { checkpoint, from, obsolete }: SavingCheckpoint): void {
  const acknowledgedBefore = acknowledgedIndex(step.state);
  const { index } = checkpoint;
  const description = step.contents.describeCheckpoint(checkpoint);
  change(step, {
    checkpoint,
    log: step.state.log.filter((entry) => entry.index > index),
    checkpointVersion: step.state.checkpointVersion + 1,
    savingCheckpoint: null,
  });
  for (const key of obsolete) store(step, key, null as Value);
  if (from === null) return note(step, 'checkpoint-saved', { index, ...description });
  note(step, 'checkpoint-installed', { index, ...description, from });
  noteReached(step);
  advanceCommit(step);
  acknowledge(step, acknowledgedBefore);
}
