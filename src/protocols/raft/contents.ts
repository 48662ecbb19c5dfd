/**
 * What a user of Raft replicates: the fields of its entries, of its checkpoints and of what its leader says beside
 * the log, and how they travel and are stored. state-machine.ts makes all of this from a command's schema and one
 * function, for users who need no more.
 *
 * A log of `{ index, term, command }` whose leader also tells who serves clients has `command` as a field of its entries,
 * and `bulletin` as a field of its members' state; Raft carries both and reads neither.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Checkpoint, Entry, HeldEntry, RaftState } from './member.ts';

/** The fields of a held entry that are the user's. */
export type FieldsOf<Held extends HeldEntry> = Omit<Held, keyof HeldEntry>;

/** A checkpoint as its records hold it: what is in its header, and what is too long for one, each at most 1 KiB. */
export type CheckpointParts = { readonly header: object; readonly rows: readonly Value[] };

export interface LogContents<State extends RaftState = RaftState> {
  /** Fields of the state that are the user's, at the beginning of a life. */
  readonly beside: Omit<State, keyof RaftState>;
  /** The state before the first entry. */
  readonly first: State['checkpoint'];
  /** Decides nothing: a new leader commits one to learn what earlier terms committed (§8). */
  readonly nothing: FieldsOf<State['log'][number]>;

  /** What others are sent of an entry, beside its index and term. */
  sent(entry: State['log'][number]): object;
  /** What the disk keeps of an entry, beside its index and term. */
  saved(entry: State['log'][number]): object;
  /** An entry as it comes from a leader's frame. Where this member has it already, as `held`, only what is new about it. */
  received(entry: Entry, frame: object, held: State['log'][number] | undefined): Partial<FieldsOf<State['log'][number]>>;
  /** An entry as it comes from the disk. */
  restored(record: ValueMap): FieldsOf<State['log'][number]>;
  /**
   * Whether the user decides when this member accepts an entry, by `accept`. Until then it is like one that has not
   * arrived: neither saved nor acknowledged nor applied. All others are accepted at once, in order.
   */
  mustVerify(entry: State['log'][number]): boolean;

  /** What a leader says with every frame, beside the log. */
  announced(state: State): object;
  /** What a leader says with a frame of these entries. */
  sentWith(entries: readonly State['log'][number][], commitIndex: number): object;
  /** What a member keeps of what its leader announced. */
  heard(state: State, from: NodeId, frame: object): Partial<Omit<State, keyof RaftState>>;

  /** What observations tell of a decided entry, so that two different ones differ, and of a checkpoint. */
  describe(entry: State['log'][number]): ValueMap;
  describeCheckpoint(checkpoint: State['checkpoint']): ValueMap;

  /** The fields of a checkpoint for the disk, but for its index and term; and back. */
  split(checkpoint: State['checkpoint']): CheckpointParts;
  joined(place: Checkpoint, parts: { readonly header: ValueMap; readonly rows: readonly Value[] }): State['checkpoint'];
}
