/**
 * What a user of Raft replicates: the fields of its entries, of its checkpoints and of the data that its leader
 * piggybacks on frames, and how they travel and are stored. state-machine.ts makes all of this from a command's schema
 * and one function, for users who need no more.
 *
 * A log of `{ index, term, command }` whose leader also announces which members serve clients has `command` as a field
 * of its entries, and `bulletin` as a field of its members' state; Raft carries both and reads neither.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Checkpoint, Entry, HeldEntry, RaftState } from './member.ts';

/** The fields that the user adds to an entry. */
export type FieldsOf<Held extends HeldEntry> = Omit<Held, keyof HeldEntry>;

/** A checkpoint split into records of at most 1 KiB each: the header, and rows for data that do not fit into it. */
export type CheckpointParts = { readonly header: object; readonly rows: readonly Value[] };

export interface LogContents<State extends RaftState = RaftState> {
  /** The initial values of the user's state fields in each incarnation. */
  readonly beside: Omit<State, keyof RaftState>;
  /** The state before the first entry. */
  readonly first: State['checkpoint'];
  /** The no-op entry: a new leader commits one to learn what earlier terms committed (§8). */
  readonly nothing: FieldsOf<State['log'][number]>;

  /** The fields of an entry that are sent, besides index and term. */
  sent(entry: State['log'][number]): object;
  /** The fields of an entry that are saved, besides index and term. */
  saved(entry: State['log'][number]): object;
  /**
   * Reads the user's fields of an entry from a leader's frame. If this member already has the entry, as `held`, it
   * returns only the fields that are new.
   */
  received(
    entry: Entry,
    frame: object,
    held: State['log'][number] | undefined,
  ): Partial<FieldsOf<State['log'][number]>>;
  /** Reads the user's fields of an entry from its record on the disk. */
  restored(record: ValueMap): FieldsOf<State['log'][number]>;
  /**
   * Whether the user decides when this member accepts an entry, by calling `accept`. Until then the entry is not saved,
   * acknowledged or applied, as if it had not arrived. All other entries are accepted at once, in order.
   */
  mustVerify(entry: State['log'][number]): boolean;

  /** The extra fields that a leader sends with every frame. */
  announced(state: State): object;
  /** The extra fields that a leader sends with these entries. */
  sentWith(entries: readonly State['log'][number][], commitIndex: number): object;
  /** The state fields that a member updates from the extra fields of its leader's frame. */
  heard(state: State, from: NodeId, frame: object): Partial<Omit<State, keyof RaftState>>;

  /** The observation data for a committed entry (distinct for distinct entries) and for a checkpoint. */
  describe(entry: State['log'][number]): ValueMap;
  describeCheckpoint(checkpoint: State['checkpoint']): ValueMap;
  /** The size of the canonical encoding of an entry or a checkpoint. Needed if they may be larger than a frame. */
  bytesOf?(held: State['log'][number] | State['checkpoint']): number;

  /** Splits a checkpoint, without index and term, into disk records; `joined` is the inverse. */
  split(checkpoint: State['checkpoint']): CheckpointParts;
  joined(place: Checkpoint, parts: { readonly header: ValueMap; readonly rows: readonly Value[] }): State['checkpoint'];
}
