/**
 * Checkpoints (Raft's snapshots, §7): the committed state up to an entry, which replaces the entries.
 *
 * A member periodically writes its own checkpoint, and installs the leader's when the leader has discarded entries that
 * the member lacks (Figure 13). Its own replaces the log once it is completely on disk. The leader's replaces the log
 * in memory at once, but until it is on disk the member acknowledges nothing based on it and keeps the records that it
 * makes obsolete.
 *
 * On disk a checkpoint is a header and rows in separate records. Checkpoints alternate between two slots, and the
 * header is written once all rows are on disk. Every record carries the version and index of its checkpoint, and a
 * header is valid only with all its rows, so an interrupted write is never mistaken for a checkpoint and never damages
 * the previous one.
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
    const found = checkpointIn(records, slot, contents);
    return found === undefined ? [] : [found];
  });
}

/** The checkpoint of one slot, whose number is the parity of its versions; undefined unless all of it is there. */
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

/** The one to restore from; undefined when there is none. */
export function newestCheckpoint(found: readonly StoredCheckpoint[]): StoredCheckpoint | undefined {
  return [...found].sort((a, b) => b.checkpoint.index - a.checkpoint.index || b.version - a.version)[0];
}

/**
 * Writes a checkpoint of what this member has applied. Does nothing while another is being saved, or if this one is
 * beyond the commit index or not newer than the current one.
 */
export function saveCheckpoint(step: RaftStep, checkpoint: Checkpoint): void {
  const { state } = step;
  const { index } = checkpoint;
  if (state.savingCheckpoint !== null || index <= state.checkpoint.index || index > state.commitIndex) return;
  const configured = withConfiguration(checkpoint, changedConfigurationAt(state, index));
  beginSaving(step, configured, null, keysOf(state.log.filter((entry) => entry.index <= index)));
}

/** Replaces this member's committed state with the leader's checkpoint (Figure 13, receiver 5 to 8). */
export function installCheckpoint(step: RaftStep, checkpoint: Checkpoint, from: NodeId): void {
  const { state } = step;
  const { index, term } = checkpoint;
  if (index <= state.commitIndex) return;
  // Receiver 6: if the log has the checkpoint's last entry, keep the entries after it. Receiver 7: otherwise discard
  // the log.
  const kept = termAt(state, index) === term ? state.log.filter((entry) => entry.index > index) : [];
  const obsolete = keysOf(state.log.filter((entry) => entry.index <= index));
  const replaced = state.log.filter((entry) => entry.index > index && kept.length === 0);
  const before = state.savingCheckpoint?.obsolete ?? [];
  change(step, { checkpoint, log: kept, commitIndex: index });
  followConfiguration(step);
  for (const key of keysOf(replaced)) store(step, key, null);
  beginSaving(step, checkpoint, from, [...new Set([...before, ...obsolete])].sort());
}

/** The records of entries that were saved. */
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

/** A record of a checkpoint is on disk. */
export function takeCheckpointRecord(step: RaftStep, key: string): void {
  const saving = step.state.savingCheckpoint;
  if (saving === null) return;
  if (key === headerKey(step.state.checkpointVersion + 1)) return finish(step, saving);
  const missing = saving.missing.filter((other) => other !== key);
  change(step, { savingCheckpoint: { ...saving, missing } });
  if (missing.length === 0 && saving.missing.length > 0) storeHeader(step, saving.checkpoint);
}

function finish(step: RaftStep, { checkpoint, from, obsolete }: SavingCheckpoint): void {
  const before = acknowledgedIndex(step.state);
  const { index } = checkpoint;
  const described = step.contents.describeCheckpoint(checkpoint);
  change(step, {
    checkpoint,
    log: step.state.log.filter((entry) => entry.index > index),
    checkpointVersion: step.state.checkpointVersion + 1,
    savingCheckpoint: null,
  });
  for (const key of obsolete) store(step, key, null as Value);
  if (from === null) return note(step, 'checkpoint-saved', { index, ...described });
  note(step, 'checkpoint-installed', { index, ...described, from });
  noteReached(step);
  advanceCommit(step);
  acknowledge(step, before);
}
